/** Goal: the share coordinator keeps state across loads, fences old writers, and deletes only records that it does not need. */
import { expect, test } from 'vitest';
import { batch, KEY, resultOf, ShareStateHarness } from './harness.ts';

const [SNAPSHOT, UPDATE] = [0, 1];
const OTHER_KEY = { ...KEY, topicId: `${'p'.repeat(21)}A` };

function initialized(): ShareStateHarness {
  const harness = new ShareStateHarness();
  harness.initialize(1, 0);
  return harness;
}

function acknowledge(harness: ShareStateHarness, ...offsets: number[]): void {
  for (const offset of offsets) harness.write({ stateBatches: [batch(offset, offset)] });
}

test('a snapshot follows after the configured number of updates, and loading gives the same state', () => {
  const harness = initialized();
  acknowledge(harness, 1, 2, 3, 7, 8);
  expect(harness.log.map(({ key }) => key.readInt16BE())).toEqual([SNAPSHOT, UPDATE, UPDATE, UPDATE, SNAPSHOT, UPDATE]);
  harness.load();
  expect(harness.read()).toEqual({ stateEpoch: 1, startOffset: 0, stateBatches: [batch(1, 3), batch(7, 8)] });
});

test('a late write does not move the start offset or its count back', () => {
  const harness = initialized();
  harness.write({ startOffset: 10, deliveryCompleteCount: 2 });
  harness.write({ startOffset: 10, deliveryCompleteCount: 1 });
  harness.write({ startOffset: 5, deliveryCompleteCount: 7 });
  expect(resultOf((done) => harness.coordinator.readSummary(KEY, done))).toMatchObject({
    startOffset: 10,
    deliveryCompleteCount: 2,
  });
});

test('a read fences older leaders and an initialisation fences older states, also after a load', () => {
  const harness = initialized();
  harness.read(4);
  harness.initialize(2, 9);
  harness.load();
  expect(harness.read(3)).toBe('FENCED_LEADER_EPOCH');
  expect(harness.write({ leaderEpoch: 3, stateEpoch: 2 })).toBe('FENCED_LEADER_EPOCH');
  expect(harness.write({ leaderEpoch: 4, stateEpoch: 1 })).toBe('FENCED_STATE_EPOCH');
  expect(harness.initialize(1, 0)).toBe('FENCED_STATE_EPOCH');
  expect(harness.write({ leaderEpoch: 4, stateEpoch: 2 })).toBeUndefined();
});

test('the fence of a leader outlives an initialisation and the pruning of older records', () => {
  const harness = initialized();
  harness.read(4);
  harness.initialize(2, 9);
  harness.read(4);
  harness.clock.advance(1000);
  harness.load();
  expect(harness.read(3)).toBe('FENCED_LEADER_EPOCH');
});

test('neither a write nor a read is answered before the records are committed', () => {
  const harness = initialized();
  harness.commitsAtOnce = false;
  expect([harness.write({ startOffset: 3 }), harness.read()]).toEqual(['waits', 'waits']);
});

test('the log is pruned up to the last snapshot, but only when that is committed', () => {
  const harness = initialized();
  harness.commitsAtOnce = false;
  acknowledge(harness, 1, 2, 3, 4, 5);
  harness.clock.advance(1000);
  expect(harness.logStartOffset).toBe(0);
  harness.commit();
  expect(harness.logStartOffset).toBe(4);
  harness.load();
  expect(harness.read()).toMatchObject({ stateBatches: [batch(1, 5)] });
});

test('an idle share partition holds the log only until its cold snapshot, and an idle log does not grow', () => {
  const harness = initialized();
  harness.initialize(5, 77, OTHER_KEY);
  acknowledge(harness, 1, 2, 3, 4);
  harness.clock.advance(1000);
  expect(harness.logStartOffset).toBe(1);
  harness.clock.advance(300_000);
  expect([harness.logStartOffset, harness.log.length]).toEqual([6, 8]);
  harness.load();
  expect(harness.read(0, OTHER_KEY)).toMatchObject({ stateEpoch: 5, startOffset: 77 });
  expect(harness.read()).toMatchObject({ stateBatches: [batch(1, 4)] });
});

test.each(['reported', 'missed'])('the state of a deleted topic goes when the deletion is %s', (how) => {
  const harness = initialized();
  harness.initialize(1, 0, OTHER_KEY);
  harness.deletedTopics.add(KEY.topicId);
  if (how === 'reported') harness.coordinator.onTopicsDeleted();
  else harness.clock.advance(60_000);
  harness.load();
  expect(harness.read()).toBe('INVALID_REQUEST');
  expect(harness.read(0, OTHER_KEY)).toMatchObject({ startOffset: 0 });
});

test('unreadable records are skipped, and no timer outlives the shutdown', () => {
  const harness = initialized();
  harness.log.push({ key: Buffer.of(0, 9), value: null }, { key: Buffer.of(0, 1, 7), value: Buffer.of(0, 0) });
  harness.load();
  expect(harness.read()).toMatchObject({ stateEpoch: 1 });
  harness.coordinator.runtime.shutdown();
  expect(harness.clock.timerCount).toBe(0);
});
