/**
 * Goal: an ottla broker works in an Apache Kafka cluster. Each follows partitions that the other leads, the logs are
 * equal byte for byte, leadership moves both ways, transactions span both, and a reassignment respects its throttle.
 */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import type { ProduceResponse } from '../../../../src/common/protocol/messages/00-produce.ts';
import type { MetadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import { startCluster } from '../../../../src/index.ts';
import { batchOf } from '../../../support/batches.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  ottla,
  removeTempDir,
  repository,
  run,
} from '../../../support/processes.ts';
import { RawProducer, readCommitted, stableOffset } from '../../../support/raw-transactions.ts';
import { untilMetadataPropagated } from '../../../support/settled.ts';
import { type RawRequest, sendRawRequest, sendUntilSuccess } from '../../../support/side-by-side.ts';
import { until } from '../../../support/wait.ts';

const INTERNAL_TOPICS = ['offsets.topic.num.partitions=2', 'transaction.state.log.num.partitions=2'];

describe.skipIf(isMissing(apacheKafka, 'java', 'kcat'))('an ottla broker with an Apache Kafka controller', () => {
  let directory: string;
  let kafka: BackgroundProcess;
  let ours: BackgroundProcess | undefined;
  let bootstrap: string;
  let ownAddress: string;
  const openTransactions: RawProducer[] = [];
  const properties = () => join(directory, 'ours.properties');

  beforeAll(async () => {
    directory = createTempDir();
    const port = await freePort();
    const ownPort = await freePort();
    bootstrap = `localhost:${port}`;
    ownAddress = `localhost:${ownPort}`;
    kafka = new BackgroundProcess(apacheKafka, ['broker', join(directory, 'kafka'), String(port), ...INTERNAL_TOPICS], {
      env: { HEAP: '-Xmx512m' },
    });
    await until('Kafka is up', () => /Kafka Server started/.test(kafka.stdout + kafka.stderr), 120_000);
    const [, clusterId = ''] =
      /cluster\.id=(.*)/.exec(readFileSync(join(directory, 'kafka/data/meta.properties'), 'utf8')) ?? [];
    const lines = [
      'process.roles=broker',
      'node.id=2',
      `listeners=PLAINTEXT://localhost:${ownPort}`,
      `advertised.listeners=PLAINTEXT://localhost:${ownPort}`,
      'controller.listener.names=CONTROLLER',
      'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
      `controller.quorum.bootstrap.servers=localhost:${port + 1}`,
      `log.dirs=${directory}/ours-a,${directory}/ours-b`,
    ];
    writeFileSync(properties(), `${lines.join('\n')}\n`);
    const formatted = await ottla('kafka-storage', ['format', '-t', clusterId.trim(), '-c', properties()]);
    expect(formatted.code).toBe(0);
    await startOurs();
  }, 180_000);
  afterAll(async () => {
    await ours?.stop('SIGKILL');
    kafka.child.kill('SIGKILL');
    removeTempDir(directory);
  });

  async function startOurs(): Promise<void> {
    const args = [join(repository, 'bin/ottla'), 'serve', '--output', 'json', '--config', properties()];
    ours = new BackgroundProcess(process.execPath, args);
    await ours.untilPrinted(/"event":"ready"/, 60_000);
  }

  const topics = (...args: string[]) => ottla('kafka-topics', ['--bootstrap-server', bootstrap, ...args]);

  const settle = () => untilMetadataPropagated(`${bootstrap},${ownAddress}`);

  async function produce(topic: string, from: number, to: number, acks: string): Promise<void> {
    const input = Array.from({ length: to - from }, (_value, i) => `${from + i}\n`).join('');
    const { code, stderr } = await run('kcat', ['-P', '-b', bootstrap, '-t', topic, '-p', '0', '-X', `acks=${acks}`], {
      input,
    });
    expect(code, stderr).toBe(0);
  }

  function logOf(topic: string, broker: 'kafka' | 'ours'): Buffer {
    const homes = broker === 'kafka' ? ['kafka/data'] : ['ours-a', 'ours-b'];
    const found = homes.map((home) => join(directory, home)).find((home) => readdirSync(home).includes(`${topic}-0`));
    if (found === undefined) return Buffer.alloc(0);
    return readFileSync(join(found, `${topic}-0`, '00000000000000000000.log'));
  }

  const untilState = (topic: string, state: RegExp, timeoutMs = 60_000) =>
    until(
      `${topic} is ${state}`,
      async () => state.test((await topics('--describe', '--topic', topic)).stdout),
      timeoutMs,
    );

  const untilSame = (topic: string) =>
    until(`both have the same log of ${topic}`, () => logOf(topic, 'kafka').equals(logOf(topic, 'ours')));

  test('each broker follows the other, and acks=all waits for both', async () => {
    for (const [topic, replicas] of [
      ['led-by-kafka', '1:2'],
      ['led-by-us', '2:1'],
    ] as const) {
      const { stderr } = await topics(
        ...['--create', '--topic', topic, '--replica-assignment', replicas, '--config', 'min.insync.replicas=2'],
      );
      expect(stderr).toBe('');
      await settle();
      await produce(topic, 0, 20_000, 'all');
      await untilSame(topic);
      expect(logOf(topic, 'ours').length).toBeGreaterThan(100_000);
    }
  }, 120_000);

  test('the coordinator of each broker runs transactions over partitions and groups of both', async () => {
    const assignments = [
      [1, 2],
      [2, 1],
    ].map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }));
    for (const name of ['__transaction_state', '__consumer_offsets', 'both']) {
      const topic = { name, numPartitions: -1, replicationFactor: -1, assignments };
      await sendUntilSuccess(bootstrap, [19, 7, { topics: [topic], timeoutMs: 30_000 }]);
    }
    await settle();
    // The names `0` and `1` belong to the partitions with these numbers.
    const leaders = [...[bootstrap, ownAddress].entries()];
    const committed: string[] = [];
    for (const [id, coordinator] of leaders) {
      const producer = await RawProducer.start(bootstrap, String(id));
      expect(producer.address).toBe(coordinator);
      for (const [version, isCommit] of [
        [4, true],
        [4, false],
        [5, true],
        [5, false],
      ] as const) {
        const value = `${id} v${version} ${isCommit}`;
        await producer.init();
        for (const [index, leader] of leaders) {
          await Promise.all([readCommitted(leader, 'both', index), stableOffset(leader, String(index), 'both')]);
          if (version < 5) await producer.add('both', [index]).then(() => producer.addOffsets(String(index)));
          await producer.untilWritten('both', value, { index, leader, version: version < 5 ? 11 : 12 });
          await producer.commitOffset(String(index), 'both', committed.length + 1, version);
        }
        await producer.end(isCommit, version);
        if (isCommit) committed.push(value);
        for (const [index, leader] of leaders) {
          expect((await readCommitted(leader, 'both', index)).values).toEqual(committed);
          expect(await stableOffset(leader, String(index), 'both')).toBe(committed.length);
        }
      }
      openTransactions.push(producer);
    }
    for (const producer of openTransactions)
      await producer.untilWritten('both', 'open', { index: 1, leader: ownAddress });
  }, 120_000);

  test('after kill -9 of ottla, Kafka leads; ottla comes back, catches up and leads again', async () => {
    await ours?.stop('SIGKILL');
    await untilState('led-by-us', /Leader: 1\b.*Isr: 1\s/);
    await produce('led-by-us', 20_000, 20_100, '1');
    // Kafka commits what was open on ottla, and ottla later commits what is opened here.
    for (const producer of openTransactions) {
      producer.address = bootstrap;
      await producer.untilMarkersWritten();
      await producer.end(true);
      await producer.untilWritten('both', 'reopened', { index: 1 });
    }
    await startOurs();
    await untilState('led-by-us', /Isr: 1,2\b/);
    for (const topic of ['both', '__transaction_state']) await untilState(topic, /Partition: 1\b.*Isr: 1,2\b/);
    const election = ['--election-type', 'preferred', '--all-topic-partitions'];
    expect((await ottla('kafka-leader-election', ['--bootstrap-server', bootstrap, ...election])).code).toBe(0);
    await untilState('led-by-us', /Leader: 2\b/);
    await settle();
    await produce('led-by-us', 20_100, 20_200, 'all');
    await untilSame('led-by-us');
    for (const producer of openTransactions) {
      if (producer.transactionalId === '1') producer.address = ownAddress;
      await producer.untilMarkersWritten();
      await producer.end(true);
    }
    expect((await readCommitted(ownAddress, 'both', 1)).values.slice(4)).toEqual([
      'open',
      'open',
      'reopened',
      'reopened',
    ]);
    const { stdout } = await run('kcat', ['-C', '-b', bootstrap, '-t', 'led-by-us', '-o', 'beginning', '-e', '-q']);
    expect(stdout.trim().split('\n').map(Number)).toEqual(Array.from({ length: 20_200 }, (_value, i) => i));
  }, 180_000);

  test('a reassignment moves a partition to ottla and back, and respects its throttle', async () => {
    await topics('--create', '--topic', 'moved', '--replica-assignment', '1');
    await settle();
    const sizeBytes = 12_000_000;
    const line = `${'r'.repeat(999)}\n`;
    await run('kcat', ['-P', '-b', bootstrap, '-t', 'moved', '-p', '0'], { input: line.repeat(sizeBytes / 1000) });
    for (const [from, to] of [
      [1, 2],
      [2, 1],
    ] as const) {
      const plan = { version: 1, partitions: [{ topic: 'moved', partition: 0, replicas: [to] }] };
      const file = join(directory, 'plan.json');
      writeFileSync(file, JSON.stringify(plan));
      const reassign = (...args: string[]) =>
        ottla('kafka-reassign-partitions', [
          ...['--bootstrap-server', bootstrap, '--reassignment-json-file', file],
          ...args,
        ]);
      const startMs = performance.now();
      expect((await reassign('--execute', '--throttle', '2000000')).code).toBe(0);
      await untilState('moved', new RegExp(`Leader: ${to}\\tReplicas: ${to}\\tIsr: ${to}\\s`));
      // The throttle lets the bytes of the first second pass at once.
      expect(performance.now() - startMs, `from ${from} to ${to}`).toBeGreaterThan(3000);
      await settle();
      expect((await reassign('--verify')).stdout).toMatch(/Reassignment of partition moved-0 is completed/);
      await settle();
      await until('the old replica is gone', () => logOf('moved', from === 1 ? 'kafka' : 'ours').length === 0);
    }
    const { stdout } = await run('kcat', ['-C', '-b', bootstrap, '-t', 'moved', '-o', 'beginning', '-e', '-q']);
    expect(stdout.length).toBe(sizeBytes);
  }, 120_000);

  test("moveLeader looks to clients like Kafka's reassignment and election", async () => {
    await using cluster = await startCluster({ brokers: 2 });
    const partitions = [{ partitionIndex: 0, replicas: [2, 1] }];
    const seenAround = async (oldLeader: string, move: () => Promise<unknown>) => {
      const assignments = [{ partitionIndex: 0, brokerIds: [1, 2] }];
      const topic = { name: 'handed', numPartitions: -1, replicationFactor: -1, assignments };
      const topicData = [{ name: 'handed', partitionData: [{ index: 0, records: batchOf(['a'], {}, Date.now()) }] }];
      const write: RawRequest = [0, 12, { acks: -1, timeoutMs: 30_000, topicData }];
      await sendUntilSuccess(oldLeader, [19, 7, { topics: [topic], timeoutMs: 30_000 }]);
      await sendUntilSuccess(oldLeader, write);
      await move();
      const { topics } = (await sendRawRequest(oldLeader, [
        3,
        12,
        { topics: [{ name: 'handed' }] },
      ])) as MetadataResponse;
      const { responses } = (await sendRawRequest(oldLeader, write)) as ProduceResponse;
      const { errorCode, currentLeader } = responses[0]?.partitionResponses[0] ?? {};
      return { partitions: topics[0]?.partitions, errorCode, currentLeader };
    };
    const theirs = await seenAround(bootstrap, async () => {
      await sendUntilSuccess(bootstrap, [45, 0, { topics: [{ name: 'handed', partitions }], timeoutMs: 30_000 }]);
      await sendUntilSuccess(bootstrap, [43, 2, { topicPartitions: [{ topic: 'handed', partitions: [0] }] }]);
      await untilState('handed', /Leader: 2\b/);
      await settle();
    });
    const [first = ''] = cluster.bootstrapServers.split(',');
    expect(await seenAround(first, () => cluster.moveLeader('handed', 0))).toEqual(theirs);
    expect(theirs).toMatchObject({ errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, currentLeader: { leaderId: 2 } });
  }, 120_000);

  test("a controlled shutdown first moves ottla's partitions to Kafka", async () => {
    await untilState('led-by-us', /Leader: 2\b/);
    const done = await ours?.stop();
    expect(done?.code).toBe(0);
    await untilMetadataPropagated(bootstrap);
    expect((await topics('--describe', '--topic', 'led-by-us')).stdout).toMatch(/Leader: 1\b/);
  });
});
