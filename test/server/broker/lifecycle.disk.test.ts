/** Goal: a restarted broker has all its data again, and a broker that cannot start says why in plain words. */

import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { KafkaError } from '../../../src/common/base/kafka-error.ts';
import { offsetCommitRequest, offsetCommitResponse } from '../../../src/common/protocol/messages/08-offset-commit.ts';
import { offsetFetchRequest, offsetFetchResponse } from '../../../src/common/protocol/messages/09-offset-fetch.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../src/common/protocol/messages/10-find-coordinator.ts';
import {
  describeConfigsRequest,
  describeConfigsResponse,
} from '../../../src/common/protocol/messages/32-describe-configs.ts';
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from '../../../src/common/protocol/messages/44-incremental-alter-configs.ts';
import { heartbeat } from '../../../src/server/broker/peers/controller-calls.ts';
import { PartitionLog } from '../../../src/server/log/partition-log.ts';
import { type KafkaConnection, produceBatch, readAll } from '../../support/raw-client.ts';
import { IS_WINDOWS } from '../../support/system.ts';
import { until } from '../../support/wait.ts';
import { clusters } from './cluster-harness.ts';
import { brokers } from './harness.ts';

const { start, connect } = brokers();
const directories: string[] = [];
afterAll(() => {
  for (const directory of directories.splice(0)) rmSync(directory, { recursive: true, force: true });
});

function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'ottla-test-'));
  directories.push(directory);
  return directory;
}

const TOPIC = 2;
const SET = 0;

async function commitOffset(connection: KafkaConnection, groupId: string, committedOffset: number): Promise<void> {
  for (let attempt = 0; ; attempt++) {
    await connection.send(findCoordinatorRequest, findCoordinatorResponse, 3, { key: groupId, keyType: 0 });
    const { topics } = await connection.send(offsetCommitRequest, offsetCommitResponse, 8, {
      groupId,
      generationIdOrMemberEpoch: -1,
      topics: [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset }] }],
    });
    const errorCode = topics[0]?.partitions[0]?.errorCode;
    if (errorCode === 0) return;
    if (attempt === 100) throw new Error(`the offset could not be committed: ${errorCode}`);
  }
}

async function committedOffset(connection: KafkaConnection, groupId: string): Promise<number | undefined> {
  const { topics } = await connection.send(offsetFetchRequest, offsetFetchResponse, 7, {
    groupId,
    topics: [{ name: 't', partitionIndexes: [0] }],
  });
  return topics[0]?.partitions[0]?.committedOffset;
}

describe('the clean shutdown file', () => {
  const { plan, closeAll } = clusters();

  /** A node that has run once, and is stopped. */
  async function stoppedNode(isKilled: boolean) {
    const properties = { 'controlled.shutdown.enable': 'false' };
    const planned = await plan([{ id: 1, roles: 'broker,controller', properties }]);
    await (await planned.start(1)).close();
    const path = join(planned.directory, '1', '.kafka_cleanshutdown');
    if (isKilled) rmSync(path);
    return { restart: () => planned.start(1), readFile: (): unknown => JSON.parse(readFileSync(path, 'utf8')) };
  }

  test('has only the broker epoch when a broker has started after a kill', async () => {
    const { restart, readFile } = await stoppedNode(true);
    const server = await restart();
    const brokerEpoch = server.view.metadata.brokers.get(1)?.epoch;
    await server.close();
    expect(readFile()).toEqual({ version: 0, brokerEpoch });
  });

  test.each([
    { what: 'unverified logs', after: 'a kill', isKilled: true },
    { what: 'only the new broker epoch', after: 'a clean stop', isKilled: false },
  ])('has $what when a broker stops before it starts its partitions after $after', async ({ isKilled }) => {
    const { restart, readFile } = await stoppedNode(isKilled);
    // A registered broker starts its partitions when the response to a heartbeat says that it has caught up.
    const dropped = vi.spyOn(heartbeat, 'local').mockImplementation(() => {});
    onTestFinished(() => dropped.mockRestore());
    const started = restart().catch((error: unknown) => error);
    const [, { brokerEpoch }] = await until('the broker is registered', () => dropped.mock.calls[0]);
    await closeAll();
    expect(await started).toMatchObject({ errorName: 'SHUTDOWN_IN_PROGRESS' });
    expect(readFile()).toEqual({ version: 0, brokerEpoch, ...(isKilled && { hasUnverifiedLogs: true }) });
  });
});

