/** Reads one service of the merged document. */
import { posix } from 'node:path';
import { TextError } from '../../../base/text/decode.ts';
import { ClusterError } from '../../layout.ts';
import { readEnvFile } from '../document/env-file.ts';
import type { Lookup } from '../document/interpolation.ts';
import { type Mount, mountOf } from '../document/mounts.ts';
import { type PublishedPort, readPorts } from '../document/ports.ts';
import { excerpt, type Reading } from '../document/reading.ts';
import { isMap, itemsOf, mapOf, namesOf, textOf, variablesOf, type YamlMap } from '../document/yaml-values.ts';
import { splitWords } from '../shell/shell.ts';

/** The parts of a service that matter for running a broker. */
export interface ComposeService {
  readonly name: string;
  readonly image: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly ports: readonly PublishedPort[];
  /** True when the service uses this machine's network (`network_mode: host`). Its listeners then need no published ports. */
  readonly isOnHostNetwork: boolean;
  /** The host names of the service inside the compose network; the service name is the first. */
  readonly hostNames: readonly string[];
  /** The `volumes`, also those of `volumes_from`, and the files of `secrets` and `configs`. */
  readonly mounts: readonly Mount[];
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
  readonly #lookup: Lookup;
  readonly #reading: Reading;

  constructor(name: string, document: YamlMap, lookup: Lookup, reading: Reading) {
    this.#name = name;
    this.#service = mapOf(mapOf(document['services'])[name]);
    this.#document = document;
    this.#lookup = lookup;
    this.#reading = reading;
  }

  /**
   * Reports the problems of the service to the context. Throws ClusterError only beyond a limit, or for a variable that
   * must be set.
   */
  read(): ComposeService {
    const service = this.#service;
    const command = [...wordsOf(service['entrypoint']), ...wordsOf(service['command'])];
    return {
      name: this.#name,
      image: textOf(service['image']),
      environment: this.#environment(command.join(' ')),
      ports: this.#ports(),
      isOnHostNetwork: service['network_mode'] === 'host',
      hostNames: this.#hostNames(),
      mounts: [...this.#volumes(), ...this.#files('secrets', '/run/secrets'), ...this.#files('configs', '/')],
      profiles: itemsOf(service['profiles']).map(textOf),
      command,
      dependsOn: dependenciesOf(service),
      scale: Number(textOf(service['scale'] ?? mapOf(service['deploy'])['replicas']) || 1),
    };
  }

  #note(text: string, isGrave: boolean, needsActiveService = true): void {
    this.#reading.note({ text: `${this.#name}: ${text}`, service: this.#name, isGrave, needsActiveService });
  }

  #ports(): PublishedPort[] {
    // Ports are listed once, because an override file often repeats the ports of the first file.
    const unique = new Map<string, PublishedPort>();
    for (const entry of itemsOf(this.#service['ports'])) {
      const { ports, problem } = readPorts(entry);
      this.#reading.countValues(ports.length, `the ports of ${this.#name}`);
      if (problem !== undefined) this.#note(problem.text, problem.isGrave, false);
      for (const port of ports) unique.set(`${port.host}:${port.container}`, port);
    }
    return [...unique.values()];
  }

