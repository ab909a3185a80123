/** The requests of streams groups. */

import { beforeAll, test } from 'vitest';
import { seededRandom } from '../../../../../src/common/base/random.ts';
import type { ListGroupsResponse } from '../../../../../src/common/protocol/messages/16-list-groups.ts';
import type { InitProducerIdResponse } from '../../../../../src/common/protocol/messages/22-init-producer-id.ts';
import type { StreamsGroupHeartbeatResponse } from '../../../../../src/common/protocol/messages/88-streams-group-heartbeat.ts';
import type { StreamsGroupDescribeResponse } from '../../../../../src/common/protocol/messages/89-streams-group-describe.ts';
import { seedOf } from '../../../../support/seeds.ts';
import {
  type BrokerPair,
  expectSameRecording,
  expectSameResponses,
  type RawRequest,
  type ResponseRecorder,
  runningBrokersOf,
  sendRawRequest,
  sendUntilSuccess,
  untilTopicsKnown,
} from '../../../../support/side-by-side.ts';
import {
  DESCRIPTION,
  type Heartbeat,
  OWNS_NOTHING,
  StreamThread,
  type TopologyInput,
  topologyOf,
  wordCount,
} from '../../../../support/streams.ts';
import { until } from '../../../../support/wait.ts';
import { RUN as RUN_ID } from './names.ts';

const RUN = `streams${RUN_ID}`;
const [TWO, FOUR, LOG] = [`${RUN}-two`, `${RUN}-four`, `${RUN}-log`];
const STATEFUL = topologyOf(
  { sourceTopics: [TWO] },
  { sourceTopics: [FOUR, TWO], stateChangelogTopics: [{ name: LOG }] },
);
const GROUP_RESOURCE = 32;
const UNREPORTED = { activeTasks: null, standbyTasks: null, warmupTasks: null };

/** One group on one broker. Its responses are noted for the comparison. */
class Talk {
  readonly bootstrap: string;
  readonly note: ResponseRecorder;
  readonly groupId: string;

  constructor(bootstrap: string, note: ResponseRecorder, name: string) {
    this.bootstrap = bootstrap;
    this.note = note;
    this.groupId = `${RUN}-${name}`;
  }

  async send(...request: RawRequest): Promise<unknown> {
    return this.note(JSON.stringify(request), await sendRawRequest(this.bootstrap, request));
  }

  /** Sets group configs; by default, assignments do not wait. */
  async configure(values: Record<string, string | number> = {}): Promise<void> {
    const all = { 'initial.rebalance.delay.ms': 0, 'assignment.interval.ms': 0, ...values };
    const configs = Object.entries(all).map(([name, value]) => ({ name: `streams.${name}`, value: String(value) }));
    await this.send(44, 1, { resources: [{ resourceType: GROUP_RESOURCE, resourceName: this.groupId, configs }] });
    await untilPublished(this.bootstrap);
  }

  thread(memberId: string, fields: Heartbeat = {}, topology = STATEFUL): StreamThread {
    return new StreamThread(this.groupId, memberId, topology, fields);
  }

  async beat(thread: StreamThread, fields: Heartbeat = {}, version = 1): Promise<void> {
    const request = thread.request(fields);
    const response = (await sendRawRequest(this.bootstrap, [88, version, request])) as StreamsGroupHeartbeatResponse;
    // Kafka lists the subtopologies of an endpoint in an order that changes from one start of its JVM to the next.
    for (const { activePartitions, standbyPartitions } of response.partitionsByUserEndpoint ?? []) {
      for (const list of [activePartitions, standbyPartitions]) {
        list.sort((a, b) => `${a.topic} ${a.partitions}`.localeCompare(`${b.topic} ${b.partitions}`));
      }
    }
    this.note(JSON.stringify(request), thread.accept(response));
  }

  async describe(version = 1): Promise<void> {
    const body = {
      groupIds: [this.groupId],
      includeAuthorizedOperations: true,
      includeTopologyDescription: version > 0,
    };
    const response = (await sendRawRequest(this.bootstrap, [89, version, body])) as StreamsGroupDescribeResponse;
    response.groups[0]?.members.sort((a, b) => a.memberId.localeCompare(b.memberId));
    this.note(`describe ${this.groupId}`, response);
  }

  async list(state: string): Promise<void> {
    const { groups } = (await sendRawRequest(this.bootstrap, [16, 5, { statesFilter: [state] }])) as ListGroupsResponse;
    this.note(
      `list ${state}`,
      groups.filter(({ groupId }) => groupId === this.groupId),
    );
  }
}

let markCount = 0;

