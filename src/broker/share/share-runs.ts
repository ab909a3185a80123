/**
 * A leader's record of the offset ranges that share groups have consumed, for diagnostics. It outlives their members.
 */
import type { SharePartitionKey } from '../../share/persister.ts';

const MAX_RUNS = 10_000;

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
export interface ShareRun extends SharePartitionKey {
  /** A reset raises it. */
  readonly stateEpoch: number;
  /** The start offsets of the group and of the log at the beginning. */
  readonly offset: number;
  readonly logStartOffset: number;
  /** True when the group had no start offset, so that `offset` came from share.auto.offset.reset. */
  readonly isChosen: boolean;
  /** The group's start offset when its last session ended; null while it has one. */
  endOffset: number | null;
  /** The drops since the last reset, including those of earlier ranges. Brokers of earlier releases omit it. */
  drops?: ShareDrops | undefined;
}

export class ShareRuns {
  /** In load order. */
  readonly #runs = new Map<string, ShareRun>();

  /** Called when a share partition is loaded. Extends the earlier range if the group continues where that ended. */
  begin(loaded: Omit<ShareRun, 'endOffset'>): ShareRun {
    const key = `${loaded.topicId} ${loaded.partition} ${loaded.groupId}`;
    const earlier = this.#runs.get(key);
    const isSameState = earlier?.stateEpoch === loaded.stateEpoch && !loaded.isChosen;
    const goesOn = isSameState && loaded.logStartOffset <= loaded.offset && loaded.offset <= (earlier.endOffset ?? -1);
    const run = { ...(goesOn ? earlier : loaded), endOffset: null, drops: isSameState ? earlier.drops : undefined };
    this.#runs.delete(key);
    this.#runs.set(key, run);
    if (this.#runs.size > MAX_RUNS) this.#runs.delete(this.#runs.keys().next().value ?? '');
    return run;
  }

  forgetDrops(): void {
    for (const run of this.#runs.values()) run.drops = undefined;
  }

  of(groupIds: ReadonlySet<string>): ShareRun[] {
    return [...this.#runs.values()].filter(({ groupId }) => groupIds.has(groupId));
  }
}
