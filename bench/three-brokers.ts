/** Starts three combined nodes (broker and controller) of ottla or of Apache Kafka. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { randomUuid, systemRandom } from '../src/common/base/random.ts';
import { metadataRequest, metadataResponse } from '../src/common/protocol/messages/03-metadata.ts';
import { createTopicsRequest, createTopicsResponse } from '../src/common/protocol/messages/19-create-topics.ts';
import {
  describeLogDirsRequest,
  describeLogDirsResponse,
} from '../src/common/protocol/messages/35-describe-log-dirs.ts';
import { TestCluster } from '../test/support/clusters.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  removeTempDir,
  run,
} from '../test/support/processes.ts';
import { connectTo, type KafkaConnection } from '../test/support/raw-client.ts';
import { until } from '../test/support/wait.ts';
import type { System } from './support.ts';

export interface ThreeBrokers {
  /** The time from the start command until all three brokers are unfenced, in ms. */
  readonly startMs: number;
  /** The `host:port` and process id of the nodes 1, 2 and 3. */
  readonly nodes: readonly { readonly address: string; readonly pid: number }[];
  stop(): Promise<void>;
}

async function seesThreeBrokers(address: string): Promise<boolean> {
  try {
    const connection = await connectTo(address);
    const answer = connection.send(metadataRequest, metadataResponse, 9, { topics: [] });
    const response = await Promise.race([answer, connection.closed]);
    connection.close();
    return response?.brokers.length === 3;
  } catch {
    return false;
  }
}

/** Kafka's default timeouts. `ottla cluster` would set shorter ones. */
const KAFKA_TIMES = [
  'broker.session.timeout.ms=9000',
  'broker.heartbeat.interval.ms=2000',
  'controller.quorum.fetch.timeout.ms=2000',
  'controller.quorum.election.timeout.ms=1000',
  'controller.quorum.election.backoff.max.ms=1000',
];

async function startOttla(properties: readonly string[]): Promise<ThreeBrokers> {
  const started = performance.now();
  const overrides = properties.flatMap((override) => ['--override', override]);
  const cluster = await TestCluster.start(['--brokers', '3', ...overrides]);
  const startMs = performance.now() - started;
  const nodes = cluster.started.nodes.map(({ host, port, pid }) => ({ address: `${host}:${port}`, pid }));
  return { startMs, nodes, stop: () => cluster.purge() };
}

/**
 * Starts three combined nodes of Apache Kafka. Their directories are formatted as one dynamic quorum before the time
 * measurement begins.
 */
async function startApacheKafka(properties: readonly string[]): Promise<ThreeBrokers> {
  const baseDirectory = createTempDir();
  const clusterId = randomUuid(systemRandom);
  const ids = [1, 2, 3];
  const ports = new Map<number, number>();
  for (const id of ids) ports.set(id, await freePort());
  const port = (id: number) => ports.get(id) ?? 0;
  const voters = ids.map((id) => `${id}@localhost:${port(id) + 1}:${randomUuid(systemRandom)}`).join(',');
  const propertiesOf = (id: number) => [
    `node.id=${id}`,
    'process.roles=broker,controller',
    `controller.quorum.bootstrap.servers=${ids.map((other) => `localhost:${port(other) + 1}`).join(',')}`,
    'offsets.topic.replication.factor=3',
    'default.replication.factor=3',
    ...properties,
  ];
  for (const id of ids) {
    const directory = join(baseDirectory, `n${id}`);
    mkdirSync(directory);
    const listeners = `PLAINTEXT://localhost:${port(id)},CONTROLLER://localhost:${port(id) + 1}`;
    const all = [
      ...propertiesOf(id),
      `listeners=${listeners}`,
      'controller.listener.names=CONTROLLER',
      'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
      `log.dirs=${join(directory, 'data')}`,
    ];
    writeFileSync(join(directory, 'format.properties'), all.join('\n'));
    const format = [
      'format',
      '-t',
      clusterId,
      '-c',
      join(directory, 'format.properties'),
      '--initial-controllers',
      voters,
    ];
    const { code, stderr } = await run(apacheKafka, ['kafka-storage', ...format]);
    if (code !== 0) throw new Error(`kafka-storage format failed: ${stderr}`);
  }
  const started = performance.now();
  const processes = ids.map((id) => {
    const args = ['broker', join(baseDirectory, `n${id}`), String(port(id)), ...propertiesOf(id)];
    return new BackgroundProcess(apacheKafka, args, { env: { HEAP: '-Xmx1g -Xms256m' } });
  });
  const nodes = ids.map((id, i) => ({ address: `localhost:${port(id)}`, pid: processes[i]?.child.pid ?? 0 }));
  await until(
    'three Apache Kafka brokers are unfenced',
    async () => (await Promise.all(nodes.map(({ address }) => seesThreeBrokers(address)))).every(Boolean),
    120_000,
  );
  return {
    startMs: performance.now() - started,
    nodes,
    stop: async () => {
      await Promise.all(processes.map((process) => process.stop('SIGKILL')));
      removeTempDir(baseDirectory);
    },
  };
}

/** Whether ottla runs with Kafka's timeouts, or with its own defaults. */
export type Timeouts = 'kafka' | 'own';

export function startThreeBrokers(
  system: System,
  properties: readonly string[] = [],
  timeouts: Timeouts = 'kafka',
): Promise<ThreeBrokers> {
  if (system === 'kafka') return startApacheKafka(properties);
  return startOttla(timeouts === 'kafka' ? [...KAFKA_TIMES, ...properties] : properties);
}

export async function createTopic(connection: KafkaConnection, name: string, partitions: number): Promise<void> {
  const topics = [{ name, numPartitions: partitions, replicationFactor: 3 }];
  const response = await connection.send(createTopicsRequest, createTopicsResponse, 5, { topics, timeoutMs: 60_000 });
  if (response.topics[0]?.errorCode !== 0)
    throw new Error(`creating ${name} failed: ${response.topics[0]?.errorMessage}`);
}

export async function leadersOf(connection: KafkaConnection, topic: string): Promise<Map<number, number>> {
  const response = await connection.send(metadataRequest, metadataResponse, 9, {
    topics: [{ name: topic }],
    allowAutoTopicCreation: false,
  });
  const partitions = response.topics[0]?.partitions ?? [];
  return new Map(partitions.map(({ partitionIndex, leaderId }) => [partitionIndex, leaderId]));
}

/** Waits until each broker has the logs of a topic. Both systems answer CreateTopics before that. */
export async function untilLogsExist({ nodes }: ThreeBrokers, topic: string, count: number): Promise<void> {
  const topics = [{ topic, partitions: Array.from({ length: count }, (_, partition) => partition) }];
  for (const { address } of nodes) {
    const connection = await connectTo(address);
    const hasAll = async (): Promise<boolean> => {
      const { results } = await connection.send(describeLogDirsRequest, describeLogDirsResponse, 4, { topics });
      if (results[0]?.topics.find(({ name }) => name === topic)?.partitions.length === count) return true;
      // Frequent requests would slow the creation down.
      await sleep(100);
      return false;
    };
    await until(`${address} has the logs of ${topic}`, hasAll, 300_000).finally(() => connection.close());
  }
}
