/** Goal: the listener of a node passes each event to its recorder, with the details that decide what is reported. */
import { expect, test } from 'vitest';
import { systemClock } from '../../../../src/common/base/clock.ts';
import { silentLogger } from '../../../../src/common/base/logger.ts';
import { inProcessConnection } from '../../../../src/server/broker/peers/broker-channel.ts';
import { QuotaClient } from '../../../support/quota-client.ts';
import { until } from '../../../support/wait.ts';
import { clusters } from '../cluster-harness.ts';

const cluster = clusters();

async function start() {
  const node = await (await cluster.plan([{ id: 1, roles: 'broker,controller' }])).start(1);
  return { node, client: inProcessConnection('app', systemClock, 'PLAINTEXT'), ...node.internals.diagnostics };
}

test('an address is no longer unreachable when a connection of its client has got past bootstrapping', async () => {
  const { client, listener, problems } = await start();
  listener.onClientProblem({ kind: 'unreachable-address', client, clientId: 'app', describe: () => 'is stuck' });
  listener.onConnectionClosed({ ...client, isPastBootstrap: false });
  expect(problems.all()).toHaveLength(1);
  listener.onConnectionClosed({ ...client, isPastBootstrap: true });
  expect(problems.all()).toEqual([]);
});

test('each client with a failed authentication gets a warning, even after those of other problems are suppressed', async () => {
  const { client, listener } = await start();
  const warningCount = (kind: 'wrong-password' | 'not-allowed', isAlwaysLogged: boolean): number => {
    let count = 0;
    const logger = { ...silentLogger, warn: () => void count++ };
    for (let n = 0; n < 60; n++)
      listener.onClientProblem({
        kind,
        client,
        clientId: `${n % 30}`,
        describe: () => 'fails',
        logger,
        isAlwaysLogged,
      });
    return count;
  };
  expect([warningCount('not-allowed', false), warningCount('wrong-password', true)]).toEqual([20, 30]);
});

test('a fetch that is sent to the preferred replica starts a delivery, but no fetch history', async () => {
  const { node, client, listener, fetches, replicas } = await start();
  await new QuotaClient(await cluster.connect(node), 'app').create(0, { t: 1 });
  const partition = await until('the replica exists', () => node.internals.replicaManager.get('t', 0));
  const history = () => fetches.histories.get(client)?.find(partition.topicId, 0);
  listener.onFetch(client, false);
  listener.onPartitionFetched(client, partition, 0, true);
  expect([replicas.of(partition).deliveries.all.length, history()]).toEqual([1, undefined]);
  listener.onPartitionFetched(client, partition, 0, false);
  expect(history()).toMatchObject({ offset: 0 });
});

test('a client that a fault has blocked is reported until the test state is reset', async () => {
  const { node, client, listener } = await start();
  const query = { groupIds: [], topics: [], endOffsetTopics: [] };
  const minUntilMs = systemClock.nowMs() + 60_000;
  listener.onPositionBlocked(client, 60_000);
  const { blockedClients } = await node.operations.diagnostics(query);
  expect(blockedClients.map(({ clientId, untilMs }) => [clientId, untilMs >= minUntilMs])).toEqual([['app', true]]);
  node.operations.resetTestState();
  expect((await node.operations.diagnostics(query)).blockedClients).toEqual([]);
});
