/** Goal: a test suite gets a real cluster, can break and repair it, and leaves nothing behind, however it ends. */

import { execFile } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { describeTopics } from '../../../../../src/client/admin/topics/describe-topics.ts';
import { KafkaClient } from '../../../../../src/client/index.ts';
import { identifyProcess } from '../../../../../src/common/base/system/processes/process-identity.ts';
import { ClusterError, type RunningCluster, startCluster } from '../../../../../src/index.ts';
import { createTempDir, freePort, removeTempDir } from '../../../../support/processes.ts';
import { untilMetadataPropagated } from '../../../../support/settled.ts';
import { IS_WINDOWS } from '../../../../support/system.ts';
import { LONG_TIMEOUT, until } from '../../../../support/wait.ts';

/** Leader and replicas of a topic's first partition, as reported by the brokers. */
async function partitionOf(cluster: RunningCluster, topic: string) {
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', cluster.bootstrapServers]]));
  try {
    const description = (await describeTopics(client, [topic])).get(topic);
    if (description === undefined || description instanceof Error) throw description ?? new Error('no answer');
    const [first] = description.partitions;
    return {
      leader: first?.leader?.id,
      replicas: first?.replicas.map(({ id }) => id).sort(),
      isr: first?.isr.map(({ id }) => id).sort(),
    };
  } finally {
    client.close();
  }
}

describe('a cluster of two brokers and a controller', () => {
  let cluster: RunningCluster;
  beforeAll(async () => {
    cluster = await startCluster({
      port: await freePort(),
      brokers: 2,
      controllers: 1,
      topics: [
        'orders',
        { name: 'audit', partitions: 1, replicationFactor: 1, configs: { 'cleanup.policy': 'compact' } },
      ],
    });
  });
  afterAll(() => cluster.close());

  // A broker that is behind could still show the replicas that were in sync before a fault.
  async function untilInSync(): Promise<void> {
    await until('both are in sync', async () => {
      await untilMetadataPropagated(cluster.bootstrapServers);
      return (await partitionOf(cluster, 'orders')).isr?.length === 2;
    });
    await untilMetadataPropagated(cluster.bootstrapServers);
  }

  test('lists its nodes, and has the requested topics', async () => {
    expect(cluster.nodes.map(({ id, roles, state }) => ({ id, roles, state }))).toEqual([
      { id: 1, roles: ['broker'], state: 'running' },
      { id: 2, roles: ['broker'], state: 'running' },
      { id: 3, roles: ['controller'], state: 'running' },
    ]);
    expect(cluster.bootstrapServers.split(',')).toHaveLength(2);
    expect(await (await fetch(`${cluster.url}/subjects`)).json()).toEqual([]);
    expect(await partitionOf(cluster, 'orders')).toMatchObject({ replicas: [1, 2] });
    expect((await partitionOf(cluster, 'audit')).replicas).toHaveLength(1);
  });

  test('the other broker leads when one is killed, and the killed one is back in sync after a start', async () => {
    const { leader = 0 } = await partitionOf(cluster, 'orders');
    await cluster.kill(leader);
    expect(cluster.nodes.find(({ id }) => id === leader)).toMatchObject({ state: 'stopped', pid: undefined });
    await until('the other one leads', async () => (await partitionOf(cluster, 'orders')).leader === 3 - leader);
    await cluster.start(leader);
    await untilInSync();
  });

  test('a restarted broker is a new process and is back in sync', async () => {
    const before = cluster.nodes[0]?.pid;
    await cluster.restart(1);
    expect(cluster.nodes[0]).toMatchObject({ state: 'running' });
    expect(cluster.nodes[0]?.pid).not.toBe(before);
    await untilInSync();
  });

  test.skipIf(IS_WINDOWS)('a paused node is reported as paused', async () => {
    await cluster.pause(2);
    expect(cluster.nodes[1]?.state).toBe('paused');
    // The calls for tests use the other broker.
    await cluster.produce('orders', ['while paused']);
    expect((await cluster.records('orders')).at(-1)?.value).toBe('while paused');
    await cluster.resume(2);
    expect(cluster.nodes[1]?.state).toBe('running');
  });

  test('an unknown node id is rejected', async () => {
    await expect(cluster.kill(9)).rejects.toThrow(new ClusterError('there is no node 9; the cluster has 1, 2, 3'));
  });

  test('groups of a network cut are given as one list', async () => {
    await expect(Reflect.apply(cluster.partition, cluster, [[1], [2, 3]])).rejects.toThrow(
      'partition takes groups of nodes, such as [[1], [2, 3]]; received [1]',
    );
  });

  test('a network cut lasts until it is healed', async () => {
    // A paused broker leaves the ISR, and comes back after a moment.
    await untilInSync();
    await cluster.partition([[1], [2, 3]]);
    await until('node 1 is out', async () => (await partitionOf(cluster, 'orders')).isr?.join() === '2');
    await cluster.heal();
    await until('node 1 is back', async () => (await partitionOf(cluster, 'orders')).isr?.length === 2);
  });

  test('a closed cluster leaves nothing behind, and closing it twice is harmless', async () => {
    const { dataDir, nodes } = cluster;
    await Promise.all([cluster.close(), cluster.close()]);
    expect(existsSync(dataDir)).toBe(false);
    expect(nodes.map(({ pid }) => identifyProcess(pid ?? -1))).toEqual([undefined, undefined, undefined]);
  });
});

