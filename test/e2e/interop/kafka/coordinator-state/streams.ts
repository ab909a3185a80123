/** A streams group in the middle of a rebalance, and one that was deleted. */

import { expect } from 'vitest';
import type { StreamsGroupDescribeResponse } from '../../../../../src/common/protocol/messages/89-streams-group-describe.ts';
import type { DataDirState } from '../../../../support/data-dir-state.ts';
import { sendRawRequest, sendUntilSuccess } from '../../../../support/side-by-side.ts';
import { StreamThread, taskNames, wordCount } from '../../../../support/streams.ts';
import { RemoteGroup } from '../../../../support/streams-fixtures.ts';
import { until } from '../../../../support/wait.ts';

const [GROUP, DELETED, SOURCE] = ['streams-app', 'streams-deleted', 'streams-lines'];
const TOPOLOGY = wordCount(GROUP, SOURCE);

function newThreads(): [StreamThread, StreamThread] {
  const fields = {
    instanceId: 'i',
    rackId: 'r',
    userEndpoint: { host: 'h', port: 40_000 },
    clientTags: [{ key: 'k', value: 'v' }],
  };
  return [new StreamThread(GROUP, 'a', TOPOLOGY, fields), new StreamThread(GROUP, 'b', TOPOLOGY)];
}

export const streamsState: DataDirState = async (writer) => {
  const written = await RemoteGroup.find(writer, GROUP);
  await written.createTopics(SOURCE);
  await written.configure();
  const [first, second] = newThreads();
  await until(
    'the first member has all tasks',
    async () => taskNames((await written.heartbeat(first)).activeTasks).length === 4,
  );
  await written.heartbeat(second);
  await written.heartbeat(first);
  const deleted = await RemoteGroup.find(writer, DELETED);
  for (const memberEpoch of [0, -1]) await deleted.heartbeat(new StreamThread(DELETED, 'a', TOPOLOGY), { memberEpoch });
  await sendUntilSuccess(writer, [42, 2, { groupsNames: [DELETED] }]);
  return {
    async resume(bootstrap, note) {
      const group = await RemoteGroup.find(bootstrap, GROUP);
      await RemoteGroup.find(bootstrap, DELETED);
      const describe = async (groupId: string) => {
        const { groups } = (await sendRawRequest(bootstrap, [
          89,
          1,
          { groupIds: [groupId] },
        ])) as StreamsGroupDescribeResponse;
        groups[0]?.members.sort((x, y) => x.memberId.localeCompare(y.memberId));
        return note(`describe ${groupId}`, groups[0]);
      };
      expect((await describe(DELETED))?.errorMessage).toContain('not found');
      expect((await describe(GROUP))?.groupState).toBe('Reconciling');
      const [a, b] = newThreads();
      Object.assign(a, first);
      Object.assign(b, second);
      for (const thread of [b, a, b, a]) note('heartbeat', await group.heartbeat(thread));
      // The epoch stays only when both brokers compute the same hash of the topics.
      expect(await describe(GROUP)).toMatchObject({ groupState: 'Stable', groupEpoch: second.memberEpoch });
    },
  };
};
