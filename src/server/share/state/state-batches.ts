/** Combines changes of a share partition's state. The result does not depend on their order, so a write can be repeated. */

import type { ShareStateWrite, StateBatch } from '../persister.ts';

type Progress = Pick<ShareStateWrite, 'startOffset' | 'deliveryCompleteCount'>;

/** The more advanced of two. The count is relative to the start offset, so they are chosen together. */
export function maxProgress(a: Progress, b: Progress): Progress {
  const isFurther = (b.startOffset - a.startOffset || b.deliveryCompleteCount - a.deliveryCompleteCount) > 0;
  return isFurther ? b : a;
}

/** One write with the effect of several. It has the epochs of `last`. */
export function combineWrites(earlier: readonly ShareStateWrite[], last: ShareStateWrite): ShareStateWrite {
  if (earlier.length === 0) return last;
  const { startOffset, deliveryCompleteCount } = earlier.reduce<Progress>(maxProgress, last);
  const stateBatches = [...earlier, last].flatMap((write) => write.stateBatches);
  return { ...last, startOffset, deliveryCompleteCount, stateBatches };
}

/**
 * Returns sorted batches without overlaps and without offsets below the start offset. In an overlap the higher delivery
 * count wins, and then the higher state (Kafka's PersisterStateBatchCombiner).
 */
export function combineBatches(batches: readonly StateBatch[], startOffset: number): StateBatch[] {
  const retained: StateBatch[] = [];
  let isInOrder = true;
  for (const batch of batches) {
    const firstOffset = Math.max(batch.firstOffset, startOffset);
    if (firstOffset > batch.lastOffset) continue;
    isInOrder &&= firstOffset > (retained.at(-1)?.lastOffset ?? -Infinity);
    retained.push(firstOffset === batch.firstOffset ? batch : { ...batch, firstOffset });
  }
  return mergeAdjacent(isInOrder ? retained : resolveOverlaps(retained));
}

// Halving keeps the work at n log n, however the batches overlap.
function resolveOverlaps(batches: readonly StateBatch[]): readonly StateBatch[] {
  if (batches.length <= 1) return batches;
  const half = batches.length >> 1;
  return overlay(resolveOverlaps(batches.slice(0, half)), resolveOverlaps(batches.slice(half)));
}

/** Merges two lists that are each sorted and without overlaps. */
function overlay(left: readonly StateBatch[], right: readonly StateBatch[]): StateBatch[] {
  const merged: StateBatch[] = [];
  let [i, j, nextOffset] = [0, 0, -Infinity];
  for (;;) {
    const a = left[i];
    const b = right[j];
    const startOfA = Math.max(a?.firstOffset ?? Infinity, nextOffset);
    const startOfB = Math.max(b?.firstOffset ?? Infinity, nextOffset);
    const isOverlap = a !== undefined && b !== undefined && startOfA === startOfB;
    const winner = (isOverlap ? comparePriority(a, b) > 0 : startOfA < startOfB) ? a : b;
    if (winner === undefined) return merged;
    const limit = isOverlap ? Math.min(a.lastOffset, b.lastOffset) : Math.max(startOfA, startOfB) - 1;
    const lastOffset = Math.min(winner.lastOffset, limit);
    merged.push({ ...winner, firstOffset: Math.min(startOfA, startOfB), lastOffset });
    nextOffset = lastOffset + 1;
    if (a?.lastOffset === lastOffset) i++;
    if (b?.lastOffset === lastOffset) j++;
  }
}

function comparePriority(a: StateBatch, b: StateBatch): number {
  return a.deliveryCount - b.deliveryCount || a.deliveryState - b.deliveryState;
}

function mergeAdjacent(batches: readonly StateBatch[]): StateBatch[] {
  const joined: StateBatch[] = [];
  for (const batch of batches) {
    const last = joined.at(-1);
    if (last?.lastOffset !== batch.firstOffset - 1 || comparePriority(last, batch) !== 0) joined.push(batch);
    else joined[joined.length - 1] = { ...last, lastOffset: batch.lastOffset };
  }
  return joined;
}
