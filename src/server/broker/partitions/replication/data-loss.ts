import type { Timer } from '../../../../common/base/clock.ts';
import { messageOf } from '../../../../common/base/errors.ts';
import { isolateListener } from '../../../../common/base/isolate-listener.ts';
import type { Uuid } from '../../../../common/base/uuid.ts';
import * as recordBatch from '../../../../common/records/record-batch.ts';
import { parseCheckpointRows, replaceFile } from '../../../log/directories/text-file.ts';
import type { PartitionLog } from '../../../log/partition-log.ts';
import type { MetadataDelta } from '../../../metadata/metadata-delta.ts';
import { type PartitionRegistration, RECOVERED } from '../../../metadata/partition-registration.ts';
import type { PickNodeContext } from '../../config/node-context.ts';
import type { Partition } from '../partition.ts';

/** A loss is reported for this long. */
export const LOSS_RETENTION_MS = 60 * 60_000;

/** Acknowledged records that a partition has lost, or may have lost, in a leader change. */
export interface DataLoss {
  readonly topic: string;
  readonly partition: number;
  readonly kind: (UncleanElection | Truncation)['kind'];
  /** The text after the partition's name: `lost offsets 10-19 in an unclean leader election`. */
  readonly description: string;
}

/** An unclean election whose loss is unknown, because no replica that was in sync before has returned. */
interface UncleanElection {
  readonly kind: 'election';
  readonly leaderEpoch: number;
  readonly leader: number;
  readonly formerIsr: readonly number[];
}

/** The acknowledged records that this broker's replica has truncated. */
interface Truncation {
  /** `unclean`: after an unclean election. `unreplicated`: written with acks=0 or 1. `committed`: below the high watermark. */
  readonly kind: 'unclean' | 'unreplicated' | 'committed';
  readonly leaderEpoch: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly timeMs: number;
}

/** The latest writes that this broker, as the leader, has acknowledged before they were replicated. */
export interface EarlyAcks {
  readonly kind: 'acks';
  readonly leaderEpoch: number;
  /** Undefined after a restart: the file is only written once for each leader epoch. */
  endOffset: number | undefined;
}

type Entry = { readonly topicId: Uuid; readonly partition: number } & (UncleanElection | Truncation | EarlyAcks);

interface Options extends PickNodeContext<'nodeId' | 'clock' | 'logger' | 'image' | 'fileSystem'> {
  /** The data directory for the checkpoint file. */
  readonly directory: string;
}

export interface DataLossListener {
  onMetadataChanged(changes: MetadataDelta): void;
  /** A leader with followers has appended records with acks=0 or acks=1. */
  onEarlyAck(replica: Partition): void;
  /** A follower is about to truncate its log to `offset`, where the leader's log diverges. */
  beforeTruncation(replica: Partition, offset: number): void;
}

/** It has the format of Kafka's checkpoints, and exists only while it has a line. Apache Kafka ignores it. */
const CHECKPOINT_FILE = 'data-loss-checkpoint';
const COLUMNS = 7;
const MAX_TRUNCATIONS = 1000;
const MAX_LINES_FOR_IMMEDIATE_SAVE = 20;
const SWEEP_INTERVAL_MS = 2000;
const READ_BYTES = 1024 * 1024;

/**
 * Tracks unclean leader elections, and truncations that drop acknowledged records. Every node sees an election in the metadata,
 * but only a replica that had the records learns their offsets, when it follows the new leader.
 */
export class DataLossTracker {
  /** Replication reports through this listener, so that it never depends on the tracker. */
  readonly listener: DataLossListener;
  readonly #options: Options;
  readonly #path: string;
  readonly #elections = new Map<string, Entry & UncleanElection>();
  readonly #earlyAcks = new Map<string, Entry & EarlyAcks>();
  #truncations: (Entry & Truncation)[] = [];
  /** The replicas whose early acknowledgements may not be replicated yet, with their end offsets at the last sweep. */
  readonly #unreplicated = new Map<Partition, number>();
  #saveTimer: Timer | undefined;
  #sweepTimer: Timer | undefined;

