/**
 * Constraints between the configs of a node, with the error messages of Kafka's KafkaConfig and GroupCoordinatorConfig.
 */

import { configError } from '../../../common/base/kafka-error.ts';
import { brokerConfigNames } from '../../../common/configs/config-tables.ts';
import type { BrokerConfig } from './broker-config.ts';

const MIN_DEDUPE_BYTES_PER_CLEANER = 1024 * 1024;
const VALID_HOST = /^[0-9a-zA-Z\-%._:]*$/;
/** Compression ids: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd. */
const MAX_COMPRESSION_ID = 4;

/**
 * Throws KafkaError INVALID_CONFIG when the configs contradict each other. A node with such configs does not start, and
 * such a dynamic change is rejected. Kafka also sends the prefix `requirement failed: `.
 */
export function checkBrokerConstraints(config: BrokerConfig): void {
  checkGroupConstraints(config);
  checkLogConstraints(config);
  checkReplicationConstraints(config);
  checkNetworkConstraints(config);
}

function requireConfig(isMet: boolean, message: string, ...names: readonly string[]): void {
  if (!isMet) throw configError(`requirement failed: ${message}`, ...names.flatMap(brokerConfigNames));
}

function checkGroupConstraints(config: BrokerConfig): void {
  for (const kind of ['consumer', 'share', 'streams']) checkGroupTimes(config, `group.${kind}`);
  checkOrder(config, 'group.streams.num.standby.replicas', '<=', 'group.streams.max.standby.replicas');
  checkOrder(config, 'group.streams.num.warmup.replicas', '<=', 'group.streams.max.warmup.replicas');
  checkOrder(config, 'group.streams.task.offset.interval.ms', '>=', 'group.streams.min.task.offset.interval.ms');
  for (const name of ['delivery.count.limit', 'partition.max.record.locks', 'record.lock.duration.ms']) {
    checkOrder(config, `group.share.max.${name}`, '>=', `group.share.${name}`);
    checkOrder(config, `group.share.${name}`, '>=', `group.share.min.${name}`);
  }
  checkOrder(config, 'group.share.max.share.sessions', '>=', 'group.share.max.size');
  const codec = config.number('offsets.topic.compression.codec');
  if (codec < 0 || codec > MAX_COMPRESSION_ID)
    throw configError(`Unknown compression type id: ${codec}`, 'offsets.topic.compression.codec');
}

function checkGroupTimes(config: BrokerConfig, group: string): void {
  checkRange(config, group, 'heartbeat.interval.ms');
  checkRange(config, group, 'session.timeout.ms');
  checkOrder(config, `${group}.heartbeat.interval.ms`, '<', `${group}.session.timeout.ms`);
  checkRange(config, group, 'assignment.interval.ms');
}

function checkRange(config: BrokerConfig, group: string, name: string): void {
  checkOrder(config, `${group}.max.${name}`, '>=', `${group}.min.${name}`);
  checkOrder(config, `${group}.${name}`, '>=', `${group}.min.${name}`);
  checkOrder(config, `${group}.${name}`, '<=', `${group}.max.${name}`);
}

const ORDERS = {
  '<': { isMet: (left: number, right: number) => left < right, text: 'less than' },
  '<=': { isMet: (left: number, right: number) => left <= right, text: 'less than or equal to' },
  '>=': { isMet: (left: number, right: number) => left >= right, text: 'greater than or equal to' },
} as const;

function checkOrder(config: BrokerConfig, left: string, order: keyof typeof ORDERS, right: string): void {
  const { isMet, text } = ORDERS[order];
  if (!isMet(config.number(left), config.number(right)))
    throw configError(`${left} must be ${text} ${right}`, left, right);
}

function checkLogConstraints(config: BrokerConfig): void {
  requireConfig(config.number('log.roll.ms') >= 1, 'log.roll.ms must be greater than or equal to 1', 'log.roll.ms');
  requireConfig(
    config.number('log.roll.jitter.ms') >= 0,
    'log.roll.jitter.ms must be greater than or equal to 0',
    'log.roll.jitter.ms',
  );
  // Any negative value means unlimited.
  requireConfig(
    config.number('log.retention.ms') !== 0,
    'log.retention.ms must be unlimited (-1) or, greater than or equal to 1',
    'log.retention.ms',
  );
  requireConfig(
    config.number('log.cleaner.dedupe.buffer.size') / config.number('log.cleaner.threads') >
      MIN_DEDUPE_BYTES_PER_CLEANER,
    'log.cleaner.dedupe.buffer.size must be at least 1MB per cleaner thread.',
    'log.cleaner.dedupe.buffer.size',
    'log.cleaner.threads',
  );
  checkCordonedLogDirs(config);
}

