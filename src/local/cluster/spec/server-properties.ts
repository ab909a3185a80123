import { brokerListenersOf, withContainerListener } from '../../../common/configs/container-listener.ts';
import { internalTopicProperties } from '../../../common/configs/internal-replication.ts';
import { applicableDefaults, lenienciesOf } from '../../../common/configs/leniencies.ts';
import { logDirsText, metaPropertiesIn, resolveLogDirs } from '../../../common/configs/log-dirs.ts';
import { quickGroupDefaults } from '../../../common/configs/quick-groups.ts';
import type { ClusterSpec, NamedListener, NodeSpec } from '../layout.ts';

/** The names of the listeners, the same on every node. */
const BROKER_LISTENER = 'PLAINTEXT';
export const CONTROLLER_LISTENER = 'CONTROLLER';
/** The listener on a node's `internalPort`. */
export const INTERNAL_LISTENER = 'OTTLA';

/** The listeners of a node. One without a port is only known by its protocol. */
function listenersOf({ security }: ClusterSpec, node: NodeSpec): (NamedListener & { port: number | undefined })[] {
  const clientListeners = [node.port, ...(node.extraPorts ?? [])].map((port, i) => {
    const plaintext = { name: i === 0 ? BROKER_LISTENER : `PLAINTEXT_${i + 1}`, securityProtocol: 'PLAINTEXT' };
    return { ...(node.listeners?.[i] ?? plaintext), port };
  });
  const securityProtocol = security?.isInternal ? 'SASL_SSL' : 'PLAINTEXT';
  const internal = security?.isInternal ? [{ name: INTERNAL_LISTENER, securityProtocol, port: node.internalPort }] : [];
  return [...clientListeners, ...internal, { name: CONTROLLER_LISTENER, securityProtocol, port: node.controllerPort }];
}

function voterAddresses(spec: ClusterSpec): string[] {
  return spec.nodes
    .filter((node) => node.controllerPort !== undefined)
    .map((node) => `${node.host}:${node.controllerPort}`);
}

/** The first voters, in the format of `kafka-storage format --initial-controllers`: `id@host:port:directoryId,...`. */
export function initialControllers(spec: ClusterSpec): string {
  return spec.nodes
    .filter((node) => node.isInitialVoter)
    .map((node) => `${node.id}@${node.host}:${node.controllerPort}:${node.directoryId}`)
    .join(',');
}

/**
 * Shorter timeouts than Kafka's defaults. Latency on one machine is negligible, and a user who tries a failover does
 * not want to wait nine seconds. A session still outlasts a stall of 3 s. docs/reference/broker.md lists these properties.
 */
export const QUICK_FAILOVER = {
  'controller.quorum.election.timeout.ms': '200',
  'controller.quorum.election.backoff.max.ms': '200',
  'broker.session.timeout.ms': '5000',
  'broker.heartbeat.interval.ms': '500',
};

/** Builds a node's properties; the user's own settings win. Apache Kafka can be started with the same file. */
export function nodeProperties(spec: ClusterSpec, node: NodeSpec, dataDir: string): Record<string, string> {
  const listeners = listenersOf(spec, node);
  const bound = listeners.filter(({ port }) => port !== undefined);
  const overrides = { ...spec.overrides, ...node.overrides };
  // Leniencies are defaults in which ottla is quicker or more tolerant than Apache Kafka.
  const leniencies = lenienciesOf(spec.nodeFlags?.['--like-kafka'] === true);
  const hasQuickGroups = spec.isForTests === true && leniencies.has('quick-groups');
  const containsNodeData = ([first = '']: readonly string[]): boolean =>
    metaPropertiesIn(first)?.get('directory.id') === node.directoryId;

  return {
    'process.roles': node.roles.join(','),
    'node.id': String(node.id),
    listeners: bound.map(({ name, port }) => `${name}://${node.host}:${port}`).join(','),
    'advertised.listeners': bound
      .map(({ name, advertisedHost = node.host, port }) => `${name}://${advertisedHost}:${port}`)
      .join(','),
    'controller.listener.names': CONTROLLER_LISTENER,
    'inter.broker.listener.name': spec.security?.isInternal ? INTERNAL_LISTENER : BROKER_LISTENER,
    'listener.security.protocol.map': listeners
      .map(({ name, securityProtocol }) => `${name}:${securityProtocol}`)
      .join(','),
    'controller.quorum.bootstrap.servers': voterAddresses(spec).join(','),
    ...Object.fromEntries(applicableDefaults(leniencies, Object.entries(QUICK_FAILOVER))),
    'log.dirs': logDirsText(resolveLogDirs(dataDir, '.', containsNodeData)),
    ...(node.rack === undefined ? {} : { 'broker.rack': node.rack }),
    'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector',
    'default.replication.factor': String(spec.replicationFactor),
    ...internalTopicProperties(spec.replicationFactor),
    ...(hasQuickGroups && Object.fromEntries(quickGroupDefaults(new Map(Object.entries(overrides))))),
    ...overrides,
  };
}

/** Adds the listener of `--containers`. */
export function withContainers(
  { containerPort }: NodeSpec,
  properties: Record<string, string>,
): Record<string, string> {
  const baseProperties = new Map(Object.entries(properties));
  const listeners = brokerListenersOf(baseProperties);
  const template = listeners.find(({ port }) => port === containerPort) ?? listeners[0];
  if (containerPort === undefined || template === undefined) return properties;
  return Object.fromEntries(withContainerListener(baseProperties, containerPort, template));
}