  constructor(options: Options) {
    this.#options = options;
    this.#path = `${options.directory}/${CHECKPOINT_FILE}`;
    this.listener = isolateListener<DataLossListener>(options.logger, {
      onMetadataChanged: (changes) => this.metadataChanged(changes),
      onEarlyAck: (replica) => this.recordEarlyAck(replica),
      beforeTruncation: (replica, offset) => this.recordTruncation(replica, offset),
    });
    this.#load();
  }

  metadataChanged({ partitionChanges, deletedTopics }: MetadataDelta): void {
    const elected = new Set<string>();
    for (const { topicId, partition, before, after } of partitionChanges) {
      const key = keyOf({ topicId, partition });
      const { leader, leaderEpoch } = after;
      const known = this.#elections.get(key);
      if (known !== undefined && [before, after].some((state) => this.#isResolved(known, state))) {
        this.#elections.delete(key);
        this.#saveSoon();
      }
      // A restart replays the elections that the checkpoint already has.
      if (after.leaderRecoveryState === RECOVERED || leaderEpoch <= (known?.leaderEpoch ?? -1)) continue;
      // The last known leader has crashed, but it has all records unless its disk lost them (KIP-966).
      const formerIsr = [...new Set([...before.isr, ...before.elr, ...before.lastKnownElr])];
      if (leader < 0 || formerIsr.includes(leader)) continue;
      this.#elections.set(key, { kind: 'election', topicId, partition, leaderEpoch, leader, formerIsr });
      elected.add(key);
    }
    for (const key of elected) this.#warn(this.#elections.get(key));
    if (elected.size > 0) this.#saveSoon();
    for (const entries of deletedTopics.size > 0 ? [this.#elections, this.#earlyAcks] : [])
      for (const [key, { topicId }] of entries) if (deletedTopics.has(topicId)) entries.delete(key);
  }

  recordEarlyAck(replica: Partition): void {
    const { topicId, partition, leaderEpoch, log } = replica;
    if (replica.earlyAcks?.leaderEpoch === leaderEpoch) {
      replica.earlyAcks.endOffset = log.logEndOffset;
      return;
    }
    const entry: Entry = { kind: 'acks', topicId, partition, leaderEpoch, endOffset: log.logEndOffset };
    replica.earlyAcks = entry;
    this.#earlyAcks.set(keyOf(entry), entry);
    this.#unreplicated.set(replica, -1);
    this.#saveSoon();
    this.#sweepLater();
  }

  #sweepLater(): void {
    const sweep = (): void => {
      this.#sweepTimer = undefined;
      if (this.#dropReplicated((replica) => this.#unreplicated.get(replica) === replica.earlyAcks?.endOffset))
        this.#save();
      for (const replica of this.#unreplicated.keys())
        this.#unreplicated.set(replica, replica.earlyAcks?.endOffset ?? -1);
      if (this.#unreplicated.size > 0) this.#sweepLater();
    };
    this.#sweepTimer ??= this.#options.clock.schedule(SWEEP_INTERVAL_MS, sweep, true);
  }

  /** Drops the early acknowledgements that are replicated. After a crash, they would make later acks=all writes look acknowledged. */
  #dropReplicated(isIdle: (replica: Partition) => boolean): boolean {
    const countBefore = this.#earlyAcks.size;
    for (const replica of this.#unreplicated.keys()) {
      const { log, earlyAcks } = replica;
      if (!log.isClosed && (!isIdle(replica) || log.highWatermark < (earlyAcks?.endOffset ?? 0))) continue;
      if (this.#earlyAcks.get(keyOf(replica)) === earlyAcks) this.#earlyAcks.delete(keyOf(replica));
      replica.earlyAcks = undefined;
      this.#unreplicated.delete(replica);
    }
    return this.#earlyAcks.size < countBefore;
  }

  /** Records the acknowledged records that a truncation will drop. */
  recordTruncation(replica: Partition, offset: number): void {
    const { topicId, partition, leaderEpoch, log } = replica;
    if (offset >= log.logEndOffset) return;
    const key = keyOf(replica);
    // The high watermark of a crashed broker is out of date, so after an unclean election every record counts.
    const isUnclean = (this.#elections.get(key)?.leaderEpoch ?? -1) > (log.epochForOffset(offset) ?? leaderEpoch);
    const kind = isUnclean ? 'unclean' : log.highWatermark > offset ? 'committed' : 'unreplicated';
    const endOffset = isUnclean
      ? log.logEndOffset
      : Math.max(log.highWatermark, earlyAcksEnd(log, offset, this.#earlyAcks.get(key)));
    if (endOffset <= offset) return;
    // A follower may need several rounds to find the diverging offset.
    const earlier = this.#truncations.find((it) => keyOf(it) === key && it.leaderEpoch === leaderEpoch);
    const offsets = { firstOffset: offset, lastOffset: earlier?.lastOffset ?? endOffset - 1 };
    const loss = { kind, topicId, partition, leaderEpoch, ...offsets, timeMs: this.#options.clock.nowMs() } as const;
    this.#truncations = [...this.#truncations.filter((it) => it !== earlier), loss].slice(-MAX_TRUNCATIONS);
    this.#warn(loss);
    this.#saveSoon();
  }

  list(): DataLoss[] {
    const hasKnownOffsets = (election: Entry): boolean =>
      this.#truncations.some((it) => keyOf(it) === keyOf(election) && it.leaderEpoch >= election.leaderEpoch);
    return this.#entries().flatMap((entry) => {
      if (entry.kind === 'acks' || (entry.kind === 'election' && hasKnownOffsets(entry))) return [];
      const { topicId, partition, kind } = entry;
      const topic = this.#options.image.topicById(topicId)?.name ?? '';
      return { topic, partition, kind, description: describe(entry) };
    });
  }

  clear(): void {
    if (this.#elections.size + this.#truncations.length === 0) return;
    this.#elections.clear();
    this.#truncations = [];
    this.#saveSoon();
  }

  close(): void {
    this.#sweepTimer?.cancel();
    if (this.#dropReplicated(() => true) || this.#saveTimer !== undefined) this.#save();
  }

  /** True when no replica will report a truncation for an election any more. A replica truncates before it rejoins the ISR. */
  #isResolved(election: UncleanElection, { leaderEpoch, replicas, isr }: PartitionRegistration): boolean {
    const { nodeId } = this.#options;
    if (leaderEpoch < election.leaderEpoch || (replicas.includes(nodeId) && !isr.includes(nodeId))) return false;
    const awaited = election.formerIsr.filter((id) => replicas.includes(id));
    return awaited.length === 0 || awaited.some((id) => isr.includes(id));
  }

  /** The entries that still matter. */
  #entries(): Entry[] {
    const { image, clock } = this.#options;
    return [...this.#elections.values(), ...this.#truncations, ...this.#earlyAcks.values()].filter((entry) => {
      const current = image.partition(entry.topicId, entry.partition);
      if (current === undefined || entry.kind === 'acks') return current !== undefined;
      return entry.kind === 'election'
        ? !this.#isResolved(entry, current)
        : clock.nowMs() - entry.timeMs <= LOSS_RETENTION_MS;
    });
  }

  #warn(entry: (Entry & (UncleanElection | Truncation)) | undefined): void {
    const { image, logger } = this.#options;
    const topic = entry && image.topicById(entry.topicId)?.name;
    if (entry !== undefined && topic !== undefined) logger.warn(`${topic}-${entry.partition} ${describe(entry)}`);
  }

  // A short file is written before the acknowledgement is sent. Writes of a long one are batched.
  #saveSoon(): void {
    const count = this.#earlyAcks.size + this.#elections.size + this.#truncations.length;
    if (count <= MAX_LINES_FOR_IMMEDIATE_SAVE) this.#save();
    else this.#saveTimer ??= this.#options.clock.schedule(count / 10, () => this.#save());
  }

  #save(): void {
    const { fileSystem, logger } = this.#options;
    this.#saveTimer?.cancel();
    this.#saveTimer = undefined;
    const lines = this.#entries().map((entry) => `${rowOf(entry).join(' ')}\n`);
    try {
      if (lines.length > 0) replaceFile(fileSystem, this.#path, `0\n${lines.length}\n${lines.join('')}`);
      else if (fileSystem.exists(this.#path)) fileSystem.remove(this.#path);
    } catch (error) {
      logger.warn(`${this.#path} cannot be written: ${messageOf(error)}`);
    }
  }

  #load(): void {
    const { fileSystem, logger } = this.#options;
    try {
      const text = fileSystem.exists(this.#path) ? fileSystem.readFile(this.#path).toString() : '';
      for (const entry of (parseCheckpointRows(text, COLUMNS) ?? []).flatMap(entryOf)) {
        if (entry.kind === 'election') this.#elections.set(keyOf(entry), entry);
        else if (entry.kind === 'acks') this.#earlyAcks.set(keyOf(entry), entry);
        else this.#truncations.push(entry);
      }
    } catch (error) {
      logger.warn(`${this.#path} cannot be read: ${messageOf(error)}`);
    }
  }
}

const CAUSES = {
  unclean: 'in an unclean leader election',
  unreplicated: 'in a leader change: they were written with acks=0 or acks=1 and not yet replicated',
  committed: 'in a leader change: they were committed, but the new leader does not have them',
};

function describe(loss: UncleanElection | Truncation): string {
  if (loss.kind === 'election')
    return `may have lost records in an unclean leader election: broker ${loss.leader} was not in sync, and the offsets are unknown until broker ${loss.formerIsr.join(' or ')} is back`;
  const { firstOffset, lastOffset, kind } = loss;
  return `lost ${firstOffset === lastOffset ? `offset ${firstOffset}` : `offsets ${firstOffset}-${lastOffset}`} ${CAUSES[kind]}`;
}

function keyOf({ topicId, partition }: Pick<Entry, 'topicId' | 'partition'>): string {
  return `${topicId} ${partition}`;
}

/** The end of the records from `offset` on that were acknowledged before they were replicated; `offset` when there are none. */
function earlyAcksEnd(log: PartitionLog, offset: number, acks: EarlyAcks | undefined): number {
  const { logStartOffset, logEndOffset } = log;
  if (acks === undefined || (log.epochForOffset(offset) ?? 0) > acks.leaderEpoch) return offset;
  if (acks.endOffset !== undefined) return Math.min(acks.endOffset, logEndOffset);
  if (log.corruptions.length > 0) return offset;
  // An idempotent producer always uses acks=all.
  const batches = Buffer.concat(log.read(Math.max(offset, logStartOffset), READ_BYTES, logEndOffset, true).chunks);
  const isIdempotent = [...recordBatch.batchesIn(batches)].every((at) => recordBatch.hasProducerId(batches, at));
  return isIdempotent ? offset : (log.endOffsetForEpoch(acks.leaderEpoch)?.endOffset ?? logEndOffset);
}

function rowOf(entry: Entry): (string | number)[] {
  const start = [entry.kind, entry.topicId, entry.partition, entry.leaderEpoch];
  if (entry.kind === 'acks') return [...start, '-', '-', '-'];
  if (entry.kind === 'election') return [...start, entry.leader, entry.formerIsr.join(), '-'];
  return [...start, entry.firstOffset, entry.lastOffset, entry.timeMs];
}

function entryOf([kind, topicId = '', partition, leaderEpoch, first, second = '', third]: readonly string[]):
  | Entry
  | [] {
  const start = { topicId, partition: Number(partition), leaderEpoch: Number(leaderEpoch) };
  if (kind === 'acks') return { kind, ...start, endOffset: undefined };
  if (kind === 'election') return { kind, ...start, leader: Number(first), formerIsr: second.split(',').map(Number) };
  if (kind !== 'unclean' && kind !== 'unreplicated' && kind !== 'committed') return [];
  return { kind, ...start, firstOffset: Number(first), lastOffset: Number(second), timeMs: Number(third) };
}
