/** Goal: many leftover groups are observed with linear work, in small requests and short turns of the event loop. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { PartitionHistories } from '../../../src/admin/inspect/consumption/histories.ts';
import { type DiagnosticsSource, readDiagnostics } from '../../../src/admin/inspect/diagnostics.ts';
import { type GroupInfo, withOffsets } from '../../../src/admin/inspect/groups.ts';
import { GroupObserver } from '../../../src/admin/inspect/status/observer.ts';
import { readTopics } from '../../../src/admin/inspect/topics.ts';
import { KafkaClient } from '../../../src/client/index.ts';
import { runStepsSync } from '../../../src/common/base/async/steps.ts';
import { systemClock } from '../../../src/common/base/clock.ts';
import { offsetFetchRequest } from '../../../src/common/protocol/messages/09-offset-fetch.ts';
import { describeGroupsRequest } from '../../../src/common/protocol/messages/15-describe-groups.ts';
import { describeProducersRequest } from '../../../src/common/protocol/messages/61-describe-producers.ts';
import { startBroker } from '../../../src/index.ts';
import { BROKER_HANDLE, diagnosticsSourceOf } from '../../../src/services/test-api/remote.ts';
import { readGroups } from '../../../src/services/web-ui/groups/group-summary.ts';
import { leaveGroups } from '../../support/leftover-groups.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { LONG_TIMEOUT } from '../../support/wait.ts';

const TOPICS = Array.from({ length: 110 }, (_, at) => `topic-${at}`);
const PREFIX = { command: 'ottla', bootstrapServers: '' };

let client: KafkaClient;
let source: DiagnosticsSource;
let groups: GroupInfo[];
let monotonicMs = 0;

sharedSetup(async () => {
  const broker = await startBroker();
  await leaveGroups(broker.bootstrapServers, TOPICS, 1);
  // Each step seems to take half a millisecond.
  const clock = { ...systemClock, monotonicMs: () => ++monotonicMs / 2 };
  client = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]]), { clock });
  source = diagnosticsSourceOf([Reflect.get(broker, BROKER_HANDLE)]);
  groups = await readGroups(client);
  return async () => {
    client.close();
    await broker.close();
  };
});

/** A copy that reports each read of a field. */
function watched<T extends object>(value: T, field: keyof T, onRead: () => void): T {
  const get = () => {
    onRead();
    return value[field];
  };
  return Object.defineProperty({ ...value }, field, { get });
}

/** Returns a function that gives the number of the event loop's present turn. */
function countTurns(): () => number {
  let turn = 0;
  let immediate = setImmediate(function next() {
    turn++;
    immediate = setImmediate(next);
  });
  onTestFinished(() => clearImmediate(immediate));
  return () => turn;
}

test.each([
  ['DescribeGroups', describeGroupsRequest, () => readGroups(client)],
  ['OffsetFetch', offsetFetchRequest, () => withOffsets(client, groups)],
  [
    'DescribeProducers',
    describeProducersRequest,
    () => new GroupObserver(source, PREFIX).withConsumption(client, groups, LONG_TIMEOUT),
  ],
])('%s goes in batches', async (_, schema: { encode(...args: never[]): void }, read) => {
  const encode = vi.spyOn(schema, 'encode');
  onTestFinished(() => encode.mockRestore());
  expect(await read()).toHaveLength(TOPICS.length);
  expect(encode).toHaveBeenCalledTimes(2);
});

test('a turn classifies or assesses only a few groups', async () => {
  const turn = countTurns();
  const reads = new Map<number, number>();
  const onRead = () => reads.set(turn(), (reads.get(turn()) ?? 0) + 1);
  const observer = new GroupObserver(source, watched(PREFIX, 'command', onRead));
  const { statuses } = await observer.observe(
    client,
    groups.map((group) => watched(group, 'groupType', onRead)),
    LONG_TIMEOUT,
  );
  expect([...statuses.values()].map(({ records }) => records)).toEqual(
    TOPICS.map(() => ({ read: 1, waiting: 1, skipped: 0, deleted: 0, unknown: 0 })),
  );
  expect(reads.size).toBeGreaterThan(0);
  expect(Math.max(...reads.values())).toBeLessThan(TOPICS.length / 2);
});

test.each(['groupIds', 'endOffsetTopics', 'topics'])('the broker yields in a report on many %s', async (field) => {
  const turn = countTurns();
  await readDiagnostics(source, { [field]: field === 'groupIds' ? groups.map(({ groupId }) => groupId) : TOPICS });
  expect(turn()).toBeGreaterThan(0);
});

test('a report on one group takes one turn', async () => {
  const turn = countTurns();
  await readDiagnostics(source, { groupIds: ['group-0'], topics: ['topic-0'] });
  expect(turn()).toBe(0);
});

test('a member is matched only against the partitions of its topics, one chain in a step', async () => {
  const diagnostics = await readDiagnostics(source, { topics: TOPICS });
  let readCount = 0;
  const owners = diagnostics.owners.map((owner) => watched(owner, 'partitions', () => readCount++));
  expect([...PartitionHistories.index({ ...diagnostics, owners }, new Map())].length).toBeGreaterThanOrEqual(
    TOPICS.length,
  );
  expect(readCount).toBeLessThan(10 * TOPICS.length);
});

test.each([
  [19, []],
  [20, ['group-0']],
])('a member with %i other topics matches %j, because long assignments are truncated', async (topicCount, groupIds) => {
  const diagnostics = await readDiagnostics(source, { groupIds: ['group-0'], topics: ['topic-0'] });
  const partitions = TOPICS.slice(-topicCount).map((topic) => ({ topic, partitions: [0] }));
  const owners = diagnostics.owners.map((owner) => ({ ...owner, partitions }));
  const histories = runStepsSync(
    PartitionHistories.index({ ...diagnostics, owners }, await readTopics(client, ['topic-0'])),
  );
  const group = groups.find(({ groupId }) => groupId === 'group-0') ?? expect.unreachable();
  const history = histories.of(group)({ topic: 'topic-0', partition: 0, committed: 1 });
  expect(history?.chains[0]?.groupIds).toEqual(new Set(groupIds));
});

test('a group without offsets gets the topic of its past member, also when another group has named it', async () => {
  const [first = expect.unreachable()] = groups;
  const both = [
    { ...first, partitions: [] },
    { ...first, groupId: 'other' },
  ];
  const [observed] = await new GroupObserver(source, PREFIX).withConsumption(client, both, LONG_TIMEOUT);
  expect(observed?.partitions).toMatchObject([{ topic: first.partitions[0]?.topic, committed: null }]);
});
