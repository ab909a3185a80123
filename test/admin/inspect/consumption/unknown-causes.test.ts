/** Goal: the oracle accepts `unknown` only for the manual's causes, and a wrong definite answer never. */
import { describe, expect, test } from 'vitest';
import { type Counts, PartitionLedger } from './ledger.ts';

type Fact = 'usesAssign' | 'isPinned' | 'hasReconnected' | 'hasNamesakes' | 'isReadByTwin';

/** The group has skipped one record, read two, and fetched the last without committing it. */
function accepts(facts: readonly Fact[], counts: Partial<Counts>): boolean {
  const traits = { usesAssign: facts.includes('usesAssign'), isPinned: facts.includes('isPinned') };
  const ledger = new PartitionLedger('orders', 0, traits);
  for (const fact of ['hasReconnected', 'hasNamesakes', 'isReadByTwin'] as const) ledger[fact] = facts.includes(fact);
  ledger.slots.push('record', 'record', 'record', 'record');
  for (const offset of [1, 2, 3]) ledger.fetched.add(offset);
  for (const offset of [1, 2]) ledger.processed.add(offset);
  ledger.commit(3);
  return ledger.objectionsTo({ read: 0, waiting: 0, skipped: 0, deleted: 0, unknown: 0, ...counts }).length === 0;
}

const TRUTH = { skipped: 1, read: 2, waiting: 1 };
const ONE_UNKNOWN = { ...TRUTH, read: 1, unknown: 1 };

test.each<Fact>(['usesAssign', 'hasReconnected', 'isReadByTwin'])('%s alone needs the exact answer', (fact) => {
  expect([accepts([fact], TRUTH), accepts([fact], ONE_UNKNOWN)]).toEqual([true, false]);
});

describe.each<[Fact, Fact]>([
  ['usesAssign', 'hasReconnected'],
  ['usesAssign', 'hasNamesakes'],
  ['usesAssign', 'isReadByTwin'],
  ['hasReconnected', 'isReadByTwin'],
])('with %s and %s', (...facts) => {
  test('committed records may be unknown, but the lag may not', () => {
    expect([accepts(facts, { unknown: 3, waiting: 1 }), accepts(facts, { unknown: 4 })]).toEqual([true, false]);
  });

  test('a wrong definite answer is rejected', () => {
    const answers = [
      { read: 3, waiting: 1 },
      { skipped: 2, unknown: 1, waiting: 1 },
      { deleted: 1, unknown: 2, waiting: 1 },
      { unknown: 2, waiting: 2 },
    ];
    expect(answers.filter((answer) => accepts(facts, answer))).toEqual([]);
  });

  test('a pinned history still needs the exact answer', () => {
    const pinned = [...facts, 'isPinned'] as const;
    expect([accepts(pinned, TRUTH), accepts(pinned, ONE_UNKNOWN)]).toEqual([true, false]);
  });
});
