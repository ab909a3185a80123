/** Goal: a member that leaves between a command's request for the members and that for the history is neither dead nor stalled. */
import { expect, test } from 'vitest';
import type { GroupEvidence } from '../../../src/admin/inspect/status/types.ts';
import { statusAt } from '../../e2e/scenarios/oracle.ts';
import { type Moment, readRecording } from '../../e2e/scenarios/recording.ts';
import { scenarioNamed } from '../../e2e/scenarios/table.ts';
import { Consumer } from '../../server/group-coordinator/consumer/consumers.ts';
import { GroupHarness } from '../../server/group-coordinator/harness.ts';
import { joinRequest, syncAll } from '../../server/group-coordinator/members.ts';

const [RECORDED] = readRecording(scenarioNamed('hangs-kafkajs')).slice(-1) as [Moment];

/** The status of a group with old lag whose listed member ended, 20 s ago, as the first session of this coordinator did. */
function kindAfter({ coordinator }: GroupHarness, { isStatic = false, isConnected = false } = {}) {
  const { nowMs, members, partitions, history } = RECORDED.evidence;
  const end = coordinator.events.histories.historyOf('group').sessions[0]?.end ?? expect.unreachable();
  const evidence: GroupEvidence = {
    ...RECORDED.evidence,
    nowMs: nowMs + 20_000,
    members: members.map((member) => ({ ...member, isStatic })),
    partitions: partitions.map((partition) => ({
      ...partition,
      fetchHistories: partition.fetchHistories.map((it) => ({ ...it, closedMs: isConnected ? null : nowMs })),
    })),
    history: history && {
      ...history,
      sessions: history.sessions.map((session) => ({
        ...session,
        closedMs: isConnected || end.kind === 'left' ? null : nowMs,
        end: { ...end, timeMs: nowMs },
      })),
    },
  };
  return statusAt({ ...RECORDED, evidence }).kind;
}

function classicGroup(groupInstanceId: string | null = null) {
  const harness = new GroupHarness({ groupInitialRebalanceDelayMs: 0 }).load();
  const join = () => harness.join(groupInstanceId === null ? 3 : 5, joinRequest({ groupInstanceId }));
  const joined = join();
  harness.clock.advance(0);
  syncAll(harness, [joined.now()], 'group', 3);
  const leave = () => harness.leave(3, { groupId: 'group', members: [{ memberId: joined.now().memberId }] }).now();
  return { harness, join, leave };
}

test('a member that has sent LeaveGroup is not blamed', () => {
  const { harness, leave } = classicGroup();
  leave();
  expect(kindAfter(harness)).toBe('working');
});

test('a hanging member whose library has left for it is still stalled', () => {
  const { harness, leave } = classicGroup();
  leave();
  expect(kindAfter(harness, { isConnected: true })).toBe('standing');
});

test('a static member that a new process has replaced is not blamed', () => {
  const { harness, join } = classicGroup('worker');
  join();
  expect(kindAfter(harness, { isStatic: true })).toBe('working');
});

test('a member that has expired was dead only if its connections were closed', () => {
  const { harness } = classicGroup();
  harness.clock.advance(60_000);
  expect([kindAfter(harness), kindAfter(harness, { isConnected: true })]).toEqual(['dead', 'standing']);
});

test.each([
  ['for good is not blamed', -1, 'working'],
  ['temporarily keeps its partitions, and is dead', -2, 'dead'],
])('a static member of a consumer group that has left %s', (_, memberEpoch, kind) => {
  const harness = new GroupHarness().load();
  const consumer = new Consumer(harness, 'member', { instanceId: 'worker' });
  consumer.beat();
  consumer.leave(memberEpoch);
  expect(kindAfter(harness, { isStatic: true })).toBe(kind);
});
