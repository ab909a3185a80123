/** Goal: the first FindCoordinator request of a client gets the final answer, so that the client need not repeat it, and the answer stays. */
import { expect, test } from 'vitest';
import { INTERNAL_TOPICS } from '../../../src/common/base/internal-topics.ts';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../src/common/protocol/messages/10-find-coordinator.ts';
import {
  describeGroupsRequest,
  describeGroupsResponse,
} from '../../../src/common/protocol/messages/15-describe-groups.ts';
import {
  createPartitionsRequest,
  createPartitionsResponse,
} from '../../../src/common/protocol/messages/37-create-partitions.ts';
import { until } from '../../support/wait.ts';
import { clusters, settle, THREE_COMBINED } from './cluster-harness.ts';
import { brokers } from './harness.ts';

const { start, connect } = brokers();
const cluster = clusters();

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

test('added partitions of the internal topics move no coordinator, and no key leaves its state', async () => {
  const properties = {
    'offsets.topic.num.partitions': '2',
    'transaction.state.log.num.partitions': '2',
    'share.coordinator.state.topic.num.partitions': '2',
  };
  const nodes = [...(await cluster.startAll(THREE_COMBINED.map((node) => ({ ...node, properties })))).values()];
  const connections = await Promise.all(nodes.map((node) => cluster.connect(node)));
  const coordinatorKeys = [0, 1, 2, 3, 4, 5].map((index) => `key:WlpaWlpaWlpaWlpaAAAAAQ:${index}`);
  const findAll = () =>
    until('all keys have coordinators', async () => {
      const answers = await Promise.all(
        connections.flatMap((connection) =>
          [0, 1, 2].map((keyType) =>
            connection.send(findCoordinatorRequest, findCoordinatorResponse, 6, { coordinatorKeys, keyType }),
          ),
        ),
      );
      const ids = answers.flatMap(({ coordinators }) => coordinators.map(({ nodeId }) => nodeId));
      return ids.includes(-1) ? undefined : ids;
    });
  const partitionsOfKeys = () =>
    nodes.flatMap(({ internals }) =>
      [internals.groups, internals.transactions, internals.shareState].flatMap(({ runtime }) =>
        coordinatorKeys.map((key) => runtime.partitionFor(key)),
      ),
    );
  const before = { coordinators: await findAll(), partitions: partitionsOfKeys() };
  const topics = [...INTERNAL_TOPICS].map((name) => ({ name, count: 5, assignments: null }));
  const grown = await connections[0]?.send(createPartitionsRequest, createPartitionsResponse, 3, {
    topics,
    timeoutMs: 30_000,
  });
  expect(grown?.results.map(({ errorCode }) => errorCode)).toEqual([0, 0, 0]);
  await settle(nodes);
  expect({ coordinators: await findAll(), partitions: partitionsOfKeys() }).toEqual(before);
  expect(nodes[0]?.operations.viewTopic('__consumer_offsets')).toMatchObject({
    usedPartitionCount: 2,
    partitions: { length: 5 },
  });
});
