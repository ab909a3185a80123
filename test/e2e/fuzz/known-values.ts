/**
 * Valid values for the fields of requests, so that generated requests pass the broker's first checks. They depend on the
 * name of the field. Ids and epochs from responses are used for fields with the same name.
 */
import type { Random } from '../../../src/common/base/random.ts';
import {
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from '../../../src/common/protocol/consumer-protocol.ts';
import type { Field, Fields, MessageSchema } from '../../../src/common/protocol/schema.ts';
import { Writer } from '../../../src/common/protocol/writer.ts';
import { BatchBuilder, type BatchOptions } from '../../../src/common/records/batch-builder.ts';
import { messageSetOf, OLD_CODECS } from '../../support/message-sets.ts';

/** The topic of the bystander, which must not notice the other requests: no generated request may name it. */
export const BYSTANDER_TOPIC = 'bystander';
/** The topics with which the broker starts. */
export const TOPICS = ['orders', 'compacted'];
/** The topic of the insider. Only requests with the insider's ids name it, so that it stays usable. */
export const INSIDER_TOPIC = 'inside';
const NEW_TOPICS = Array.from({ length: 12 }, (_, i) => `new-${i}`);
const GROUPS = ['billing', 'shipping', 'audit', 'search'];
const MAX_SEEN = 24;
/** Longer values come from generated requests. */
export const MAX_SEEN_LENGTH = 100;
const RECORD_TIME_MS = 1_700_000_000_000;

function encoded(schema: MessageSchema, version: number, body: object): Buffer {
  const writer = new Writer();
  writer.int16(version);
  schema.encode(writer, version, body);
  return writer.toBuffer();
}

export function batch(options: BatchOptions, count = 3): Buffer {
  const builder = new BatchBuilder();
  for (let i = 0; i < count; i++) builder.append(RECORD_TIME_MS, Buffer.from(`key ${i}`), Buffer.from(`value ${i}`));
  return builder.finish(options);
}

const RECORDS = [
  batch({}),
  batch({ codec: 'gzip' }),
  batch({ codec: 'snappy' }),
  batch({ codec: 'lz4' }),
  batch({ codec: 'zstd' }),
  batch({ producerId: 1, producerEpoch: 0, baseSequence: 0 }),
  batch({}, 200),
  ...OLD_CODECS.map((codec, i) => messageSetOf(i % 2, codec, Array(3).fill({ timestamp: RECORD_TIME_MS }))),
];
const SUBSCRIPTION = encoded(consumerProtocolSubscription, 3, { topics: TOPICS });
const ASSIGNMENT = encoded(consumerProtocolAssignment, 3, {
  assignedPartitions: [{ topic: 'orders', partitions: [0] }],
});

const TOPIC_CONFIGS = ['retention.ms', 'cleanup.policy', 'max.message.bytes', 'segment.bytes', 'compression.type'];
const CONFIG_VALUES = ['1', '60000', 'delete', 'compact', 'gzip', 'true', '1048576', null];

/** Values by the end of the path `API.field.field`; the first match counts. */
export type FittingValues = readonly (readonly [RegExp, readonly unknown[]])[];

const BY_NAME: FittingValues = [
  [/copartitionGroups\.\w+$/, [0]],
  [/sourceTopics$/, TOPICS],
  [/(stateChangelogTopics|repartitionSourceTopics)\.name$|repartitionSinkTopics$/, NEW_TOPICS],
  [/transactionalIds?$/i, ['payments', 'refunds']],
  [/transactionalIdPattern$/, [null, 'transaction-.*']],
  [/acknowledgeTypes$|deliveryState$/, [0, 1, 2, 3, 4]],
  [/shareAcquireMode$/, [0, 1]],
  [/topicConfigs\.key$/, TOPIC_CONFIGS],
  [/^CreateTopics\.topics\.name$/, [...NEW_TOPICS, ...TOPICS]],
  [/^DeleteTopics\..*(name|topicNames)$/, NEW_TOPICS],
  [/^CreateTopics\..*replicationFactor$/, [1, -1]],
  [/^CreateTopics\..*numPartitions$/, [1, 3, -1]],
  [/^CreatePartitions\..*count$/, [2, 3, 4]],
  [/(topic|topicName|topics|topicNames|subscribedTopicNames|topics?(Data)?\.name)$/, [...TOPICS, ...NEW_TOPICS]],
  [/subscribedTopicRegex$/, [null, 'orders', 'new-.*', '(orders|comp.*)[a-z]*']],
  [/configs\.name$|configurationKeys$/, TOPIC_CONFIGS],
  [/configs\.value$/, CONFIG_VALUES],
  [/resourceName$/, [...TOPICS, '1', '', ...GROUPS]],
  [/resourceType$/, [2, 4, 8, 16, 32]],
  [/(groupIds?|groups|groupsNames|coordinatorKeys|FindCoordinator\.key)$/, GROUPS],
  [/(groupInstanceId|instanceId)$/, [null, null, 'static-1', 'static-2']],
  [/protocolType$/, ['consumer']],
  [/(protocolName|protocols\.name)$/, ['range']],
  [/serverAssignor$/, [null, 'uniform', 'range']],
  [/protocols\.metadata$/, [SUBSCRIPTION]],
  [/assignments\.assignment$/, [ASSIGNMENT]],
  [/records$/, RECORDS],
  [/acks$/, [-1, 1]],
  [/(partition|partitionIndex|index|partitionIndexes|partitions|partitionIds)$/, [0, 1]],
  [/(timeoutMs|maxWaitMs|rebalanceTimeoutMs)$/i, [0, 1, 20]],
  [/sessionTimeoutMs$/, [6000, 45_000]],
  [/(maxBytes|partitionMaxBytes|maxRecords|batchSize)$/i, [1, 1000, 1_000_000]],
  [/(brokerId|nodeId|replicaId|leaderId|voterId|candidateId|brokerIds|replicas|newIsr)$/, [1, 1, 1, -1]],
  [/generationIdOrMemberEpoch$/, [-1, 0, 1]],
  [/(timestamp)$/, [-1, -2, -3, -4, -5, 0, 1_700_000_000_000]],
  [/feature$/, ['metadata.version', 'kraft.version', 'group.version', 'transaction.version']],
  [/(entityType)$/, ['client-id', 'user', 'ip']],
  [/(entityName)$/, [null, 'somebody', '127.0.0.1']],
];

const BY_KIND: Readonly<Record<string, readonly unknown[]>> = {
  boolean: [true, false],
  int8: [0, 1, 2, 3],
  int16: [0, 1, -1],
  uint16: [9092],
  int32: [0, 1, -1, 100],
  uint32: [0, 1],
  int64: [0, 1, -1, 100],
  float64: [0, 1.5],
  string: ['', 'a', 'something'],
  uuid: ['AAAAAAAAAAAAAAAAAAAAAA', 'Yms0QfFMSyuwO8WpP3xzkg'],
  bytes: [Buffer.alloc(0), Buffer.from('some bytes')],
  records: RECORDS,
};

export class KnownValues {
  readonly #seen = new Map<string, unknown[]>();
  readonly #banned = new Set<unknown>([BYSTANDER_TOPIC]);

  /** Excludes a value from all requests, for example the topic id of the bystander. */
  ban(value: unknown): void {
    this.#banned.add(value);
  }

  /** Returns a value that is probably valid for the field at `path`. It takes two random numbers, whatever it has seen. */
  pick(path: string, field: Field, random: Random): unknown {
    const seen = this.#seen.get(`${field.kind} ${path.slice(path.lastIndexOf('.') + 1)}`);
    const named = BY_NAME.find(([pattern]) => pattern.test(path))?.[1];
    const isSeenBetter = random.int(named === undefined ? 8 : 3) > 0 && seen !== undefined && named !== NEW_TOPICS;
    const choices = isSeenBetter ? seen : (named ?? BY_KIND[field.kind] ?? []);
    return choices[random.int(choices.length)];
  }

  /** Remembers the ids and epochs of a decoded response. */
  learn(fields: Fields, answer: Readonly<Record<string, unknown>>): void {
    for (const [name, field] of Object.entries(fields)) this.#learnField(name, field, answer[name]);
  }

  #learnField(name: string, field: Field, value: unknown): void {
    if (value === null || value === undefined) return;
    if (field.kind === 'array' && field.element !== undefined) {
      // The newest items may be at the end or at the start of a list.
      const items = value as unknown[];
      for (const item of items.length > 8 ? [...items.slice(0, 4), ...items.slice(-4)] : items) {
        this.#learnField(name, field.element, item);
      }
    } else if (field.kind === 'struct') this.learn(field.fields ?? {}, value as Record<string, unknown>);
    else if (isWorthKnowing(name, field) && !this.#banned.has(value)) this.#remember(`${field.kind} ${name}`, value);
  }

  #remember(key: string, value: unknown): void {
    if (typeof value === 'string' && value.length > MAX_SEEN_LENGTH) return;
    const seen = this.#seen.get(key);
    if (seen === undefined) this.#seen.set(key, [value]);
    else if (!seen.includes(value)) {
      seen.push(value);
      if (seen.length > MAX_SEEN) seen.shift();
    }
  }
}

/**
 * Only ids and epochs are remembered, because only the broker knows them. Names may be strange values from earlier
 * requests.
 */
export function isWorthKnowing(name: string, field: Field): boolean {
  if (field.kind === 'uuid') return true;
  return /(Id|Epoch|epoch|[oO]ffset)$/.test(name) && !/^(throttle|group|broker|leader|node|replica)Id/.test(name);
}
