import { setNewest } from '../../../common/base/get-or-insert.ts';
import { isolateListener } from '../../../common/base/isolate-listener.ts';
import { MetricHistory, type Sampled } from '../../../common/base/metric-history.ts';
import { sizeOf } from '../../share/partition/window.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { LoadedShare, ShareLeader, ShareListener } from '../share/share-leader.ts';
import type { ReplicaRecorders } from './replica-recorders.ts';

const MAX_RANGES = 10_000;

/** The records that a group has dropped at its delivery limit. */
interface ShareDrops {
  /** The lowest of their offsets. */
  readonly offset: number;
  readonly count: number;
  /** The limit at the last drop, and the time of that drop. */
  readonly deliveryLimit: number;
  readonly timeMs: number;
}

/** The offsets of a partition that a share group has consumed without a reset. */
export interface ShareConsumedRange extends LoadedShare {
  /** The group's start offset when its last session ended; null while it has one. */
  endOffset: number | null;
  /** The drops since the last reset, including those of earlier ranges. Brokers of earlier releases omit it. */
  drops?: ShareDrops | undefined;
}

/** The progress of a share group in a partition: its start offset plus the finished records after it. */
interface ShareProgress extends Sampled {
  readonly groupId: string;
  readonly topicId: string;
  readonly partition: number;
  position: number;
}

/** Records the progress of share groups, and the offsets that they have consumed or dropped. */
export class ShareRecorder {
  readonly listener: ShareListener;
  /** The last 15 minutes. */
  readonly progress = new MetricHistory<ShareProgress>(({ position }) => [position]);
  /** In load order. */
  readonly #ranges = new Map<string, ShareConsumedRange>();

  constructor({ clock, logger }: PickNodeContext<'clock' | 'logger'>, replicas: ReplicaRecorders) {
    const loaded = new WeakMap<ShareLeader, { readonly range: ShareConsumedRange; readonly progress: ShareProgress }>();
    this.listener = isolateListener<ShareListener>(logger, {
      onShareLoaded: (leader, state) =>
        loaded.set(leader, { range: this.#begin(state), progress: { ...state, sampledStep: 0, position: -1 } }),
      onShareProgress: (leader, position) => {
        const progress = loaded.get(leader)?.progress;
        if (progress === undefined || position === progress.position) return;
        // The first position is no progress: the group has only been loaded.
        if (progress.position >= 0) this.progress.beforeChange(progress, clock.nowMs());
        progress.position = position;
      },
      onShareDelivered: (...delivery) => replicas.recordConsumed(...delivery),
      onShareDropped(leader, records, deliveryLimit) {
        const range = loaded.get(leader)?.range;
        // Ignores records from before the test API's last restore or clear: their locks can expire later.
        if (range === undefined || records.lastOffset < replicas.of(leader.partition).deliveries.testStartOffset)
          return;
        const { offset = records.firstOffset, count = 0 } = range.drops ?? {};
        range.drops = {
          offset: Math.min(offset, records.firstOffset),
          count: count + sizeOf(records),
          deliveryLimit,
          timeMs: clock.nowMs(),
        };
      },
      onShareClosed(leader, startOffset) {
        const range = loaded.get(leader)?.range;
        if (range !== undefined) range.endOffset = startOffset ?? range.offset;
      },
    });
  }

  /** Extends the earlier range if the group continues where that ended. */
  #begin(loaded: LoadedShare): ShareConsumedRange {
    const key = `${loaded.topicId} ${loaded.partition} ${loaded.groupId}`;
    const earlier = this.#ranges.get(key);
    const isSameState = earlier?.stateEpoch === loaded.stateEpoch && !loaded.isAutoReset;
    const isContinuation =
      isSameState && loaded.logStartOffset <= loaded.offset && loaded.offset <= (earlier.endOffset ?? -1);
    const range = {
      ...(isContinuation ? earlier : loaded),
      endOffset: null,
      drops: isSameState ? earlier.drops : undefined,
    };
    setNewest(this.#ranges, key, range, MAX_RANGES);
    return range;
  }

  clearDrops(): void {
    for (const range of this.#ranges.values()) range.drops = undefined;
  }

  rangesOf(groupIds: ReadonlySet<string>): ShareConsumedRange[] {
    return [...this.#ranges.values()].filter(({ groupId }) => groupIds.has(groupId));
  }
}
