/** Goal: combined batches give each offset the highest delivery count and state, whatever their order and size. */
import { expect, test } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import type { StateBatch } from '../../../../src/server/share/persister.ts';
import { combineBatches } from '../../../../src/server/share/state/state-batches.ts';
import { seedOf } from '../../../support/seeds.ts';
import { batch } from './harness.ts';

function ranksAt(batches: readonly StateBatch[], offset: number): number[] {
  const covering = batches.filter(({ firstOffset, lastOffset }) => firstOffset <= offset && offset <= lastOffset);
  return covering.map(({ deliveryCount, deliveryState }) => 10 * deliveryCount + deliveryState).sort((a, b) => b - a);
}

test('random batches combine like a list of single offsets', () => {
  const random = seededRandom(seedOf(1));
  const offsets = Array.from({ length: 30 }, (_, offset) => offset);
  for (let round = 0; round < 500; round++) {
    const startOffset = random.int(10) - 1;
    const batches = Array.from({ length: random.int(12) }, () =>
      batch(random.int(25), random.int(30), 2 * random.int(3), random.int(3)),
    );
    const combined = combineBatches(batches, startOffset);
    expect(offsets.map((offset) => ranksAt(combined, offset))).toEqual(
      offsets.map((offset) => ranksAt(batches, offset).slice(0, offset < startOffset ? 0 : 1)),
    );
    expect(combineBatches(batches.toReversed(), startOffset)).toEqual(combined);
  }
});

test('equal neighbours are joined, and gaps stay', () => {
  expect(combineBatches([batch(3, 4), batch(0, 2), batch(6, 7)], 1)).toEqual([batch(1, 4), batch(6, 7)]);
});

test('many nested batches with huge ranges are combined without visiting their offsets', () => {
  const nested = Array.from({ length: 5000 }, (_, i) => batch(i, Number.MAX_SAFE_INTEGER - i, 0, i));
  expect(combineBatches(nested, 0)).toHaveLength(9999);
});
