/** The requests of transactions: each of them in each state, from the right producer and from wrong ones. */

import { test } from 'vitest';
import type { MetadataResponse } from '../../../../../src/common/protocol/messages/03-metadata.ts';
import type { JoinGroupResponse } from '../../../../../src/common/protocol/messages/11-join-group.ts';
import type { ConsumerGroupHeartbeatResponse } from '../../../../../src/common/protocol/messages/68-consumer-group-heartbeat.ts';
import { batchOf } from '../../../../support/batches.ts';
import { createTopicAndGroup, RawProducer, readCommitted, stableOffset } from '../../../../support/raw-transactions.ts';
import {
  type BrokerPair,
  expectSameRecording,
  type ResponseRecorder,
  sendRawRequest,
} from '../../../../support/side-by-side.ts';
import { nameOfTest } from './names.ts';

/** A script has a producer, and a topic and a group with the name of its transactional id. */
type Script = (producer: RawProducer, name: string, note: ResponseRecorder) => Promise<void>;
type Step = (producer: RawProducer, name: string) => Promise<unknown>;

const HIDDEN = ['producerId', 'transactionStartTimeMs', 'lastTimestamp', 'logAppendTimeMs'];
const UNKNOWN_PRODUCER_ID = 1e12;

const ended =
  (isCommit: boolean, version: number): Step =>
  async (producer, name) => {
    await producer.write(name, 'x');
    await producer.end(isCommit, version);
  };

const STATES: Readonly<Record<string, Step>> = {
  empty: async () => {},
  added: (producer, name) => producer.add(name, [0]),
  written: (producer, name) => producer.write(name, 'x'),
  'committed in the same epoch': ended(true, 4),
  'committed with a new epoch': ended(true, 5),
  'aborted in the same epoch': ended(false, 4),
  'aborted with a new epoch': ended(false, 5),
};

const REQUESTS: Readonly<Record<string, Step>> = {
  init: (producer) => producer.init(),
  add: (producer, name) => producer.add(name, [0]),
  verify: (producer, name) => producer.add(name, [0], 5, true),
  'write v11': (producer, name) => producer.write(name, 'y', { version: 11 }),
  'write v12': (producer, name) => producer.write(name, 'y'),
  'commit v4': (producer) => producer.sendEndTxn(true, 4),
  'commit v5': (producer) => producer.sendEndTxn(true),
  'abort v4': (producer) => producer.sendEndTxn(false, 4),
  'abort v5': (producer) => producer.sendEndTxn(false),
};

const everyState: Script = async ({ address }, name, note) => {
  for (const [state, reach] of Object.entries(STATES)) {
    for (const [request, send] of Object.entries(REQUESTS)) {
      const producer = await RawProducer.start(address, `${name} ${state} ${request}`);
      await producer.init();
      await reach(producer, name);
      // The right epoch comes last, because it changes the state.
      for (const distance of [1, -1, 0]) {
        const what = `${request} when ${state}, epoch off by ${distance}`;
        note(what, await send(producer.copy({ producerEpoch: producer.producerEpoch + distance }), name));
        note(`after ${what}`, await producer.untilMarkersWritten());
      }
    }
  }
};

const everyVersion: Script = async (producer, name, note) => {
  for (const version of [0, 1, 2, 3, 4, 5]) {
    const fenced = producer.copy();
    note(`init v${version}`, await producer.init(version, { producerId: -1, producerEpoch: -1 }));
    const senders = {
      fenced,
      stranger: producer.copy({ producerId: UNKNOWN_PRODUCER_ID }),
      unknown: producer.copy({ transactionalId: `${name} unknown` }),
      nameless: producer.copy({ transactionalId: '' }),
      producer,
    };
    if (version >= 3)
      for (const sender of [fenced, senders.stranger]) note(`rejected init v${version}`, await sender.init(version));
    for (const [who, sender] of Object.entries(senders)) {
      const what = `of ${who} in round ${version}`;
      note(`early write ${what}`, await sender.write(name, 'early', { version: 7 + version }));
      note(`early offset ${what}`, await sender.commitOffset(name, name, 100, version));
      note(`add ${what}`, await sender.add(name, [0], version));
      note(`add offsets ${what}`, await sender.addOffsets(name, Math.min(version, 4)));
      note(`write ${what}`, await sender.write(name, what, { version: 7 + version }));
      note(`offset ${what}`, await sender.commitOffset(name, name, version, version));
      note(`before the end ${what}`, [
        await readCommitted(sender.address, name),
        await stableOffset(sender.address, name, name),
      ]);
      note(`end ${what}`, await sender.end(version % 2 === 1, version));
      note(`description ${what}`, await sender.describe());
    }
  }
  note('result', [await readCommitted(producer.address, name), await stableOffset(producer.address, name, name)]);
};

