/** A program for the library of 0.1.0. Its argument is a free port. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { Kafka, logLevel } from 'kafkajs';
import {
  type Broker,
  ClusterError,
  type ClusterNode,
  type ClusterTopic,
  KafkaError,
  type Logger,
  type NodeRole,
  type NodeState,
  type RunningCluster,
  type StartBrokerOptions,
  type StartClusterOptions,
  startBroker,
  startCluster,
  type TopicDefinition,
} from 'ottla';

const port = Number(process.argv[2]);

/** Each topic with its number of partitions. */
async function topicsAt(bootstrapServers: string): Promise<string[]> {
  const admin = new Kafka({ brokers: bootstrapServers.split(','), logLevel: logLevel.NOTHING }).admin();
  await admin.connect();
  const { topics } = await admin.fetchTopicMetadata();
  await admin.disconnect();
  return topics.map(({ name, partitions }) => `${name}:${partitions.length}`).sort();
}

// A broker with every option, and with a property and an option that do not exist.
const logger: Logger = { info: () => {}, warn: () => {}, error: (message) => assert.fail(message) };
const orders: TopicDefinition = {
  name: 'orders',
  partitions: 3,
  replicationFactor: 1,
  configs: { 'cleanup.policy': 'compact' },
};
const options: StartBrokerOptions = {
  port,
  host: '127.0.0.1',
  dataDir: 'data',
  ephemeral: true,
  clusterId: 'MkU3OEVBNTcwNTJENDM2Qg',
  config: { 'num.partitions': 2, 'auto.create.topics.enable': false, 'zookeeper.connect': 'x:1' },
  topics: [orders, 'audit', { name: 'usual', partitions: -1 }],
  logger,
  onFatal: (error) => assert.ifError(error),
};
const withMore = { ...options, description: 'of the application' };
const broker: Broker = await startBroker(withMore);
const { close, bootstrapServers, nodeId, clusterId, host, dataDir } = broker;
assert.deepEqual(
  [bootstrapServers, nodeId, clusterId, host, broker.port],
  [`127.0.0.1:${port}`, 1, options.clusterId, '127.0.0.1', port],
);
assert.deepEqual(await topicsAt(bootstrapServers), ['audit:2', 'orders:3', 'usual:2']);
await assert.rejects(
  startBroker({ port, host }),
  (error) => error instanceof KafkaError && error.errorName === 'NETWORK_EXCEPTION',
);
await close();
await broker.close();
assert.equal(existsSync(dataDir), false);

// A script that only starts a broker keeps serving.
const script = `import { startBroker } from 'ottla'; await startBroker({ port: ${port}, topics: ['a'] }); console.log('ready');`;
const server = spawn(process.execPath, ['--input-type=module', '-e', script], { stdio: ['ignore', 'pipe', 'inherit'] });
try {
  await once(server.stdout, 'data');
  assert.deepEqual(await topicsAt(`localhost:${port}`), ['a:1']);
} finally {
  server.kill();
}

// A cluster.
const topic: ClusterTopic = {
  name: 'orders',
  partitions: 2,
  replicationFactor: 1,
  configs: { 'retention.ms': '60000' },
};
const shape: StartClusterOptions = {
  brokers: 1,
  controllers: 1,
  replicationFactor: 1,
  port: 0,
  config: { 'zookeeper.connect': 'x:1' },
  topics: [topic],
  dataDir: 'cluster',
  ephemeral: true,
};
const cluster: RunningCluster = await startCluster(shape);
const states = (): NodeState[] => cluster.nodes.map(({ state }: ClusterNode) => state);
const roles: (readonly NodeRole[])[] = cluster.nodes.map((node) => node.roles);
assert.deepEqual(roles, [['broker'], ['controller']]);
assert.deepEqual(await topicsAt(cluster.bootstrapServers), ['orders:2']);
assert.equal(cluster.controllerBootstrapServers, `${cluster.nodes[1].host}:${cluster.nodes[1].controllerPort}`);
await cluster.partition([[1], [2]]);
await cluster.heal();
await cluster.pause(1);
assert.deepEqual(states(), ['paused', 'running']);
await cluster.resume(1);
await cluster.stop(1);
await cluster.start(1);
await cluster.kill(1);
assert.deepEqual(states(), ['stopped', 'running']);
await assert.rejects(cluster.restart(7), ClusterError);
await cluster.close();
assert.equal(existsSync(cluster.dataDir), false);
console.log('done');
