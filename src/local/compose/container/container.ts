import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import type { ComposeService } from '../project/service.ts';
import { isLikeBitnami, propertiesOf, resolvedVariables, usesPlainKafkaPrefix } from './image-variables.ts';
import { MountedFiles } from './mounted-files.ts';

/** A listener for clients, as configured in the file. */
export interface ClientListener {
  readonly name: string;
  /** The port in the container. */
  readonly port: number;
  /** The port in advertised.listeners. Some images also listen on this port. */
  readonly advertisedPort: number | undefined;
  readonly securityProtocol: string;
  readonly advertisedHost?: string | undefined;
  /** The advertised address on the compose network; undefined for a listener that serves the host. */
  readonly networkAddress: string | undefined;
}

/** The paths from which the images read a mounted server.properties. */
const PROPERTIES_FILES = [
  '/mnt/shared/config/server.properties',
  '/bitnami/kafka/config/server.properties',
  '/opt/bitnami/kafka/config/server.properties',
];
/** The path in wurstmeister's image; apache/kafka writes its own file there. */
const KAFKA_HOME_CONFIG_PATH = '/opt/kafka/config/server.properties';
/** Confluent's images have this file, but start with another one. */
const ETC_CONFIG_PATH = '/etc/kafka/server.properties';
const CONFIG_FILE_ARGUMENT = /kafka-server-start\S*\s+(?:-daemon\s+)?["']?(\/[^\s"']+\.(?:properties|conf|cfg))/;
/** The properties that define a node's id, roles and quorum. */
const QUORUM_PROPERTY = /^(?:node\.id|broker\.id|process\.roles|controller\.quorum\..*|zookeeper\.connect)$/;

function enablesSecurity(properties: ReadonlyMap<string, string>): boolean {
  return [...properties].some(([name, value]) =>
    name === 'authorizer.class.name'
      ? value !== ''
      : /^(?:advertised\.)?listener/.test(name) && /SSL|SASL/i.test(value),
  );
}

/** The settings and the mounted files that a broker would see in its container. */
export class Container {
  readonly service: ComposeService;
  readonly files: MountedFiles;
  readonly properties: ReadonlyMap<string, string>;
  /** The variable, option or mounted file that sets each property. */
  readonly origins = new Map<string, string>();
  /** True for bitnami's image and its derivatives. */
  readonly isBitnami: boolean;
  /** True when a mounted server.properties is applied. */
  readonly hasMountedProperties: boolean;
  /** Each is prefixed with the name of the service. */
  readonly warnings = new Set<string>();
  readonly #variables: ReadonlyMap<string, string>;

  /**
   * Throws ClusterError when a config file is missing or unreadable. `ignoresMountedQuorum` is true for a broker whose
   * data was formatted without the ids and roles of a mounted file.
   */
  constructor(service: ComposeService, fileSystem: FileSystem, ignoresMountedQuorum = false) {
    this.service = service;
    this.files = new MountedFiles(service, fileSystem);
    this.isBitnami = isLikeBitnami(service);
    this.files.checkConfigMounts();
    this.#variables = resolvedVariables(service, this.files);
    if (this.jaasPath !== undefined && !this.isBitnami) this.files.requireIfMounted('JAAS file', this.jaasPath);
    const fromVariables = propertiesOf(service, this.#variables, (text) => this.warn(text), this.origins);
    const mounted = this.#mountedProperties(fromVariables.size > 0);
    this.hasMountedProperties = mounted.size > 0;
    const keepsAll = !ignoresMountedQuorum || enablesSecurity(mounted);
    this.properties = new Map([
      ...[...mounted].filter(([name]) => keepsAll || !QUORUM_PROPERTY.test(name)),
      ...fromVariables,
    ]);
    const exported = service.command.join(' ').match(/KAFKA_(?<=\bexport\s+KAFKA_)\w+(?==)/g);
    if (exported !== null)
      this.warn(`the command sets ${exported.join(', ')}, which ottla takes only from environment`);
  }

  warn(text: string): void {
    this.warnings.add(`${this.service.name}: ${text}`);
  }

  /** The value of a variable; undefined when it is empty. */
  variable(name: string): string | undefined {
    return this.#variables.get(name) || undefined;
  }

  /** The options of the JVM. Of two values for a system property, the later one counts. */
  get javaOptions(): string {
    const names = ['JAVA_TOOL_OPTIONS', 'KAFKA_JVM_PERFORMANCE_OPTS', 'EXTRA_ARGS', 'KAFKA_OPTS'];
    return names.map((name) => this.variable(name)).join(' ');
  }

  /** The JAAS file that the options of the JVM name. */
  get jaasPath(): string | undefined {
    const paths = this.javaOptions.matchAll(
      /java\.security\.auth\.login\.config==?["']?(?:file:(?:\/\/)?)?([^\s"']+)/g,
    );
    return [...paths].at(-1)?.[1];
  }

  #mountedProperties(hasVariables: boolean): Map<string, string> {
    const { service, files } = this;
    const configPath = CONFIG_FILE_ARGUMENT.exec(service.command.join(' '))?.[1];
    if (configPath !== undefined) files.requireIfMounted('config file', configPath);
    for (const path of configPath === undefined
      ? [...PROPERTIES_FILES, KAFKA_HOME_CONFIG_PATH, ETC_CONFIG_PATH]
      : [configPath]) {
      const mounted = files.properties(path, (text) => this.warn(text));
      if (mounted === undefined) continue;
      const isUnused =
        configPath === undefined &&
        service.command.length === 0 &&
        usesPlainKafkaPrefix(service) &&
        (path === ETC_CONFIG_PATH || (path === KAFKA_HOME_CONFIG_PATH && !service.image.includes('wurstmeister')));
      // A file that enables security is always applied, or the broker would be unsecured.
      if (isUnused && !enablesSecurity(mounted)) continue;
      if (path.startsWith('/bitnami') && hasVariables)
        this.warn(`ottla applies the variables, but the image would read only the mounted ${path}`);
      for (const name of mounted.keys()) if (!this.origins.has(name)) this.origins.set(name, `the mounted ${path}`);
      return mounted;
    }
    return new Map();
  }

  /** The properties of one listener, without their prefix. In a variable, `SASL_SSL` is often written for `SASL__SSL`. */
  listenerProperties(listenerName: string): Map<string, string> {
    const exact = `listener.name.${listenerName.toLowerCase()}.`;
    const entries = [exact.replaceAll(/[_-]/g, '.'), exact].flatMap((prefix) =>
      [...this.properties].flatMap(([name, value]) =>
        name.startsWith(prefix) ? [[name.slice(prefix.length), value] as const] : [],
      ),
    );
    return new Map(entries);
  }
}
