/** A cluster of three in this process, in which the items of cases are set up, and from which kafkajs reads their state. */
import { join } from 'node:path';
import kafkajs, { type Admin, type Kafka } from 'kafkajs';
import { expect, onTestFinished } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../src/client/admin/groups/group-offsets.ts';
import { KafkaClient } from '../../../src/client/index.ts';
import { unwrapResults } from '../../../src/client/results.ts';
import { type Connector, tcpConnector } from '../../../src/common/network/connector.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../src/common/protocol/messages/10-find-coordinator.ts';
import type { BrokerServer } from '../../../src/server/broker/broker-server.ts';
import { clusters, settle, type TestNode } from '../../server/broker/cluster-harness.ts';
import { type FailingDisk, failingDisk } from '../../support/failing-disk.ts';
import { joinAlone } from '../../support/joined-group.ts';
import { createKafka } from '../../support/kafkajs.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { connectTo, produceBatch } from '../../support/raw-client.ts';
import { LONG_TIMEOUT, until } from '../../support/wait.ts';
import {
  type Case,
  CONSUMED_TOPIC,
  FIRST_MS,
  type Item,
  isOfGroups,
  PARTITIONS,
  RECORDS,
  RETENTION_MS,
} from './cases.ts';
import type { State } from './model.ts';

const LAG_MS = 20;

/** Delays all that a node gets from its peers, so that it learns each change after the others. */
const lateConnector: Connector = (host, port) => {
  const socket = tcpConnector(host, port);
  const emit = socket.emit.bind(socket);
  socket.emit = (name: string, ...values: unknown[]) =>
    name === 'data' ? Boolean(setTimeout(emit, LAG_MS, name, ...values)) : emit(name, ...values);
  return socket;
};

export class TestCluster {
  readonly nodes = new Map<number, BrokerServer>();
  readonly disk: FailingDisk;
  readonly #start: (id: number) => Promise<BrokerServer>;

  constructor(start: (id: number) => Promise<BrokerServer>, disk: FailingDisk) {
    this.#start = start;
    this.disk = disk;
  }

  /** Node 1 never stops. */
  get address(): string {
    return this.nodes.get(1)?.bootstrapServers ?? '';
  }

  /** Stops nodes without a controlled shutdown. */
  async kill(...ids: number[]): Promise<void> {
    await Promise.all(ids.map((id) => this.nodes.get(id)?.close()));
    for (const id of ids) this.nodes.delete(id);
  }

  /** Node 3 notices its full disk only when it writes, and replicas are placed at random. No record is stored. */
  async produceToFullDisk(topic: string): Promise<void> {
    const connection = await connectTo(this.nodes.get(3)?.bootstrapServers ?? '');
    for (let partition = 0; partition < PARTITIONS; partition++)
      await expect(produceBatch(connection, topic, partition, ['rejected'])).rejects.toThrow('produce failed');
    connection.close();
  }

