import {
  booleanConfig,
  type ConfigTable,
  configTable,
  doubleConfig,
  enumConfig,
  intConfig,
  listConfig,
  longConfig,
  type ParsedConfigValue,
  parseConfig,
  readConfig,
  type TypedConfig,
} from './config-definition.ts';
import { REMOVED_TOPIC_CONFIGS } from './removed-topic-configs.ts';
import { atLeast, between, gzipLevel, listOf, throttledReplicas } from './validators.ts';

/**
 * All configs of a topic, in the order of Kafka's responses. `brokerConfigName` is the broker config with the default.
 * Brokers and tools use this table, and logs read the values from {@link LogConfig}.
 */
export const TOPIC_CONFIGS = [
  enumConfig('compression.type', 'producer', ['uncompressed', 'zstd', 'lz4', 'snappy', 'gzip', 'producer'], {
    brokerConfigName: 'compression.type',
  }),
  booleanConfig('errors.deadletterqueue.group.enable', 'false'),
  longConfig('remote.copy.lag.bytes', '-1', { check: atLeast(-1), brokerConfigName: 'log.remote.copy.lag.bytes' }),
  booleanConfig('remote.log.delete.on.disable', 'false'),
  listConfig('leader.replication.throttled.replicas', '', { check: throttledReplicas }),
  booleanConfig('remote.storage.enable', 'false'),
  intConfig('min.insync.replicas', '1', { check: atLeast(1), brokerConfigName: 'min.insync.replicas' }),
  longConfig('segment.jitter.ms', '0', { check: atLeast(0), brokerConfigName: 'log.roll.jitter.ms' }),
  booleanConfig('remote.log.copy.disable', 'false'),
  longConfig('local.retention.ms', '-2', { check: atLeast(-2), brokerConfigName: 'log.local.retention.ms' }),
  listConfig('cleanup.policy', 'delete', {
    check: listOf('compact', 'delete'),
    brokerConfigName: 'log.cleanup.policy',
  }),
  longConfig('flush.ms', '9223372036854775807', { check: atLeast(0), brokerConfigName: 'log.flush.interval.ms' }),
  listConfig('follower.replication.throttled.replicas', '', { check: throttledReplicas }),
  intConfig('compression.lz4.level', '9', { check: between(1, 17), brokerConfigName: 'compression.lz4.level' }),
  intConfig('segment.bytes', '1073741824', { check: atLeast(1048576), brokerConfigName: 'log.segment.bytes' }),
  longConfig('retention.ms', '604800000', { check: atLeast(-1), brokerConfigName: 'log.retention.ms' }),
  intConfig('compression.gzip.level', '-1', { check: gzipLevel, brokerConfigName: 'compression.gzip.level' }),
  longConfig('remote.copy.lag.ms', '0', { check: atLeast(-1), brokerConfigName: 'log.remote.copy.lag.ms' }),
  longConfig('flush.messages', '9223372036854775807', {
    check: atLeast(1),
    brokerConfigName: 'log.flush.interval.messages',
  }),
  intConfig('compression.zstd.level', '3', { check: between(-131072, 22), brokerConfigName: 'compression.zstd.level' }),
  longConfig('max.compaction.lag.ms', '9223372036854775807', {
    check: atLeast(1),
    brokerConfigName: 'log.cleaner.max.compaction.lag.ms',
  }),
  longConfig('file.delete.delay.ms', '60000', { check: atLeast(0), brokerConfigName: 'log.segment.delete.delay.ms' }),
  intConfig('max.message.bytes', '1048588', { check: atLeast(0), brokerConfigName: 'message.max.bytes' }),
  longConfig('min.compaction.lag.ms', '0', {
    check: atLeast(0),
    brokerConfigName: 'log.cleaner.min.compaction.lag.ms',
  }),
  enumConfig('message.timestamp.type', 'CreateTime', ['CreateTime', 'LogAppendTime'], {
    brokerConfigName: 'log.message.timestamp.type',
  }),
  longConfig('local.retention.bytes', '-2', { check: atLeast(-2), brokerConfigName: 'log.local.retention.bytes' }),
  booleanConfig('preallocate', 'false', { brokerConfigName: 'log.preallocate' }),
  intConfig('index.interval.bytes', '4096', { check: atLeast(0), brokerConfigName: 'log.index.interval.bytes' }),
  doubleConfig('min.cleanable.dirty.ratio', '0.5', {
    check: between(0, 1),
    brokerConfigName: 'log.cleaner.min.cleanable.ratio',
  }),
  booleanConfig('unclean.leader.election.enable', 'false', { brokerConfigName: 'unclean.leader.election.enable' }),
  longConfig('retention.bytes', '-1', { brokerConfigName: 'log.retention.bytes' }),
  longConfig('delete.retention.ms', '86400000', {
    check: atLeast(0),
    brokerConfigName: 'log.cleaner.delete.retention.ms',
  }),
  longConfig('message.timestamp.after.max.ms', '3600000', {
    check: atLeast(0),
    brokerConfigName: 'log.message.timestamp.after.max.ms',
  }),
  intConfig('max.decompressed.message.bytes', '2147483639', {
    check: between(1, 2147483639),
    brokerConfigName: 'max.decompressed.message.bytes',
  }),
  longConfig('message.timestamp.before.max.ms', '9223372036854775807', {
    check: atLeast(0),
    brokerConfigName: 'log.message.timestamp.before.max.ms',
  }),
  longConfig('segment.ms', '604800000', { check: atLeast(1), brokerConfigName: 'log.roll.ms' }),
  intConfig('segment.index.bytes', '10485760', { check: atLeast(4), brokerConfigName: 'log.index.size.max.bytes' }),
  intConfig('internal.segment.bytes', null, { internal: true }),
];

