import { type Leave, PartitionLedger, Register, type SentRecord } from './ledger.ts';
import { ClassicMember, ConsumerMember, type Member } from './members.ts';

/** A topic's configs by name. */
export type Configs = Readonly<Record<string, string>>;

/** The settings of a topic. While clients write to it, its configs switch between the `policies`. */
interface TopicKind {
  readonly name: string;
  readonly partitions: number;
  readonly isIdempotent: boolean;
  /**
   * The number of batches that a producer sends without waiting. It is 1 where retention may delete batches before they
   * are repeated.
   */
  readonly inFlight: number;
  /** The number of different keys of its records. */
  readonly keys: number;
  readonly policies: readonly Configs[];
  /** True when the topic is deleted and created again. */
  readonly isShortLived?: boolean;
}

// Segments are short, so that compaction always has work.
export const SMALL_SEGMENTS: Configs = {
  'segment.ms': '25',
  'segment.index.bytes': '4096',
  'index.interval.bytes': '100',
  'min.cleanable.dirty.ratio': '0.01',
  'delete.retention.ms': '50',
  'file.delete.delay.ms': '20',
};
const BY_SIZE: Configs = { 'cleanup.policy': 'delete', 'retention.bytes': '60000' };
const BY_TIME: Configs = { 'cleanup.policy': 'delete', 'retention.ms': '2000' };
const COMPACT: Configs = { 'cleanup.policy': 'compact' };
const BOTH: Configs = { 'cleanup.policy': 'compact,delete', 'retention.ms': '2000' };

export const TOPIC_KINDS: readonly TopicKind[] = [
  { name: 'plain', partitions: 2, isIdempotent: false, inFlight: 4, keys: 1000, policies: [BY_SIZE] },
  { name: 'exact', partitions: 2, isIdempotent: true, inFlight: 4, keys: 1000, policies: [BY_SIZE] },
  { name: 'short', partitions: 1, isIdempotent: true, inFlight: 1, keys: 1000, policies: [BY_TIME] },
  { name: 'keys', partitions: 2, isIdempotent: true, inFlight: 4, keys: 60, policies: [COMPACT] },
  { name: 'both', partitions: 1, isIdempotent: false, inFlight: 4, keys: 60, policies: [BOTH] },
  { name: 'changing', partitions: 1, isIdempotent: true, inFlight: 1, keys: 60, policies: [COMPACT, BOTH, BY_TIME] },
  {
    name: 'passing-a',
    partitions: 2,
    isIdempotent: true,
    inFlight: 4,
    keys: 60,
    policies: [COMPACT],
    isShortLived: true,
  },
  {
    name: 'passing-b',
    partitions: 1,
    isIdempotent: false,
    inFlight: 4,
    keys: 1000,
    policies: [BY_SIZE],
    isShortLived: true,
  },
];

/** A producer of one partition. It repeats batches without a response, even after a restart of the broker. */
export class Lane {
  readonly topic: Topic;
  readonly topicId: string;
  readonly partition: number;
  readonly ledger: PartitionLedger;
  producerId = -1;
  nextSequence = 0;
  /** The time of the last acknowledgement, by performance.now(). */
  acknowledgedMs = 0;
  /** Batches to send again, in the order of their sequence numbers. */
  waiting: Batch[] = [];

  constructor(topic: Topic, topicId: string, partition: number) {
    this.topic = topic;
    this.topicId = topicId;
    this.partition = partition;
    this.ledger = new PartitionLedger(`${topic.kind.name}-${partition}`, topic.leave);
  }
}

export interface Batch {
  readonly records: readonly SentRecord[];
  readonly bytes: Buffer;
}

/** The clients' view of a topic. */
export class Topic {
  readonly kind: TopicKind;
  /** The topic id; empty when the topic does not exist; `?` when the response with the id is missing. */
  readonly id = new Register('');
  readonly configs = new Register('');
  readonly leave: Leave = {
    mayCompact: false,
    retentionBytes: Number.POSITIVE_INFINITY,
    retentionMs: Number.POSITIVE_INFINITY,
  };
  lanes: Lane[] = [];

  constructor(kind: TopicKind) {
    this.kind = kind;
  }

  /** True when the topic certainly exists. */
  get isThere(): boolean {
    return this.id.sure !== '' && this.id.unsure.length === 0;
  }

  /** Notes that the topic was created, and has no records yet. */
  created(topicId: string): void {
    this.id.acknowledged(topicId);
    this.lanes = Array.from({ length: this.kind.partitions }, (_, partition) => new Lane(this, topicId, partition));
  }

  /** Returns the configs to set next. `mark` makes them different from all others. The broker may follow them from now on. */
  nextConfigs(policy: Configs, mark: number): Configs {
    const { leave } = this;
    leave.mayCompact ||= policy['cleanup.policy']?.includes('compact') === true;
    leave.retentionBytes = Math.min(
      leave.retentionBytes,
      Number(policy['retention.bytes'] ?? Number.POSITIVE_INFINITY),
    );
    leave.retentionMs = Math.min(leave.retentionMs, Number(policy['retention.ms'] ?? Number.POSITIVE_INFINITY));
    const others = { 'retention.ms': '-1', 'retention.bytes': '-1', 'max.message.bytes': String(1_000_000 + mark) };
    return { ...SMALL_SEGMENTS, ...others, ...policy };
  }
}

/** The configs as one text, for comparison. */
export function textOf(configs: Configs): string {
  return Object.keys(configs)
    .sort()
    .map((name) => `${name}=${configs[name]}`)
    .join(' ');
}

/** Everything that the clients know about the broker's data. */
export class World {
  readonly topics = new Map(TOPIC_KINDS.map((kind) => [kind.name, new Topic(kind)]));
  /** Committed offsets as `offset metadata`, by `group topic partition`; empty when there is none. */
  readonly offsets = new Map<string, Register<string>>();
  readonly members: readonly Member[] = [new ClassicMember('classic'), new ConsumerMember('consumer')];
  hasSmallOffsetSegments = false;
  #nextId = 1;
  acknowledgedRecords = 0;
  acknowledgedChanges = 0;

  newId(): number {
    return this.#nextId++;
  }

  offset(group: string, topic: string, partition: number): Register<string> {
    const key = `${group} ${topic} ${partition}`;
    const known = this.offsets.get(key) ?? new Register('');
    this.offsets.set(key, known);
    return known;
  }
}
