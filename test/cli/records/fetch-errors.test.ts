/** Goal: every consumer prints all records that it fetched before an error, and commits exactly those that it printed. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { batchesIn, computeCrc } from '../../../src/common/records/record-batch.ts';
import { type Broker, startBroker } from '../../../src/index.ts';
import { ottlaWith } from '../../support/ottla.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { connectTo, produceBatch } from '../../support/raw-client.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { TestIo } from '../../support/tool-io.ts';
import { until } from '../../support/wait.ts';

const COUNT = 40;
const [MAGIC_AT, CRC_AT, CODEC_AT, FIRST_RECORD_AT] = [16, 17, 22, 61];
const valuesOf = (partition: number) => Array.from({ length: COUNT }, (_, i) => `${partition}-${i}`);
const linesOf = (text: string) => text.split('\n').slice(0, -1);

/** Each topic has this byte changed in the second batch of partition 0. Only `recovered` is known to the broker as damaged. */
const DAMAGE = { recovered: FIRST_RECORD_AT, crc: CRC_AT, magic: MAGIC_AT, codec: CODEC_AT, record: FIRST_RECORD_AT };
type Topic = keyof typeof DAMAGE;
const TOPICS = Object.keys(DAMAGE) as Topic[];

const FAST_HEARTBEATS = {
  'group.share.heartbeat.interval.ms': '20',
  'group.share.min.heartbeat.interval.ms': '20',
  'group.consumer.heartbeat.interval.ms': '20',
  'group.consumer.min.heartbeat.interval.ms': '20',
};

let broker: Broker;
let dataDir: string;
const ottla = ottlaWith(() => ({ address: broker.bootstrapServers }));

async function fillAndDamage(topic: Topic): Promise<void> {
  const connection = await connectTo(broker.bootstrapServers);
  for (const values of [valuesOf(0), ['damaged'], ['last']]) await produceBatch(connection, topic, 0, values);
  await produceBatch(connection, topic, 1, valuesOf(1));
  connection.close();
  if (topic === 'recovered') await broker.close();
  const path = join(dataDir, `${topic}-0`, '00000000000000000000.log');
  const bytes = readFileSync(path);
  const [, at = 0] = batchesIn(bytes);
  bytes.writeUInt8(bytes.readUInt8(at + DAMAGE[topic]) ^ 3, at + DAMAGE[topic]);
  if (topic === 'codec' || topic === 'record') bytes.writeUInt32BE(computeCrc(bytes, at), at + CRC_AT);
  writeFileSync(path, bytes);
  if (topic === 'recovered') broker = await startBroker({ dataDir, allowControl: true, config: FAST_HEARTBEATS });
}

sharedSetup(async () => {
  dataDir = createTempDir();
  broker = await startBroker({ dataDir, topics: TOPICS.map((name) => ({ name, partitions: 2 })) });
  for (const topic of TOPICS) await fillAndDamage(topic);
  return async () => {
    await broker.close();
    removeTempDir(dataDir);
  };
});

describe.each(TOPICS)('before a damaged batch (%s)', (topic) => {
  const intact = [...valuesOf(0), ...valuesOf(1)].sort();
  const kafka = `kafka-console-consumer --topic ${topic}`;

  test.each([`consume ${topic} -e`, `consume ${topic} -o beginning`])('%s prints all, and fails', async (line) => {
    const { code, stdout } = await ottla(line);
    expect([code, linesOf(stdout).sort()]).toEqual([1, intact]);
  });

  test.each([
    `consume ${topic} -p 0 -o beginning -n ${COUNT}`,
    `${kafka} --partition 0 --offset earliest --max-messages ${COUNT}`,
  ])('%s needs no damaged record', async (line) => {
    const { code, stdout, stderr } = await ottla(line);
    expect([code, linesOf(stdout)]).toEqual([0, valuesOf(0)]);
    expect(stderr).not.toContain('ERROR');
  });

  test.each([`consume ${topic} -e -g a-${topic}`, `${kafka} --from-beginning --group b-${topic}`])(
    '%s prints all, and resumes at the error',
    async (line) => {
      expect(linesOf((await ottla(line)).stdout).sort()).toEqual(intact);
      expect(await ottla(line)).toMatchObject({ stdout: '', stderr: expect.stringMatching(/ERROR|did not finish/) });
    },
  );

  // The first response to a share group has only one partition.
  test('the share consumer prints and accepts the intact records of that partition', async () => {
    const names = `--topic ${topic} --group c-${topic}`;
    await ottla(`kafka-share-groups --reset-offsets ${names} --to-earliest --execute`);
    for (const expected of [valuesOf(0), []]) {
      const { stdout, stderr } = await ottla(`kafka-console-share-consumer ${names}`);
      expect(linesOf(stdout).filter((line) => !line.startsWith('1-'))).toEqual(expected);
      expect(stderr).toContain('ERROR');
    }
  });
});

