/** Reads one service of the merged document. */
import { posix } from 'node:path';
import { TextError } from '../../../common/base/text/decode.ts';
import { ClusterError } from '../../cluster/layout.ts';
import { splitWords } from '../document/command-words.ts';
import { readEnvFile } from '../document/env-file.ts';
import type { VariableLookup } from '../document/interpolation.ts';
import { mountOf, type VolumeMount } from '../document/mounts.ts';
import { excerpt, type ParseContext } from '../document/parse-context.ts';
import { type PublishedPort, readPorts } from '../document/ports.ts';
import { isMap, itemsOf, mapOf, namesOf, textOf, variablesOf, type YamlMap } from '../document/yaml-values.ts';

/** The parts of a service that matter for running a broker. */
export interface ComposeService {
  readonly name: string;
  readonly image: string;
  readonly environment: Readonly<Record<string, string>>;
  /** True when an `env_file` or `.env` has an error, so that `environment` may be wrong. */
  readonly hasUnknownVariables?: true | undefined;
  /** Whether a line that Docker rejects may have been meant to set a variable. Undefined without such lines. */
  readonly isInInvalidLine?: ((name: string) => boolean) | undefined;
  readonly ports: readonly PublishedPort[];
  /** True when the service uses this machine's network (`network_mode: host`). Its listeners then need no published ports. */
  readonly isOnHostNetwork: boolean;
  /** The host names of the service inside the compose network; the service name is the first. */
  readonly hostNames: readonly string[];
  /** The container's own name, if the file gives it one. */
  readonly hostName?: string | undefined;
  readonly workingDirectory?: string | undefined;
  /** The `volumes`, also those of `volumes_from`, and the files of `secrets` and `configs`. */
  readonly mounts: readonly VolumeMount[];
  /** The paths of `tmpfs`, and of the `volumes` of that type. */
  readonly tmpfsPaths?: readonly string[];
  /** True when `volumes_from` names a container outside the file. */
  readonly hasUnknownMounts?: boolean;
  /** The service runs only when one of these profiles is active; without profiles it always runs. */
  readonly profiles: readonly string[];
  /** The words of `entrypoint` and `command`; empty when the image decides. */
  readonly command: readonly string[];
  /** The services that start before this one. */
  readonly dependsOn: readonly string[];
  /** The number of containers that the file asks for. */
  readonly scale: number;
}

/** The variables that the images of brokers and registries read. */
const IMAGE_VARIABLE =
  /^(?:KAFKA|KARAPACE|SCHEMA_REGISTRY|CLUSTER|ADVERTISED|BROKER|NODE_ID|CREATE_TOPICS|EXTRA_ARGS)/i;

/** The services that a service needs, also through `links`, `volumes_from` and a shared network. */
function dependenciesOf(service: YamlMap): string[] {
  const linked = [...itemsOf(service['links']), ...itemsOf(service['volumes_from'])].map(textOf);
  const shared = ['network_mode', 'ipc', 'pid'].flatMap((key) => /^service:(.*)/.exec(textOf(service[key]))?.[1] ?? []);
  const names = linked.flatMap((link) => (link.startsWith('container:') ? [] : link.split(':', 1)));
  return [...new Set([...namesOf(service['depends_on']), ...names, ...shared])];
}

export class ServiceReader {
  readonly #name: string;
  readonly #service: YamlMap;
  readonly #document: YamlMap;
  readonly #lookup: VariableLookup;
  readonly #context: ParseContext;
  readonly #invalidWords = new Set<string>();
  #hasUnknownVariables: true | undefined;

  constructor(name: string, document: YamlMap, lookup: VariableLookup, context: ParseContext) {
    this.#name = name;
    this.#service = mapOf(mapOf(document['services'])[name]);
    this.#document = document;
    this.#lookup = lookup;
    this.#context = context;
  }

