/** Goal: replicas move between the data dirs of a running broker, and the configs about data dirs do what they say. */

import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { tool as reassignPartitions } from '../../../src/cli/kafka/reassign-partitions/command.ts';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import {
  describeLogDirsRequest,
  describeLogDirsResponse,
} from '../../../src/common/protocol/messages/35-describe-log-dirs.ts';
import type { BrokerServer } from '../../../src/server/broker/broker-server.ts';
import { findMetadataLogDir } from '../../../src/server/broker/storage/data-dir.ts';
import { failingDisk } from '../../support/failing-disk.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { type KafkaConnection, produceBatch, readAll } from '../../support/raw-client.ts';
import { sendRawRequest } from '../../support/side-by-side.ts';
import { runCaptured } from '../../support/tool-io.ts';
import { until } from '../../support/wait.ts';
import { contentsOf } from '../log/harness.ts';
import { clusters, type TestNode } from './cluster-harness.ts';

const { plan, connect } = clusters();
const root = createTempDir();
afterAll(() => removeTempDir(root));

const RATE = 'replica.alter.log.dirs.io.max.bytes.per.second';
const RECORDS = ['a', 'b'].map((letter) => letter.repeat(1000));
let nodeCount = 0;

function newDirs(): [string, string, string] {
  const directory = join(root, String(nodeCount++));
  return [join(directory, 'a'), join(directory, 'b'), join(directory, 'c')];
}

function lone(properties: Record<string, string>): TestNode {
  return { id: 1, roles: 'broker,controller', properties: { 'broker.session.timeout.ms': '30000', ...properties } };
}

const createTopic = (broker: BrokerServer, name: string, numPartitions = 1) =>
  sendRawRequest(broker.bootstrapServers, [
    19,
    7,
    { topics: [{ name, numPartitions, replicationFactor: 1 }], timeoutMs: 30_000 },
  ]);

async function expectMove(broker: BrokerServer, path: string, errorCode = 0): Promise<void> {
  const dirs = [{ path, topics: [{ name: 't', partitions: [0] }] }];
  expect(await sendRawRequest(broker.bootstrapServers, [34, 2, { dirs }])).toMatchObject({
    results: [{ partitions: [{ errorCode }] }],
  });
}

async function setConfig(broker: BrokerServer, name: string, value: string): Promise<void> {
  const resources = [{ resourceType: 4, resourceName: '1', configs: [{ name, value }] }];
  await sendRawRequest(broker.bootstrapServers, [44, 1, { resources }]);
  await until(`${name} is set`, () => broker.config.allProperties().get(name) === value);
}

const untilAssigned = ({ internals: { loader, logManager } }: BrokerServer, path: string) =>
  until(`t-0 is in ${path}, and the controller knows`, () => {
    const assigned = loader.image.topic('t')?.partitions[0]?.directories[0];
    return logManager.directoryOf('t', 0) === path && assigned === logManager.directoryIds.get(path);
  });

/** Writes records until t-0 is in `target`, and one more. */
async function produceUntilMoved(connection: KafkaConnection, target: string, written: string[]): Promise<void> {
  await until('the move has ended', async () => {
    const hasMoved = existsSync(join(target, 't-0'));
    written.push(String(written.length));
    await produceBatch(connection, 't', 0, written.slice(-1));
    return hasMoved;
  });
}

const hasFuture = (dir: string): boolean => readdirSync(dir).some((name) => name.endsWith('-future'));