  /** Ends all faults, and waits until every replica is in sync. */
  async heal(): Promise<void> {
    this.disk.repair();
    const stopped = [1, 2, 3].filter((id) => !this.nodes.has(id));
    await Promise.all(stopped.map(async (id) => this.nodes.set(id, await this.#start(id))));
    await until('all replicas are in sync', () =>
      [...this.nodes.values()].every(({ view: { metadata } }) =>
        [...metadata.topics()].every(({ partitions }) =>
          partitions.every(({ leader, isr, replicas }) => leader >= 0 && isr.length === replicas.length),
        ),
      ),
    );
    await settle(this.nodes.values());
  }

  #kafka(): Kafka {
    return createKafka(this.address, { retry: { initialRetryTime: 20, retries: 12 } });
  }

  async setUp(cases: readonly Case[]): Promise<void> {
    const existing = (areGroups: boolean): Item[] =>
      cases.flatMap(({ change, items }) => items.filter(({ exists }) => exists && isOfGroups(change) === areGroups));
    const topics = [{ name: CONSUMED_TOPIC, replicas: 3, cleanupPolicy: 'delete' }, ...existing(false)];
    const admin = this.#kafka().admin();
    // The model counts on the exact records, so a retry must not write any twice.
    const producer = this.#kafka().producer({ allowAutoTopicCreation: false, idempotent: true });
    await admin.createTopics({
      waitForLeaders: false,
      timeout: LONG_TIMEOUT.timeoutMs,
      topics: topics.map(({ name: topic, replicas: replicationFactor, cleanupPolicy }) => ({
        ...{ topic, numPartitions: PARTITIONS, replicationFactor },
        configEntries: [
          { name: 'retention.ms', value: String(RETENTION_MS) },
          { name: 'cleanup.policy', value: cleanupPolicy },
        ],
      })),
    });
    await until('a node knows the topics', () =>
      [...this.nodes.values()].some(({ view }) => view.metadata.topic(CONSUMED_TOPIC)),
    );
    await this.heal();
    const messages = Array.from({ length: PARTITIONS * RECORDS }, (_, i) => ({
      ...{ key: String(i), value: 'v', partition: Math.floor(i / RECORDS) },
      timestamp: String(FIRST_MS + 1000 * ((i % RECORDS) + 1)),
    }));
    await producer.connect();
    await producer.sendBatch({ topicMessages: topics.map(({ name: topic }) => ({ topic, messages })) });
    await Promise.all([admin.disconnect(), producer.disconnect()]);
    const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', this.address]]));
    const commit = async ({ name, offsets, hasMember }: Item): Promise<void> => {
      const set = offsets.flatMap((offset, partition) =>
        offset === undefined ? [] : { topic: CONSUMED_TOPIC, partition, offset },
      );
      unwrapResults(await alterConsumerGroupOffsets(client, name, set, LONG_TIMEOUT));
      if (hasMember) await this.#join(name);
    };
    await Promise.all(existing(true).map(commit)).finally(() => client.close());
    await settle(this.nodes.values());
  }

  async #join(groupId: string): Promise<void> {
    const any = await connectTo(this.address);
    const { nodeId } = await any.send(findCoordinatorRequest, findCoordinatorResponse, 2, { key: groupId });
    const coordinator = await connectTo(this.nodes.get(nodeId)?.bootstrapServers ?? '');
    await joinAlone(coordinator, { groupId, protocolType: 'consumer' });
    for (const connection of [any, coordinator]) connection.close();
  }

  /** The state of each item, as kafkajs sees it. */
  async read(cases: readonly Case[]): Promise<Map<string, State>> {
    const admin = this.#kafka().admin();
    try {
      const topics = await admin.listTopics();
      const groups = (await admin.listGroups()).groups.map(({ groupId }) => groupId);
      const states = new Map<string, State>();
      for (const { change, items } of cases) {
        const [existing, stateOf] = isOfGroups(change) ? [groups, groupState] : [topics, topicState];
        for (const { name } of items)
          states.set(name, existing.includes(name) ? await stateOf(admin, name) : { exists: 0 });
      }
      return states;
    } finally {
      await admin.disconnect();
    }
  }
}

async function topicState(admin: Admin, name: string): Promise<State> {
  const logs = await admin.fetchTopicOffsets(name);
  // Node does not find this named export, and `npm run mutate` loads the file without vitest's help.
  const resources = [{ type: kafkajs.ConfigResourceTypes.TOPIC, name, configNames: ['retention.ms'] }];
  const [described] = (await admin.describeConfigs({ resources, includeSynonyms: false })).resources;
  const records = logs.reduce((sum, { low, high }) => sum + Number(high) - Number(low), 0);
  const [metadata] = (await admin.fetchTopicMetadata({ topics: [name] })).topics;
  const replicas = metadata?.partitions.map((partition) => partition.replicas.length) ?? [];
  return {
    ...{ exists: 1, partitions: logs.length, minReplicas: Math.min(...replicas), maxReplicas: Math.max(...replicas) },
    ...{ retentionMs: Number(described?.configEntries[0]?.configValue), records },
  };
}

async function groupState(admin: Admin, groupId: string): Promise<State> {
  const offsets = (await admin.fetchOffsets({ groupId })).flatMap(({ partitions }) => partitions);
  return {
    exists: 1,
    ...Object.fromEntries(offsets.map(({ partition, offset }) => [`offset ${partition}`, Number(offset)])),
  };
}

/** Call it at the top of a test file. Node 3 learns late, and has a disk that can fail. */
export function testClusters(): () => Promise<TestCluster> {
  const { plan } = clusters();
  return async () => {
    const directory = createTempDir();
    onTestFinished(() => removeTempDir(directory));
    const disk = failingDisk(join(directory, 'data'));
    const properties = {
      'controlled.shutdown.enable': 'false',
      'group.initial.rebalance.delay.ms': '0',
      'offsets.topic.num.partitions': '3',
      'broker.session.timeout.ms': '3000',
      'controller.quorum.fetch.timeout.ms': '1500',
    };
    const nodes: TestNode[] = [1, 2, 3].map((id) => ({
      ...{ id, roles: 'broker,controller', properties },
      ...(id === 3 && {
        properties: {
          ...properties,
          'log.dirs': join(directory, 'data'),
          'metadata.log.dir': join(directory, 'metadata'),
        },
        environment: { fileSystem: disk.fileSystem, connector: lateConnector },
      }),
    }));
    const cluster = new TestCluster((await plan(nodes)).start, disk);
    await cluster.heal();
    return cluster;
  };
}
