/** Produce, Fetch and ListOffsets with message formats 0 and 1. */
import type { ProduceResponse } from '../../../../../src/common/protocol/messages/00-produce.ts';
import type { FetchResponse } from '../../../../../src/common/protocol/messages/01-fetch.ts';
import type { InitProducerIdResponse } from '../../../../../src/common/protocol/messages/22-init-producer-id.ts';
import { BatchBuilder } from '../../../../../src/common/records/batch-builder.ts';
import * as batch from '../../../../../src/common/records/record-batch.ts';
import { forEachRecord } from '../../../../../src/common/records/record-cursor.ts';
import { batchOf, T0 } from '../../../../support/batches.ts';
import { messageSetOf, OLD_CODECS, parseMessageSet } from '../../../../support/message-sets.ts';
import type { Body } from '../../../../support/side-by-side.ts';
import { until } from '../../../../support/wait.ts';
import { ADMIN, type Script, type Side } from '../permissions/harness.ts';
import { partitionsOf, produceBody } from '../permissions/resources.ts';
import { MAX_MESSAGE_BYTES, unusualMessageSets } from './message-sets.ts';

const OLD_FETCH_VERSIONS = [0, 1, 2, 3];
const APPEND_TIMES = { own: ['timestamp', 'maxTimestamp', 'logAppendTimeMs'] };
const MESSAGES = [
  { key: 'a', value: 'first', timestamp: T0 + 5 },
  { key: null, value: '', timestamp: T0 + 9 },
  { key: '', value: null, timestamp: T0 },
];

function recordsOf(bytes: Buffer) {
  const records: Body[] = [];
  forEachRecord(bytes, (record, at) => {
    records.push({
      ...{ baseOffset: batch.baseOffset(bytes, at), attributes: batch.attributes(bytes, at) },
      ...{ maxTimestamp: batch.maxTimestamp(bytes, at), producerId: batch.producerId(bytes, at) },
      ...{ offset: record.offset, timestamp: record.timestamp, key: `${record.key()}`, value: `${record.value()}` },
    });
  });
  return records;
}

/** Only whole messages are compared: Kafka pads a converted response, and sends null instead of an empty set with some errors. */
async function fetchFrom(side: Side, version: number, body: Body) {
  const { responses } = await side.ask<FetchResponse>(ADMIN, [1, version, body]);
  const parse = version < 4 ? parseMessageSet : recordsOf;
  return responses.flatMap(({ partitions }) =>
    partitions.map((it) => ({ ...it, records: parse(it.records ?? Buffer.alloc(0)) })),
  );
}

async function createTopic(side: Side, name: string, config: Readonly<Record<string, string | number>> = {}) {
  const configs = Object.entries(config).map(([name, value]) => ({ name, value: String(value) }));
  await side.askUntil(ADMIN, [
    19,
    5,
    { topics: [{ name, numPartitions: 1, replicationFactor: 1, configs }], timeoutMs: 60_000 },
  ]);
  const untilEndOffset = (offset: number) =>
    side.askUntil(ADMIN, [2, 2, { replicaId: -1, topics: partitionsOf([name], { timestamp: -1 }) }], (text) =>
      text.includes(`"offset":${offset},`),
    );
  await untilEndOffset(0);
  return {
    untilEndOffset,
    produce: (version: number, records: Buffer) =>
      side.ask<ProduceResponse>(ADMIN, [0, version, produceBody([name], records)]),
    fetch: (version: number, fetchOffset: number, partitionMaxBytes = 100_000) =>
      fetchFrom(side, version, { topics: partitionsOf([name], { fetchOffset, partitionMaxBytes }) }),
  };
}

function everyFormat(name: string, config: Readonly<Record<string, string>>, leeway = {}): Script {
  return async (side, note) => {
    const topic = await createTopic(side, name, config);
    let offset = 0;
    for (const codec of OLD_CODECS) {
      const builder = new BatchBuilder();
      for (const { timestamp } of MESSAGES)
        builder.append(timestamp, null, Buffer.from('v'), [{ key: 'header', value: null }]);
      const formats = [messageSetOf(0, codec, MESSAGES), messageSetOf(1, codec, MESSAGES), builder.finish({ codec })];
      for (const [magic, records] of formats.entries()) {
        for (const version of [0, 1, 2]) {
          const what = `format ${magic}, ${codec}, Produce v${version}`;
          note(what, await topic.produce(version, records), leeway);
          for (const fetchVersion of [...OLD_FETCH_VERSIONS, 11])
            note(`${what}, Fetch v${fetchVersion}`, await topic.fetch(fetchVersion, offset + version), leeway);
          offset += MESSAGES.length;
        }
      }
    }
  };
}

function unusualSets(name: string, config: Readonly<Record<string, string>>, leeway = {}): Script {
  return async (side, note) => {
    const topic = await createTopic(side, name, { 'max.message.bytes': MAX_MESSAGE_BYTES, ...config });
    for (const magic of [0, 1]) {
      for (const [what, set] of Object.entries(unusualMessageSets(magic)))
        note(`format ${magic}: ${what}`, await topic.produce(2, set), leeway);
    }
    note('the log', await topic.fetch(11, 0), leeway);
  };
}

