/** Goal: a connection matches only the members that can have opened it. */
import { expect, test } from 'vitest';
import { fetchChainsOf } from '../../../../src/admin/inspect/consumption/fetch-chains.ts';
import { runStepsSync } from '../../../../src/common/base/async/steps.ts';

type Connection = readonly [firstMs: number, closedMs: number | null, firstOffset: number, endOffset: number];

const deliveryOf = ([firstMs, closedMs, firstOffset, endOffset]: Connection, connection: number) => ({
  ...{ nodeId: 1, clientId: 'app', connection, connectedMs: firstMs, closedMs, firstMs, sentMs: firstMs },
  ...{ firstOffset, responseOffset: firstOffset, endOffset, logStartOffset: 0, isFromEnd: false },
});

test.each([1, 2, 3])('%i members match only as many concurrent connections', (memberCount) => {
  const owners = Array.from({ length: memberCount }, (_, at) => ({
    groupId: `g${at}`,
    clientId: 'app',
    connectedMs: 1,
    assignedMs: 1,
  }));
  const deliveries = [0, 1, 2, 3].map((at) => deliveryOf([10 + at, null, 100 * at, 100 * at], at));
  const chains = runStepsSync(fetchChainsOf(deliveries, owners));
  expect(chains.filter(({ members }) => members.length > 0)).toHaveLength(memberCount);
});

test('a member is free while other members can have each of its open connections', () => {
  const owner = (groupId: string, assignedMs: number, endMs: number) => ({
    groupId,
    clientId: 'app',
    connectedMs: 1,
    assignedMs,
    endMs,
  });
  const deliveries = [10, 20, 30].map((ms, at) => deliveryOf([ms, null, ms, ms], at));
  const chains = runStepsSync(fetchChainsOf(deliveries, [owner('a', 1, 99), owner('b', 1, 10), owner('c', 15, 25)]));
  expect(chains.map(({ groupIds }) => [...groupIds].join())).toEqual(['a,b', 'a,c', 'a']);
});
