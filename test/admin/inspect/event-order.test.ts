/** Goal: a group's status follows from the order of the coordinator's events, however much or little time passes between them. */
import { describe, expect, test } from 'vitest';
import type { GroupInfo } from '../../../src/admin/inspect/groups.ts';
import { eventOrderOf } from '../../../src/admin/inspect/status/event-order.ts';
import { evidenceOf } from '../../../src/admin/inspect/status/evidence.ts';
import { runStepsSync } from '../../../src/common/base/async/steps.ts';
import type { BrokerDiagnostics } from '../../../src/server/broker/operations.ts';
import { statusAt } from '../../e2e/scenarios/oracle.ts';
import { type Moment, readRecording } from '../../e2e/scenarios/recording.ts';
import { scenarioNamed } from '../../e2e/scenarios/table.ts';
import { GroupHarness } from '../../server/group-coordinator/harness.ts';
import { joinRequest, syncAll } from '../../server/group-coordinator/members.ts';

const [RECORDED] = readRecording(scenarioNamed('hangs-kafkajs')).slice(-1) as [Moment];

/** A stable group with the member `steady`, whose coordinator is paused after each event. */
function groupWithPauses(pauseMs: number) {
  const harness = new GroupHarness({ groupInitialRebalanceDelayMs: 0 }).load();
  const { histories } = harness.coordinator.events;
  let { nowMs } = RECORDED.evidence;
  harness.clock.nowMs = () => nowMs;
  const enter = histories.recordEvent.bind(histories);
  histories.recordEvent = (...event) => {
    enter(...event);
    nowMs += pauseMs;
  };
  const join = (clientId: string, memberId = '') => harness.join(3, joinRequest({ memberId }), { clientId });
  const first = join('steady');
  harness.clock.advance(0);
  syncAll(harness, [first.now()], 'group', 3);
  const rejoin = () => join('steady', first.now().memberId).now();
  const statusAfter = (laterMs: number, state: string) => {
    const history = { ...histories.historyOf('group'), reconnections: [] };
    const members = history.sessions
      .filter(({ end }) => end === null)
      .map(({ memberId, clientId }) => ({ memberId, clientId, host: '', isStatic: false, topics: [] }))
      .reverse();
    const partitions = RECORDED.evidence.partitions.map((partition) => ({ ...partition, memberId: null }));
    const evidence = { ...RECORDED.evidence, nowMs: nowMs + laterMs, state, history, members, partitions };
    return statusAt({ ...RECORDED, evidence });
  };
  return { harness, join, rejoin, statusAfter };
}

describe.each([0, 1, 1200])('with %i ms between two events', (pauseMs) => {
  test('a rebalance waits for the member that has not rejoined, not for the one whose join began it', () => {
    const { join, statusAfter } = groupWithPauses(pauseMs);
    join('newcomer');
    expect(statusAfter(40_000, 'PreparingRebalance')).toMatchObject({ rule: 'group-stands-still', client: 'steady' });
  });

  test('a member that joins and leaves is blamed from its third round on', () => {
    const { harness, join, rejoin, statusAfter } = groupWithPauses(pauseMs);
    const blamed = [1, 2, 3].map(() => {
      const joined = join('restless');
      syncAll(harness, [rejoin(), joined.now()], 'group', 3);
      harness.leave(1, { groupId: 'group', memberId: joined.now().memberId }).now();
      syncAll(harness, [rejoin()], 'group', 3);
      const { rule, client } = statusAfter(1, 'Stable');
      return rule === 'group-rebalances-often' && client;
    });
    expect(blamed).toEqual([false, false, 'restless']);
  });

  test('a member that requests rebalances is blamed from the sixth one that its join does not explain', () => {
    const { harness, rejoin, statusAfter } = groupWithPauses(pauseMs);
    for (let rebalanceCount = 1; rebalanceCount < 3 + 6; rebalanceCount++) {
      expect(statusAfter(1, 'Stable').rule).not.toBe('group-rebalances-often');
      syncAll(harness, [rejoin()], 'group', 3);
    }
    expect(statusAfter(1, 'Stable')).toMatchObject({ rule: 'group-rebalances-often', client: 'steady' });
  });
});

describe('within one millisecond', () => {
  function orderOf({ coordinator }: GroupHarness) {
    const account = { ...coordinator.events.histories.historyOf('group'), commits: [] };
    const seen = {
      groups: [account],
      fetchHistories: [],
      endOffsetHistories: [],
      shares: [],
    } as unknown as BrokerDiagnostics;
    const group = { groupId: 'group', members: [], partitions: [] } as unknown as GroupInfo;
    return {
      sessions: account.sessions,
      ...eventOrderOf(runStepsSync(evidenceOf([group], seen, 0))[0] ?? expect.unreachable()),
    };
  }

  test('the member that joins a rebalance first is its initiator', () => {
    const { harness, join, rejoin } = groupWithPauses(0);
    join('newcomer');
    rejoin();
    expect(orderOf(harness).initiator?.clientId).toBe('newcomer');
  });

  test('a static member that restarts during a rebalance is not awaited', () => {
    const { harness } = groupWithPauses(0);
    for (const clientId of ['old', 'new']) harness.join(5, joinRequest({ groupInstanceId: 'static' }), { clientId });
    const { sessions, isRejoinPending } = orderOf(harness);
    expect(sessions.filter(isRejoinPending).map(({ clientId }) => clientId)).toEqual(['steady']);
  });

  test('a static member that restarts in a stable group has not caused a later rebalance', () => {
    const { harness, join, rejoin } = groupWithPauses(0);
    const joinStatic = () => harness.join(5, joinRequest({ groupInstanceId: 'static' }));
    const joined = joinStatic();
    syncAll(harness, [rejoin(), joined.now()], 'group', 3);
    joinStatic().now();
    join('newcomer');
    const { sessions, hasEndedWithRebalance } = orderOf(harness);
    expect(sessions.filter(({ end }) => end !== null).map(hasEndedWithRebalance)).toEqual([false]);
  });

  test('all members of one LeaveGroup have caused its rebalance', () => {
    const { harness, join, rejoin } = groupWithPauses(0);
    const guests = [join('first'), join('second')];
    syncAll(harness, [rejoin(), ...guests.map((guest) => guest.now())], 'group', 3);
    harness.leave(3, { groupId: 'group', members: guests.map((guest) => ({ memberId: guest.now().memberId })) }).now();
    const { sessions, hasEndedWithRebalance } = orderOf(harness);
    expect(sessions.filter(({ end }) => end !== null).map(hasEndedWithRebalance)).toEqual([true, true]);
  });

  test('rebalances are counted from the last leave', () => {
    const { harness, join, rejoin } = groupWithPauses(0);
    const joined = join('guest');
    syncAll(harness, [rejoin(), joined.now()], 'group', 3);
    harness.leave(1, { groupId: 'group', memberId: joined.now().memberId }).now();
    expect(orderOf(harness).rebalancesSinceChange).toBe(1);
  });
});
