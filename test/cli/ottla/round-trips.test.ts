/** Goal: the views send a fixed number of requests to each broker, however many groups there are, and ask for nothing twice. */
import { expect, test } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../src/client/admin/groups/group-offsets.ts';
import { KafkaClient } from '../../../src/client/index.ts';
import { type Broker, startBroker } from '../../../src/index.ts';
import { DelayingProxy, KAFKA_2_8, type Traffic } from '../../support/delaying-proxy.ts';
import { ottla } from '../../support/ottla.ts';
import { sharedSetup } from '../../support/shared-setup.ts';

const GROUP_COUNT = 60;
const TOPICS = ['a', 'b', 'c'];

let broker: Broker;
const proxies = new Map<string, DelayingProxy>();
sharedSetup(async () => {
  broker = await startBroker({ topics: TOPICS.map((name) => ({ name, partitions: 1 })), page: false });
  for (const topic of TOPICS) await broker.produce(topic, ['1', '2', '3']);
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]]));
  for (let at = 0; at < GROUP_COUNT; at++)
    await alterConsumerGroupOffsets(client, `g${at}`, [{ topic: TOPICS[at % 3] ?? '', partition: 0, offset: 0 }]);
  client.close();
  proxies.set('new', await DelayingProxy.start(broker.bootstrapServers));
  proxies.set('old', await DelayingProxy.start(broker.bootstrapServers, { maxVersions: KAFKA_2_8, roundTripMs: 40 }));
  return async () => {
    for (const proxy of proxies.values()) await proxy.close();
    await broker.close();
  };
});

async function trafficOf(line: string, kafka = 'new'): Promise<Traffic & { stdout: string }> {
  const proxy = proxies.get(kafka) ?? expect.unreachable();
  proxy.takeTraffic();
  const { stdout } = await ottla(`${line} -X default.api.timeout.ms=60000`, { address: proxy.bootstrap });
  return { ...proxy.takeTraffic(), stdout };
}

// ListOffsets: the start, the end, the last stable offset, and one round of the search for the age of the lag.
const OF_GROUPS = { ListGroups: 1, DescribeGroups: 1, OffsetFetch: 2, ListOffsets: 20, DescribeProducers: 1 };

test.each([
  ['groups', { ...OF_GROUPS, DescribeCluster: 1, DescribeConfigs: 2 }],
  ['topics', { ...OF_GROUPS, DescribeCluster: 1, DescribeConfigs: 2, DescribeLogDirs: 1 }],
  ['topics describe a', { ...OF_GROUPS, DescribeCluster: 1, DescribeConfigs: 2, DescribeLogDirs: 1 }],
])('ottla %s sends these requests', async (line, expected) => {
  const { requests, stdout } = await trafficOf(`${line} --json`);
  // A slow ListGroups is accompanied by Metadata requests, which watch for a broker that leaves.
  const { Metadata: _, ApiVersions: __, ...rest } = requests;
  expect(rest).toEqual(expected);
  expect(stdout).toContain('"g57"');
});

test.each(['topics', 'groups', 'users list'])('ottla %s opens no connection beside its own', async (line) => {
  expect((await trafficOf(line)).trace).not.toContain('probe');
});

test('the doctor asks for all groups at once', async () => {
  const { requests } = await trafficOf('doctor');
  expect(requests).toMatchObject({
    ListGroups: 1,
    DescribeGroups: 1,
    OffsetFetch: 2,
    DescribeCluster: 1,
    // The HTTP sign, min.insync.replicas and cleanup.policy.
    DescribeConfigs: 3,
  });
  expect(requests.FindCoordinator).toBeUndefined();
});

test('Kafka 2.8 gets the requests for all groups without a wait in between', async () => {
  const { requests, roundTrips, stdout } = await trafficOf('groups --json', 'old');
  expect(JSON.parse(stdout).map(({ lag }: { lag: number }) => lag)).toEqual(Array(GROUP_COUNT).fill(3));
  expect(requests.FindCoordinator).toBeUndefined();
  expect(roundTrips).toBeLessThan(GROUP_COUNT / 2);
});

test("Kafka's tool pipelines its FindCoordinator requests on Kafka 2.8", async () => {
  const groups = Array.from({ length: GROUP_COUNT }, (_, at) => `--group g${at}`).join(' ');
  const { requests, roundTrips } = await trafficOf(`consumer-groups --describe --state ${groups}`, 'old');
  expect(requests.FindCoordinator).toBeGreaterThanOrEqual(GROUP_COUNT);
  expect(roundTrips).toBeLessThan(GROUP_COUNT / 2);
});
