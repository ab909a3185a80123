/** Goal: kafkajs and librdkafka work with their default settings, however a cluster of three brokers was started. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { metadataRequest, metadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import { startCluster } from '../../../../src/index.ts';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { createKafka, DEFAULT_FETCH_WAIT } from '../../../support/kafkajs.ts';
import { ottla } from '../../../support/ottla.ts';
import { freePort, isMissing, run } from '../../../support/processes.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { untilMetadataPropagated } from '../../../support/settled.ts';
import { until } from '../../../support/wait.ts';
import { newMachine } from '../../processes/cli/kafka/server-start/machine.ts';

type Machine = ReturnType<typeof newMachine>;
/** Starts a cluster, and returns the addresses of its brokers. The port after each of the three `ports` is free, too. */
type Start = (machine: Machine, ports: readonly number[]) => Promise<string>;

const CONSUMER_COUNT = IS_FULL_RUN ? 20 : 3;
const TIMEOUT_MS = 240_000;

const addressesOf = (ports: readonly number[]): string => ports.map((port) => `localhost:${port}`).join(',');
const ownLines = (port: number, id: number) => [
  `broker.id=${id}`,
  `listeners=PLAINTEXT://:${port}`,
  `log.dirs=logs-${id}`,
];

async function startFiles(machine: Machine, ports: readonly number[], linesOf: typeof ownLines): Promise<string> {
  for (const [id, port] of ports.entries()) machine.write(`${id}.properties`, ...linesOf(port, id));
  await Promise.all(ports.map((_, id) => machine.run(`kafka-server-start -daemon ${id}.properties`)));
  return addressesOf(ports);
}

/** Returns the line for the brokers' files. */
async function startZooKeeper(machine: Machine): Promise<string> {
  const port = await freePort();
  machine.write('zookeeper.properties', 'dataDir=zookeeper', `clientPort=${port}`);
  await machine.run('zookeeper-server-start -daemon zookeeper.properties');
  return `zookeeper.connect=localhost:${port}`;
}

const FROM_FILES: Record<string, Start> = {
  'KRaft files': (machine, ports) =>
    startFiles(machine, ports, (port, id) => [
      `node.id=${id}`,
      'process.roles=broker,controller',
      `listeners=PLAINTEXT://:${port},CONTROLLER://:${port + 1}`,
      'controller.listener.names=CONTROLLER',
      `controller.quorum.voters=${ports.map((each, voter) => `${voter}@localhost:${each + 1}`)}`,
      `log.dirs=logs-${id}`,
    ]),
  async 'ZooKeeper-era files'(machine, ports) {
    const connect = await startZooKeeper(machine);
    return startFiles(machine, ports, (port, id) => [...ownLines(port, id), connect]);
  },
  async 'one file with --override'(machine, ports) {
    machine.write('server.properties', await startZooKeeper(machine));
    const lines = ports.map((port, id) => ['kafka-server-start -daemon server.properties', ...ownLines(port, id)]);
    await Promise.all(lines.map((parts) => machine.run(parts.join(' --override '))));
    return addressesOf(ports);
  },
};

const STARTS: Record<string, Start> = {
  ...FROM_FILES,
  async 'ottla cluster up'(machine) {
    return JSON.parse((await machine.run('ottla cluster up -d --port 0 --json')).stdout).bootstrapServers;
  },
  async 'ottla start --brokers 3'(machine) {
    return JSON.parse((await machine.run('ottla start --brokers 3 --port 0 --json')).stdout).bootstrapServers;
  },
  async 'ottla compose up'(machine, ports) {
    const services = ports.map((port, id) => {
      const environment = {
        KAFKA_NODE_ID: id,
        KAFKA_PROCESS_ROLES: 'broker,controller',
        KAFKA_LISTENERS: `PLAINTEXT://:19092,CONTROLLER://:19093,HOST://:${port}`,
        KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://kafka${id}:19092,HOST://localhost:${port}`,
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,HOST:PLAINTEXT',
        KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
        KAFKA_CONTROLLER_QUORUM_VOTERS: ports.map((_, voter) => `${voter}@kafka${voter}:19093`).join(','),
        KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0,
      };
      return [`kafka${id}`, { image: 'apache/kafka', ports: [`${port}:${port}`], environment }];
    });
    machine.write('compose.yaml', JSON.stringify({ services: Object.fromEntries(services) }));
    await machine.run('ottla compose up -d');
    return addressesOf(ports);
  },
  async 'the library'() {
    const cluster = await startCluster({ brokers: 3 });
    onTestFinished(() => cluster.close());
    return cluster.bootstrapServers;
  },
};