test('a cluster with its own directory is found there again, and another number of brokers is rejected', async () => {
  const directory = createTempDir();
  const first = await startCluster({ port: await freePort(), brokers: 1, dataDir: directory, topics: ['kept'] });
  await first.close();
  await expect(startCluster({ brokers: 2, dataDir: directory })).rejects.toThrow('has brokers 1, asked for 2');
  const second = await startCluster({ brokers: 1, dataDir: directory, topics: ['kept'] });
  try {
    expect(second.clusterId).toBe(first.clusterId);
    expect((await partitionOf(second, 'kept')).leader).toBe(1);
  } finally {
    await second.close();
    removeTempDir(directory);
  }
});

test('a second start in the same directory is rejected, and the first cluster keeps running', async () => {
  const directory = createTempDir();
  const starts = [0, 1].map(() => startCluster({ brokers: 1, dataDir: directory, ephemeral: true }));
  const [first, second] = await Promise.allSettled(starts);
  if (first?.status !== 'fulfilled') throw first?.reason;
  await using cluster = first.value;
  expect(second).toMatchObject({ reason: new ClusterError(`the cluster in ${directory} is running already`) });
  await cluster.produce('orders', ['a']);
  expect(await cluster.waitForRecords('orders', 1, LONG_TIMEOUT)).toMatchObject([{ value: 'a' }]);
});

test('a record that is written while a dead follower is still in sync is stored once', async () => {
  // The write waits for the follower, and so outlasts a request's time limit.
  const config = { 'broker.session.timeout.ms': 4000 };
  await using cluster = await startCluster({
    port: await freePort(),
    brokers: 3,
    controllers: 1,
    config,
    topics: ['orders'],
  });
  const { leader, isr = [] } = await partitionOf(cluster, 'orders');
  await cluster.kill(isr.find((id) => id !== leader) ?? 0);
  await cluster.produce('orders', ['once']);
  expect((await cluster.records('orders')).map(({ value }) => value)).toEqual(['once']);
});

test('errors name the wrong option', async () => {
  await expect(startCluster({ brokers: 0 })).rejects.toThrow('brokers must be a whole number, 1 or more, received 0');
  await expect(startCluster({ brokers: 1, replicationFactor: 3 })).rejects.toThrow('replicationFactor must be');
});

test('an unknown option or property gets a warning, and the cluster starts', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const options: object = { brokers: 1, controlers: 1, config: { 'zookeeper.connect': 'x:1' } };
  const started = await startCluster(options);
  onTestFinished(() => started.close());
  expect(started.nodes).toMatchObject([{ state: 'running' }]);
  expect(warn.mock.calls.map(([text]) => text)).toEqual([
    'ignored: startCluster takes no option "controlers"; did you mean controllers?',
    `ignored: Kafka's brokers have no property "zookeeper.connect"`,
  ]);
});

test('a topic that cannot be created makes the start fail, and no node is left', async () => {
  const directory = createTempDir();
  const topics = [{ name: 'wide', replicationFactor: 2 }];
  await expect(startCluster({ brokers: 1, dataDir: directory, ephemeral: true, topics })).rejects.toThrow(
    /topic wide cannot be created: .*replication factor/,
  );
  expect(existsSync(directory)).toBe(false);
});

test('when a test process is killed, its nodes end too', async () => {
  const directory = createTempDir();
  const script = join(directory, 'suite.mjs');
  const library = join(import.meta.dirname, '../../../../../dist/index.js');
  const dataDir = join(directory, 'cluster');
  writeFileSync(
    script,
    `import { startCluster } from ${JSON.stringify(pathToFileURL(library))};
     const cluster = await startCluster({ brokers: 1, dataDir: ${JSON.stringify(dataDir)} });
     process.stdout.write(String(cluster.nodes[0].pid));
     setInterval(() => {}, 1000);`,
  );
  const suite = execFile(process.execPath, [script]);
  let pid = '';
  suite.stdout?.on('data', (text: string) => {
    pid += text;
  });
  await until('the cluster runs', async () => pid !== '');
  expect(identifyProcess(Number(pid))).toBeDefined();
  suite.kill('SIGKILL');
  await until('the node ended', async () => identifyProcess(Number(pid)) === undefined);
  removeTempDir(directory);
});