/** A broker with three data dirs, whose partition t-0 is slowly moving from the second to the third. */
async function moving(failing: 'source' | 'target' = 'target') {
  const dirs = newDirs();
  const [, source, target] = dirs;
  const disk = failingDisk({ source, target }[failing]);
  const { start } = await plan([
    { ...lone({ 'log.dirs': dirs.join(',') }), environment: { fileSystem: disk.fileSystem } },
  ]);
  const broker = await start(1);
  // The log is created in the dir that was requested before it existed.
  await expectMove(broker, source, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  await createTopic(broker, 't');
  await untilAssigned(broker, source);
  const connection = await connect(broker);
  await produceBatch(connection, 't', 0, RECORDS);
  await setConfig(broker, RATE, '10');
  await expectMove(broker, target);
  return { start, broker, connection, source, target, disk };
}

test('a throttled move shows in DescribeLogDirs, survives a restart, and ends under a running producer', async () => {
  const { start, broker, connection, target } = await moving();
  const { results } = await connection.send(describeLogDirsRequest, describeLogDirsResponse, 5, { topics: null });
  expect(results.map(({ topics }) => topics[0]?.partitions[0])).toMatchObject([
    undefined,
    { isFutureKey: false, offsetLag: 0 },
    { isFutureKey: true, offsetLag: 2 },
  ]);
  await broker.close();
  const next = await start(1);
  const again = await connect(next);
  expect(hasFuture(target)).toBe(true);
  await setConfig(next, RATE, '100000000');
  const written = [...RECORDS];
  await produceUntilMoved(again, target, written);
  await untilAssigned(next, target);
  expect(await readAll(again, 't', 0)).toEqual(written);
});

test('kafka-reassign-partitions cancels, executes and verifies a plan with log_dirs', async () => {
  const { broker, target } = await moving();
  const file = join(root, 'plan.json');
  const partitions = [{ topic: 't', partition: 0, replicas: [1], log_dirs: [target] }];
  writeFileSync(file, JSON.stringify({ version: 1, partitions }));
  const common = ['--bootstrap-server', broker.bootstrapServers, '--reassignment-json-file', file];
  const run = async (...argv: string[]) => (await runCaptured(reassignPartitions, [...common, ...argv])).stdout;
  expect(await run('--verify')).toContain('Reassignment of replica t-0-1 is still in progress.');
  await run('--cancel');
  expect(hasFuture(target)).toBe(false);
  expect(await run('--execute', '--replica-alter-log-dirs-throttle', '1000000')).toContain(
    'Successfully started moving',
  );
  await untilAssigned(broker, target);
  expect(await run('--verify')).toContain('Reassignment of replica t-0-1 completed successfully.');
});

test('a leader and its follower move while a producer waits for both', async () => {
  const dirs = [newDirs(), newDirs()];
  const { start } = await plan(
    dirs.map((own, i) => ({ ...lone({ 'log.dirs': own.join(',') }), ...(i === 0 ? {} : { id: 2, roles: 'broker' }) })),
  );
  const nodes = await Promise.all([start(1), start(2)]);
  const topic = { name: 't', numPartitions: -1, replicationFactor: -1, assignments: [{ brokerIds: [1, 2] }] };
  await sendRawRequest(nodes[0].bootstrapServers, [19, 7, { topics: [topic], timeoutMs: 30_000 }]);
  await until('both have the replica', () => nodes.every(({ internals }) => internals.replicaManager.get('t', 0)));
  const connection = await connect(nodes[0]);
  const written: string[] = [];
  for (const [i, node] of nodes.entries()) {
    const target = dirs[i]?.[2] ?? '';
    await expectMove(node, target);
    await produceUntilMoved(connection, target, written);
  }
  for (const { internals } of nodes) {
    const { log, isr } = internals.replicaManager.getOrThrow('t', 0);
    expect([isr, contentsOf(log)]).toEqual([[1, 2], written.map((value, offset) => `${offset}:${value}`)]);
  }
});

test('a replica stays where it is when the target of its move fails', async () => {
  const { broker, connection, source, target, disk } = await moving('target');
  disk.fail('EIO');
  await until('the target is offline', () => broker.internals.logManager.hasOfflineDirectories);
  await expectMove(broker, target, ErrorCode.KAFKA_STORAGE_ERROR);
  await untilAssigned(broker, source);
  await produceBatch(connection, 't', 0, ['c']);
  expect(await readAll(connection, 't', 0)).toEqual([...RECORDS, 'c']);
});

test('a replica is offline when the source of its move fails, and moves when the disk is back', async () => {
  const { start, broker, connection, target, disk } = await moving('source');
  disk.fail('EIO');
  await expect(produceBatch(connection, 't', 0, ['lost'])).rejects.toThrow('56');
  await until('the source is offline', () => broker.internals.logManager.hasOfflineDirectories);
  await setConfig(broker, RATE, '1000000');
  await broker.close();
  disk.repair();
  const next = await start(1);
  await untilAssigned(next, target);
  expect(await readAll(await connect(next), 't', 0)).toEqual(RECORDS);
});

test('a cordoned dir gets no replicas, and a broker with only such dirs gets none', async () => {
  const [first, second] = newDirs();
  const broker = await (await plan([lone({ 'log.dirs': `${first},${second}`, 'cordoned.log.dirs': first })])).start(1);
  await createTopic(broker, 't', 2);
  await until('both logs are in the other dir', () => ['t-0', 't-1'].every((name) => existsSync(join(second, name))));
  await expectMove(broker, first, ErrorCode.INVALID_REPLICA_ASSIGNMENT);
  expect(await sendRawRequest(broker.bootstrapServers, [35, 5, {}])).toMatchObject({
    results: [{ isCordoned: true }, { isCordoned: false }],
  });
  await setConfig(broker, 'cordoned.log.dirs', '*');
  await until(
    'the controller knows',
    () => broker.internals.loader.image.brokers.get(1)?.cordonedDirectories?.length === 2,
  );
  expect(await createTopic(broker, 'u')).toMatchObject({
    topics: [{ errorCode: ErrorCode.INVALID_REPLICATION_FACTOR }],
  });
});

test('metadata.log.dir gets the metadata log and no partition; a start that would lose that log is rejected', async () => {
  const [metadata, data, other] = newDirs();
  const broker = await (await plan([lone({ 'log.dirs': data, 'metadata.log.dir': metadata })])).start(1);
  await createTopic(broker, 't', 2);
  await untilAssigned(broker, data);
  await broker.close();
  const logsIn = (dir: string) => readdirSync(dir).filter((name) => /-\d$/.test(name));
  expect([logsIn(metadata), logsIn(data)]).toEqual([['__cluster_metadata-0'], ['t-0', 't-1']]);
  const { start } = await plan([lone({ 'log.dirs': `${data},${metadata}`, 'metadata.log.dir': other })]);
  await expect(start(1)).rejects.toThrow(`Set metadata.log.dir=${metadata}`);
});

test('a metadata log in the first of log.dirs stays in use when metadata.log.dir has none', async () => {
  const [metadata, data] = newDirs();
  const before = await (await plan([lone({ 'log.dirs': data })])).start(1);
  await createTopic(before, 't', 2);
  await untilAssigned(before, data);
  await before.close();
  const after = await (await plan([lone({ 'log.dirs': data, 'metadata.log.dir': metadata })])).start(1);
  expect([after.clusterId, after.node.metadataLogDir]).toEqual([before.clusterId, data]);
  expect(
    readdirSync(data)
      .filter((name) => /-\d$/.test(name))
      .sort(),
  ).toEqual(['__cluster_metadata-0', 't-0', 't-1']);
});

test('an empty metadata log in the first of log.dirs does not replace metadata.log.dir', () => {
  const [metadata, data] = newDirs();
  mkdirSync(join(data, '__cluster_metadata-0'), { recursive: true });
  writeFileSync(join(data, '__cluster_metadata-0', '00000000000000000000.log'), '');
  expect(findMetadataLogDir({ fileSystem: nodeFileSystem, logger: silentLogger }, metadata, [data])).toBe(metadata);
});

test('a broker stops when it cannot report a failed dir within log.dir.failure.timeout.ms', async () => {
  const [first, second] = newDirs();
  const disk = failingDisk(second);
  const errors: unknown[] = [];
  const node = lone({
    'log.dirs': `${first},${second}`,
    'cordoned.log.dirs': first,
    'log.dir.failure.timeout.ms': '50',
  });
  const { start } = await plan([
    { ...node, roles: 'broker', environment: { fileSystem: disk.fileSystem }, onFatal: (error) => errors.push(error) },
    { ...lone({}), id: 2, roles: 'controller' },
  ]);
  const [broker] = await Promise.all([start(1), start(2)]);
  await createTopic(broker, 't');
  await untilAssigned(broker, second);
  const connection = await connect(broker);
  broker.isolateFrom([2]);
  disk.fail('EIO');
  await expect(produceBatch(connection, 't', 0, ['lost'])).rejects.toThrow();
  await until('the broker stops', () => errors.length > 0);
  expect(String(errors[0])).toContain('log.dir.failure.timeout.ms');
});