async function brokersAccordingTo(address: string) {
  const connection = await connectTo(address);
  const { brokers } = await connection.send(metadataRequest, metadataResponse, 12, { topics: [] });
  connection.close();
  return brokers;
}

async function kcat(address: string, line: string, input = ''): Promise<string[]> {
  const { code, stdout, stderr } = await run('kcat', ['-q', '-b', address, ...line.split(' ')], { input });
  expect([code, stderr]).toEqual([0, '']);
  return stdout.trim().split('\n').sort();
}

/** Returns the values that a new group gets, and the errors with which its consumer crashes. */
async function consumeWithKafkajs(address: string, groupId: string, count: number): Promise<string[]> {
  // The default fetch wait only delays the end by five seconds.
  const consumer = createKafka(address).consumer({ groupId, ...(IS_FULL_RUN && DEFAULT_FETCH_WAIT) });
  const values: string[] = [];
  const crashes: string[] = [];
  consumer.on(consumer.events.CRASH, ({ payload }) => crashes.push(payload.error.message));
  try {
    await consumer.subscribe({ topic: 't', fromBeginning: true });
    await consumer.run({ eachMessage: async ({ message }) => void values.push(String(message.value)) });
    await until('kafkajs has all records', () => values.length >= count || crashes.length > 0);
    return [...values.sort(), ...crashes];
  } finally {
    await consumer.disconnect();
  }
}

async function expectClientsToWork(start: Start, machine: Machine): Promise<void> {
  const bootstrap = await start(machine, [await freePort(), await freePort(), await freePort()]);
  const addresses = bootstrap.split(',');
  const [first = '', second = '', third = ''] = addresses;
  for (const address of addresses) expect(await ottla('ready --wait 1m', { address })).toMatchObject({ code: 0 });
  const create = 'kafka-topics --create --topic t --partitions 3 --replication-factor 3 --config min.insync.replicas=3';
  expect(await ottla(create, { address: first })).toMatchObject({ code: 0 });
  await untilMetadataPropagated(bootstrap);
  const views = await Promise.all(addresses.map(brokersAccordingTo));
  expect(views).toEqual(Array(3).fill(views[0]));

  const producer = createKafka(first).producer();
  await producer.connect();
  await producer.send({ topic: 't', messages: [...'abc'].map((value, partition) => ({ value, partition })) });
  await producer.disconnect();
  await kcat(second, '-P -t t', 'd\n');
  const results = await Promise.all([
    kcat(third, '-G kcat -o beginning -c 4 t'),
    ...Array.from({ length: CONSUMER_COUNT }, (_, i) => consumeWithKafkajs(addresses[i % 3] ?? '', `g${i}`, 4)),
  ]);
  expect(results).toEqual(Array(CONSUMER_COUNT + 1).fill([...'abcd']));
}

describe.skipIf(isMissing('kcat'))('clients produce and consume', { timeout: TIMEOUT_MS }, () => {
  const variants = ['one file with --override', 'ottla cluster up'];
  const starts = Object.entries(STARTS).filter(([name]) => IS_FULL_RUN || !variants.includes(name));
  test.each(starts)('with %s', (_, start) => expectClientsToWork(start, newMachine()));

  if (IS_FULL_RUN)
    test.each(Object.entries(FROM_FILES))('with %s, where the host name does not resolve', (_, start) => {
      const machine = newMachine();
      // A label of over 63 characters fails without a DNS query.
      machine.write(
        'name.cjs',
        "require('os').hostname = () => 'x'.repeat(64);",
        "require('module').syncBuiltinESMExports();",
      );
      Object.assign(machine.env, { NODE_OPTIONS: `--require ${JSON.stringify(`${machine.cwd}/name.cjs`)}` });
      return expectClientsToWork(start, machine);
    });
});
