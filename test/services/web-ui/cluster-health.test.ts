/** Goal: the header learns which brokers are down, from a broker and from `ottla ui`, and forgets one that was removed. */
import { expect, onTestFinished, test } from 'vitest';
import { unregisterBroker } from '../../../src/client/admin/cluster/cluster.ts';
import { KafkaClient } from '../../../src/client/index.ts';
import { systemClock } from '../../../src/common/base/clock.ts';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { systemRandom } from '../../../src/common/base/random.ts';
import { HttpAcceptor } from '../../../src/node/http/acceptor.ts';
import type { BrokerServer } from '../../../src/server/broker/broker-server.ts';
import type { ClusterHealth, ClusterOverview } from '../../../src/services/web-ui/api.ts';
import { clusters, settle } from '../../server/broker/cluster-harness.ts';
import { until } from '../../support/wait.ts';
import { EventReader } from './event-reader.ts';
import { pageServers } from './web-ui-server.ts';

const { startAll } = clusters();
const servePage = pageServers();

const untilDown = (url: string, ...ids: number[]) =>
  until(`the brokers that are down are [${ids}]`, async () => {
    const { downBrokers } = (await (await fetch(`${url}/_/cluster/health`)).json()) as Partial<ClusterHealth>;
    return downBrokers?.join() === ids.join();
  });

test('a stopped broker is down until it is removed; `ottla ui` also finds one that only replicas name', async () => {
  const nodes = await startAll([1, 2].map((id) => ({ id, roles: id === 1 ? 'broker,controller' : 'broker' })));
  const first = nodes.get(1) as BrokerServer;
  const http = { allowsRemote: false, allowedHosts: [], command: () => 'ottla' };
  const acceptor = new HttpAcceptor(first, { ...http, clock: systemClock, random: systemRandom, logger: silentLogger });
  onTestFinished(() => acceptor.close());
  acceptor.open();
  const { bootstrapServers } = first.view;
  const [embedded, external] = [String(acceptor.url), await servePage(bootstrapServers)];
  const body = JSON.stringify({ name: 'orders', partitionCount: 1, replicationFactor: 2 });
  expect((await fetch(`${embedded}/_/topics`, { method: 'POST', body })).status).toBe(200);
  await settle(nodes.values());
  await untilDown(embedded);

  await nodes.get(2)?.close();
  for (const url of [embedded, external]) await untilDown(url, 2);

  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', bootstrapServers]]));
  await unregisterBroker(client, 2).finally(() => client.close());
  for (const url of [embedded, external]) await untilDown(url);

  // Kafka before 4.0 describes a broker that is down in this way.
  await fetch(`${external}/_/doctor`);
  await untilDown(external, 2);
  const stream = await EventReader.open(`${external}/_/cluster/live`);
  const view = await stream.next<ClusterOverview>('cluster').finally(() => stream.close());
  expect(view.nodes.map(({ state }) => state)).toEqual(['running', 'fenced']);
  expect(view.nodes.map(({ partitionsOutOfSync }) => partitionsOutOfSync)).toEqual([0, 1]);

  expect((await fetch(`${embedded}/_/topics/orders`, { method: 'DELETE' })).status).toBe(200);
  await fetch(`${external}/_/doctor?now`);
  await untilDown(external);
});
