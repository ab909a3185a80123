/** Goal: every consumer prints all records that it fetched before an error, and commits exactly those that it printed. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Broker, startBroker } from '../../../src/index.ts';
import { batchesIn, computeCrc } from '../../../src/records/record-batch.ts';
import { ottlaWith } from '../../support/ottla.ts';
import { removeFolder, temporaryFolder } from '../../support/processes.ts';
import { connectTo, produceBatch } from '../../support/raw-client.ts';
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
  if (topic === 'recovered') broker = await startBroker({ dataDir, allowControl: true });
}

beforeAll(async () => {
  dataDir = temporaryFolder();
  broker = await startBroker({ dataDir, topics: TOPICS.map((name) => ({ name, partitions: 2 })) });
  for (const topic of TOPICS) await fillAndDamage(topic);
});
afterAll(async () => {
  await broker.close();
  removeFolder(dataDir);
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

test('a slow reader gets the fetched records of a topic that is deleted meanwhile', async () => {
  await broker.createTopic({ name: 'doomed', partitions: 1 });
  await ottla('produce doomed', { stdin: valuesOf(0).join('\n') });
  const io = new TestIo();
  const deletion = async (): Promise<void> => {
    await ottla('topics delete doomed --yes');
    const lookups = async () => (await broker.requests({ api: 'Metadata' })).length;
    const before = await lookups();
    await until('the consumer has missed the topic', async () => (await lookups()) > before + 5);
    io.stdout.needsDrain = false;
  };
  let drained: Promise<void> | undefined;
  Object.assign(io.stdout, { needsDrain: true, drained: () => (drained ??= deletion()) });
  const { code, stdout, stderr } = await ottla('consume doomed -o beginning -X retry.backoff.ms=10', { io });
  expect([code, linesOf(stdout), stderr]).toEqual([1, valuesOf(0), expect.stringContaining('deleted')]);
});
