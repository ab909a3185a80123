/** Goal: a disconnected member's client counts as running for its own connections, and not for other processes with its id. */
import { expect, test } from 'vitest';
import { RunningClients } from '../../../src/server/broker/groups/running-clients.ts';

const CLOSED_MS = 10_000;
const IDLE = { clientId: 'app', remoteAddress: '127.0.0.1', connectedMs: 0, lastFetchMs: -1, fetchedPartitions: [] };
const NEW = { connectedMs: CLOSED_MS + 100 };
const fetching = (...topics: string[]) => ({
  lastFetchMs: 1,
  fetchedPartitions: topics.map((topicName) => ({ topicName, partition: 0 })) as never,
});
const LOST = { ...fetching('t'), closedMs: CLOSED_MS + 499 };

test.each([
  ['has kept an older connection', {}, undefined, 'running'],
  ['has kept one, and lost a fetching one much earlier', {}, { ...LOST, closedMs: CLOSED_MS - 500 }, 'running'],
  ['has kept one, and lost one that did not fetch', {}, { closedMs: CLOSED_MS }, 'running'],
  ['has kept one, while another client lost a fetching one', {}, { ...LOST, clientId: 'other' }, 'running'],
  ['fetches again', { ...NEW, ...fetching('u', 't') }, LOST, 'running'],
  [
    'fetches again, since just before it lost the coordinator',
    { connectedMs: 9600, ...fetching('t') },
    LOST,
    'running',
  ],
  ['fetches unknown partitions again', { ...NEW, ...fetching() }, LOST, 'running'],
  ['was killed beside a producer with its id', {}, LOST, 'lost-all'],
  ['was killed beside a consumer with its id', fetching('t'), LOST, 'lost-all'],
  ['has a successor', NEW, undefined, 'none'],
  ["has a successor that fetches another group's topic", { ...NEW, ...fetching('u') }, LOST, 'lost-all'],
  ['shares only its address', { clientId: 'other', ...fetching('t') }, undefined, 'none'],
  ['shares only its id', { remoteAddress: '10.0.0.1', ...fetching('t') }, undefined, 'none'],
])('a client that %s', (_, open, closed, expected) => {
  const clients = new RunningClients(() => [{ info: { ...IDLE, ...open } }]);
  if (closed) clients.onClosed({ ...IDLE, ...closed });
  expect(clients.signOf({ ...IDLE, closedMs: CLOSED_MS }, (topic) => topic === 't')).toBe(expected);
});