  /** Reports the problems of the service to the context. Throws ClusterError only beyond a limit. */
  read(): ComposeService {
    const service = this.#service;
    const command = [...wordsOf(service['entrypoint']), ...wordsOf(service['command'])];
    const { volumes, hasUnknownMounts } = this.#volumes();
    const environment = this.#environment(command.join(' '));
    return {
      name: this.#name,
      image: textOf(service['image']),
      environment,
      hasUnknownVariables: this.#hasUnknownVariables,
      isInInvalidLine: this.#invalidWords.size > 0 ? (name) => this.#invalidWords.has(name) : undefined,
      ports: this.#ports(),
      isOnHostNetwork: service['network_mode'] === 'host',
      hostNames: this.#hostNames(),
      hostName: textOf(service['hostname']) || undefined,
      workingDirectory: service['working_dir'] ? posix.resolve('/', textOf(service['working_dir'])) : undefined,
      mounts: [...volumes, ...this.#files('secrets', '/run/secrets'), ...this.#files('configs', '/')],
      tmpfsPaths: this.#tmpfsPaths(),
      hasUnknownMounts,
      profiles: itemsOf(service['profiles']).map(textOf),
      command,
      dependsOn: dependenciesOf(service),
      scale: Number(textOf(service['scale'] ?? mapOf(service['deploy'])['replicas']) || 1),
    };
  }

  #report(text: string, isFatal: boolean, needsActiveService = true): void {
    this.#context.report({ message: `${this.#name}: ${text}`, service: this.#name, isFatal, needsActiveService });
  }

  #ports(): PublishedPort[] {
    // Ports are listed once, because an override file often repeats the ports of the first file.
    const unique = new Map<string, PublishedPort>();
    for (const entry of itemsOf(this.#service['ports'])) {
      const { ports, problem } = readPorts(entry);
      if (problem !== undefined) this.#report(problem.text, problem.isFatal, false);
      for (const port of ports) {
        this.#context.countValues(1, `the ports of ${this.#name}`);
        unique.set(`${port.host}:${port.container}`, port);
      }
    }
    return [...unique.values()];
  }

