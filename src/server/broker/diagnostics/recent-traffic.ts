import type { Clock } from '../../../common/base/clock.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { MetricHistory, type Sampled, STEP_COUNT, STEP_MS } from '../../../common/base/metric-history.ts';
import * as batch from '../../../common/records/record-batch.ts';
import type { MetadataDelta } from '../../metadata/metadata-delta.ts';
import type { MetadataReader } from '../../metadata/metadata-image.ts';

const MAX_LEADER_CHANGES = 20_000;

/** The traffic counters of a topic on this broker. */
export interface TopicTotals extends Sampled {
  recordsIn: number;
  bytesIn: number;
  recordsOut: number;
  bytesOut: number;
}

/** The offsets of a replica that consumers can read, as they were last seen. */
export interface ReplicaOffsets extends Sampled {
  readonly totals: TopicTotals;
  startOffset: number;
  endOffset: number;
}

/** The progress of a share group in a partition: its start offset plus the finished records after it. */
export interface ShareProgress extends Sampled {
  readonly groupId: string;
  readonly topicId: string;
  readonly partition: number;
  position: number;
}

export interface LeaderChange {
  readonly timeMs: number;
  readonly topicId: string;
  /** -1 = none. */
  readonly from: number;
  readonly to: number;
  /** The number of the topic's partitions that changed in this way. */
  count: number;
}

interface LogOffsets {
  readonly logStartOffset: number;
  readonly highWatermark: number;
}

/**
 * The last 15 minutes of traffic and offsets of this broker's partitions, for the charts of the web UI. Idle partitions
 * cost nothing.
 */
export class RecentTraffic {
  readonly totals = new MetricHistory<TopicTotals>((totals) => [
    totals.recordsIn,
    totals.bytesIn,
    totals.recordsOut,
    totals.bytesOut,
  ]);
  readonly offsets = new MetricHistory<ReplicaOffsets>((offsets) => [offsets.startOffset, offsets.endOffset]);
  readonly shares = new MetricHistory<ShareProgress>((progress) => [progress.position]);
  /** The changes in the whole cluster, oldest first. */
  readonly leaderChanges: LeaderChange[] = [];
  readonly startMs: number;
  readonly #clock: Clock;
  readonly #topics = new Map<string, TopicTotals>();

  constructor(clock: Clock) {
    this.#clock = clock;
    this.startMs = clock.nowMs();
  }

  /** Undefined when this broker has never had a replica of the topic. */
  totalsOf(topic: string): TopicTotals | undefined {
    return this.#topics.get(topic);
  }

  replicaAdded(topic: string, log: LogOffsets): ReplicaOffsets {
    const zeroTotals = (): TopicTotals => ({ sampledStep: 0, recordsIn: 0, bytesIn: 0, recordsOut: 0, bytesOut: 0 });
    const totals = getOrInsert(this.#topics, topic, zeroTotals);
    return { sampledStep: 0, totals, startOffset: log.logStartOffset, endOffset: log.highWatermark };
  }

  topicDeleted(topic: string): void {
    this.#topics.delete(topic);
  }

  recordProduced({ totals }: ReplicaOffsets, recordCount: number, sizeBytes: number): void {
    this.totals.beforeChange(totals, this.#clock.nowMs());
    totals.recordsIn += recordCount;
    totals.bytesIn += sizeBytes;
  }

  recordConsumed({ totals }: ReplicaOffsets, recordCount: number, sizeBytes: number): void {
    this.totals.beforeChange(totals, this.#clock.nowMs());
    totals.recordsOut += recordCount;
    totals.bytesOut += sizeBytes;
  }

  /** Called when the offsets of a log may have changed. */
  updateLogOffsets(offsets: ReplicaOffsets, { logStartOffset, highWatermark }: LogOffsets): void {
    if (highWatermark === offsets.endOffset && logStartOffset === offsets.startOffset) return;
    this.offsets.beforeChange(offsets, this.#clock.nowMs());
    offsets.startOffset = logStartOffset;
    offsets.endOffset = highWatermark;
  }

  updateShareProgress(progress: ShareProgress, position: number): void {
    if (position === progress.position) return;
    // The first position is no progress: the group has only been loaded.
    if (progress.position >= 0) this.shares.beforeChange(progress, this.#clock.nowMs());
    progress.position = position;
  }

  metadataChanged(image: MetadataReader, changes: MetadataDelta): void {
    const all = this.leaderChanges;
    const timeMs = this.#clock.nowMs();
    for (const [topicId, partitions] of changes.partitions) {
      const first = all.length;
      for (const [index, before] of partitions) {
        const to = image.topicById(topicId)?.partitions[index]?.leader ?? -1;
        if (before === undefined || before.leader === to) continue;
        const known = all.slice(first).find((change) => change.from === before.leader && change.to === to);
        if (known !== undefined) known.count++;
        else all.push({ timeMs, topicId, from: before.leader, to, count: 1 });
      }
    }
    const oldCount = all.findIndex((change) => change.timeMs >= timeMs - (STEP_COUNT + 1) * STEP_MS);
    all.splice(0, oldCount < 0 ? all.length : Math.max(oldCount, all.length - MAX_LEADER_CHANGES));
  }
}

/** Counts the records in complete batches from `fetchOffset` on, using the batch headers. Skips control batches. */
export function recordCountOf(chunks: readonly Buffer[], fetchOffset: number): number {
  let count = 0;
  for (const bytes of chunks) {
    for (let at = 0; at + batch.BATCH_HEADER_SIZE <= bytes.length; at += batch.batchSizeBytes(bytes, at)) {
      if (batch.magic(bytes, at) !== batch.CURRENT_MAGIC || at + batch.batchSizeBytes(bytes, at) > bytes.length)
        return count;
      if (batch.isControl(bytes, at)) continue;
      const inBatch = batch.recordCount(bytes, at);
      count += at > 0 ? inBatch : Math.max(0, Math.min(inBatch, batch.lastOffset(bytes, at) + 1 - fetchOffset));
    }
  }
  return count;
}
