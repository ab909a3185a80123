import { isolateListener } from '../../../common/base/isolate-listener.ts';
import { sizeOf } from '../../share/partition/window.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { ShareLeader, ShareListener } from '../share/share-leader.ts';
import type { ShareConsumedRange, ShareConsumedRanges } from './consumed-ranges.ts';
import type { ShareProgress } from './recent-traffic.ts';
import type { ReplicaRecorders } from './replica-recorders.ts';

/** Records the progress of share groups, and the offsets that they have consumed or dropped. */
export function shareListener(
  { clock, logger }: PickNodeContext<'clock' | 'logger'>,
  { replicas, shareRanges }: { readonly replicas: ReplicaRecorders; readonly shareRanges: ShareConsumedRanges },
): ShareListener {
  const loaded = new WeakMap<ShareLeader, { readonly range: ShareConsumedRange; readonly progress: ShareProgress }>();
  return isolateListener<ShareListener>(logger, {
    onShareLoaded: (leader, state) =>
      loaded.set(leader, { range: shareRanges.begin(state), progress: { ...state, sampledStep: 0, position: -1 } }),
    onShareProgress(leader, position) {
      const progress = loaded.get(leader)?.progress;
      if (progress !== undefined) replicas.recentTraffic.updateShareProgress(progress, position);
    },
    onShareDelivered: (...delivery) => replicas.recordConsumed(...delivery),
    onShareDropped(leader, records, deliveryLimit) {
      const range = loaded.get(leader)?.range;
      // Ignores records from before the test API's last restore or clear: their locks can expire later.
      if (range === undefined || records.lastOffset < replicas.of(leader.partition).deliveries.testStartOffset) return;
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
