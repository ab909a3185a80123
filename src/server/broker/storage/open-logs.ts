import { resolve } from 'node:path';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { SCHEMAS_TOPIC } from '../../../common/base/internal-topics.ts';
import { storageError } from '../../../common/base/system/files/storage-error.ts';
import { logDirPath } from '../../../common/configs/log-dirs.ts';
import { applicableTopicConfigs, timestampLimitName } from '../../../common/configs/removed-topic-configs.ts';
import {
  DEFAULT_LOG_CONFIG,
  type LogConfig,
  logConfigFrom,
  TOPIC_TABLE,
} from '../../../common/configs/topic-configs.ts';
import { LogManager } from '../../log/log-manager.ts';
import type { FailedDirectory, LogManagerOptions } from '../../log/log-manager-options.ts';
import { FilePool } from '../../log/segments/file-pool.ts';
import type { BrokerConfig } from '../../metadata/configs/broker-config.ts';
import { effectiveTopicConfig } from '../../metadata/configs/topic-config.ts';
import { RESOURCE_TOPIC } from '../../metadata/metadata-image.ts';
import { allDataDirs } from '../config/node-config.ts';
import type { NodeContext } from '../config/node-context.ts';

const MAX_SHARED_CONFIGS = 1000;

/**
 * Opens the logs in a broker's data dirs. Throws KafkaError KAFKA_STORAGE_ERROR.
 * @param offlineDirectories the directories of `log.dirs` that cannot be used
 */
export function openLogs(
  context: NodeContext,
  offlineDirectories: ReadonlySet<string>,
  onDirectoryFailed: (directory: FailedDirectory) => void,
): LogManager {
  const { fileSystem, clock, random, loggers, config, image, node, reserves } = context;
  const options: LogManagerOptions = {
    directories: allDataDirs(node),
    isFirstForMetadataOnly: !node.logDirs.includes(node.metadataLogDir),
    isCordoned: (path) =>
      config.list('cordoned.log.dirs').some((entry) => entry === '*' || resolve(logDirPath(entry)) === path),
    offlineDirectories,
    maxEagerLogs: context.maxEagerLogs,
    onDirectoryFailed,
    configOf: sharedLogConfigs(context),
    isAssigned: ({ topic, partition, topicId }) => {
      const current = node.roles.has('broker') ? image.topic(topic) : undefined;
      return current?.id === topicId && current?.partitions[partition]?.replicas.includes(node.nodeId) === true;
    },
    environment: {
      fileSystem,
      clock,
      random,
      logger: loggers.of('logs'),
      filePool: new FilePool(fileSystem),
      scheduleRemoval: reserves.scheduleRemoval,
    },
    producerIdCheckIntervalMs: config.number('producer.id.expiration.check.interval.ms'),
    producerIdExpirationMs: () => config.number('producer.id.expiration.ms'),
    verifyTransactions: () => config.boolean('transaction.partition.verification.enable'),
    retentionCheckIntervalMs: config.number('log.retention.check.interval.ms'),
    setLowSpaceHandler: (freeSpace) => reserves.setLowSpaceHandler(freeSpace),
    initialTaskDelayMs: config.number('log.initial.task.delay.ms'),
    flushSchedulerIntervalMs: config.number('log.flush.scheduler.interval.ms'),
    recoveryPointCheckpointIntervalMs: Math.min(
      config.number('log.flush.offset.checkpoint.interval.ms'),
      config.number('log.flush.start.offset.checkpoint.interval.ms'),
    ),
    highWatermarkCheckpointIntervalMs: config.number('replica.high.watermark.checkpoint.interval.ms'),
    isCleanerEnabled: config.boolean('log.cleaner.enable'),
    cleanerBytesPerSecond: () => config.number('log.cleaner.io.max.bytes.per.second'),
    cleanerBackoffMs: config.number('log.cleaner.backoff.ms'),
    cleanerDedupeBufferBytes: config.number('log.cleaner.dedupe.buffer.size'),
  };
  try {
    return LogManager.open(options);
  } catch (error) {
    throw storageError(node.logDirs.join(', '), error);
  }
}

/** Returns the log configuration of a topic. Topics with equal configs get the same object, which is computed once. */
function sharedLogConfigs({ image, config, leniencies }: NodeContext): (topic: string) => LogConfig {
  const cache = new Map<string, LogConfig>();
  // Each change of the broker's configs replaces this map.
  let brokerProperties = config.dynamicBrokerProperties;
  return (topic) => {
    if (brokerProperties !== config.dynamicBrokerProperties || cache.size >= MAX_SHARED_CONFIGS) cache.clear();
    brokerProperties = config.dynamicBrokerProperties;
    const overrides = applicableTopicConfigs(image.configs(RESOURCE_TOPIC, topic), leniencies);
    const key = JSON.stringify([topic === SCHEMAS_TOPIC, ...overrides]);
    return getOrInsert(cache, key, () => topicLogConfig(topic, overrides, config));
  };
}

/** The log configuration of a topic. An option comes from the topic, then from the broker, then from Kafka's default. */
function topicLogConfig(topic: string, overrides: ReadonlyMap<string, string>, config: BrokerConfig): LogConfig {
  const options = new Map<string, string>();
  for (const name of TOPIC_TABLE.keys()) {
    const { value } = effectiveTopicConfig(name, overrides, config);
    if (value !== null) options.set(name, value);
  }
  // Retention must not run in an old directory before the controller has corrected the policy.
  if (topic === SCHEMAS_TOPIC) options.set('cleanup.policy', 'compact');
  const internalSegmentBytes = options.get('internal.segment.bytes');
  if (internalSegmentBytes !== undefined) options.set('segment.bytes', internalSegmentBytes);
  const differenceMs = overrides.get('message.timestamp.difference.max.ms');
  for (const side of ['before', 'after'] as const) {
    const name = `message.timestamp.${side}.max.ms`;
    if (differenceMs !== undefined && timestampLimitName(side, options) !== name) options.set(name, differenceMs);
  }
  const isDownConversionEnabled = options.get('message.downconversion.enable')?.trim().toLowerCase() !== 'false';
  return logConfigFrom(options, { ...DEFAULT_LOG_CONFIG, isDownConversionEnabled });
}
