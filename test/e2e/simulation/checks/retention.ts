import type { Partition } from '../../../../src/server/broker/partitions/partition.ts';
import type { SimulatedNode } from '../simulated-cluster.ts';
import type { CommittedPartition } from './committed-partition.ts';

interface Seen {
  /** The epoch in which the replica leads. A follower also adopts the log start of its leader. */
  ledEpoch: number | undefined;
  logStartOffset: number;
  logEndOffset: number;
  /** The wall time at which this process has appended each offset. */
  readonly appendedMs: Map<number, number>;
}

/** Checks that retention by time deletes only records that are old enough: by their timestamps, or without any, by their append. */
export class RetentionCheck {
  readonly #seen = new WeakMap<Partition, Seen>();

  /** Throws an Error at a violation. */
  check({ clock, host }: SimulatedNode, partition: Partition, committed: CommittedPartition): void {
    const { logStartOffset, logEndOffset, config } = partition.log;
    const now = { ledEpoch: partition.isLeader ? partition.leaderEpoch : undefined, logStartOffset, logEndOffset };
    const seen = this.#seen.get(partition) ?? { ...now, appendedMs: new Map<number, number>() };
    for (let offset = seen.logEndOffset; offset < logEndOffset; offset++) seen.appendedMs.set(offset, clock.nowMs());
    const isByTime = now.ledEpoch !== undefined && now.ledEpoch === seen.ledEpoch && config.retentionBytes < 0;
    const length = isByTime ? logStartOffset - seen.logStartOffset : 0;
    const deleted = Array.from({ length }, (_, i) => seen.logStartOffset + i);
    const timestamp = Math.max(-1, ...deleted.map((offset) => committed.timestampAt(offset) ?? -1));
    const newestMs = timestamp >= 0 ? timestamp : (seen.appendedMs.get(deleted.at(-1) ?? -1) ?? 0);
    if (clock.latestMs - newestMs < config.retentionMs)
      throw new Error(
        `${partition} on ${host} has deleted the records before ${logStartOffset} after ${clock.latestMs - newestMs} ms`,
      );
    this.#seen.set(partition, Object.assign(seen, now));
  }
}
