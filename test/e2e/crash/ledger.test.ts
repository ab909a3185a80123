/**
 * Goal: the ledger of the crash test finds every loss and every other error of a broker. It accepts differences that
 * retention, compaction or a missing response can explain.
 */
import { expect, test } from 'vitest';
import { type FoundPartition, PartitionLedger, Register, type SentRecord, sentValue } from './ledger.ts';

const NEVER = Number.POSITIVE_INFINITY;
const KEEPS_ALL = { mayCompact: false, retentionBytes: NEVER, retentionMs: NEVER };
const COMPACTS = { ...KEEPS_ALL, mayCompact: true };

function record(id: number, key = `k${id}`, isTombstone = false): SentRecord {
  return { id, key, isTombstone, timestampMs: id, batchBytes: 100 };
}

/** A ledger in which all records were acknowledged, each in its own batch, with its index as offset. */
function ledgerOf(records: readonly SentRecord[], leave = KEEPS_ALL): PartitionLedger {
  const ledger = new PartitionLedger('t-0', leave);
  for (const [offset, one] of records.entries()) {
    ledger.sent([one]);
    expect(ledger.acknowledged([one], offset)).toBeUndefined();
  }
  return ledger;
}

function found(records: readonly (SentRecord | undefined)[], logStartOffset = 0): FoundPartition {
  const present = records.flatMap((one, offset) => {
    return one === undefined
      ? []
      : [{ offset, id: one.id, key: one.key, value: one.isTombstone ? null : sentValue(one.id) }];
  });
  return { records: present, logStartOffset, highWatermark: records.length };
}

const three = [record(1), record(2), record(3)];
const [first, second, third] = three;

test('a log with all acknowledged records is correct', () => {
  expect(ledgerOf(three).check(found(three), 0)).toEqual([]);
});

test.each([
  ['lost in the middle', [first, undefined, third], /acknowledged records from 1 to 1 are lost/],
  ['lost at the end', [first, second], /it ended at 3, now it ends at 2/],
  ['in the log twice', [first, second, third, second], /record 2 is there twice/],
  ['in another order', [first, third, second], /at 1 is record 3, not 2/],
  ['changed', [first, second, { ...record(3), key: 'other' }], /record 3 at 2 is not as it was sent/],
  ['from nowhere', [first, second, third, record(9)], /at 3 is record 9, which must not be there/],
])('the check finds a record that is %s', (_, records, problem) => {
  expect(ledgerOf(three).check(found(records), 0).join('\n')).toMatch(problem);
});

test('a batch without a response may be in the log or not, but must stay once it was read', () => {
  const ledger = ledgerOf(three);
  const unsure = record(4);
  ledger.sent([unsure]);
  expect(ledger.check(found(three), 0)).toEqual([]);
  expect(ledger.check(found([...three, unsure]), 0)).toEqual([]);
  expect(ledger.check(found([...three, undefined]), 0).join()).toMatch(/from 3 to 3 are lost/);
});

test('retention deletes only records that are too old, or that exceed the size limit', () => {
  const after = found([undefined, undefined, third], 2);
  expect(ledgerOf(three).check(after, 0).join()).toMatch(/from 0 to 1 are lost/);
  expect(ledgerOf(three, { ...KEEPS_ALL, retentionBytes: 100 }).check(after, 0)).toEqual([]);
  expect(ledgerOf(three, { ...KEEPS_ALL, retentionBytes: 101 }).check(after, 0)).toHaveLength(1);
  expect(ledgerOf(three, { ...KEEPS_ALL, retentionMs: 10 }).check(after, 13)).toEqual([]);
  expect(ledgerOf(three, { ...KEEPS_ALL, retentionMs: 10 }).check(after, 12)).toHaveLength(1);
});

test('compaction keeps the newest record of each key', () => {
  const records = [record(1, 'a'), record(2, 'b'), record(3, 'a')];
  const [, b, a] = records;
  expect(ledgerOf(records, COMPACTS).check(found([undefined, b, a]), 0)).toEqual([]);
  expect(
    ledgerOf(records, COMPACTS)
      .check(found([undefined, undefined, a]), 0)
      .join(),
  ).toMatch(/newest record of b.* lost/);
  expect(
    ledgerOf(records, COMPACTS)
      .check(found([records[0], b, undefined]), 0)
      .join(),
  ).toMatch(/now it is an older one/);
});

test('a deleted key does not come back, even after its tombstone was removed', () => {
  const records = [record(1, 'a'), record(2, 'a', true), record(3, 'b')];
  const ledger = ledgerOf(records, COMPACTS);
  expect(ledger.check(found([undefined, undefined, records[2]]), 0)).toEqual([]);
  expect(ledger.check(found([records[0], undefined, records[2]]), 0).join()).toMatch(/newest record of a was at 1/);
});

test('a register has its last acknowledged value, or one that was sent later', () => {
  const register = new Register('one');
  register.sent('two');
  register.sent('three');
  expect(register.settle('two')).toBe(true);
  expect(register.settle('three')).toBe(false);
  expect(register.settle('one')).toBe(false);
});