/** Waits until the coordinator knows all earlier changes of the metadata: it shows a config that was set after them. */
async function untilPublished(bootstrap: string): Promise<void> {
  const groupId = `${RUN}-mark${markCount++}`;
  const configs = [{ name: 'streams.heartbeat.interval.ms', value: '5001' }];
  await sendRawRequest(bootstrap, [
    44,
    1,
    { resources: [{ resourceType: GROUP_RESOURCE, resourceName: groupId, configs }] },
  ]);
  const join: RawRequest = [88, 1, new StreamThread(groupId, 'a', topologyOf()).request()];
  await until(
    'the config is in use',
    async () => ((await sendRawRequest(bootstrap, join)) as StreamsGroupHeartbeatResponse).heartbeatIntervalMs === 5001,
  );
}

async function untilCreated(bootstrap: string, ...names: string[]): Promise<void> {
  await untilTopicsKnown(bootstrap, ...names);
  await untilPublished(bootstrap);
}

const INVALID_HEARTBEATS: Heartbeat[] = [
  { memberId: '' },
  { groupId: ' ' },
  { instanceId: '' },
  { rackId: '' },
  { rebalanceTimeoutMs: -1 },
  { topology: null },
  { activeTasks: null },
  { standbyTasks: [{ subtopologyId: '0' }] },
  { warmupTasks: null },
  { memberEpoch: -3 },
  { memberEpoch: -2 },
  { memberEpoch: -1 },
  { memberEpoch: 1 },
  { memberEpoch: 1, warmupTasks: null },
  { memberEpoch: 1, topology: STATEFUL },
  { taskOffsets: [{ subtopologyId: '0' }, { subtopologyId: '0' }] },
  { topology: topologyOf({ sourceTopicRegex: ['a.*'] }) },
  { topology: topologyOf({ sourceTopics: ['__consumer_offsets', '__transaction_state'] }) },
  { topology: topologyOf({ sourceTopics: ['a b'], repartitionSinkTopics: ['..'] }) },
  { topology: topologyOf({}) },
  { topology: topologyOf({ sourceTopics: [TWO], stateChangelogTopics: [{ name: LOG, partitions: 2 }] }) },
  { topology: topologyOf({ repartitionSourceTopics: [{ name: 'never-written' }] }) },
  { topology: topologyOf({ repartitionSourceTopics: [{ name: 'loop' }], repartitionSinkTopics: ['loop'] }) },
];

const UNFIT_TOPOLOGIES: TopologyInput[] = [
  topologyOf({ sourceTopics: ['no-e', 'no-d', TWO, 'no-c'] }, { sourceTopics: ['no-b', 'no-a'] }),
  topologyOf({ sourceTopics: [TWO, FOUR], copartitionGroups: [{ sourceTopics: [0, 1] }] }),
  topologyOf({ sourceTopics: [TWO], stateChangelogTopics: [{ name: LOG }] }),
  topologyOf({
    sourceTopics: [TWO],
    repartitionSourceTopics: [{ name: 'fixed', partitions: 3 }],
    copartitionGroups: [{ sourceTopics: [0], repartitionSourceTopics: [0] }],
  }),
  topologyOf({
    repartitionSourceTopics: [3, 5].map((partitions) => ({ name: `fixed${partitions}`, partitions })),
    copartitionGroups: [{ repartitionSourceTopics: [0, 1] }],
  }),
];