export const RECORD_SCRIPTS: Readonly<Record<string, Script>> = {
  'each format and codec is read in each version': everyFormat('formats', {}),
  'the same with LogAppendTime': everyFormat(
    'append-time',
    { 'message.timestamp.type': 'LogAppendTime' },
    APPEND_TIMES,
  ),
  'the same with the codec of the topic': everyFormat('lz4', { 'compression.type': 'lz4' }),
  'the same with zstd as the codec of the topic': everyFormat('zstd', { 'compression.type': 'zstd' }),
  'the same without down-conversion': everyFormat('unconverted', { 'message.downconversion.enable': 'false' }),
  'corrupt and oversized message sets': unusualSets('unusual', {}),
  'those sets on a compacted, uncompressed topic with LogAppendTime': unusualSets(
    'unusual-compacted',
    { 'cleanup.policy': 'compact', 'compression.type': 'uncompressed', 'message.timestamp.type': 'LogAppendTime' },
    APPEND_TIMES,
  ),
  'those sets on a gzip topic': unusualSets('unusual-gzip', { 'compression.type': 'gzip' }),

  async 'size limits of a fetch'(side, note) {
    const names = ['limits-a', 'limits-b'];
    const five = batchOf(['1', '2', '3', '4', '5']);
    for (const name of names) {
      const topic = await createTopic(side, name);
      for (const records of [five, five, batchOf(['x'.repeat(500)]), five]) await topic.produce(7, records);
    }
    for (const version of OLD_FETCH_VERSIONS) {
      for (const fetchOffset of [0, 3, 10, 16, 17]) {
        for (const limit of [0, 30, five.length - 1, five.length, 250, 600, 5000]) {
          const topics = (partitionMaxBytes: number) => partitionsOf(names, { fetchOffset, partitionMaxBytes });
          const what = `v${version} from ${fetchOffset}, ${limit} bytes`;
          note(`${what} for a partition`, await fetchFrom(side, version, { topics: topics(limit) }));
          if (version === 3)
            note(`${what} in all`, await fetchFrom(side, version, { maxBytes: limit, topics: topics(5000) }));
        }
      }
    }
  },

  async 'a fetch ends before a zstd batch, and fails at it'(side, note) {
    const topic = await createTopic(side, 'some-zstd');
    for (const codec of ['none', 'zstd', 'none'] as const) await topic.produce(7, batchOf(['a'], { codec }));
    for (const offset of [0, 1, 2, 3]) note(`from ${offset}`, await topic.fetch(3, offset));
  },

  async 'markers are dropped, and aborted records stay'(side, note) {
    const topic = await createTopic(side, 'transactions');
    for (const [i, transactionalId] of ['aborted', 'committed'].entries()) {
      const init = { transactionalId, transactionTimeoutMs: 900_000 };
      const { producerId, producerEpoch } = await side.askUntil<InitProducerIdResponse>(ADMIN, [22, 1, init]);
      const added = {
        ...{
          v3AndBelowTransactionalId: transactionalId,
          v3AndBelowProducerId: producerId,
          v3AndBelowProducerEpoch: producerEpoch,
        },
        v3AndBelowTopics: [{ name: 'transactions', partitions: [0] }],
      };
      await side.askUntil(ADMIN, [24, 1, added]);
      const records = batchOf([transactionalId], { producerId, producerEpoch, baseSequence: 0, isTransactional: true });
      note('a transactional batch in v2', await topic.produce(2, records));
      await side.askUntil(ADMIN, [0, 7, produceBody(['transactions'], records, transactionalId)]);
      await side.askUntil(ADMIN, [26, 1, { transactionalId, producerId, producerEpoch, committed: i === 1 }]);
      await topic.untilEndOffset(2 * i + 2);
    }
    for (const version of OLD_FETCH_VERSIONS) {
      for (const offset of [0, 2, 3, 4]) note(`v${version} from ${offset}`, await topic.fetch(version, offset));
      // Kafka sends the batch after a leading marker twice.
      note(`v${version} from a marker`, (await topic.fetch(version, 1))[0]?.records?.[0]);
    }
  },

  async 'compaction leaves gaps'(side, note) {
    for (const codec of ['none', 'gzip'] as const) {
      const config = { 'cleanup.policy': 'compact', 'segment.ms': 100_000, 'min.cleanable.dirty.ratio': 0 };
      const topic = await createTopic(side, `compacted-${codec}`, config);
      await topic.produce(
        2,
        messageSetOf(
          1,
          codec,
          [...'abacad'].map((key) => ({ key })),
        ),
      );
      await topic.produce(2, messageSetOf(1, codec, [{ timestamp: T0 + 200_000 }]));
      await until('the log is compacted', async () => (await topic.fetch(11, 0))[0]?.records?.length === 4, 60_000);
      for (const version of [1, 3]) {
        for (const offset of [0, 1, 2, 5, 6])
          note(`${codec}, v${version} from ${offset}`, await topic.fetch(version, offset));
      }
    }
  },

  async 'ListOffsets v0 returns the boundaries of segments'(side, note) {
    const topic = await createTopic(side, 'segments', { 'segment.ms': 100_000 });
    const noteOffsets = async (state: string) => {
      for (const [i, timestamp] of [-1, -2, -3, 0, T0 + 1e6, Date.now() + 3_600_000].entries()) {
        for (const maxNumOffsets of [-1, 0, 1, 2, 100]) {
          const topics = partitionsOf(['segments', 'segments', 'missing'], { timestamp, maxNumOffsets });
          note(
            `${state}, time ${i}, ${maxNumOffsets} offsets`,
            await side.ask(ADMIN, [2, 0, { replicaId: -1, topics }]),
          );
        }
      }
    };
    await noteOffsets('empty');
    for (const i of [0, 1, 2]) await topic.produce(7, batchOf(['a', 'b'], {}, T0 + i * 200_000));
    await noteOffsets('three segments');
    await side.askUntil(ADMIN, [21, 1, { topics: partitionsOf(['segments'], { offset: 1 }), timeoutMs: 60_000 }]);
    await noteOffsets('after DeleteRecords');
  },
};