const wrongRequests: Script = async (producer, name, note) => {
  for (const transactionTimeoutMs of [0, -1, 900_001])
    note('timeout', await producer.init(5, { transactionTimeoutMs }));
  for (const version of [3, 5]) {
    note('unknown topic', await producer.add(`${name}-none`, [0], version));
    note('negative partition', await producer.add(name, [-1], version));
    const mixed = JSON.stringify(await producer.add(name, [0, 7], version));
    // Kafka lists these partitions in the order of a hash table.
    note('unknown partition', mixed.match(/"partitionIndex[^}]*/g)?.sort());
  }
  note('internal topic', await producer.add('__consumer_offsets', [0]));
  note('nothing was added', await producer.describe());
  note('write to an unknown partition', await producer.write(name, 'x', { index: 7 }));
  const write = (...batches: object[]) => {
    const partitionData = batches.map((options, index) => ({
      index,
      records: batchOf(['x'], { ...producer.identity, isTransactional: true, baseSequence: 0, ...options }),
    }));
    return sendRawRequest(producer.address, [
      0,
      12,
      { transactionalId: name, acks: -1, topicData: [{ name, partitionData }] },
    ]);
  };
  note('two producers', JSON.stringify(await write({}, { producerEpoch: 1 })).match(/"error[^,]*/g));
  note('first sequence is not 0', await write({ baseSequence: 3 }));
  note('first write', await write({}));
  note('duplicate', await write({}));
  note('gap', await write({ baseSequence: 5 }));
  note('outside the open transaction', await write({ baseSequence: 1, isTransactional: false }));
  note(
    'a marker from a client',
    await write({ baseSequence: 1, isControl: true }).then((r) => /"errorCode":\d+/.exec(JSON.stringify(r))?.[0]),
  );
};

const offsets: Script = async (producer, name, note) => {
  const { address } = producer;
  const topicId = ((await sendRawRequest(address, [3, 12, { topics: [{ name }] }])) as MetadataResponse).topics[0]
    ?.topicId;
  const [classic, consumer] = [`${name}-classic`, `${name}-consumer`];
  for (const groupId of [classic, consumer, `${name}-none`]) await stableOffset(address, groupId, name);
  const protocols = [{ name: 'p', metadata: Buffer.alloc(0) }];
  const join = { groupId: classic, sessionTimeoutMs: 60_000, rebalanceTimeoutMs: 60_000, protocolType: 'x', protocols };
  const { memberId, generationId } = (await sendRawRequest(address, [11, 3, join])) as JoinGroupResponse;
  const heartbeat = {
    groupId: consumer,
    memberId,
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: [],
    topicPartitions: [],
  };
  const { memberEpoch } = (await sendRawRequest(address, [68, 1, heartbeat])) as ConsumerGroupHeartbeatResponse;
  const partitions = [{ partitionIndex: 0, committedOffset: 1 }];
  for (const version of [5, 6]) {
    const commit = async (what: string, body: object) => {
      const request = { topics: [{ name, topicId, partitions }], ...body };
      note(`${what} v${version}`, await producer.commitOffset(name, name, 0, version, request));
    };
    await commit('no group id', { groupId: '' });
    await commit('no producer', { producerId: -1 });
    await commit('unknown group', { groupId: `${name}-none`, generationIdOrMemberEpoch: 1 });
    await commit('no topics', { topics: [] });
    await commit('unknown topic', { topics: [{ name: 'none', topicId: 'kEkOrYngTSyEGigPJ1IRkg', partitions }] });
    const rejected = [{ partitionIndex: 9 }, { partitionIndex: 1, committedMetadata: 'x'.repeat(5000) }];
    await commit('some partitions', { topics: [{ name, topicId, partitions: [...partitions, ...rejected] }] });
    for (const [groupId, epoch] of [
      [classic, generationId],
      [consumer, memberEpoch],
    ] as const) {
      await commit(`${groupId} without a member`, { groupId });
      await commit(`${groupId} with a stranger`, { groupId, memberId: 'x', generationIdOrMemberEpoch: epoch });
      for (const distance of [-1, 0, 1]) {
        await commit(`${groupId} off by ${distance}`, {
          groupId,
          memberId,
          generationIdOrMemberEpoch: epoch + distance,
        });
      }
    }
  }
  note('deleted meanwhile', await sendRawRequest(address, [42, 2, { groupsNames: [name] }]));
  await producer.end(true);
  for (const groupId of [name, classic, consumer]) note(groupId, await stableOffset(address, groupId, name));
};

const markers: Script = async (producer, name, note) => {
  const { address } = producer;
  await producer.init();
  await producer.write(name, 'hanging');
  note('no markers', await sendRawRequest(address, [27, 1, { markers: [] }]));
  note('unknown topic', await producer.writeMarker('none'));
  for (const [version, marker] of [
    [1, { producerEpoch: 0 }],
    [2, { transactionVersion: 2 }],
    [1, { coordinatorEpoch: 5 }],
    [1, { coordinatorEpoch: 4 }],
    [2, { coordinatorEpoch: 5, transactionVersion: 2, transactionResult: true }],
  ] as const) {
    const what = JSON.stringify(marker);
    note(what, await producer.writeMarker(name, marker, version));
    note(`records after ${what}`, await readCommitted(address, name));
    note(
      `producers after ${what}`,
      await sendRawRequest(address, [61, 0, { topics: [{ name, partitionIndexes: [0] }] }]),
    );
    const topics = [{ name, partitions: [{ partitionIndex: 0, timestamp: -1 }] }];
    note(`end after ${what}`, await sendRawRequest(address, [2, 7, { replicaId: -1, isolationLevel: 1, topics }]));
  }
};

const lists: Script = async (producer, name, note) => {
  await producer.write(name, 'x');
  for (const [version, filter] of [
    [0, {}],
    [0, { stateFilters: ['Ongoing', 'Dead', 'ongoing', 'ongoing'] }],
    [0, { stateFilters: ['Nope'] }],
    [0, { producerIdFilters: [UNKNOWN_PRODUCER_ID] }],
    [1, { durationFilter: 600_000 }],
    ...['', 'txn', 'txn-.*', '('].map((transactionalIdPattern) => [2, { transactionalIdPattern }] as const),
  ] as const) {
    const request = { producerIdFilters: [producer.producerId], ...filter };
    note(JSON.stringify(filter), await sendRawRequest(producer.address, [66, version, request]));
  }
};

export function transactionAnswers(pair: BrokerPair): void {
  test.each([
    ['for every request in every state', everyState],
    ['for every version and sender', everyVersion],
    ['for wrong partitions, timeouts and batches', wrongRequests],
    ['for offsets of groups', offsets],
    ['for markers', markers],
    ['for lists', lists],
  ])('%s', (_what, script) => {
    const name = nameOfTest('txn');
    const run = async (bootstrap: string, note: ResponseRecorder): Promise<void> => {
      await createTopicAndGroup(bootstrap, name);
      await script(await RawProducer.start(bootstrap, name), name, note);
    };
    return expectSameRecording(pair, run, HIDDEN);
  });
}
