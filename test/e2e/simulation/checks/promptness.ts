import type { Partition } from '../../../../src/server/broker/partitions/partition.ts';
import type { Leadership } from '../../../../src/server/broker/partitions/replication/leadership.ts';
import type { ReplicaState } from '../../../../src/server/broker/partitions/replication/replica-state.ts';
import { CachedPartition } from '../../../../src/server/broker/requests/fetch-partitions.ts';
import type { SimulatedNode } from '../simulated-cluster.ts';

/** Checks that a leader which passes over idle partitions is never later than one that looks at all of them. */
export class Promptness {
  readonly #leaderships = new WeakMap<Partition, Leadership | undefined>();
  /** The time and the wall clock's skew since which a follower should leave the ISR. */
  readonly #overdue = new WeakMap<ReplicaState, { readonly sinceMs: number; readonly skewMs: number }>();

  /** Throws an Error at a violation. */
  check(node: SimulatedNode, partition: Partition): void {
    const { leadership } = partition;
    const former = this.#leaderships.get(partition);
    if (former !== leadership) {
      this.#leaderships.set(partition, leadership);
      for (const { brokerId, idleFetch } of former?.followers.values() ?? []) {
        if (idleFetch !== undefined)
          throw new Error(`${partition} on ${node.host} does not tell n${brokerId} of its new leader`);
      }
    }
    if (leadership === undefined) return;
    for (const follower of leadership.followers.values()) {
      const news = untoldNews(partition, follower);
      if (news !== undefined)
        throw new Error(`${partition} on ${node.host} does not tell n${follower.brokerId} of ${news}`);
      if (this.#staysTooLong(node, partition, leadership, follower)) {
        throw new Error(`${partition} on ${node.host} keeps n${follower.brokerId} in its ISR, although it lags`);
      }
    }
  }

  #staysTooLong(
    { clock, server, isClosing }: SimulatedNode,
    { log }: Partition,
    leadership: Leadership,
    follower: ReplicaState,
  ): boolean {
    const maxLagMs = server?.config.number('replica.lag.time.max.ms') ?? 0;
    const isOverdue =
      !follower.isCaughtUp(log.logEndOffset, clock.nowMs(), maxLagMs) &&
      !clock.isPaused &&
      !isClosing &&
      leadership.isr.includes(follower.brokerId) &&
      !leadership.isChangingIsr;
    const known = this.#overdue.get(follower);
    if (!isOverdue) this.#overdue.delete(follower);
    else if (known?.skewMs !== clock.skewMs)
      this.#overdue.set(follower, { sinceMs: clock.monotonicMs(), skewMs: clock.skewMs });
    // A leader looks for lagging followers twice within the allowed lag.
    else return clock.monotonicMs() - Math.max(known.sinceMs, clock.resumedMs) > maxLagMs / 2 + 10;
    return false;
  }
}

/** What a fetch of the follower would bring or change, although it rests. */
function untoldNews({ log, leaderEpoch, isr }: Partition, follower: ReplicaState): string | undefined {
  const { idleFetch } = follower;
  if (!(idleFetch instanceof CachedPartition)) return undefined;
  if (idleFetch.currentLeaderEpoch !== leaderEpoch) return `the leader epoch ${leaderEpoch}`;
  if (idleFetch.fetchOffset !== log.logEndOffset) return `the records before ${log.logEndOffset}`;
  if (idleFetch.sentHighWatermark !== log.highWatermark) return `the high watermark ${log.highWatermark}`;
  if (idleFetch.sentLogStartOffset !== log.logStartOffset) return `the log start ${log.logStartOffset}`;
  return isr.includes(follower.brokerId) ? undefined : 'its way back into the ISR';
}
