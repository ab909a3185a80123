/**
 * An external cluster keeps no group history. This file builds a short one from the offsets of earlier observations.
 */

import type { Mark } from '../../broker/operations.ts';
import { nameOfPartition } from '../../client/types.ts';
import type { GroupEvidence, PartitionEvidence } from './types.ts';

const MAX_GROUPS = 1000;
const MAX_MARKS = 60;
const MIN_MARK_DISTANCE_MS = 2500;
/** After a longer break, the time of a commit is not known. */
const MAX_BREAK_MS = 30_000;

/** Appends a sample. Samples in quick succession replace each other. */
function withMark(marks: readonly Mark[], mark: Mark): Mark[] {
  const isQuick = mark[0] - (marks.at(-2)?.[0] ?? 0) < MIN_MARK_DISTANCE_MS;
  return [...marks.slice(1 - MAX_MARKS, isQuick ? -1 : undefined), mark];
}

export class EarlierSamples {
  readonly #last = new Map<string, GroupEvidence>();

  /** Stores a sample, and returns it with the history of its offsets. The history restarts when the members change. */
  add(sample: GroupEvidence): GroupEvidence {
    const { groupId, nowMs } = sample;
    const idsOf = ({ members }: GroupEvidence): string =>
      members
        .map(({ memberId }) => memberId)
        .sort()
        .join();
    const found = this.#last.get(groupId);
    const last = found && nowMs - found.nowMs < MAX_BREAK_MS && idsOf(found) === idsOf(sample) ? found : undefined;
    const before = new Map(last?.partitions.map((partition) => [nameOfPartition(partition), partition]));
    const partitions = sample.partitions.map((now): PartitionEvidence => {
      const { moves = [], ends = [], committed = null } = before.get(nameOfPartition(now)) ?? {};
      const moved =
        now.committed === null || now.committed === committed ? moves : withMark(moves, [nowMs, now.committed]);
      const grown = now.log === null ? ends : withMark(ends, [nowMs, now.log.endOffset]);
      return { ...now, moves: moved, isCut: moved.length === MAX_MARKS, ends: grown };
    });
    const evidence = { ...sample, partitions, watchedSinceMs: last?.watchedSinceMs ?? nowMs };
    this.#last.delete(groupId);
    this.#last.set(groupId, evidence);
    if (this.#last.size > MAX_GROUPS) this.#last.delete(this.#last.keys().next().value ?? '');
    return evidence;
  }
}