const SCRIPTS: Record<string, (talk: Talk) => Promise<void>> = {
  async 'topologies that do not fit the topics'({ bootstrap, note }) {
    for (const [i, topology] of UNFIT_TOPOLOGIES.entries()) {
      // Each has its own group: Kafka remembers beyond a deletion when it last asked a group for its description.
      const talk = new Talk(bootstrap, note, `unfit${i}`);
      await talk.configure();
      const thread = talk.thread('a', {}, topology);
      await talk.beat(thread, { endpointInformationEpoch: 0 });
      await talk.describe();
      for (const state of ['NotReady', 'not_ready']) await talk.list(state);
      await talk.beat(thread, { memberEpoch: -1 });
      await talk.send(42, 2, { groupsNames: [talk.groupId] });
    }
  },

  async 'internal topics are created'(talk) {
    const thread = talk.thread('a', {}, wordCount(talk.groupId, FOUR));
    await talk.beat(thread);
    const changelog = `${talk.groupId}-counts-changelog`;
    await untilCreated(talk.bootstrap, changelog, `${talk.groupId}-counts-repartition`);
    await talk.beat(thread, {}, 0);
    for (const version of [0, 1]) await talk.describe(version);
    await talk.send(32, 4, {
      resources: [{ resourceType: 2, resourceName: changelog, configurationKeys: ['cleanup.policy'] }],
    });
  },

  async 'an internal topic that the controller refuses'(talk) {
    const topology = topologyOf({
      sourceTopics: [TWO],
      stateChangelogTopics: [{ name: `${RUN}-wide`, replicationFactor: 3 }],
    });
    const join: RawRequest = [88, 1, talk.thread('a', {}, topology).request()];
    await until('the rejection is known', async () =>
      JSON.stringify(await sendRawRequest(talk.bootstrap, join)).includes('failed'),
    );
    await talk.send(...join);
  },

  async 'epochs, tasks and topologies that are wrong'(talk) {
    const a = talk.thread('a', {}, { ...STATEFUL, epoch: 3 });
    await talk.beat(a);
    for (const memberEpoch of [1, 9]) await talk.beat(a, { memberEpoch });
    for (const memberEpoch of [2, -1]) await talk.beat(a, { memberId: 'nobody', memberEpoch });
    await talk.beat(a, { activeTasks: [{ subtopologyId: '7', partitions: [0] }] });
    await talk.beat(a, { warmupTasks: [{ subtopologyId: '0', partitions: [2] }] });
    for (const epoch of [4, 3, 2])
      await talk.beat(talk.thread('b', {}, { ...topologyOf({ sourceTopics: [TWO] }), epoch }));
    await talk.beat(a, { memberEpoch: 0 });
    await talk.describe();
  },

  async 'group configs and the shutdown of an application'(talk) {
    await talk.configure({
      'initial.rebalance.delay.ms': 60_000,
      'rack.aware.assignment.tags': 'zone, row,cell',
      'task.offset.interval.ms': 20_000,
      'acceptable.recovery.lag': 7,
    });
    const [a, b] = [talk.thread('a', { clientTags: [{ key: 'row', value: '1' }], rackId: 'r' }), talk.thread('b')];
    for (const version of [1, 0]) await talk.beat(a, {}, version);
    await talk.beat(b, {
      taskOffsets: [{ subtopologyId: '1', offset: 5 }],
      taskEndOffsets: [{ subtopologyId: '1', offset: 9 }],
    });
    await talk.describe();
    await talk.beat(b, { memberEpoch: -1, shutdownApplication: true });
    for (const fields of [{}, { memberEpoch: -1 }, {}]) await talk.beat(a, fields);
  },

  async 'static members'(talk) {
    const fields = { instanceId: 'i', processId: 'p', userEndpoint: { host: 'h', port: 1 } };
    const [a, b] = [talk.thread('a', fields), talk.thread('b', fields)];
    for (const thread of [a, a, b]) await talk.beat(thread);
    await talk.beat(a, { instanceId: 'other' });
    await talk.beat(a, { memberEpoch: -2 });
    await talk.describe();
    await talk.beat(b);
    await talk.beat(a, { memberEpoch: 2 });
    await talk.beat(b, { rebalanceTimeoutMs: 5 });
    await talk.beat(b, { rackId: 'r' });
    await talk.beat(b, { memberEpoch: -1 });
    await talk.describe();
  },

  async 'offsets, also in transactions'(talk) {
    const { groupId, bootstrap } = talk;
    const topics = [{ name: FOUR, partitions: [{ partitionIndex: 0, committedOffset: 1 }] }];
    const a = talk.thread('a');
    for (const rackId of ['r1', 'r2']) await talk.beat(a, { rackId });
    const init: RawRequest = [22, 5, { transactionalId: groupId, transactionTimeoutMs: 60_000 }];
    await sendUntilSuccess(bootstrap, [10, 3, { key: groupId, keyType: 1 }]);
    await sendUntilSuccess(bootstrap, init);
    const { producerId, producerEpoch } = (await sendRawRequest(bootstrap, init)) as InitProducerIdResponse;
    const producer = { transactionalId: groupId, producerId, producerEpoch };
    for (const [memberId, epoch] of [
      ['a', 3],
      ['a', 2],
      ['a', 1],
      ['a', 4],
      ['b', 3],
      ['', -1],
    ]) {
      const commit = { groupId, memberId, generationIdOrMemberEpoch: epoch, topics };
      for (const version of [8, 9]) await talk.send(8, version, commit);
      for (const version of [5, 4, 3]) await talk.send(28, version, { ...commit, ...producer });
      await talk.send(9, 9, { groups: [{ groupId, memberId, memberEpoch: epoch, topics: null }] });
    }
    await sendRawRequest(bootstrap, [26, 5, { ...producer, committed: true }]);
    await talk.send(47, 0, { groupId, topics });
  },

  async 'other types of groups'(talk) {
    const { groupId } = talk;
    const a = talk.thread('a');
    const join = {
      groupId,
      sessionTimeoutMs: 30_000,
      rebalanceTimeoutMs: 1000,
      protocolType: 'consumer',
      protocols: [{ name: 'p' }],
    };
    const consumer = {
      groupId,
      memberId: 'c',
      rebalanceTimeoutMs: 1000,
      subscribedTopicNames: [],
      topicPartitions: [],
    };
    await talk.send(8, 9, { groupId, topics: [{ name: TWO, partitions: [{ committedOffset: 7 }] }] });
    await talk.describe();
    await talk.beat(a, { memberEpoch: 1 });
    await talk.beat(a);
    await talk.send(11, 3, join);
    for (const apiKey of [12, 13, 14]) await talk.send(apiKey, 2, { groupId, memberId: 'a', generationId: 2 });
    await talk.send(13, 5, { groupId, members: [{ memberId: 'a' }] });
    for (const version of [5, 6]) await talk.send(15, version, { groups: [groupId] });
    await talk.send(69, 1, { groupIds: [groupId] });
    await talk.send(42, 2, { groupsNames: [groupId] });
    await talk.beat(a, { memberEpoch: -1 });
    await talk.send(68, 1, consumer);
    await sendUntilSuccess(talk.bootstrap, [11, 3, join]);
    await talk.beat(a);
    await talk.send(9, 7, { groupId, topics: null });
  },

  async 'descriptions of topologies'(talk) {
    const [a, b] = [talk.thread('a'), talk.thread('b')];
    // The rack causes a write. Before it, Kafka's description does not show what the heartbeat has found out.
    for (const version of [0, 1, 1]) await talk.beat(a, { rackId: `r${version}` }, version);
    const update = { groupId: talk.groupId, memberId: 'a', topologyDescription: DESCRIPTION };
    const sink = { name: 's', nodeType: 3, stores: ['dropped'], successors: ['x', 'x'] };
    for (const fields of [
      { memberId: '' },
      { groupId: '' },
      { groupId: RUN },
      { memberId: 'b' },
      { topologyEpoch: 1 },
      { topologyDescription: { subtopologies: [{ nodes: [{ nodeType: 4 }] }] } },
      { topologyDescription: { globalStores: [{ source: sink, processor: sink }] } },
      { topologyDescription: { subtopologies: [{ nodes: [sink] }] } },
      {},
    ]) {
      await talk.send(93, 0, { ...update, ...fields });
      await talk.describe();
    }
    await talk.beat(b);
  },

  async 'members that come and go at random get the same tasks'(talk) {
    await talk.configure({ 'num.standby.replicas': 1 });
    const random = seededRandom(seedOf(1));
    const threads = [...'abcde'].map((id, i) =>
      talk.thread(id, { processId: `p${i % 3}`, userEndpoint: { host: id, port: 1 } }),
    );
    for (let step = 0; step < 300; step++) {
      const thread = threads[random.int(threads.length)];
      const offsets = { taskOffsets: [{ subtopologyId: '1', partition: step % 4, offset: step }] };
      const fields = [{ memberEpoch: -1 }, OWNS_NOTHING, UNREPORTED, offsets][random.int(10)];
      if (thread !== undefined) await talk.beat(thread, thread.memberEpoch === 0 ? {} : fields);
      if (step % 10 === 0) await talk.describe();
    }
  },
};

