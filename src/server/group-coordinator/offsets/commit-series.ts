/**
 * Records who committed each offset of a group. The consumption analysis compares this with the records that the
 * partition leaders delivered.
 */

import { isOffsetTool } from '../../../common/base/client-ids.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';

/** A group retains about this many series, and at least a few for each partition. */
const TOTAL_SERIES = 2000;
const MIN_SERIES = 4;
const MAX_SERIES = 100;

/** A member, or one connection of a client outside the group. All times are those of the wall clock. */
export interface Committer {
  /** Empty for a client outside the group. */
  readonly memberId: string;
  readonly clientId: string;
  /** The time of its first connection to the coordinator; 0 when that is not known. */
  readonly connectedMs: number;
  /** The time at which a member last got partitions. */
  readonly assignedMs: number;
}

/** Consecutive commits by one committer for one partition. */
export interface CommitSeries extends Committer {
  /** The group's offset before the series; null when it had none. */
  readonly beforeOffset: number | null;
  /** The group's highest offset before the series. Brokers before release 0.7.0 do not report it. */
  readonly peakOffset?: number;
  readonly firstOffset: number;
  readonly firstMs: number;
  /** The highest offset of the series, and the time of its last commit. */
  highestOffset: number;
  lastMs: number;
}

function continuesSeries(series: CommitSeries, { memberId, connectedMs, clientId }: Committer): boolean {
  if (series.memberId !== memberId) return false;
  // Each offset reset by a tool is a series of its own.
  return (
    memberId !== '' || (series.connectedMs === connectedMs && series.clientId === clientId && !isOffsetTool(clientId))
  );
}

/** The series of one group. */
export class CommitHistory {
  readonly #byTopic = new Map<string, Map<number, CommitSeries[]>>();
  #partitionCount = 0;

  add(
    topic: string,
    partition: number,
    committer: Committer,
    beforeOffset: number | null,
    offset: number,
    nowMs: number,
    peakOffset = 0,
  ): void {
    const history = this.#byTopic.get(topic)?.get(partition) ?? this.#addPartition(topic, partition);
    const last = history.at(-1);
    if (last !== undefined && beforeOffset !== null && continuesSeries(last, committer)) {
      if (offset > last.highestOffset) last.highestOffset = offset;
      last.lastMs = nowMs;
      return;
    }
    // Repeated runs of a job that consumes nothing must not evict the history.
    if (last !== undefined && last.beforeOffset === last.highestOffset && offset === last.highestOffset) history.pop();
    const limit = Math.max(MIN_SERIES, Math.min(MAX_SERIES, Math.floor(TOTAL_SERIES / this.#partitionCount)));
    if (history.length >= limit) history.splice(0, history.length - limit + 1);
    const { memberId, clientId, connectedMs, assignedMs } = committer;
    history.push({
      memberId,
      clientId,
      connectedMs,
      assignedMs,
      beforeOffset,
      peakOffset,
      firstOffset: offset,
      firstMs: nowMs,
      highestOffset: offset,
      lastMs: nowMs,
    });
  }

  /** Copies of the series of a partition, oldest first. */
  seriesOf(topic: string, partition: number): CommitSeries[] {
    return (this.#byTopic.get(topic)?.get(partition) ?? []).map((series) => ({ ...series }));
  }

  /** Returns false when the group had not committed in the topic. */
  removeTopic(topic: string): boolean {
    this.#partitionCount -= this.#byTopic.get(topic)?.size ?? 0;
    return this.#byTopic.delete(topic);
  }

  #addPartition(topic: string, partition: number): CommitSeries[] {
    const history: CommitSeries[] = [];
    getOrInsert(this.#byTopic, topic, () => new Map()).set(partition, history);
    this.#partitionCount++;
    return history;
  }
}
