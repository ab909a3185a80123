import { configError } from '../../../common/base/kafka-error.ts';
import { logDirPath } from '../../../common/configs/log-dirs.ts';
import { listOf } from '../../../common/configs/properties.ts';
import type { AuthorizerOptions } from '../../../common/security/acls/authorizer.ts';
import type { BrokerConfig } from '../../metadata/configs/broker-config.ts';
import { checkBrokerConstraints } from '../../metadata/configs/broker-constraints.ts';
import { type MetadataImage, RESOURCE_BROKER } from '../../metadata/metadata-image.ts';
import { controllerProtocol, type ListenerConfig, parseListeners } from '../listeners/listener-config.ts';

/** A role of a node in `process.roles`. */
type NodeRole = 'broker' | 'controller';

/** The configuration of a node that cannot change at run time. */
export interface NodeConfig {
  readonly nodeId: number;
  readonly roles: ReadonlySet<NodeRole>;
  readonly logDirs: readonly string[];
  /** `metadata.log.dir`; by default the first of `log.dirs`. */
  readonly metadataLogDir: string;
  readonly listeners: readonly ListenerConfig[];
  /** The first name in `controller.listener.names`; `CONTROLLER` when the option is empty. */
  readonly controllerListenerName: string;
  readonly controllerProtocol: ListenerConfig['securityProtocol'];
  /**
   * The listener that brokers use to reach each other (`inter.broker.listener.name`); empty on a controller-only node.
   */
  readonly interBrokerListenerName: string;
  /** `controller.quorum.bootstrap.servers`. */
  readonly quorumBootstrapServers: readonly HostAndPort[];
  /** `controller.quorum.voters` of a static quorum. */
  readonly quorumVoters: readonly (HostAndPort & { readonly id: number })[];
  readonly rack: string | null;
  /** Undefined when authorization is disabled. */
  readonly authorizer: AuthorizerConfig | undefined;
}

export interface HostAndPort {
  readonly host: string;
  readonly port: number;
}

export type AuthorizerConfig = Pick<AuthorizerOptions, 'superUsers' | 'allowIfNoAclFound'>;

const STANDARD_AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';
const DEFAULT_NODE_ID = 1;
const DEFAULT_CONTROLLER_LISTENER = 'CONTROLLER';

/** Reads the configuration of a node. Throws KafkaError INVALID_CONFIG when properties are wrong or contradict each other. */
export function nodeConfig(properties: ReadonlyMap<string, string>, config: BrokerConfig): NodeConfig {
  checkBrokerConstraints(config);
  const nodeId = nodeIdOf(properties);
  const roles = rolesOf(properties.get('process.roles') ?? 'broker,controller');
  const dirs = properties.get('log.dirs') ?? properties.get('log.dir') ?? '/tmp/kafka-logs';
  const logDirs = listOf(dirs).map(logDirPath);
  if (logDirs.length === 0)
    throw configError(`log.dirs must name a directory, received "${dirs}"`, 'log.dirs', 'log.dir');
  const controllerListenerNames = listOf(properties.get('controller.listener.names'));
  const listeners = parseListeners({
    roles,
    listeners: properties.get('listeners') ?? 'PLAINTEXT://:9092',
    advertisedListeners: properties.get('advertised.listeners'),
    controllerListenerNames,
    securityProtocolMap: config.string('listener.security.protocol.map'),
  });
  const quorumBootstrapServers = listOf(properties.get('controller.quorum.bootstrap.servers')).map((text) =>
    parseHostAndPort('controller.quorum.bootstrap.servers', text),
  );
  const quorumVoters = listOf(properties.get('controller.quorum.voters')).map(parseVoter);
  if (!roles.has('controller') && quorumBootstrapServers.length === 0 && quorumVoters.length === 0) {
    const requirement = 'controller.quorum.bootstrap.servers (or controller.quorum.voters) must name the controllers';
    throw configError(`${requirement} when process.roles is only broker`, 'process.roles');
  }
  const controllerListenerName = controllerListenerNames[0]?.toUpperCase() ?? DEFAULT_CONTROLLER_LISTENER;
  return {
    nodeId,
    roles,
    logDirs,
    metadataLogDir: config.stringOrNull('metadata.log.dir') || (logDirs[0] ?? ''),
    listeners,
    controllerListenerName,
    controllerProtocol: controllerProtocol(controllerListenerName, config.string('listener.security.protocol.map')),
    interBrokerListenerName: roles.has('broker') ? interBrokerListener(listeners, config) : '',
    quorumBootstrapServers,
    quorumVoters,
    rack: config.stringOrNull('broker.rack'),
    authorizer: authorizerConfig(config),
  };
}

