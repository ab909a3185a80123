/** Goal: share groups and streams groups are shown like consumer groups: on their own page, at their topics and in the metrics. */

import { afterEach, describe, expect, test } from 'vitest';
import { explainDeliveries, fetchDeliveries } from '../../../src/admin/doctor/share-deliveries.ts';
import { systemClock } from '../../../src/common/base/clock.ts';
import type { StreamsGroupHeartbeatResponse } from '../../../src/common/protocol/messages/88-streams-group-heartbeat.ts';
import type { Broker } from '../../../src/index.ts';
import type { GroupDetail, GroupsEvent, TopicDetail } from '../../../src/services/web-ui/api.ts';
import { brokers } from '../../server/broker/harness.ts';
import { coordinatorOf } from '../../support/raw-transactions.ts';
import { busyQueue } from '../../support/share-queue.ts';
import { sendRawRequest, sendUntilSuccess } from '../../support/side-by-side.ts';
import { StreamThread, type TopologyInput, topologyOf } from '../../support/streams.ts';
import { LONG_TIMEOUT, until } from '../../support/wait.ts';
import { EventReader } from './event-reader.ts';
import { pageServers } from './web-ui-server.ts';

const { start } = brokers();
const servePage = pageServers();
const opened: { close(): unknown }[] = [];
afterEach(() => Promise.all(opened.splice(0).map((resource) => resource.close())));

async function firstEvent<T>(url: string, name: string): Promise<T> {
  const stream = await EventReader.open(url);
  opened.push(stream);
  return stream.next<T>(name);
}

const scrape = async ({ url }: Broker): Promise<string> => (await fetch(`${url}/metrics`)).text();

describe('a streams group', () => {
  const topics = [
    { name: 'lines', partitions: 1, records: ['a', 'b', 'c'] },
    { name: 'names', partitions: 2 },
  ];
  const config = { 'group.streams.initial.rebalance.delay.ms': 0 };

  /** Starts a broker with the group `count`. Its only member sends heartbeats until `isDone`. */
  async function withMember(topology: TopologyInput, isDone: (thread: StreamThread) => boolean) {
    const broker = await start({ page: true, topics, config });
    const address = await coordinatorOf(broker.bootstrapServers, 'count', 0);
    const thread = new StreamThread('count', 'a', topology);
    await until('the member has joined', async () => {
      thread.accept((await sendRawRequest(address, [88, 0, thread.request()])) as StreamsGroupHeartbeatResponse);
      return isDone(thread);
    });
    return { broker, thread };
  }

  const running = () =>
    withMember(topologyOf({ sourceTopics: ['lines', 'names'] }), ({ owned }) => owned.activeTasks.length > 0);

  test('has members with their partitions, positions, lag and events', async () => {
    const { broker, thread } = await running();
    const offsets = [{ name: 'lines', partitions: [{ partitionIndex: 0, committedOffset: 1 }] }];
    const commit = { groupId: 'count', memberId: 'a', generationIdOrMemberEpoch: thread.memberEpoch, topics: offsets };
    await sendUntilSuccess(broker.bootstrapServers, [8, 9, commit]);

    await broker.waitForGroup('count', { members: 1, lag: 2, ...LONG_TIMEOUT });
    const summary = { type: 'Streams', state: 'Stable', memberCount: 1, lag: 2, topics: ['lines', 'names'] };
    expect(await firstEvent<GroupsEvent>(`${broker.url}/_/groups/live`, 'groups')).toMatchObject({ groups: [summary] });
    expect(await firstEvent<GroupDetail>(`${broker.url}/_/groups/count/live`, 'group')).toMatchObject({
      ...summary,
      hasTimeline: true,
      notReadyReason: null,
      members: [{ memberId: 'a', host: '127.0.0.1', partitionCount: 3 }],
      partitions: [
        { topic: 'lines', partition: 0, committedOffset: 1, lag: 2, memberId: 'a' },
        { topic: 'names', partition: 0, committedOffset: null, memberId: 'a' },
        { topic: 'names', partition: 1, committedOffset: null, memberId: 'a' },
      ],
    });
    expect(await scrape(broker)).toContain('kafka_consumergroup_lag_sum{consumergroup="count",topic="lines"} 2\n');
  });

  test('reads its topics before its first commit', async () => {
    const { broker } = await running();
    expect((await firstEvent<TopicDetail>(`${broker.url}/_/topics/lines/live`, 'topic')).groups).toEqual(['count']);
  });

  test('names a missing source topic, also on a web UI outside the broker', async () => {
    const topology = topologyOf({ sourceTopics: ['lines', 'typo'] });
    const { broker } = await withMember(topology, ({ memberEpoch }) => memberEpoch > 0);
    for (const url of [broker.url, await servePage(broker.bootstrapServers)]) {
      expect(await firstEvent<GroupDetail>(`${url}/_/groups/count/live`, 'group')).toMatchObject({
        state: 'NotReady',
        notReadyReason: 'Source topics typo are missing.',
        topics: ['lines', 'typo'],
        partitions: [{ topic: 'lines', memberId: null }],
      });
    }
  });

  test('names joined topics with different numbers of partitions', async () => {
    const topology = topologyOf({ sourceTopics: ['lines', 'names'], copartitionGroups: [{ sourceTopics: [0, 1] }] });
    const { broker, thread } = await withMember(topology, ({ memberEpoch }) => memberEpoch > 0);
    // A new group remembers the reason from its second heartbeat on.
    await sendRawRequest(broker.bootstrapServers, [88, 0, thread.request()]);
    const { notReadyReason } = await firstEvent<GroupDetail>(`${broker.url}/_/groups/count/live`, 'group');
    expect(notReadyReason).toContain('lines=1, names=2');
  });
});

describe('a share group', () => {
  async function withQueue(): Promise<Broker> {
    const broker = await start({ page: true });
    opened.push(await busyQueue(broker.bootstrapServers));
    return broker;
  }

  test('is a consumer of its topic', async () => {
    const { url } = await withQueue();
    expect((await firstEvent<TopicDetail>(`${url}/_/topics/jobs/live`, 'topic')).groups).toEqual(['jobs']);
  });

  test('has locks that name a member as the table of members does', async () => {
    const found = await fetchDeliveries([{ address: await withQueue(), route: {}, clock: systemClock }], 'jobs');
    const members = ['a', 'b'].map((memberId) => ({ memberId, clientId: 'worker' }));
    expect(explainDeliveries(found, members).rows.at(-1)?.state).toMatch(/^locked by worker a, /);
  });

  test('has its unfinished records as lag in the metrics', async () => {
    const broker = await withQueue();
    const lag = 'kafka_consumergroup_lag{consumergroup="jobs",topic="jobs",partition="0"} 104\n';
    await expect.poll(() => scrape(broker)).toContain(lag);
  });
});
