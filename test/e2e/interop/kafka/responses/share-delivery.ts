/** ShareFetch and ShareAcknowledge, the state that they store, and dead letters. */

import { describe, test } from 'vitest';
import { seededRandom } from '../../../../../src/common/base/random.ts';
import type { ListOffsetsResponse } from '../../../../../src/common/protocol/messages/02-list-offsets.ts';
import type { InitProducerIdResponse } from '../../../../../src/common/protocol/messages/22-init-producer-id.ts';
import { AcknowledgeType } from '../../../../../src/server/share/partition/acknowledgement.ts';
import { batchOf } from '../../../../support/batches.ts';
import { seedsOf } from '../../../../support/seeds.ts';
import { type AcknowledgementRange, ShareQueue } from '../../../../support/share-queue.ts';
import {
  type BrokerPair,
  expectSameRecording,
  type RawRequest,
  type ResponseRecorder,
  sendRawRequest,
  sendUntilSuccess,
} from '../../../../support/side-by-side.ts';
import { until } from '../../../../support/wait.ts';
import { nameOfTest } from './names.ts';

const { gap, accept, release, reject, renew } = AcknowledgeType;
const UNKNOWN_ID = 'kEkOrYngTSyEGigPJ1IRkg';
const BRIEFLY = { maxWaitMs: 20 };
const RENEWAL = { isRenewAck: true, maxWaitMs: 0, minBytes: 0, maxBytes: 0, maxRecords: 0 };
const SEED_COUNT = 2;
/** They redeliver a batch whose first throttled record comes after more records than the throttle allows. */
const REGRESSION_SEEDS = [454375111];
const SEEDS = [...seedsOf(1, SEED_COUNT), ...REGRESSION_SEEDS];

type Script = (queue: ShareQueue, note: ResponseRecorder) => Promise<void>;

const sessions =
  (version: number): Script =>
  async (queue, note) => {
    await (await queue.create()).produce([3]);
    const a = await queue.member('a', version);
    const both = async (fields: object): Promise<void> => {
      note(`fetch ${JSON.stringify(fields)}`, await a.fetch({ ...BRIEFLY, ...fields }));
      note(`acknowledge ${JSON.stringify(fields)}`, await a.acknowledge(fields));
    };
    for (const memberId of [null, '', 'x'.repeat(37)]) await both({ memberId });
    for (const shareSessionEpoch of [1, -1, -2]) await both({ shareSessionEpoch });
    await both({ groupId: null });
    note('acknowledge opens no session', await a.acknowledge({}));
    note('the first fetch cannot acknowledge', await a.fetch({}, [0, 0, accept]));
    note('no records wanted', await a.fetch({ maxRecords: 0 }));
    note('not loaded', await a.acknowledge({}, [0, 0, accept]));
    note('records', await a.fetch());
    for (const fields of [{}, { maxBytes: 0 }, { maxRecords: -1 }, { shareSessionEpoch: 99 }, { shareSessionEpoch: 0 }])
      await both(fields);
    const acknowledgementBatches = [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [accept] }];
    for (const topicId of [UNKNOWN_ID, queue.topicId]) {
      await both({ topics: [{ topicId, partitions: [{ partitionIndex: 7, acknowledgementBatches }] }] });
      await both({ topics: [] });
      await both({ topics: [], forgottenTopicsData: [{ topicId, partitions: [7, 0] }] });
      await both({});
    }
    note('the last fetch acknowledges', await a.fetch({ shareSessionEpoch: -1 }, [0, 0, accept]));
    note('and releases the rest', await a.acquire());
    note('the last acknowledgement', await a.acknowledge({ shareSessionEpoch: -1 }, [1, 1, accept]));
    note('releases the rest, too', await a.acquire());
    const b = await queue.member('b', version);
    note('all is locked', await b.fetch(BRIEFLY));
    a.connection.close();
    note('a closed connection releases', await b.acquire());
    note(
      'a group without state',
      await (await queue.member('c', version)).fetch({ groupId: `${queue.name}-none`, maxWaitMs: 1500 }),
    );
  };

