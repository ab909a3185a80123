import type { GroupFacts } from '../inspect/groups.ts';
import { totalLag } from '../inspect/lag.ts';
import { MIN_PAUSE_MS, type ProgressFacts, recordsWithoutCommit } from './facts.ts';

/** The offsets of a group at some moment. */
interface Look {
  readonly atMs: number;
  /** The sum of all committed offsets, and of the ends of the same partitions. */
  readonly committed: number;
  readonly end: number;
}

interface Memory {
  /** The look with which the next ones are compared. */
  readonly start: Look;
  readonly committed: number;
  /** The time at which these committed offsets were first seen, while records waited. */
  readonly stalledSinceMs: number;
  /** The records between the last two starts. */
  readonly pace: Omit<ProgressFacts, 'stalledMs'> | undefined;
}

const MAX_GROUPS = 1000;

/** Remembers the offsets of groups with waiting records, and compares them with later looks. */
export class GroupProgress {
  readonly #groups = new Map<string, Memory>();

  /** Takes a look at a group. Undefined when there is nothing to compare yet, or nothing waits. */
  look(group: GroupFacts, nowMs: number): ProgressFacts | undefined {
    const { groupId, members } = group;
    const last = this.#groups.get(groupId);
    this.#groups.delete(groupId);
    const isWaiting = group.state === 'NotReady' || totalLag(group) + recordsWithoutCommit(group) > 0;
    if (members.length === 0 || !isWaiting) return undefined;
    const committed = sumOf(group, (partition) => partition.committed ?? 0);
    const end = sumOf(group, ({ log }) => log?.endOffset ?? 0);
    const stalledSinceMs = last?.committed === committed ? last.stalledSinceMs : nowMs;
    let { start = { atMs: nowMs, committed, end }, pace } = last ?? {};
    const elapsedMs = nowMs - start.atMs;
    if (elapsedMs >= MIN_PAUSE_MS) {
      pace = { elapsedMs, committedRecords: committed - start.committed, newRecords: end - start.end };
      start = { atMs: nowMs, committed, end };
    }
    this.#groups.set(groupId, { start, committed, stalledSinceMs, pace });
    const [oldest] = this.#groups.keys();
    if (this.#groups.size > MAX_GROUPS && oldest !== undefined) this.#groups.delete(oldest);
    return { elapsedMs: 0, committedRecords: 0, newRecords: 0, ...pace, stalledMs: nowMs - stalledSinceMs };
  }
}

function sumOf({ partitions }: GroupFacts, numberOf: (partition: GroupFacts['partitions'][number]) => number): number {
  return partitions.reduce((sum, partition) => sum + numberOf(partition), 0);
}
