import { setNewest } from '../../../common/base/get-or-insert.ts';
import type { LoadedShare } from '../share/share-leader.ts';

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

export class ShareConsumedRanges {
  /** In load order. */
  readonly #ranges = new Map<string, ShareConsumedRange>();

  /** Called when a share partition is loaded. Extends the earlier range if the group continues where that ended. */
  begin(loaded: LoadedShare): ShareConsumedRange {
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

  clearArchivedRecords(): void {
    for (const range of this.#ranges.values()) range.drops = undefined;
  }

  of(groupIds: ReadonlySet<string>): ShareConsumedRange[] {
    return [...this.#ranges.values()].filter(({ groupId }) => groupIds.has(groupId));
  }
}
