/** Goal: the records of a batch that is too large for its topic arrive once and in order, and only a record that is too large fails. */
import { expect, test } from 'vitest';
import { Producer } from '../../../src/client/producer/producer.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import { brokers } from '../../server/broker/harness.ts';
import { seedOf } from '../../support/seeds.ts';

const { start } = brokers();
const LIMIT_BYTES = 2000;

test.each([
  [{}, true],
  [{ 'compression.type': 'gzip' }, true],
  [{ 'enable.idempotence': 'false', 'max.in.flight.requests.per.connection': '1', retries: '0' }, true],
  [{ 'transactional.id': 'writer' }, false],
])(
  'with %j, only records that are too large fail, and the others keep their order',
  async (settings, hasHugeRecords) => {
    const broker = await start({ topics: [{ name: 't', configs: { 'max.message.bytes': `${LIMIT_BYTES}` } }] });
    const random = seededRandom(seedOf(1));
    const noise = (length: number) => Array.from({ length }, () => random.int(36).toString(36)).join('');
    // The last batch is small, and must not overtake the first.
    const values = Array.from({ length: 61 }, (_, at) =>
      noise(hasHugeRecords && at % 25 === 20 ? 5000 : at < 60 ? random.int(1500) : 1),
    );
    const failed: string[] = [];
    const producer = await Producer.create(
      new Map(Object.entries({ 'bootstrap.servers': broker.bootstrapServers, ...settings })),
      {
        onBatch: ({ error, forEachRecord }) => error && forEachRecord((cursor) => failed.push(`${cursor.value()}`)),
      },
    );
    await producer.connectTopic('t');
    await producer.transactions?.init();
    producer.transactions?.begin();
    for (const value of values) producer.send('t', { key: null, value: Buffer.from(value) });
    await producer.transactions?.commit();
    await producer.close();
    const isHuge = (value: string) => value.length > LIMIT_BYTES;
    expect((await broker.records('t')).map(({ value }) => `${value}`)).toEqual(
      values.filter((value) => !isHuge(value)),
    );
    expect(failed).toEqual(values.filter(isHuge));
    const problems = (await broker.doctor()).filter(({ rule }) => rule === 'client-refused');
    expect(problems).toHaveLength(Number(hasHugeRecords));
  },
);
