/** Goal: the sticky assignor spreads tasks evenly, and moves them seldom and to members that have their state. */

import { expect, test } from 'vitest';
import {
  StickyAssignor,
  type StreamsMemberSpec,
  type SubtopologySpec,
} from '../../../../src/server/group-coordinator/streams/sticky-assignor.ts';
import { NO_TASKS, type Tasks } from '../../../../src/server/group-coordinator/streams/tasks.ts';

const stateful = (taskCount: number) => [{ subtopologyId: '0', taskCount, isStateful: true }];

function assignSticky(
  specs: StreamsMemberSpec[],
  subtopologies: SubtopologySpec[],
  standbys: number,
): Map<string, Tasks> {
  const assigned = new StickyAssignor(subtopologies).assign(specs, standbys);
  return new Map(assigned.map(({ member, tasks }) => [member.memberId, new Map(tasks.map((task) => [task.id, task]))]));
}

function members(count: number, threads = 1, tasks?: ReadonlyMap<string, Tasks>): StreamsMemberSpec[] {
  return Array.from({ length: count }, (_, i) => ({
    memberId: `m${i}`,
    processId: `p${Math.floor(i / threads)}`,
    tasks: tasks?.get(`m${i}`) ?? NO_TASKS,
    taskOffsets: undefined,
  }));
}

function activeOf(tasks: Tasks = NO_TASKS): string[] {
  return [...tasks.values()].filter(({ role }) => role === 'activeTasks').map(({ id }) => id);
}

test('the hundredth member gets its three of 300 tasks, and no other task moves', () => {
  const before = assignSticky(members(99), stateful(300), 0);
  const after = assignSticky(members(100, 1, before), stateful(300), 0);
  expect(new Set([...after.values()].map((tasks) => tasks.size))).toEqual(new Set([3]));
  expect(
    [...after].flatMap(([id, tasks]) => activeOf(tasks).filter((task) => !before.get(id)?.has(task))),
  ).toHaveLength(3);
});

test('only tasks with state have standbys, and each replica is in another process', () => {
  const assigned = assignSticky(
    members(6, 2),
    [...stateful(5), { subtopologyId: '1', taskCount: 4, isStateful: false }],
    9,
  );
  const copies = members(6, 2, assigned).flatMap(({ processId, tasks }) =>
    [...tasks.keys()].map((id) => processId + id),
  );
  expect([copies.length, new Set(copies).size]).toEqual([19, 19]);
});

test.each([0, 1, 2])('a task goes to member %i when that has the most state on its disk', (best) => {
  const withState = members(3).map((member, i) => ({
    ...member,
    taskOffsets: new Map([['0_0', { subtopologyId: '0', partition: 0, offset: i === best ? 9 : 1 }]]),
  }));
  expect(activeOf(assignSticky(withState, stateful(1), 0).get(`m${best}`))).toEqual(['0_0']);
});
