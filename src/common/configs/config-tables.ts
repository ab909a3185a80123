import { COORDINATOR_CONFIGS } from './broker/coordinator.ts';
import { LOG_CONFIGS } from './broker/log.ts';
import { NODE_CONFIGS } from './broker/node.ts';
import { REMOTE_CONFIGS } from './broker/remote.ts';
import { SECURITY_CONFIGS } from './broker/security.ts';
import { CLIENT_METRICS_CONFIGS } from './client-metrics-configs.ts';
import { type ConfigTable, configTable } from './config-definition.ts';
import { GROUP_CONFIGS, IN_MEMORY_DESCRIPTION_PLUGIN } from './group-configs.ts';
import { internalTopicProperties } from './internal-replication.ts';

/** All broker configs of Kafka 4.4.0, by name. */
export const BROKER_TABLE: ConfigTable = configTable(
  NODE_CONFIGS,
  LOG_CONFIGS,
  COORDINATOR_CONFIGS,
  SECURITY_CONFIGS,
  REMOTE_CONFIGS,
);
export const GROUP_TABLE: ConfigTable = configTable(GROUP_CONFIGS);
export const CLIENT_METRICS_TABLE: ConfigTable = configTable(CLIENT_METRICS_CONFIGS);

/**
 * The defaults of `ottla serve` that differ from Kafka's: a broker on one machine needs them. They act like lines in
 * server.properties, and the user's settings override them. Most of them are also in Kafka's own
 * config/server.properties.
 */
export const LOCAL_BROKER_PROPERTIES: ReadonlyMap<string, string> = new Map([
  ['node.id', '1'],
  ['process.roles', 'broker,controller'],
  ['controller.listener.names', 'CONTROLLER'],
  // These follow the number of brokers, see `BrokerConfig.updateBrokerCount`.
  ...Object.entries(internalTopicProperties(1)),
  ['group.initial.rebalance.delay.ms', '0'],
  ['group.streams.topology.description.plugin.class', IN_MEMORY_DESCRIPTION_PLUGIN],
  // A single event loop accepts connections and serves requests. When a test suite opens many connections at once, they
  // must wait in the backlog; rejected clients would retry only seconds later. The system may allow less: macOS allows 128.
  ['socket.listen.backlog.size', '4096'],
  // Kafka's empty records only feed its metrics of the age of metadata (KIP-835). Each is a write and a sync on every node.
  ['metadata.max.idle.interval.ms', '0'],
]);

const LISTENER_PREFIX = /^listener\.name\.[^.]*\.(.*)$/;
const MECHANISM_CONFIGS = [
  'sasl.jaas.config',
  'sasl.login.callback.handler.class',
  'sasl.login.class',
  'sasl.server.callback.handler.class',
  'connections.max.reauth.ms',
];

/** Removes the prefix `listener.name.<listener>.[<mechanism>.]`; undefined when the name has no such prefix. */
export function withoutListenerPrefix(name: string): string | undefined {
  const base = LISTENER_PREFIX.exec(name)?.[1];
  if (base === undefined) return undefined;
  return MECHANISM_CONFIGS.find((config) => base.endsWith(config)) ?? base;
}

/** Kafka's authorizer reads these properties by itself, so they are not in the table of the broker's configs. */
const AUTHORIZER_PROPERTIES: readonly string[] = ['super.users', 'allow.everyone.if.no.acl.found'];

/** True when a Kafka 4.4 broker recognizes the property. */
export function isBrokerProperty(name: string): boolean {
  return BROKER_TABLE.has(withoutListenerPrefix(name) ?? name) || AUTHORIZER_PROPERTIES.includes(name);
}

/** The names that set a broker config, by priority. A config of a listener falls back to the common one. */
export function brokerConfigNames(name: string): readonly string[] {
  const definition = BROKER_TABLE.get(name);
  if (definition !== undefined) return definition.synonyms;
  const base = withoutListenerPrefix(name);
  return base === undefined ? [name] : [name, base];
}

/** True when the broker config can be changed while the broker runs. */
export function isDynamic(name: string): boolean {
  const definition = BROKER_TABLE.get(name);
  return definition !== undefined && definition.updateMode !== 'read-only';
}

const CLUSTER_LEVEL_LISTENER_CONFIGS = new Set([
  'max.connections',
  'max.connection.creation.rate',
  'num.network.threads',
]);
const PER_BROKER_ONLY = new Set([
  'listeners',
  'listener.security.protocol.map',
  'principal.builder.class',
  'cordoned.log.dirs',
]);

/** True when a broker config can be set only for one broker, not as the default for all. */
export function isPerBrokerOnly(name: string): boolean {
  if (CLUSTER_LEVEL_LISTENER_CONFIGS.has(name)) return false;
  const base = withoutListenerPrefix(name);
  if (base !== undefined) return !CLUSTER_LEVEL_LISTENER_CONFIGS.has(base);
  return PER_BROKER_ONLY.has(name) || (isDynamic(name) && (name.startsWith('ssl.') || name.startsWith('sasl.')));
}

/** The configs that name the key store and the trust store of a listener. A change at run time needs its prefix. */
export const KEY_STORE_CONFIGS: ReadonlySet<string> = new Set([
  'ssl.keystore.type',
  'ssl.keystore.location',
  'ssl.keystore.password',
  'ssl.key.password',
  'ssl.keystore.certificate.chain',
  'ssl.keystore.key',
  'ssl.truststore.type',
  'ssl.truststore.location',
  'ssl.truststore.password',
  'ssl.truststore.certificates',
]);

const HOUR_MS = 3_600_000;
const MINUTE_MS = 60_000;
/** The factor to milliseconds for broker configs in hours or minutes. Their topic configs are in milliseconds. */
const MS_PER_UNIT: ReadonlyMap<string, number> = new Map([
  ['log.roll.hours', HOUR_MS],
  ['log.roll.jitter.hours', HOUR_MS],
  ['log.retention.hours', HOUR_MS],
  ['log.retention.minutes', MINUTE_MS],
]);

/** Converts the value of a broker config to the unit of the topic config that it is the default for. */
export function inTopicUnits(brokerConfigName: string, value: string): string {
  // Any negative retention is unlimited, but retention.ms accepts only -1 (KafkaConfig.logRetentionTimeMillis).
  if (inMillisecondsName(brokerConfigName) === 'log.retention.ms' && Number(value) < 0) return '-1';
  const factor = MS_PER_UNIT.get(brokerConfigName);
  if (factor === undefined) return value;
  const count = /^[+-]?\d+$/.test(value.trim()) ? Number(value) : 0;
  return String(count * factor);
}

/** `log.retention.ms` for `log.retention.hours`, and so on. Other names stay as they are. */
export function inMillisecondsName(brokerConfigName: string): string {
  return MS_PER_UNIT.has(brokerConfigName) ? brokerConfigName.replace(/(?:hours|minutes)$/, 'ms') : brokerConfigName;
}