/** Also has the configs that Kafka 4.0 has removed. */
export const TOPIC_TABLE: ConfigTable = configTable(TOPIC_CONFIGS, REMOVED_TOPIC_CONFIGS);

type CamelCase<S extends string> = S extends `${infer Head}.${infer Tail}`
  ? `${Head}${Capitalize<CamelCase<Tail>>}`
  : S;
type ValueOf<D> = D extends TypedConfig<string, infer V> ? V : never;

/**
 * The configs of a topic as typed fields for its log: `segment.bytes` is `segmentBytes`. Infinity means the largest
 * int64. -1 means "no limit" in the same configs as in Kafka.
 */
export type LogConfig = { readonly [D in (typeof TOPIC_CONFIGS)[number] as CamelCase<D['name']>]: ValueOf<D> } & {
  /** False when records may not be converted to message format 0 or 1 for a fetch. */
  readonly isDownConversionEnabled: boolean;
};

function camelCase(name: string): string {
  return name.replace(/\.(\w)/g, (_, letter: string) => letter.toUpperCase());
}

/**
 * Creates a LogConfig from config texts by their Kafka names, and `defaults` for the rest. Unknown names are ignored,
 * because the configs were checked when they were set.
 */
export function logConfigFrom(texts: ReadonlyMap<string, string>, defaults: LogConfig = DEFAULT_LOG_CONFIG): LogConfig {
  const values: Record<string, ParsedConfigValue> = {};
  for (const { name, type } of TOPIC_CONFIGS) {
    const text = texts.get(name);
    if (text !== undefined) values[camelCase(name)] = parseConfig(name, text, type);
  }
  return { ...defaults, ...values };
}

/** Apache Kafka's defaults. */
export const DEFAULT_LOG_CONFIG = Object.fromEntries([
  ...TOPIC_CONFIGS.map((definition) => [camelCase(definition.name), readConfig(definition, undefined)]),
  ['isDownConversionEnabled', true],
]) as LogConfig;

/** Compares a requested value with the normalized form that a broker returns. */
export function isSameTopicConfig(name: string, expected: string, actual: string | null | undefined): boolean {
  const type = TOPIC_TABLE.get(name)?.type;
  if (expected === actual || type === undefined || actual === null || actual === undefined) return expected === actual;
  // Kafka drops the repeats in a list.
  const textOf = (text: string): string => String([...new Set([parseConfig(name, text, type)].flat())]);
  try {
    return textOf(expected) === textOf(actual);
  } catch {
    return false;
  }
}
