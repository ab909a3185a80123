/** Goal: a consumer's fetches are followed across reconnects, while another consumer with its client id stays connected. */
import { expect, test } from 'vitest';
import { fetchChainsOf, matchChains } from '../../../../src/admin/inspect/consumption/fetch-chains.ts';
import { runStepsSync } from '../../../../src/common/base/async/steps.ts';

type Connection = readonly [firstMs: number, closedMs: number | null, firstOffset: number, endOffset: number];

const NEIGHBOR: Connection = [5, null, 0, 5];
const FIRST: Connection = [10, 100, 0, 10];
const SESSION = { groupId: 'g', memberId: '', clientId: 'app', connectedMs: 1, beforeOffset: null, beforeMs: 0 };

const deliveryOf = ([firstMs, closedMs, firstOffset, endOffset]: Connection, connection: number) => ({
  ...{ nodeId: 1, clientId: 'app', connection, connectedMs: firstMs, closedMs, firstMs, sentMs: firstMs },
  ...{ firstOffset, responseOffset: firstOffset, endOffset, logStartOffset: 0, isFromEnd: false },
});

/** The first offsets of those later connections that match the session. */
function followed(later: readonly Connection[]): number[] {
  const deliveries = [NEIGHBOR, FIRST, ...later].map(deliveryOf);
  const { matching } = matchChains(
    { ...SESSION, firstMs: 50, lastMs: 1000 },
    runStepsSync(fetchChainsOf(deliveries, [])),
  );
  return matching.map(({ first }) => first.firstOffset).filter((offset) => offset > 0);
}

test('a consumer is followed through several reconnects', () => {
  const second: Connection = [110, 200, 10, 20];
  expect(followed([second, [210, null, 20, 30]])).toEqual([10, 20]);
});

test('a connection that begins at another offset is no reconnect', () => {
  expect(followed([[110, null, 11, 20]])).toEqual([]);
});

test('a connection that begins while the first is open is no reconnect', () => {
  expect(followed([[90, null, 10, 20]])).toEqual([]);
});

test.each([
  ['may belong to a restored member that has committed', false, 1000, [0, 10]],
  ['does not match a restored member that is yet to commit', false, Number.POSITIVE_INFINITY, [0]],
  ['does not match a restored member if that is the log end', true, 1000, [0]],
])('a concurrent connection from a later offset %s', (_, isFromEnd, lastMs, firstOffsets) => {
  const deliveries = [deliveryOf(NEIGHBOR, 0), { ...deliveryOf([20, null, 10, 20], 1), isFromEnd }];
  const session = { ...SESSION, memberId: 'm', connectedMs: 0, beforeOffset: 0, firstMs: lastMs, lastMs };
  const { possible } = matchChains(session, runStepsSync(fetchChainsOf(deliveries, [])));
  expect(possible.map(({ first }) => first.firstOffset)).toEqual(firstOffsets);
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