function checkCordonedLogDirs(config: BrokerConfig): void {
  const cordoned = config.list('cordoned.log.dirs');
  if (cordoned.includes('*')) {
    requireConfig(
      cordoned.length === 1,
      'When cordoned.log.dirs is set to *, it must not contain other values',
      'cordoned.log.dirs',
    );
    return;
  }
  const logDirs = config.list(config.value('log.dirs') === null ? 'log.dir' : 'log.dirs');
  const unknown = cordoned.filter((dir) => !logDirs.includes(dir));
  requireConfig(
    unknown.length === 0,
    `All entries in cordoned.log.dirs must be present in log.dirs or log.dir. Missing entries : ${unknown.join(', ')}`,
    'cordoned.log.dirs',
    'log.dirs',
    'log.dir',
  );
}

function checkReplicationConstraints(config: BrokerConfig): void {
  const fetchWaitMaxMs = config.number('replica.fetch.wait.max.ms');
  requireConfig(
    fetchWaitMaxMs <= config.number('replica.socket.timeout.ms'),
    'replica.socket.timeout.ms should always be at least replica.fetch.wait.max.ms to prevent unnecessary socket timeouts',
    'replica.socket.timeout.ms',
    'replica.fetch.wait.max.ms',
  );
  requireConfig(
    fetchWaitMaxMs <= config.number('replica.lag.time.max.ms'),
    'replica.fetch.wait.max.ms should always be less than or equal to replica.lag.time.max.ms to prevent frequent ' +
      'changes in ISR',
    'replica.fetch.wait.max.ms',
    'replica.lag.time.max.ms',
  );
}

function checkNetworkConstraints(config: BrokerConfig): void {
  const queuedMaxBytes = config.number('queued.max.request.bytes');
  requireConfig(
    queuedMaxBytes <= 0 || queuedMaxBytes >= config.number('socket.request.max.bytes'),
    'queued.max.request.bytes must be larger or equal to socket.request.max.bytes',
    'queued.max.request.bytes',
    'socket.request.max.bytes',
  );
  checkConnectionsPerIp(config);
  const delayMs = config.number('connection.failed.authentication.delay.ms');
  const maxIdleMs = config.number('connections.max.idle.ms');
  requireConfig(
    maxIdleMs < 0 || delayMs < maxIdleMs,
    `connection.failed.authentication.delay.ms=${delayMs} should always be less than ` +
      `connections.max.idle.ms=${maxIdleMs} to prevent failed authentication responses from timing out`,
    'connection.failed.authentication.delay.ms',
    'connections.max.idle.ms',
  );
}

// A limit of 0 without overrides would block every client, even one that wants to undo the change.
function checkConnectionsPerIp(config: BrokerConfig): void {
  const name = 'max.connections.per.ip.overrides';
  const text = config.stringOrNull(name) ?? '';
  const overrides = text
    .split(',')
    .map((item) => item.trim())
    .filter((override) => override !== '');
  const addresses = overrides.map((override) => {
    const colon = override.lastIndexOf(':');
    if (colon < 0) {
      const problem = `Range [0, -1) out of bounds for length ${override.length}`;
      throw configError(`Error parsing configuration property '${name}': ${problem}`, name);
    }
    const count = override.slice(colon + 1).trim();
    if (!/^[+-]?\d+$/.test(count)) throw configError(`For input string: "${count}"`, name);
    return override.slice(0, colon).trim();
  });
  requireConfig(
    config.number('max.connections.per.ip') !== 0 || addresses.length > 0,
    `max.connections.per.ip can be set to zero only if ${name} property is set.`,
    'max.connections.per.ip',
    name,
  );
  const invalid = addresses.filter((address) => !VALID_HOST.test(address));
  if (invalid.length > 0) throw configError(`${name} contains invalid addresses : ${invalid.join(',')}`, name);
}
