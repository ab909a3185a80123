/** Goal: no change reaches another cluster, also on brokers without KIP-1242, and the check adds no request where it need not. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { KafkaClient } from '../../src/client/client.ts';
import { ClusterGuard } from '../../src/client/connections/cluster-guard.ts';
import { ApiKey } from '../../src/common/protocol/api-keys.ts';
import { metadataRequest, metadataResponse } from '../../src/common/protocol/messages/03-metadata.ts';
import { deleteGroupsRequest, deleteGroupsResponse } from '../../src/common/protocol/messages/42-delete-groups.ts';
import { FakeBroker } from './fake-broker.ts';
import { quickSettings } from './fake-cluster.ts';

let own: FakeBroker;
let other: FakeBroker;
let advertised: FakeBroker;
let ownId: string;
const clients: KafkaClient[] = [];

async function oldBroker(clusterId: () => string): Promise<FakeBroker> {
  const broker = await FakeBroker.start();
  broker.maxVersions.set(ApiKey.ApiVersions, 2);
  broker.on(metadataRequest, metadataResponse, () => ({
    clusterId: clusterId(),
    brokers: [{ nodeId: 1, host: '127.0.0.1', port: advertised.port }],
  }));
  return broker.on(deleteGroupsRequest, deleteGroupsResponse, () => ({}));
}

beforeEach(async () => {
  ownId = 'ours';
  [own, other] = await Promise.all([oldBroker(() => ownId), oldBroker(() => 'theirs')]);
  advertised = own;
});
afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  await Promise.all([own.close(), other.close()]);
});

async function connect(address: string, guard?: ClusterGuard, more: Record<string, string> = {}): Promise<KafkaClient> {
  const client = await KafkaClient.create('admin', quickSettings(address, more), { guard });
  clients.push(client);
  return client;
}

const change = (client: KafkaClient, node: number | 'any' = 'any') =>
  client.request({
    name: 'deleteGroups',
    node,
    request: deleteGroupsRequest,
    response: deleteGroupsResponse,
    body: () => ({ groupsNames: ['g'] }),
  });
const changes = (broker: FakeBroker): number => broker.bodies(deleteGroupsRequest).length;

test('an advertised address of another cluster gets no change, and the bootstrap address serves what it can', async () => {
  advertised = other;
  const client = await connect(own.address);
  await expect(change(client, 1)).rejects.toThrow(/cluster theirs.*cluster ours.*advertised\.listeners/);
  await change(client);
  expect([changes(own), changes(other)]).toEqual([1, 0]);
});

test('a broker that comes back with another cluster id gets no change, unless the check is turned off', async () => {
  const [checked, unchecked] = await Promise.all([
    connect(own.address),
    connect(own.address, undefined, { 'metadata.cluster.check.enable': 'false' }),
  ]);
  await Promise.all([change(checked), change(unchecked)]);
  ownId = 'new';
  own.dropConnections();
  await expect(change(checked)).rejects.toThrow(/cluster new.*cluster ours.*reused the port/);
  await change(unchecked);
  expect(changes(own)).toBe(3);
});

test('the clients of one guard share its cluster, and skip a bootstrap address of another one', async () => {
  const guard = new ClusterGuard();
  await (await connect(own.address, guard)).refreshNodes();
  await expect(change(await connect(other.address, guard))).rejects.toThrow('cluster theirs');
  for (let i = 0; i < 8; i++) await change(await connect(`${other.address},${own.address}`, guard));
  expect([changes(own), changes(other)]).toEqual([8, 0]);
});

test('a connection that begins with Metadata needs no other question', async () => {
  const client = await connect(own.address, new ClusterGuard({ clusterId: 'ours' }));
  await change(client, 1);
  expect(own.bodies(metadataRequest)).toHaveLength(1);
});
