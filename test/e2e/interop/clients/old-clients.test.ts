/**
 * Goal: clients that work on Kafka 3 work on ottla, and exactly those that fail with `likeKafka` get a note with advice for their
 * library. Some fail with exit code 0, so each step is checked in the broker. The full run has all clients, and three brokers too.
 */
import { describe, expect, onTestFinished, test } from 'vitest';
import { fetchRequest, fetchResponse } from '../../../../src/common/protocol/messages/01-fetch.ts';
import { type Broker, type RunningCluster, startBroker, startCluster } from '../../../../src/index.ts';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { BackgroundProcess, isMissing, run } from '../../../support/processes.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { stableOffset } from '../../../support/raw-transactions.ts';
import { untilMetadataPropagated } from '../../../support/settled.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { until } from '../../../support/wait.ts';
import { ALL_STEPS, CLIENTS, type Client, nameOf, type Step } from './old-clients/matrix.ts';

type Target = Broker | RunningCluster;

interface Case {
  readonly client: Client;
  readonly step: Step;
  readonly codec?: string;
}

/** librdkafka compresses only what gets smaller. */
const VALUE = 'value'.repeat(100);
const RECORDS = [0, 1, 2].map((n) => ({ key: `k${n}`, value: VALUE }));
const LINES = RECORDS.map(({ key, value }, offset) => `${offset} ${key} ${value}`);
const DONE = { create: true, produce: LINES, consume: 3 };
const NOT_DONE = { create: false, produce: [], consume: -1 };

const CASES = CLIENTS.filter(({ isInCi }) => IS_FULL_RUN || isInCi).flatMap((client): Case[] => [
  ...(client.steps ?? ALL_STEPS).map((step) => ({ client, step })),
  ...(client.codecs ?? []).map((codec) => ({ client, step: 'produce' as const, codec })),
]);

let topicCount = 0;

/** Creates what the step needs. Returns the arguments of its process, and a function that reads its effect from the broker. */
async function prepare(target: Target, { client, step, codec }: Case) {
  const topic = `orders-${topicCount++}`;
  const [address = ''] = target.bootstrapServers.split(',');
  if (step !== 'create') await target.createTopic({ name: topic, partitions: 1 });
  const effects: Record<Step, () => Promise<unknown>> = {
    create: async () => (await target.topics()).includes(topic),
    produce: async () => (await target.records(topic)).map(({ offset, key, value }) => `${offset} ${key} ${value}`),
    consume: () => stableOffset(address, topic, topic),
  };
  if (step === 'consume') await target.produce(topic, RECORDS);
  expect(await effects[step]()).toEqual(NOT_DONE[step]);
  const [program, ...args] = client.command;
  const options = { env: { ...client.env, VALUE, CODEC: codec } };
  return { topic, command: [program, [...args, step, address, topic], options] as const, effect: effects[step] };
}

/** Returns the step's topic. */
async function expectToWork(target: Target, it: Case): Promise<string> {
  const { topic, command, effect } = await prepare(target, it);
  await untilMetadataPropagated(target.bootstrapServers);
  const { code, stdout, stderr } = await run(...command);
  expect(code, stderr).toBe(0);
  if (it.step === 'consume') expect(stdout.trim().split('\n')).toEqual(LINES);
  // With acks=1, the producer ends before its records are replicated.
  await expect.poll(effect, { timeout: 30_000 }).toEqual(DONE[it.step]);
  return topic;
}

async function storedCodec({ bootstrapServers }: Broker, topic: string): Promise<string | undefined> {
  const connection = await connectTo(bootstrapServers);
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }] }];
  const { responses } = await connection.send(fetchRequest, fetchResponse, 11, { maxWaitMs: 0, minBytes: 0, topics });
  connection.close();
  const attributes = responses[0]?.partitions[0]?.records?.readInt16BE(21) ?? 0;
  return ['none', 'gzip', 'snappy', 'lz4'][attributes & 7];
}

const findingsOf = async (broker: Broker) => (await broker.doctor()).filter(({ rule }) => rule === 'old-client');
const adviceFor = ({ client: { kafka4 }, step }: Case) => (kafka4?.fails.includes(step) ? kafka4.advice : undefined);

async function expectAdvice(broker: Broker, it: Case, severity: string): Promise<void> {
  const advice = adviceFor(it);
  const expected = advice === undefined ? [] : [{ severity, sentence: expect.stringContaining(advice) }];
  expect(await findingsOf(broker)).toMatchObject(expected);
}

function testEach(cases: readonly Case[], check: (it: Case) => Promise<unknown>): void {
  for (const it of cases) {
    const name = `${nameOf(it.client)}: ${it.step} ${it.codec ?? ''}`.trim();
    test.skipIf(isMissing(it.client.installedPath))(name, () => check(it));
  }
}

describe('an old client works on one broker', () => {
  testEach(CASES, async (it) => {
    await using broker = await startBroker();
    const topic = await expectToWork(broker, it);
    if (it.codec !== undefined) expect(await storedCodec(broker, topic)).toBe(it.codec);
    await expectAdvice(broker, it, 'note');
    expect(await broker.refusals()).toEqual([]);
  });
});

describe('with likeKafka, only the clients that get advice fail', () => {
  const cases = CASES.filter(({ client, step, codec }) => codec === undefined && step !== client.givesUpIn);
  testEach(cases, async (it) => {
    await using broker = await startBroker({ likeKafka: true, config: { 'group.initial.rebalance.delay.ms': 0 } });
    if (adviceFor(it) === undefined) await expectToWork(broker, it);
    else {
      const { command, effect } = await prepare(broker, it);
      const client = new BackgroundProcess(...command);
      onTestFinished(async () => void (await client.stop('SIGKILL')));
      await until('the client ends or is rejected', async () => client.exit ?? (await findingsOf(broker))[0]);
      expect(await effect()).toEqual(NOT_DONE[it.step]);
    }
    await expectAdvice(broker, it, 'problem');
  });
});

if (IS_FULL_RUN) {
  describe('an old client works on three brokers', () => {
    let cluster: RunningCluster;
    sharedSetup(async () => {
      cluster = await startCluster({ brokers: 3 });
      return () => cluster.close();
    });
    testEach(CASES, (it) => expectToWork(cluster, it));
  });
}