describe('a restart', () => {
  test('keeps records, topics, configs, offsets and the cluster id', async () => {
    const dataDir = newDirectory();
    const first = await start({ dataDir, topics: [{ name: 't', partitions: 2 }, 'other'] });
    const connection = await connect(first);
    await produceBatch(connection, 't', 0, ['a', 'b']);
    await produceBatch(connection, 't', 1, ['c']);
    await commitOffset(connection, 'group', 2);
    await connection.send(incrementalAlterConfigsRequest, incrementalAlterConfigsResponse, 1, {
      resources: [
        {
          resourceType: TOPIC,
          resourceName: 't',
          configs: [{ name: 'retention.ms', configOperation: SET, value: '123456789' }],
        },
      ],
    });
    await first.close();
    expect(existsSync(join(dataDir, '.kafka_cleanshutdown'))).toBe(true);
    expect(existsSync(join(dataDir, '.lock'))).toBe(false);

    const second = await start({ dataDir });
    expect(second.clusterId).toBe(first.clusterId);
    const again = await connect(second);
    expect(await readAll(again, 't', 0)).toEqual(['a', 'b']);
    expect(await readAll(again, 't', 1)).toEqual(['c']);
    expect(await produceBatch(again, 't', 0, ['d'])).toBe(2);
    expect(await committedOffset(again, 'group')).toBe(2);
    const { results } = await again.send(describeConfigsRequest, describeConfigsResponse, 4, {
      resources: [{ resourceType: TOPIC, resourceName: 't', configurationKeys: ['retention.ms'] }],
    });
    expect(results[0]?.configs[0]?.value).toBe('123456789');
  });

  // Found by the crash test: after one read error the groups were missing until the next election.
  test('reads the groups again after a read error of the disk', async () => {
    const dataDir = newDirectory();
    const config = { 'offsets.topic.num.partitions': 1 };
    const first = await start({ dataDir, topics: ['t'], config });
    await commitOffset(await connect(first), 'group', 7);
    await first.close();
    const read = vi.spyOn(PartitionLog.prototype, 'readSkippingCorruption').mockImplementationOnce(() => {
      throw new KafkaError('KAFKA_STORAGE_ERROR', 'EIO: i/o error, read');
    });
    const again = await connect(await start({ dataDir, config }));
    await until('the groups are there', async () => (await committedOffset(again, 'group')) === 7);
    expect(read.mock.results[0]?.type).toBe('throw');
    read.mockRestore();
  });

  test('a directory is formatted as Kafka formats it', async () => {
    const dataDir = newDirectory();
    const broker = await start({ dataDir, clusterId: 'my-own-cluster' });
    const lines = readFileSync(join(dataDir, 'meta.properties'), 'utf8').split('\n');
    expect(lines[0]).toBe('#');
    expect(lines[1]).toMatch(/^#\w{3} \w{3} \d\d \d\d:\d\d:\d\d UTC \d{4}$/);
    expect(lines.slice(2)).toEqual([
      'cluster.id=my-own-cluster',
      expect.stringMatching(/^directory\.id=[\w-]{22}$/),
      'node.id=1',
      'version=1',
      '',
    ]);
    expect(readdirSync(join(dataDir, '__cluster_metadata-0'))).toContain('00000000000000000000-0000000000.checkpoint');
    await broker.close();
  });
});

describe('a broker does not start', () => {
  const rejected = async (options: Parameters<typeof start>[0], message: RegExp, errorName: string) => {
    await expect(start(options)).rejects.toThrow(message);
    await expect(start(options)).rejects.toMatchObject({ errorName });
  };

  test('on a directory that another broker uses', async () => {
    const dataDir = newDirectory();
    await start({ dataDir });
    await rejected({ dataDir }, /in use|is using this directory/, 'KAFKA_STORAGE_ERROR');
  });

  test('on a port that is in use; its directory can be used again afterwards', async () => {
    const { port } = await start();
    const dataDir = newDirectory();
    await rejected(
      { dataDir, port },
      new RegExp(`cannot listen on localhost:${port}: the port is in use`),
      'NETWORK_EXCEPTION',
    );
    await start({ dataDir });
  });

  test('on the directory of another node or cluster', async () => {
    const dataDir = newDirectory();
    await (await start({ dataDir, clusterId: 'mine' })).close();
    await rejected({ dataDir, config: { 'node.id': 5 } }, /belongs to node 1, but node.id is 5/, 'INVALID_CONFIG');
    await rejected(
      { dataDir, clusterId: 'yours' },
      /(\S+) belongs to cluster mine.* delete .*\1, which deletes all data/,
      'INVALID_CONFIG',
    );
  });

  test('with the directories of two clusters, it names the second one for deletion', async () => {
    const parent = newDirectory();
    for (const clusterId of ['mine', 'yours'])
      await (await start({ dataDir: join(parent, clusterId), clusterId })).close();
    rmSync(join(parent, 'yours/__cluster_metadata-0'), { recursive: true });
    const config = { 'log.dirs': `${join(parent, 'mine')},${join(parent, 'yours')}` };
    await expect(start({ config })).rejects.toThrow(`or delete ${join(parent, 'yours')}, which deletes all data there`);
  });

  test.each([
    ['garbage', 'hello', /version must be 1, received none/],
    ['no cluster id', 'version=1\nnode.id=1\ndirectory.id=nKK84nrPS5uyX13XK4QTZg\n', /it has no cluster.id/],
    [
      'a bad directory id',
      'version=1\ncluster.id=c\nnode.id=1\ndirectory.id=x\n',
      /directory.id must be a UUID, received "x"/,
    ],
  ])('on a meta.properties with %s', async (_what, content, message) => {
    const dataDir = newDirectory();
    writeFileSync(join(dataDir, 'meta.properties'), content);
    await rejected({ dataDir }, message, 'INVALID_CONFIG');
  });

  test('on a path that is not writable or not a directory', async () => {
    const file = join(newDirectory(), 'file');
    writeFileSync(file, '');
    await rejected({ dataDir: file }, /is not a directory/, 'KAFKA_STORAGE_ERROR');
    if (IS_WINDOWS || process.getuid?.() === 0) return;
    const readOnly = join(newDirectory(), 'read-only');
    mkdirSync(readOnly);
    chmodSync(readOnly, 0o500);
    await rejected({ dataDir: readOnly }, /is not writable/, 'KAFKA_STORAGE_ERROR');
  });

  test.each([
    [{ 'num.partitions': 'many' }, /num.partitions/],
    [{ listeners: 'nonsense' }, /nonsense is not of the form NAME:\/\/host:port/],
    [{ listeners: 'SSL://:0' }, /listener SSL: TLS needs a key store/],
    [{ 'log.retention.ms': 0 }, /log.retention.ms must be unlimited \(-1\) or, greater than or equal to 1/],
    [{ 'node.id': 1, 'broker.id': 2 }, /`node.id` and `broker.id` must be set to the same value/],
    [{ 'process.roles': 'broker' }, /controller.quorum.bootstrap.servers .* must name the controllers/],
    [{ 'advertised.listeners': 'PLAINTEXT://0.0.0.0:1' }, /cannot use the nonroutable meta-address 0.0.0.0/],
    [{ 'advertised.listeners': 'OTHER://x:1' }, /listeners has no listener OTHER/],
  ])('with %j', async (config, message) => {
    await rejected({ config }, message, 'INVALID_CONFIG');
  });

  test('when a topic that it must create has an invalid name', async () => {
    await rejected({ topics: ['a b'] }, /topic a b cannot be created/, 'INVALID_TOPIC_EXCEPTION');
  });
});

test('an ephemeral broker leaves nothing behind', async () => {
  const broker = await start();
  expect(existsSync(broker.dataDir)).toBe(true);
  await broker.close();
  await broker.close();
  expect(existsSync(broker.dataDir)).toBe(false);
});
