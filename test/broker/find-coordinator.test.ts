/** Goal: the first FindCoordinator request of a client gets the final answer, so that the client need not repeat it. */
import { expect, test } from 'vitest';
import { ErrorCode } from '../../src/protocol/error-codes.ts';
import { findCoordinatorRequest, findCoordinatorResponse } from '../../src/protocol/messages/10-find-coordinator.ts';
import { describeGroupsRequest, describeGroupsResponse } from '../../src/protocol/messages/15-describe-groups.ts';
import { brokers } from './harness.ts';

const { start, connect } = brokers();

test.each([3, 4])('the first group of a broker has a coordinator at once (version %i)', async (version) => {
  const connection = await connect(await start());
  const body = version < 4 ? { key: 'g' } : { coordinatorKeys: ['g'] };
  const answer = await connection.send(findCoordinatorRequest, findCoordinatorResponse, version, body);
  expect(version < 4 ? answer : answer.coordinators[0]).toMatchObject({ errorCode: 0, nodeId: 1 });
});

test.each([
  ['transactional id', 1, 'tx'],
  ['share partition', 2, 'a:group:WlpaWlpaWlpaWlpaAAAAAQ:0'],
])('the first %s has a coordinator at once', async (_what, keyType, key) => {
  const connection = await connect(await start());
  const body = { coordinatorKeys: [key], keyType };
  const answer = await connection.send(findCoordinatorRequest, findCoordinatorResponse, 6, body);
  expect(answer.coordinators).toMatchObject([{ errorCode: 0, nodeId: 1 }]);
});

test('the key of a share partition must name a topic id and a partition', async () => {
  const connection = await connect(await start());
  const body = { coordinatorKeys: ['group'], keyType: 2 };
  const answer = await connection.send(findCoordinatorRequest, findCoordinatorResponse, 6, body);
  expect(answer.coordinators).toMatchObject([{ errorCode: ErrorCode.INVALID_REQUEST }]);
});

test('the coordinator serves the next request, although its logs are created in slices', async () => {
  const connection = await connect(await start({ config: { 'offsets.topic.num.partitions': 200 } }));
  const groups = Array.from({ length: 200 }, (_, i) => `group-${i}`);
  await connection.send(findCoordinatorRequest, findCoordinatorResponse, 4, { coordinatorKeys: groups });
  const described = await connection.send(describeGroupsRequest, describeGroupsResponse, 5, { groups });
  expect(described.groups.filter(({ errorCode }) => errorCode === ErrorCode.NOT_COORDINATOR)).toEqual([]);
});