/** All data dirs of a node; the first holds the metadata log. */
export function allDataDirs({ metadataLogDir, logDirs }: NodeConfig): string[] {
  return [...new Set([metadataLogDir, ...logDirs])];
}

/** Reads the configs of the authorizer; undefined when the node has none. Throws KafkaError INVALID_CONFIG. */
function authorizerConfig(config: BrokerConfig): AuthorizerConfig | undefined {
  const className = config.stringOrNull('authorizer.class.name') ?? '';
  if (className === '') return undefined;
  if (className !== STANDARD_AUTHORIZER) {
    const reason = `must be ${STANDARD_AUTHORIZER} or empty, because Java classes cannot be loaded`;
    throw configError(`authorizer.class.name ${reason}; received "${className}"`, 'authorizer.class.name');
  }
  const properties = config.staticProperties;
  const entries = (properties.get('super.users') ?? '').split(';').map((user) => user.trim());
  const superUsers = entries.filter((user) => user !== '');
  const invalidUser = superUsers.find((user) => !user.includes(':'));
  if (invalidUser !== undefined) {
    throw configError(`super.users must look like User:alice;User:bob, received "${invalidUser}"`, 'super.users');
  }
  const allowIfNoAclFound = properties.get('allow.everyone.if.no.acl.found')?.trim().toLowerCase() === 'true';
  return { superUsers: new Set(superUsers), allowIfNoAclFound };
}

function nodeIdOf(properties: ReadonlyMap<string, string>): number {
  const brokerId = properties.get('broker.id');
  const configured = properties.get('node.id') ?? brokerId;
  if (brokerId !== undefined && configured !== brokerId) {
    throw configError(
      '`node.id` and `broker.id` must be set to the same value. `broker.id` is deprecated, please use `node.id` instead.',
      'node.id',
      'broker.id',
    );
  }
  const nodeId = configured === undefined ? DEFAULT_NODE_ID : Number(configured);
  if (!Number.isInteger(nodeId) || nodeId < 0) {
    throw configError(`node.id must be a whole number from 0, received "${configured}"`, 'node.id', 'broker.id');
  }
  return nodeId;
}

function rolesOf(text: string): Set<NodeRole> {
  const roles = new Set<NodeRole>();
  for (const role of listOf(text)) {
    if (role === 'broker' || role === 'controller') roles.add(role);
    else throw configError(`process.roles can be broker and controller, received "${text}"`, 'process.roles');
  }
  if (roles.size === 0) throw configError(`process.roles must name a role, received "${text}"`, 'process.roles');
  return roles;
}

// The listener with the configured name. By default it is the one named like security.inter.broker.protocol, as in
// Kafka, or else the first one.
function interBrokerListener(listeners: readonly ListenerConfig[], config: BrokerConfig): string {
  const brokerListeners = listeners.filter(({ type }) => type === 'broker');
  const configured = config.stringOrNull('inter.broker.listener.name');
  const listenerName = configured ?? config.string('security.inter.broker.protocol');
  const namedListener = brokerListeners.find(({ name }) => name === listenerName.toUpperCase());
  const listener = namedListener ?? (configured === null ? brokerListeners[0] : undefined);
  if (listener !== undefined) return listener.name;
  throw configError(
    `inter.broker.listener.name must be one of the broker's listeners, received "${configured}"`,
    'inter.broker.listener.name',
    'listeners',
  );
}

/** Parses `host:port`; an IPv6 address is in brackets. Throws KafkaError INVALID_CONFIG. */
function parseHostAndPort(option: string, text: string): HostAndPort {
  const match = /^(?:\[([^\]]+)\]|([^[\]:@]+)):(\d+)$/.exec(text);
  const port = Number(match?.[3] ?? 0);
  if (match === null || port < 1 || port > 65_535) {
    throw configError(`${option} must consist of host:port, received "${text}"`, option);
  }
  return { host: match[1] ?? match[2] ?? '', port };
}

function parseVoter(text: string): HostAndPort & { id: number } {
  const match = /^(\d+)@(.+)$/.exec(text);
  if (match === null) {
    throw configError(
      `controller.quorum.voters must consist of id@host:port, received "${text}"`,
      'controller.quorum.voters',
    );
  }
  return { id: Number(match[1]), ...parseHostAndPort('controller.quorum.voters', match[2] ?? '') };
}

/** Applies the dynamic configs of this broker and of all brokers. */
export function updateDynamicConfigs(config: BrokerConfig, image: MetadataImage, nodeId: number): void {
  config.updateDynamic(image.configs(RESOURCE_BROKER, ''), image.configs(RESOURCE_BROKER, String(nodeId)));
}
