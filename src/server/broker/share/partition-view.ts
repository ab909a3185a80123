import type { DeliverySettings } from '../../share/partition/settings.ts';
import { isTerminal, type RecordRange, sizeOf } from '../../share/partition/window.ts';
import type { ShareLeader } from './share-leader.ts';

export type SharePartitionView = NonNullable<ReturnType<typeof describeSharePartition>>;

/** Only the first ranges are shown, because they hold back the start offset. */
const MAX_RANGES = 50;

/** A snapshot of a share partition's state, for display; undefined while it loads. `nowMs` is monotonic. */
export function describeSharePartition(leader: ShareLeader, settings: DeliverySettings, nowMs: number) {
  const { sharePartition, partition, endOffset } = leader;
  if (sharePartition === undefined) return undefined;
  const { window } = sharePartition;
  const count = (state: RecordRange['state']): number =>
    window.ranges.reduce((sum, range) => (range.state === state ? sum + sizeOf(range) : sum), 0);
  const unfinished = window.ranges.filter(({ state, deliveryCount }) => !isTerminal(state) && deliveryCount > 0);
  const undeliveredCount = Math.max(0, endOffset - Math.max(window.endOffset, partition.log.logStartOffset));
  return {
    topic: partition.topic,
    partition: partition.partition,
    startOffset: window.startOffset,
    lockedCount: count('acquired'),
    waitingCount: count('available') + undeliveredCount,
    isFull: window.size >= settings.maxRecordLocks,
    maxRecordLocks: settings.maxRecordLocks,
    deliveryCountLimit: settings.deliveryCountLimit,
    deadLetterProblem: leader.deadLetters.lastDropReason?.text ?? null,
    isDeadLetterConfigMissing: leader.deadLetters.lastDropReason?.isMissingConfig ?? false,
    ranges: unfinished
      .slice(0, MAX_RANGES)
      .map(({ firstOffset, lastOffset, deliveryCount, state, memberId, lockDeadlineMs }) => ({
        firstOffset,
        lastOffset,
        deliveryCount,
        state,
        lock: state === 'acquired' ? { memberId, remainingMs: Math.max(0, Math.round(lockDeadlineMs - nowMs)) } : null,
      })),
    omittedRangeCount: Math.max(0, unfinished.length - MAX_RANGES),
  };
}
