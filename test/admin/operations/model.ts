/** Predicts what a healthy cluster does with a case. It shares no code with the product, and reads nothing from the cluster. */
import {
  type Alter,
  BROKERS,
  type Case,
  type Change,
  CONSUMED_TOPIC,
  type Create,
  FIRST_MS,
  type Item,
  isOfGroups,
  PARTITIONS,
  type Position,
  RECORDS,
  RETENTION_MS,
  type Reset,
} from './cases.ts';

/** The state of a topic or a group, as a flat record. A missing one has only `exists: 0`. */
export type State = Readonly<Record<string, number>>;

export interface Prediction {
  /** The name of the Kafka error with which the item is rejected. Undefined when the change must be done. */
  readonly errorName: string | undefined;
  readonly before: State;
  readonly after: State;
}

/** An offset that a reset sets. The old one is null when the group has committed none. */
export type Move = readonly [partition: number, oldOffset: number | null, newOffset: number];

const MISSING: State = { exists: 0 };
const DEFAULT_RETENTION_MS = 604_800_000;
/** The configs that the cases use, with their valid values. */
const VALID_CONFIGS: Readonly<Record<string, RegExp>> = {
  'retention.ms': /^\d+$/,
  'min.insync.replicas': /^[1-9]\d*$/,
  'cleanup.policy': /^(?:compact|delete)$/,
};

const offsetsState = (offsets: readonly (readonly [partition: number, offset: number | undefined])[]): State =>
  Object.fromEntries(offsets.flatMap(([i, offset]) => (offset === undefined ? [] : [[`offset ${i}`, offset]])));

function topicState(partitions: number, replicas: number, retentionMs: number, records: number): State {
  return { exists: 1, partitions, minReplicas: replicas, maxReplicas: replicas, retentionMs, records };
}

function initialState(change: Change, { exists, replicas, offsets }: Item): State {
  if (!exists) return MISSING;
  if (isOfGroups(change)) return { exists: 1, ...offsetsState([...offsets.entries()]) };
  return topicState(PARTITIONS, replicas, RETENTION_MS, PARTITIONS * RECORDS);
}

function settingsError({ replicas = 1, configs = {} }: Create | Alter): string | undefined {
  if (replicas > BROKERS) return 'INVALID_REPLICATION_FACTOR';
  return Object.entries(configs).every(([name, value]) => VALID_CONFIGS[name]?.test(value))
    ? undefined
    : 'INVALID_CONFIG';
}

function createError(change: Create, { name, exists }: Item): string | undefined {
  if (!/^[a-zA-Z0-9._-]{1,249}$/.test(name)) return 'INVALID_TOPIC_EXCEPTION';
  if (exists) return change.ifNotExists ? undefined : 'TOPIC_ALREADY_EXISTS';
  return settingsError(change);
}

function alterError(change: Alter): string | undefined {
  const { partitions = PARTITIONS, deletedConfig } = change;
  if (partitions < PARTITIONS) return 'INVALID_PARTITIONS';
  return deletedConfig !== undefined && !(deletedConfig in VALID_CONFIGS) ? 'INVALID_CONFIG' : settingsError(change);
}

function resetError({ position, topic = CONSUMED_TOPIC, partition }: Reset, { offsets }: Item): string | undefined {
  if (topic !== CONSUMED_TOPIC || (partition ?? 0) >= PARTITIONS) return 'UNKNOWN_TOPIC_OR_PARTITION';
  if (position.kind === 'offset' && position.offset > RECORDS) return 'OFFSET_OUT_OF_RANGE';
  const hasNoBase = position.kind === 'shift' && partition !== undefined && offsets[partition] === undefined;
  return hasNoBase ? 'INVALID_REQUEST' : undefined;
}

/** The error of an item by itself. */
function errorOf(change: Change, item: Item): string | undefined {
  if (change.operation === 'create') return createError(change, item);
  if (!item.exists) {
    if ('ifExists' in change && change.ifExists) return undefined;
    return isOfGroups(change) ? 'GROUP_ID_NOT_FOUND' : 'UNKNOWN_TOPIC_OR_PARTITION';
  }
  if (item.hasMember) return 'NON_EMPTY_GROUP';
  if (change.operation === 'alter') return alterError(change);
  if (change.operation === 'reset') return resetError(change, item);
  return change.operation === 'empty' && item.cleanupPolicy === 'compact' ? 'POLICY_VIOLATION' : undefined;
}

function offsetAt(position: Position, committed: number | undefined): number | undefined {
  if (position.kind === 'shift') return committed === undefined ? undefined : committed + position.by;
  if (position.kind === 'time') return Math.ceil((position.timestampMs - FIRST_MS) / 1000) - 1;
  return position.kind === 'offset' ? position.offset : position.kind === 'earliest' ? 0 : RECORDS;
}

/** The offsets that a valid reset sets. */
export function movesOf({ position, partition: only }: Reset, { offsets }: Item): Move[] {
  return (only === undefined ? [...Array(PARTITIONS).keys()] : [only]).flatMap((partition): Move[] => {
    const offset = offsetAt(position, offsets[partition]);
    return offset === undefined
      ? []
      : [[partition, offsets[partition] ?? null, Math.min(RECORDS, Math.max(0, offset))]];
  });
}

function stateWhenDone(change: Change, item: Item, before: State): State {
  switch (change.operation) {
    case 'create':
      if (item.exists) return before;
      return topicState(change.partitions, change.replicas, Number(change.configs['retention.ms']), 0);
    case 'alter': {
      const { addedPartitions = 0, partitions = PARTITIONS + addedPartitions, replicas = item.replicas } = change;
      const unset = change.deletedConfig === 'retention.ms' ? DEFAULT_RETENTION_MS : RETENTION_MS;
      return topicState(partitions, replicas, Number(change.configs?.['retention.ms'] ?? unset), PARTITIONS * RECORDS);
    }
    case 'empty':
      return { ...before, records: 0 };
    case 'reset':
      return { ...before, ...offsetsState(movesOf(change, item).map(([partition, , offset]) => [partition, offset])) };
    default:
      return MISSING;
  }
}

/** One rejected item rejects all, with its error. Only a topic that already exists does not stop the creation of the others. */
export function predict({ change, items }: Case): Prediction[] {
  const errors = items.map((item) => errorOf(change, item));
  const errorOfAll = errors.find((error) => error !== undefined && error !== 'TOPIC_ALREADY_EXISTS');
  return items.map((item, i) => {
    const [errorName, before] = [errors[i] ?? errorOfAll, initialState(change, item)];
    return { errorName, before, after: errorName === undefined ? stateWhenDone(change, item, before) : before };
  });
}