const acknowledgements =
  (version: number): Script =>
  async (queue, note) => {
    await (await queue.create()).produce([5, 5, 5, 5]);
    const [a, b] = [await queue.member('a', version), await queue.member('b', version)];
    note('a', await a.fetch({ maxRecords: 7, batchSize: 5 }));
    note('b', await b.fetch({ maxBytes: 1 }));
    const cases: AcknowledgementRange[][] = [
      [[3, 2, accept]],
      [[0, 1]],
      [[0, 2, accept, accept]],
      [[0, 0, 5]],
      [[0, 0, -1]],
      [[0, 0, renew]],
      [[-5, 0, accept]],
      [
        [2, 3, accept],
        [0, 1, accept],
      ],
      [[15, 16, accept]],
      [[0, 2 ** 50, accept]],
      [[5, 14, accept]],
      [[5, 9, accept]],
      [[5, 9, accept]],
      [
        [0, 1, accept],
        [1, 2, accept],
      ],
      [[0, 3, accept, gap, release, reject]],
      [[3, 4, accept]],
      [[0, 1, release]],
    ];
    for (const batches of cases) note(JSON.stringify(batches), await a.acknowledge({}, ...batches));
    note('the offset of another member', await b.acknowledge({}, [4, 4, accept]));
    note('state', await queue.sendStateRequest(84));
    note('a fetch that acknowledges', await b.fetch({}, [10, 14, accept]));
    note('a fetch that cannot', await b.fetch(BRIEFLY, [10, 14, accept]));
    note('rest of a', await a.acknowledge({}, [4, 4, accept]));
    note('rest of b', await b.acknowledge({}, [2, 2, accept], [15, 19, accept]));
    note('nothing in flight', await b.acknowledge({}, [20, 20, accept]));
    note('last state', await queue.sendStateRequest(84));
  };

const renewals =
  (isEnabled: string): Script =>
  async (queue, note) => {
    await queue.create({ 'share.renew.acknowledge.enable': isEnabled, 'share.record.lock.duration.ms': '45000' });
    await queue.produce([5]);
    const a = await queue.member('a');
    note('fetch', await a.fetch({ shareAcquireMode: 1, maxRecords: 3 }));
    note('with limits', await a.fetch({ isRenewAck: true }, [0, 0, renew]));
    note('by fetch', await a.fetch(RENEWAL, [0, 1, renew, accept]));
    note('by acknowledge', await a.acknowledge(RENEWAL, [2, 2, renew]));
    note('not acquired', await a.acknowledge(RENEWAL, [4, 4, renew]));
    note('unknown mode', await a.fetch({ shareAcquireMode: 2 }));
  };

const randomWork =
  (seed: number): Script =>
  async (queue, note) => {
    const random = seededRandom(seed);
    await queue.create({
      'share.partition.max.record.locks': '100',
      'share.delivery.count.limit': String(2 + ((seed + 2) % 7)),
    });
    await queue.produce(Array.from({ length: 12 }, () => 1 + random.int(30)));
    const a = await queue.member('a');
    const held: { firstOffset: number; lastOffset: number }[] = [];
    for (let step = 0; step < 50; step++) {
      const fields = { maxRecords: 1 + random.int(40), batchSize: 1 + random.int(20), shareAcquireMode: random.int(2) };
      const { responses } = note(
        `step ${step} ${JSON.stringify(fields)}`,
        await a.fetch({ ...fields, ...(step > 0 && BRIEFLY) }),
      );
      held.push(...(responses[0]?.partitions[0]?.acquiredRecords ?? []));
      for (const { firstOffset, lastOffset } of held.splice(random.int(held.length + 1), 3)) {
        const length = random.int(3) === 0 ? lastOffset - firstOffset + 1 : 1;
        const types = Array.from({ length }, () => (random.int(2) === 0 ? release : random.int(4)));
        note(`step ${step}`, await a.acknowledge({}, [firstOffset, lastOffset, ...types]));
      }
    }
    note('state', await queue.sendStateRequest(84));
  };

const start =
  (reset: string): Script =>
  async (queue, note) => {
    await queue.create({ 'share.auto.offset.reset': reset });
    await queue.produce([3], { timestamp: Date.now() - 7_200_000 });
    await queue.produce([2]);
    const a = await queue.member('a');
    note('first', await a.fetch({ minBytes: 0 }));
    // The deletion ends between two batches. Apache Kafka can deliver deleted records of a batch that remains.
    await queue.produce([2, 2]);
    await sendUntilSuccess(queue.bootstrap, [
      21,
      2,
      { timeoutMs: 60_000, topics: [{ name: queue.name, partitions: [{ partitionIndex: 0, offset: 7 }] }] },
    ]);
    note('after a deletion', await a.acquire());
    note('deleted records', await a.acknowledge({}, [3, 4, accept]));
    await queue.initialize(5, 8);
    note('after new offsets', await a.acknowledge({}, [7, 8, accept]));
    note('from the new offset', await a.acquire());
    await queue.sendStateRequest(86);
    note('after the end of the group', await a.acknowledge({}, [8, 8, accept]));
  };

