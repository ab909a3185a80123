/** Goal: real brokers keep share groups and their state through the loss of a broker, pruning and a restart. */

import { expect, onTestFinished, test } from 'vitest';
import { deleteGroups } from '../../../../src/client/admin/groups/group-changes.ts';
import { alterShareGroupOffsets, listShareGroupOffsets } from '../../../../src/client/admin/groups/share-groups.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import { SHARE_STATE_TOPIC } from '../../../../src/common/base/internal-topics.ts';
import type { FetchResponse } from '../../../../src/common/protocol/messages/01-fetch.ts';
import { codecId } from '../../../../src/common/records/compression.ts';
import { ShareQueue } from '../../../support/share-queue.ts';
import { sendRawRequest, sendUntilSuccess } from '../../../support/side-by-side.ts';
import { until } from '../../../support/wait.ts';
import { clusters, THREE_COMBINED } from '../../broker/cluster-harness.ts';
import { brokers } from '../../broker/harness.ts';

const { plan, startAll } = clusters();
const { start } = brokers();
const ACCEPT = 1;
const CODEC_POSITION = 22;

test('offsets are set, described and deleted across three brokers, and survive the loss of one', async () => {
  const properties = {
    'broker.session.timeout.ms': '9000',
    'offsets.topic.num.partitions': '1',
    'offsets.topic.replication.factor': '3',
    'share.coordinator.state.topic.num.partitions': '3',
    'share.coordinator.state.topic.replication.factor': '3',
  };
  const nodes = await startAll(THREE_COMBINED.map((node) => ({ ...node, properties })));
  const bootstrap = `localhost:${nodes.get(1)?.port()}`;
  await new ShareQueue(bootstrap, 'jobs').createTopic('jobs', { numPartitions: 6, replicationFactor: 3 });
  await until('all brokers know the topic', () =>
    [...nodes.values()].every((node) => node.internals.loader.image.topic('jobs')),
  );
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', bootstrap]]));
  onTestFinished(() => client.close());
  const partitions = [0, 1, 2, 3, 4, 5];
  await alterShareGroupOffsets(
    client,
    'jobs',
    partitions.map((partition) => ({ topic: 'jobs', partition, offset: 0 })),
  );
  const hasOffsets = async () => {
    const offsets = await listShareGroupOffsets(client, 'jobs');
    return offsets.filter(({ startOffset, lag }) => startOffset === 0 && lag === 0).length === 6;
  };
  await until('all partitions have offsets', hasOffsets);
  await nodes.get(3)?.close();
  await until('all partitions have their offsets again', hasOffsets);
  expect([...(await deleteGroups(client, ['jobs'])).values()]).toEqual([undefined]);
  const described = await sendRawRequest(bootstrap, [
    90,
    1,
    { groups: [{ groupId: 'jobs', topics: [{ topicName: 'jobs', partitions }] }] },
  ]);
  expect(described).toMatchObject({
    groups: [{ topics: [{ partitions: partitions.map(() => ({ startOffset: -1 })) }] }],
  });
});

test('a pruned and compressed log has the whole state after a restart', async () => {
  const properties = {
    'share.coordinator.state.topic.num.partitions': '1',
    'share.coordinator.state.topic.prune.interval.ms': '10',
    'share.coordinator.state.topic.compression.codec': String(codecId('gzip')),
    'share.coordinator.snapshot.update.records.per.snapshot': '2',
  };
  const cluster = await plan([{ id: 1, roles: 'broker,controller', properties }]);
  const node = await cluster.start(1);
  const queue = await new ShareQueue(`localhost:${node.port()}`, 'jobs').create();
  onTestFinished(() => queue.close());
  await queue.produce([6]);
  const member = await queue.member('a');
  await member.acquire();
  for (const offset of [0, 2, 3, 5]) await member.acknowledge({}, [offset, offset, ACCEPT]);
  const topics = [{ topic: SHARE_STATE_TOPIC, partitions: [{ fetchOffset: 3, partitionMaxBytes: 1000 }] }];
  const { records } = await until('the log is pruned', async () => {
    const { responses } = (await sendRawRequest(queue.bootstrap, [1, 11, { topics }])) as FetchResponse;
    return responses[0]?.partitions.find(({ logStartOffset }) => logStartOffset === 3);
  });
  expect(records?.[CODEC_POSITION]).toBe(codecId('gzip'));
  await node.close();
  queue.bootstrap = `localhost:${(await cluster.start(1)).port()}`;
  expect(await (await queue.member('b')).acquire()).toMatch(/^1-1#\d 4-4#\d$/);
});

test('share groups are rejected while share.version is 0', async () => {
  const { bootstrapServers } = await start();
  await sendUntilSuccess(bootstrapServers, [
    57,
    1,
    { featureUpdates: [{ feature: 'share.version', maxVersionLevel: 0, upgradeType: 2 }] },
  ]);
  const body = { groupId: 'g', memberId: 'a', groupIds: ['g'], groups: [{ groupId: 'g' }] };
  for (const apiKey of [76, 77, 90, 91, 92]) {
    expect(JSON.stringify(await sendRawRequest(bootstrapServers, [apiKey, apiKey < 90 ? 1 : 0, body]))).toContain(
      '"errorCode":35',
    );
  }
});