describe('a slow reader', () => {
  const SETTINGS = ['retry.backoff.ms=10', 'metadata.max.age.ms=20', 'client.id=NAME'];
  const KAFKA =
    'kafka-console-consumer --topic NAME --group NAME --from-beginning --command-property heartbeat.interval.ms=20';
  const OTTLA = 'consume NAME -g NAME -X heartbeat.interval.ms=20';
  const SHARE = 'kafka-console-share-consumer --topic NAME --group NAME';
  let runCount = 0;

  /** Consumes a new topic into a pipe that is full until `meanwhile` has ended. */
  async function consume(line: string, meanwhile: (name: string) => Promise<void>) {
    const name = `slow-${runCount++}`;
    await broker.createTopic({ name, partitions: 1 });
    await ottla(`produce ${name}`, { stdin: valuesOf(0).join('\n') });
    if (line === SHARE)
      await ottla(`kafka-share-groups --reset-offsets --topic ${name} --group ${name} --to-earliest --execute`);
    const io = new TestIo();
    let drained: Promise<unknown> | undefined;
    const drain = () => meanwhile(name).then(() => Object.assign(io.stdout, { needsDrain: false }));
    Object.assign(io.stdout, { needsDrain: true, drained: () => (drained ??= drain()) });
    const whole = [line, ...SETTINGS].join(line.startsWith('kafka-') ? ' --command-property ' : ' -X ');
    const { code, stdout, stderr } = await ottla(whole.replaceAll('NAME', name), { io });
    return { code, lines: linesOf(stdout), stderr };
  }

  test.each(['consume NAME -o beginning', OTTLA, 'consume NAME -g NAME -X group.protocol=consumer'])(
    'gets the fetched records of a deleted topic: %s',
    async (line) => {
      const result = await consume(line, async (name) => {
        await ottla(`topics delete ${name} --yes`);
        const lookups = async () => (await broker.requests({ api: 'Metadata' })).length;
        // A group member has lookups of its own.
        const enough = (await lookups()) + (line.includes(' -g ') ? 10 : 4);
        await until('the consumer has missed the topic', async () => (await lookups()) > enough);
      });
      expect(result).toEqual({ code: 1, lines: valuesOf(0), stderr: expect.stringContaining('deleted') });
      expect(result.stderr).not.toContain('rebalanced');
    },
  );

  test.each([
    [OTTLA, 'GROUP_AUTHORIZATION_FAILED', COUNT, /authoriz/i],
    [KAFKA, 'GROUP_AUTHORIZATION_FAILED', COUNT, /authoriz/i],
    [SHARE, 'GROUP_AUTHORIZATION_FAILED', COUNT, /authoriz/i],
    [KAFKA, 'FENCED_INSTANCE_ID', 1, /fenced/i],
  ] as const)('of %s gets after %s %i records', async (line, error, count, text) => {
    const { lines, stderr } = await consume(line, async (clientId) => {
      await broker.fault({ api: line === SHARE ? 'ShareGroupHeartbeat' : 'Heartbeat', clientId, error, times: 1 });
      await until('the heartbeat has failed', async () => (await broker.faults()).every(({ isActive }) => !isActive));
      // This response arrives after that of the heartbeat.
      await ottla('kafka-topics --list');
    });
    expect([lines, stderr]).toEqual([valuesOf(0).slice(0, count), expect.stringMatching(text)]);
  });
});

test('as in Kafka, a group resumes directly after the record that its formatter has rejected', async () => {
  await broker.createTopic({ name: 'numbers', partitions: 1 });
  await ottla('produce numbers', { stdin: 'aaaa\nbad\nnext\nlast' });
  const line = 'kafka-console-consumer --topic numbers --group numbers --from-beginning';
  const failed = await ottla(`${line} --value-deserializer org.apache.kafka.common.serialization.IntegerDeserializer`);
  expect(failed).toMatchObject({ code: 1, stdout: `${0x61616161}\n` });
  expect(await ottla(`${line} --max-messages 1`)).toMatchObject({ stdout: 'next\n' });
});
