/** Goal: the persister keeps the order of calls, joins writes, follows the coordinator, and answers each call once. */
import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { KafkaError } from '../../../../src/common/base/kafka-error.ts';
import type { ShareStateWrite } from '../../../../src/server/share/persister.ts';
import { RoutingPersister } from '../../../../src/server/share/state/routing-persister.ts';
import { ManualClock } from '../../../support/clock.ts';
import { batch, KEY, NO_CHANGE, ShareStateHarness } from './harness.ts';

function setUp() {
  const [first, second] = [new ShareStateHarness(), new ShareStateHarness()];
  for (const harness of [first, second]) harness.initialize(1, 0);
  const route: { leader: ShareStateHarness | undefined } = { leader: first };
  const clock = new ManualClock();
  const persister = new RoutingPersister({ clock, coordinatorOf: () => route.leader?.coordinator, exists: () => true });
  const results: unknown[] = [];
  const note = (result: unknown) =>
    void results.push(result instanceof KafkaError ? result.errorName : (result ?? 'ok'));
  const write = (change: Partial<ShareStateWrite>) => persister.write(KEY, { ...NO_CHANGE, ...change }, note);
  return { first, second, route, clock, persister, results, note, write };
}

test('writes that wait for an earlier one become one record, unless their epochs differ', async () => {
  const { first, results, write } = setUp();
  first.commitsAtOnce = false;
  write({ stateBatches: [batch(5, 5)] });
  await turn();
  write({ startOffset: 2, stateBatches: [batch(6, 6)] });
  write({ stateBatches: [batch(7, 7)] });
  write({ stateEpoch: 0, stateBatches: [batch(8, 8)] });
  first.commitsAtOnce = true;
  first.commit();
  await turn();
  expect(results).toEqual(['ok', 'ok', 'ok', 'FENCED_STATE_EPOCH']);
  expect(first.log).toHaveLength(3);
  expect(first.read()).toMatchObject({ startOffset: 2, stateBatches: [batch(5, 7)] });
});

test('later calls do not overtake a call that is repeated', async () => {
  const { first, clock, persister, results, note, write } = setUp();
  first.coordinator.runtime.onElection(0);
  write({ startOffset: 3 });
  await turn();
  first.load();
  persister.read(KEY, 0, note);
  write({ startOffset: 4 });
  await turn();
  clock.advance(20);
  await turn();
  expect(results).toMatchObject(['ok', { startOffset: 3 }, 'ok']);
});

test('a call leaves a coordinator that hangs as soon as there is a new one', async () => {
  const { first, second, route, persister, results, write } = setUp();
  first.commitsAtOnce = false;
  write({ startOffset: 3 });
  await turn();
  route.leader = second;
  persister.onLeadersChanged();
  await turn();
  first.commit();
  expect(results).toEqual(['ok']);
  expect(second.read()).toMatchObject({ startOffset: 3 });
});

test('a call waits for a coordinator that does not know the topic yet', async () => {
  const { first, clock, results, write } = setUp();
  first.deletedTopics.add(KEY.topicId);
  write({});
  await turn();
  first.deletedTopics.clear();
  clock.advance(20);
  expect(results).toEqual(['ok']);
});

test('without a coordinator a call fails in the end, and closing ends the retries', async () => {
  const { route, clock, persister, results, write } = setUp();
  route.leader = undefined;
  write({});
  await turn();
  clock.advance(19_000);
  expect(results).toEqual([]);
  clock.advance(2000);
  write({});
  await turn();
  persister.close();
  expect([results, clock.timerCount]).toEqual([['COORDINATOR_NOT_AVAILABLE'], 0]);
});