export function streamsAnswers(pair: BrokerPair): void {
  beforeAll(async () => {
    const topics = [TWO, FOUR, LOG].map((name) => ({
      name,
      numPartitions: name === TWO ? 2 : 4,
      replicationFactor: 1,
    }));
    for (const bootstrap of runningBrokersOf(pair)) {
      await sendRawRequest(bootstrap, [19, 7, { topics, timeoutMs: 30_000 }]);
      await sendUntilSuccess(bootstrap, [10, 3, { key: RUN }]);
      await sendUntilSuccess(bootstrap, [15, 5, { groups: ['0', '1', '2'] }]);
      await untilCreated(bootstrap, TWO, FOUR, LOG);
    }
  }, 120_000);

  test.each([0, 1])('invalid requests in version %i', (version) => {
    const thread = new StreamThread(RUN, 'a', STATEFUL);
    return expectSameResponses(pair, [
      ...INVALID_HEARTBEATS.map((fields): RawRequest => [88, version, thread.request(fields)]),
      ...[[], [''], [RUN, RUN]].map((groupIds): RawRequest => [89, version, { groupIds }]),
    ]);
  });

  Object.entries(SCRIPTS).forEach(([name, script], i) => {
    test(name, () =>
      expectSameRecording(pair, async (bootstrap, note) => {
        const talk = new Talk(bootstrap, note, String(i));
        await talk.configure();
        await script(talk);
      }),
    );
  });
}
