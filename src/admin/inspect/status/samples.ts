/**
 * An external cluster keeps no group history. This file builds a short one from the offsets of earlier observations.
 */

import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { OffsetSample } from '../../../server/broker/operations.ts';
import type { GroupEvidence, PartitionEvidence } from './types.ts';

const MAX_GROUPS = 1000;
const MAX_SAMPLES = 60;
const MIN_SAMPLE_INTERVAL_MS = 2500;
/** After a longer break, the time of a commit is not known. */
const MAX_GAP_MS = 30_000;

/** Appends a sample. Samples in quick succession replace each other. */
function withSample(samples: readonly OffsetSample[], sample: OffsetSample): OffsetSample[] {
  const isQuick = sample[0] - (samples.at(-2)?.[0] ?? 0) < MIN_SAMPLE_INTERVAL_MS;
  return [...samples.slice(1 - MAX_SAMPLES, isQuick ? -1 : undefined), sample];
}

export class SampledHistory {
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
    const last = found && nowMs - found.nowMs < MAX_GAP_MS && idsOf(found) === idsOf(sample) ? found : undefined;
    const before = new Map(last?.partitions.map((partition) => [nameOfPartition(partition), partition]));
    const partitions = sample.partitions.map((current): PartitionEvidence => {
      const {
        commitHistory = [],
        endOffsetHistory = [],
        committed = null,
      } = before.get(nameOfPartition(current)) ?? {};
      const newCommits =
        current.committed === null || current.committed === committed
          ? commitHistory
          : withSample(commitHistory, [nowMs, current.committed]);
      const newEndOffsets =
        current.log === null ? endOffsetHistory : withSample(endOffsetHistory, [nowMs, current.log.endOffset]);
      return {
        ...current,
        commitHistory: newCommits,
        isHistoryTruncated: newCommits.length === MAX_SAMPLES,
        endOffsetHistory: newEndOffsets,
      };
    });
    const evidence = { ...sample, partitions, watchedSinceMs: last?.watchedSinceMs ?? nowMs };
    this.#last.delete(groupId);
    this.#last.set(groupId, evidence);
    if (this.#last.size > MAX_GROUPS) this.#last.delete(this.#last.keys().next().value ?? '');
    return evidence;
  }
}