  #hostNames(): string[] {
    const { networks, container_name: container, hostname } = this.#service;
    const aliases = Object.values(mapOf(networks)).flatMap((network) => itemsOf(mapOf(network)['aliases']));
    return [...new Set([this.#name, container, hostname, ...aliases].map(textOf).filter((name) => name !== ''))];
  }

  #volumes(): { volumes: VolumeMount[]; hasUnknownMounts: boolean } {
    const services = mapOf(this.#document['services']);
    const byTarget = new Map<string, VolumeMount>();
    const visited = new Set<string>();
    let hasUnknownMounts = false;
    // A service also passes on the volumes that it takes from others.
    const add = (name: string, isReadOnly: boolean): void => {
      if (visited.has(name)) return;
      visited.add(name);
      this.#context.countValues(1, `the volumes of ${this.#name}`);
      const service = mapOf(services[name]);
      for (const item of itemsOf(service['volumes_from'])) {
        const [source = '', ...rest] = textOf(item).split(':');
        const isSourceReadOnly = isReadOnly || rest.at(-1) === 'ro';
        if (source in services) add(source, isSourceReadOnly);
        else hasUnknownMounts ||= !isSourceReadOnly;
      }
      for (const volume of itemsOf(service['volumes'])) {
        this.#context.countValues(1, `the volumes of ${this.#name}`);
        const mount = mountOf(volume, this.#document['volumes']);
        byTarget.set(mount.target, isReadOnly ? { ...mount, isReadOnly } : mount);
      }
    };
    add(this.#name, false);
    return { volumes: [...byTarget.values()], hasUnknownMounts };
  }

  #tmpfsPaths(): string[] {
    const { tmpfs, volumes } = this.#service;
    return [
      ...itemsOf(tmpfs).map((item) => textOf(item).replace(/:.*/s, '')),
      ...itemsOf(volumes).flatMap((volume) => (mapOf(volume)['type'] === 'tmpfs' ? mountOf(volume).target : [])),
    ].flatMap((path) => (path.startsWith('/') ? posix.resolve(path) : []));
  }

  /** The mounts of `secrets` or `configs`. A relative target starts at `directory`. */
  #files(section: 'secrets' | 'configs', directory: string): VolumeMount[] {
    return itemsOf(this.#service[section]).flatMap((item): VolumeMount[] => {
      const name = textOf(isMap(item) ? item['source'] : item);
      const label = `the ${section.slice(0, -1)} ${name}`;
      const defined = mapOf(this.#document[section])[name];
      const { file, environment, content } = mapOf(defined);
      const target = posix.resolve(directory, textOf(mapOf(item)['target']) || name);
      const mount = { source: textOf(file), target, isReadOnly: true, isExternal: true };
      const text = environment === undefined ? content : this.#variable(textOf(environment));
      if (text !== undefined) return [{ ...mount, content: textOf(text) }];
      if (mount.source !== '') {
        if (!this.#context.fileSystem.exists(mount.source))
          this.#report(`the file ${mount.source} of ${label} does not exist`, true);
        return [mount];
      }
      if (environment !== undefined) this.#report(`${label} needs the variable ${textOf(environment)}`, true);
      else if (defined === undefined) this.#report(`${label} is not defined under ${section}`, true);
      else this.#report(`${label} has no file, so ottla cannot read it`, false);
      return [];
    });
  }

  #variable(name: string): string | undefined {
    const value = this.#lookup(name);
    this.#context.usedVariables.add(name);
    this.#context.countCharacters(value?.length ?? 0, `the variables of ${this.#name}`);
    return value;
  }

  /** Reads the `env_file`s, then the service's own variables. One without a value gets the launcher's value. */
  #environment(command: string): Record<string, string> {
    const inline = Object.entries(variablesOf(this.#service['environment'])).map(
      ([name, value]) => [name, value ?? this.#variable(name)] as const,
    );
    const inlineValues = new Map(inline);
    const variables = new Map<string, string>();
    const lookup: VariableLookup = (name) => this.#lookup(name) ?? inlineValues.get(name);
    const commandVariables = new Set(command.match(/(?<=\$\{?)\w+/g));
    const isRelevant = (name: string): boolean => IMAGE_VARIABLE.test(name) || commandVariables.has(name);
    for (const file of itemsOf(this.#service['env_file'])) this.#readEnvFile(file, variables, lookup, isRelevant);
    for (const [name, value] of inline) {
      if (/\s$|^[\w.]+:\s/.test(name)) {
        const [start = ''] = name.split(/[\s:]/, 1);
        this.#report(`the variable ${excerpt(start)} is not written as NAME=value`, isRelevant(start), false);
        if (/\s$/.test(name)) this.#invalidWords.add(start);
      }
      if (value === undefined) variables.delete(name);
      else variables.set(name, value);
    }
    return Object.fromEntries(variables);
  }

  #readEnvFile(
    file: unknown,
    variables: Map<string, string>,
    lookup: VariableLookup,
    isRelevant: (name: string) => boolean,
  ): void {
    const { path, required, format } = isMap(file) ? file : { path: file };
    // The checks of the schema report an entry without a path.
    if (typeof path !== 'string') return;
    const fail = (text: string): void => {
      this.#hasUnknownVariables = true;
      this.#report(text, true);
    };
    const onVariableError = ({ message }: Error): void => fail(message);
    try {
      const options = { lookup, context: this.#context, isRaw: format === 'raw', service: this.#name, onVariableError };
      for (const { text, words } of readEnvFile(path, variables, options)) {
        if (words.some((word) => isRelevant(word) || this.#context.usedVariables.has(word))) fail(text);
        else this.#report(text, false);
        for (const word of words) this.#invalidWords.add(word);
      }
    } catch (error) {
      if (!(error instanceof ClusterError && error.cause instanceof TextError)) throw error;
      if (error.cause.problem !== 'missing') fail(`the env_file ${error.message}`);
      else if (!/^(?:false|n|no|off|0)$/i.test(textOf(required)))
        fail(`the env_file ${path} does not exist; create it, or give it "required: false"`);
    }
  }
}

/** Splits a command string into words as a shell does; a command may also be a list of words already. */
function wordsOf(command: unknown): readonly string[] {
  return Array.isArray(command) ? command.map(textOf) : splitWords(textOf(command));
}
