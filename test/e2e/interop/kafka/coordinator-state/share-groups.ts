/** A share group with a member, records in every state, and a second group that was deleted. */

import { expect } from 'vitest';
import type { ShareGroupHeartbeatResponse } from '../../../../../src/common/protocol/messages/76-share-group-heartbeat.ts';
import type { DataDirState } from '../../../../support/data-dir-state.ts';
import { ShareQueue } from '../../../../support/share-queue.ts';
import {
  type Body,
  type RawRequest,
  type ResponseRecorder,
  sendRawRequest,
  sendUntilSuccess,
} from '../../../../support/side-by-side.ts';
import { until } from '../../../../support/wait.ts';

const NAME = 'share-jobs';
const DELETED = 'share-deleted';
const [ACCEPT, RELEASE, REJECT] = [1, 2, 3];

const heartbeat = (body: Body): RawRequest => [76, 1, { groupId: NAME, memberId: 'stays', ...body }];
const offsets = (groupId: string, topics: Body[] | null): RawRequest => [90, 1, { groups: [{ groupId, topics }] }];

export const shareGroupState: DataDirState = async (bootstrap) => {
  const queue = await new ShareQueue(bootstrap, NAME).create(
    { 'share.session.timeout.ms': '60000' },
    { numPartitions: 1 },
  );
  await sendUntilSuccess(bootstrap, [10, 6, { coordinatorKeys: [NAME] }]);
  await sendUntilSuccess(bootstrap, [
    91,
    0,
    { groupId: DELETED, topics: [{ topicName: NAME, partitions: [{ startOffset: 3 }] }] },
  ]);
  await until('the member has a partition', async () => {
    const response = await sendRawRequest(bootstrap, heartbeat({ subscribedTopicNames: [NAME], rackId: 'r' }));
    return (response as ShareGroupHeartbeatResponse).assignment?.topicPartitions.length === 1;
  });
  await sendUntilSuccess(bootstrap, [42, 2, { groupsNames: [DELETED] }]);
  await queue.produce([10]);
  const member = await queue.member('stays');
  await member.acquire();
  await member.acknowledge({}, [0, 1, ACCEPT], [2, 3, RELEASE], [4, 4, REJECT]);
  await member.acknowledge({}, [5, 6, ACCEPT]);
  await member.acknowledge({}, [7, 9, RELEASE]);
  queue.close();
  return { resume: (other, note) => goOn(other, queue.topicId, note), ignoredFields: ['leaderEpoch'] };
};

async function goOn(bootstrap: string, topicId: string, note: ResponseRecorder): Promise<void> {
  const ask = async (what: string, request: RawRequest) =>
    note(`share groups: ${what}`, await sendRawRequest(bootstrap, request));
  for (const groupId of [NAME, DELETED]) await sendUntilSuccess(bootstrap, offsets(groupId, null));
  // An unchanged epoch shows that both brokers compute the same hash of the topic.
  await ask('the member goes on', heartbeat({ subscribedTopicNames: [NAME] }));
  for (const groupId of [NAME, DELETED]) await ask(groupId, [77, 1, { groupIds: [groupId] }]);
  await ask('deleted state', offsets(DELETED, [{ topicName: NAME, partitions: [0] }]));
  expect(await ask('offsets', offsets(NAME, null))).toMatchObject({
    groups: [{ topics: [{ partitions: [{ startOffset: 2, lag: 5 }] }] }],
  });
  const queue = Object.assign(new ShareQueue(bootstrap, NAME), { topicId, partitions: [0] });
  const member = await queue.member('stays');
  expect(await member.acquire()).toBe('2-3#2 7-9#2');
  await member.acknowledge({}, [2, 3, ACCEPT], [7, 9, ACCEPT]);
  queue.close();
  await ask('the member leaves', heartbeat({ memberEpoch: -1 }));
  await ask('deletion', [42, 2, { groupsNames: [NAME] }]);
}