async function lastStableOffset(bootstrap: string, name: string): Promise<number | undefined> {
  const topics = [{ name, partitions: [{ partitionIndex: 0, timestamp: -1 }] }];
  const response = (await sendRawRequest(bootstrap, [
    2,
    7,
    { replicaId: -1, isolationLevel: 1, topics },
  ])) as ListOffsetsResponse;
  return response.topics[0]?.partitions[0]?.offset;
}

const transactions =
  (level: string): Script =>
  async (queue, note) => {
    const { bootstrap, name } = await queue.create({ 'share.isolation.level': level });
    const init: RawRequest = [22, 4, { transactionalId: name, transactionTimeoutMs: 60_000 }];
    await sendUntilSuccess(bootstrap, [10, 3, { keyType: 1, key: name }]);
    await sendUntilSuccess(bootstrap, init);
    const { producerId, producerEpoch } = (await sendRawRequest(bootstrap, init)) as InitProducerIdResponse;
    const producer = { transactionalId: name, producerId, producerEpoch };
    // The last transaction stays open. The epoch stays, too, so a write before a marker would join the previous transaction.
    for (const [i, committed] of [true, false, true, undefined].entries()) {
      const records = batchOf(['a', 'b'], { ...producer, isTransactional: true, baseSequence: 2 * i });
      await sendUntilSuccess(bootstrap, [
        0,
        12,
        { ...producer, acks: -1, timeoutMs: 60_000, topicData: [{ name, partitionData: [{ index: 0, records }] }] },
      ]);
      if (committed === undefined) break;
      await sendUntilSuccess(bootstrap, [26, 3, { ...producer, committed }]);
      await until('the marker is written', async () => (await lastStableOffset(bootstrap, name)) === 3 * (i + 1));
    }
    const a = await queue.member('a');
    note('fetch', await a.fetch());
    note('the aborted records', await a.acknowledge({}, [3, 4, accept]));
  };

const deadLetters =
  (copies: string): Script =>
  async (queue, note) => {
    const topic = `dlq.${queue.name}`;
    await queue.createTopic(topic, { configs: [{ name: 'errors.deadletterqueue.group.enable', value: 'true' }] });
    await queue.create({
      'errors.deadletterqueue.topic.name': topic,
      'errors.deadletterqueue.copy.record.enable': copies,
      'share.delivery.count.limit': '2',
    });
    await queue.produce([2, 3]);
    const a = await queue.member('a');
    await a.fetch();
    note('reject', await a.acknowledge({}, [0, 4, accept, reject, reject, gap, release]));
    await queue.deadLetters(2);
    note('again', await a.acquire());
    note('release', await a.acknowledge({}, [4, 4, release]));
    note('letters', await queue.deadLetters(3));
  };

export function shareDeliveryAnswers(pair: BrokerPair): void {
  const compare = (script: Script): Promise<void> => {
    const name = nameOfTest('queue');
    return expectSameRecording(pair, (bootstrap, note) => {
      const queue = new ShareQueue(bootstrap, name);
      return script(queue, note).finally(() => queue.close());
    });
  };
  describe.each([1, 2])('version %i', (version) => {
    test('sessions', () => compare(sessions(version)));
    test('acknowledgements', () => compare(acknowledgements(version)));
  });
  test.each(['true', 'false'])('renewals, enabled: %s', (isEnabled) => compare(renewals(isEnabled)));
  test.each(['latest', 'by_duration:PT1H'])('a start at %s that moves', (reset) => compare(start(reset)));
  test.each(['read_committed', 'read_uncommitted'])('%s', (level) => compare(transactions(level)));
  test.each(['true', 'false'])('dead letters, copied: %s', (copies) => compare(deadLetters(copies)));
  test.each(SEEDS)('random work, seed %i', (seed) => compare(randomWork(seed)));
}