  #hostNames(): string[] {
    const { networks, container_name: container, hostname } = this.#service;
    const aliases = Object.values(mapOf(networks)).flatMap((network) => itemsOf(mapOf(network)['aliases']));
    return [...new Set([this.#name, container, hostname, ...aliases].map(textOf).filter((name) => name !== ''))];
  }

  #volumes(): Mount[] {
    const services = mapOf(this.#document['services']);
    const byTarget = new Map<string, Mount>();
    const lenders = itemsOf(this.#service['volumes_from']).map((item) => textOf(item).split(':'));
    for (const [lender = '', mode] of [...lenders, [this.#name]]) {
      for (const volume of itemsOf(mapOf(services[lender])['volumes'])) {
        this.#reading.countValues(1, `the volumes of ${this.#name}`);
        const mount = mountOf(volume, this.#document['volumes']);
        byTarget.set(mount.target, mode === 'ro' ? { ...mount, isReadOnly: true } : mount);
      }
    }
    return [...byTarget.values()];
  }

  /** The mounts of `secrets` or `configs`. A relative target starts at `directory`. */
  #files(section: 'secrets' | 'configs', directory: string): Mount[] {
    return itemsOf(this.#service[section]).flatMap((item): Mount[] => {
      const name = textOf(isMap(item) ? item['source'] : item);
      const what = `the ${section.slice(0, -1)} ${name}`;
      const defined = mapOf(this.#document[section])[name];
      const { file, environment, content } = mapOf(defined);
      const target = posix.resolve(directory, textOf(mapOf(item)['target']) || name);
      const mount = { source: textOf(file), target, isReadOnly: true, isExternal: true };
      const text = environment === undefined ? content : this.#variable(textOf(environment));
      if (text !== undefined) return [{ ...mount, content: textOf(text) }];
      if (mount.source !== '') {
        if (!this.#reading.fileSystem.exists(mount.source))
          this.#note(`the file ${mount.source} of ${what} does not exist`, true);
        return [mount];
      }
      if (environment !== undefined) this.#note(`${what} needs the variable ${textOf(environment)}`, true);
      else if (defined === undefined) this.#note(`${what} is not defined under ${section}`, true);
      else this.#note(`${what} has no file, so ottla cannot read it`, false);
      return [];
    });
  }

  #variable(name: string): string | undefined {
    const value = this.#lookup(name);
    this.#reading.usedVariables.add(name);
    this.#reading.countCharacters(value?.length ?? 0, `the variables of ${this.#name}`);
    return value;
  }

  /** Reads the `env_file`s, then the service's own variables. One without a value gets the launcher's value. */
  #environment(command: string): Record<string, string> {
    const own = Object.entries(variablesOf(this.#service['environment'])).map(
      ([name, value]) => [name, value ?? this.#variable(name)] as const,
    );
    const ownValues = new Map(own);
    const found = new Map<string, string>();
    const lookup: Lookup = (name) => this.#lookup(name) ?? ownValues.get(name);
    const wordsOfCommand = new Set(command.match(/(?<=\$\{?)\w+/g));
    const matters = (name: string): boolean => IMAGE_VARIABLE.test(name) || wordsOfCommand.has(name);
    for (const file of itemsOf(this.#service['env_file'])) this.#readEnvFile(file, found, lookup, matters);
    for (const [name, value] of own) {
      if (/\s$|^[\w.]+:\s/.test(name)) {
        const [start = ''] = name.split(/[\s:]/, 1);
        this.#note(`the variable ${excerpt(start)} is not written as NAME=value`, matters(start), false);
      }
      if (value === undefined) found.delete(name);
      else found.set(name, value);
    }
    return Object.fromEntries(found);
  }

  #readEnvFile(file: unknown, found: Map<string, string>, lookup: Lookup, matters: (name: string) => boolean): void {
    const { path, required, format } = isMap(file) ? file : { path: file };
    // The checks of the schema report an entry without a path.
    if (typeof path !== 'string') return;
    try {
      const options = { lookup, reading: this.#reading, isRaw: format === 'raw', service: this.#name };
      for (const { text, words } of readEnvFile(path, found, options))
        this.#note(
          text,
          words.some((word) => matters(word) || this.#reading.usedVariables.has(word)),
        );
    } catch (error) {
      if (!(error instanceof ClusterError && error.cause instanceof TextError)) throw error;
      if (error.cause.problem !== 'missing') this.#note(`the env_file ${error.message}`, true);
      else if (!/^(?:false|n|no|off|0)$/i.test(textOf(required)))
        this.#note(`the env_file ${path} does not exist; create it, or give it "required: false"`, true);
    }
  }
}

/** Splits a command text into words as a shell does; a command may also be a list of words already. */
function wordsOf(command: unknown): readonly string[] {
  return Array.isArray(command) ? command.map(textOf) : splitWords(textOf(command));
}
