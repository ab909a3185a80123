/** Goal: rejected records that never arrive are a finding, and those that a producer or an application retries are none. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CompressionTypes, Partitioners } from 'kafkajs';
import { describe, expect, onTestFinished, test } from 'vitest';
import { createTopics } from '../../../src/client/admin/topics/topic-changes.ts';
import { systemClock } from '../../../src/common/base/clock.ts';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import { produceRequest, produceResponse } from '../../../src/common/protocol/messages/00-produce.ts';
import { apiVersionsRequest, apiVersionsResponse } from '../../../src/common/protocol/messages/18-api-versions.ts';
import type { Broker } from '../../../src/index.ts';
import type { BrokerServer } from '../../../src/server/broker/broker-server.ts';
import { clusters, settle } from '../../server/broker/cluster-harness.ts';
import { brokers } from '../../server/broker/harness.ts';
import { batchOf } from '../../support/batches.ts';
import { createKafka, OVER_IPV4 } from '../../support/kafkajs.ts';
import type { KafkaConnection } from '../../support/raw-client.ts';
import { skipTime } from '../../support/skip-time.ts';
import { until } from '../../support/wait.ts';
import { practice } from './harness.ts';

const { start } = brokers();
const { plan, connect } = clusters();
const { call } = practice();

describe('kafkajs and a fault', () => {
  const findings = async (broker: Broker) => (await broker.doctor()).filter(({ rule }) => rule === 'writes-lost');

  async function producerOf({ bootstrapServers }: Broker, retries: number, idempotent = false) {
    const kafka = createKafka(bootstrapServers, { ...OVER_IPV4, clientId: 'shop' });
    const retry = { retries, initialRetryTime: 5 };
    const producer = kafka.producer({ retry, idempotent, createPartitioner: Partitioners.DefaultPartitioner });
    onTestFinished(() => producer.disconnect());
    await producer.connect();
    return (...values: string[]) =>
      producer.send({ topic: 't', compression: CompressionTypes.GZIP, messages: values.map((value) => ({ value })) });
  }

  test('without retries, later writes do not hide the loss, and a resend or clear ends it', async () => {
    const broker = await start({ topics: [{ name: 't', partitions: 3 }] });
    const send = await producerOf(broker, 0);
    await broker.fault({ api: 'Produce', topic: 't', error: 'NOT_ENOUGH_REPLICAS', times: 1 });
    await expect(send('a', 'b', 'c')).rejects.toThrow();
    await send('d', 'e', 'f');
    skipTime(3000);
    const lost = await until('the loss is certain', async () =>
      (await findings(broker)).find(({ severity }) => severity === 'warning'),
    );
    expect(lost).toMatchObject({
      about: { topic: 't', client: 'shop' },
      evidence: ['in t-0, t-1 and t-2', expect.any(String)],
    });
    expect(lost.sentence).toMatch(
      /^Broker 1 rejected 3 records for topic t with an injected NOT_ENOUGH_REPLICAS, and they were never written\. Client "shop"/,
    );
    await send('c', 'a');
    await expect.poll(() => findings(broker)).toMatchObject([{ sentence: expect.stringContaining(' 1 record ') }]);
    await broker.clear();
    expect(await findings(broker)).toEqual([]);
  });

  const FAULTS = [
    { error: 'NOT_LEADER_OR_FOLLOWER' },
    { error: 'NOT_ENOUGH_REPLICAS', topic: 't' },
    { disconnect: true },
  ] as const;

  test.each(FAULTS)('%j is noticed without retries, and is no finding with them', async (fault) => {
    const broker = await start({ topics: [{ name: 't', partitions: 3 }] });
    for (const idempotent of [false, true]) {
      await broker.fault({ api: 'Produce', ...fault, times: 2 });
      await (await producerOf(broker, 5, idempotent))(`a${idempotent}`, `b${idempotent}`);
      expect(await findings(broker)).toEqual([]);
    }
    await broker.fault({ api: 'Produce', ...fault, times: 1 });
    await expect((await producerOf(broker, 0))('lost')).rejects.toThrow();
    await expect.poll(() => findings(broker)).toMatchObject([{ sentence: expect.stringContaining(' 1 record ') }]);
    await broker.deleteTopic('t');
    expect(await findings(broker)).toEqual([]);
  });

  test('an error after the append loses nothing', async () => {
    const broker = await start({ topics: ['t'] });
    await broker.fault({ api: 'Produce', error: 'REQUEST_TIMED_OUT', when: 'after', times: 1 });
    await expect((await producerOf(broker, 0))('written')).rejects.toThrow();
    expect(await findings(broker)).toEqual([]);
  });
});

describe('in a cluster', () => {
  /** Topic t has the replicas 1 and 2, and needs both. `skip` moves the wall clock of the brokers forward. */
  async function cluster() {
    let skippedMs = 0;
    const warnings: string[] = [];
    const clock = { ...systemClock, nowMs: () => systemClock.nowMs() + skippedMs };
    const logger = { info: () => {}, warn: (line: string) => void warnings.push(line), error: () => {} };
    const common = { environment: { clock, logger }, properties: { 'broker.session.timeout.ms': '60000' } };
    const nodes = await plan([
      { id: 1, roles: 'broker,controller', ...common },
      { id: 2, roles: 'broker', ...common },
    ]);
    const [one, two] = await Promise.all([nodes.start(1), nodes.start(2)]);
    const configs = new Map([['min.insync.replicas', '2']]);
    const { client } = await call(one.bootstrapServers);
    await createTopics(client, [{ name: 't', replicaAssignments: new Map([[0, [1, 2]]]), configs }]);
    await settle([one, two]);
    const skip = (ms: number): void => {
      skippedMs += ms;
    };
    const inSync = (count: number) =>
      until('the ISR has changed', () => one.view.replica('t', 0)?.isr.length === count);
    const fileOfTwo = join(nodes.directory, '2', 'ottla-rejected-writes.json');
    return { one, two, start: nodes.start, skip, inSync, warnings, fileOfTwo };
  }

  async function librdkafka(node: BrokerServer): Promise<KafkaConnection> {
    const connection = await connect(node);
    const software = { clientSoftwareName: 'librdkafka', clientSoftwareVersion: '2' };
    await connection.send(apiVersionsRequest, apiVersionsResponse, 3, software);
    return connection;
  }

  async function produce(
    connection: KafkaConnection,
    values: string[],
    timestamp: number,
  ): Promise<number | undefined> {
    const topicData = [{ name: 't', partitionData: [{ index: 0, records: batchOf(values, {}, timestamp) }] }];
    const { responses } = await connection.send(produceRequest, produceResponse, 7, {
      acks: -1,
      timeoutMs: 60_000,
      topicData,
    });
    return responses[0]?.partitionResponses[0]?.errorCode;
  }

  const unwritten = (node: BrokerServer) => expect.poll(() => node.view.unwrittenRecords());

  test('a retry counts at another broker and in another batch', async () => {
    const { one, two, skip } = await cluster();
    const now = Date.now();
    expect(await produce(await librdkafka(two), ['a', 'b', 'c'], now)).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    const leader = await librdkafka(one);
    await produce(leader, ['a'], now);
    await unwritten(two).toMatchObject([{ error: 'NOT_LEADER_OR_FOLLOWER', count: 2 }]);
    skip(15_000);
    await unwritten(two).toMatchObject([{ count: 2, isLost: true }]);
    await produce(leader, ['b', 'c', 'd'], now + 1);
    await unwritten(two).toEqual([]);
  });

  test('a restart of the broker keeps the rejected records', async () => {
    const { one, two, start, skip, inSync } = await cluster();
    const now = Date.now();
    await produce(await librdkafka(two), ['retried', 'lost'], now);
    await two.close();
    const restarted = await start(2);
    await inSync(2);
    await produce(await librdkafka(one), ['retried'], now);
    await unwritten(restarted).toMatchObject([{ count: 1 }]);
    skip(15_000);
    await unwritten(restarted).toMatchObject([{ count: 1, isLost: true }]);
  });

  test('the file of a running broker has the rejected records until they are written', async () => {
    const { one, two, start, skip, inSync, fileOfTwo } = await cluster();
    const now = Date.now();
    await produce(await librdkafka(two), ['a', 'b'], now);
    skip(15_000);
    await unwritten(two).toMatchObject([{ count: 2, isLost: true }]);
    await until('the records are saved', () => existsSync(fileOfTwo));
    const leftByKill = readFileSync(fileOfTwo);
    await two.close();
    writeFileSync(fileOfTwo, leftByKill);
    const restarted = await start(2);
    await inSync(2);
    await unwritten(restarted).toMatchObject([{ count: 2, isLost: true }]);
    expect(existsSync(fileOfTwo)).toBe(true);
    await produce(await librdkafka(one), ['a', 'b'], now);
    await unwritten(restarted).toEqual([]);
    await until('the file is removed', () => !existsSync(fileOfTwo));
  });

  test('records with equal values are told apart by their timestamps, and the finding expires', async () => {
    const { one, two, start, skip, inSync, warnings } = await cluster();
    const producer = await librdkafka(one);
    const now = Date.now();
    await two.close();
    await inSync(1);
    await produce(producer, ['x', 'x'], now);
    expect(await produce(producer, ['x'], now + 2)).toBe(ErrorCode.NOT_ENOUGH_REPLICAS);
    await start(2);
    await inSync(2);
    await produce(producer, ['x', 'x', 'x'], now + 2);
    skip(3000);
    await unwritten(one).toMatchObject([{ error: 'NOT_ENOUGH_REPLICAS', partitions: [0], count: 2, isLost: true }]);
    expect(warnings).toContainEqual(
      expect.stringMatching(/records of client "raw" for topic t: rejected with NOT_ENOUGH_REPLICAS/),
    );
    skip(60 * 60_000);
    await unwritten(one).toEqual([]);
  });

  test('the batches behind a retried one are not lost while the producer backs off', async () => {
    const { one, two, skip, inSync } = await cluster();
    const producer = await librdkafka(one);
    const now = Date.now();
    await two.close();
    await inSync(1);
    for (const value of ['first', 'second']) await produce(producer, [value], now);
    skip(15_000);
    await produce(producer, ['first'], now);
    await unwritten(one).toMatchObject([{ count: 2, isLost: false }]);
    skip(35_000);
    await unwritten(one).toMatchObject([{ count: 2, isLost: true }]);
  });
});
