/** Goal: clear, reseed and restore free a full disk that keeps a broker from serving. A call that cannot free it names it. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { type FileSystem, nodeFileSystem } from '../../../../../../src/common/base/system/files/file-system.ts';
import {
  createTopicsRequest,
  createTopicsResponse,
} from '../../../../../../src/common/protocol/messages/19-create-topics.ts';
import { UNSECURED_LISTENER } from '../../../../../../src/common/security/setup/client-settings.ts';
import { clear } from '../../../../../../src/services/test-api/clear.ts';
import { localOperations } from '../../../../../../src/services/test-api/remote.ts';
import { TestApiSession } from '../../../../../../src/services/test-api/session.ts';
import { restore } from '../../../../../../src/services/test-api/snapshots/restore.ts';
import { takeSnapshot } from '../../../../../../src/services/test-api/snapshots/take-snapshot.ts';
import { clusters } from '../../../../../server/broker/cluster-harness.ts';
import { createTempDir, removeTempDir } from '../../../../../support/processes.ts';
import { produceBatch, readAll } from '../../../../../support/raw-client.ts';
import { until } from '../../../../../support/wait.ts';

const { plan, connect } = clusters();
const BIG_BYTES = 500_000;

/** A broker whose disk is full while the topic `big` has its record, and which then cannot create the log of the topic `late`. */
async function stuckBroker() {
  const directory = createTempDir();
  const big = join(directory, 'big-0');
  const sizeOf = (name: string): number => statSync(join(big, name), { throwIfNoEntry: false })?.size ?? 0;
  const isFull = (): boolean =>
    nodeFileSystem.exists(big) && readdirSync(big).some((name) => name.includes('.log') && sizeOf(name) >= BIG_BYTES);
  const fileSystem: FileSystem = {
    ...nodeFileSystem,
    makeDirectory(path) {
      if (path.includes('late-0') && isFull()) throw Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' });
      nodeFileSystem.makeDirectory(path);
    },
  };
  const diskSpace = () => ({ totalBytes: 4_000_000, usableBytes: isFull() ? 0 : 3_000_000 });
  const node = { id: 1, roles: 'broker,controller', properties: { 'log.dirs': directory } };
  const broker = await (await plan([{ ...node, environment: { fileSystem, diskSpace } }])).start(1);
  onTestFinished(() => broker.close().then(() => removeTempDir(directory)));
  const { bootstrapServers } = broker;
  const session = new TestApiSession({
    kind: 'broker',
    connectionInfo: () => ({ bootstrapServers, access: UNSECURED_LISTENER }),
    clientProperties: () => [['bootstrap.servers', bootstrapServers]],
    brokers: () => [{ id: 1, operations: localOperations(broker.operations), findings: async () => [] }],
    directory: () => directory,
  });
  const connection = await connect(broker);
  const create = (name: string) =>
    connection.send(createTopicsRequest, createTopicsResponse, 7, {
      topics: [{ name, numPartitions: 1, replicationFactor: 1 }],
      timeoutMs: 30_000,
    });
  await create('big');
  const state = await takeSnapshot(session, {});
  await produceBatch(connection, 'big', 0, ['x'.repeat(BIG_BYTES)]);
  await create('late');
  await until('the broker is stuck', () => !broker.operations.viewState().isReady);
  return { session, state, directory, isFull, values: () => readAll(connection, 'big', 0) };
}

test('clear empties the other topics when one has no log', { timeout: 60_000 }, async () => {
  const { session, isFull } = await stuckBroker();
  await clear(session, {});
  expect(isFull()).toBe(false);
});

test('calls that keep the records name the disk, and a restore frees it', { timeout: 60_000 }, async () => {
  const { session, state, directory, isFull, values } = await stuckBroker();
  const cause = `the disk of broker 1 is full (${directory})`;
  await Promise.all([
    expect(takeSnapshot(session, {})).rejects.toThrow(cause),
    expect(restore(session, state, { keepRecords: true })).rejects.toThrow(cause),
  ]);
  expect(await values()).toHaveLength(1);
  await restore(session, state, {});
  expect(isFull()).toBe(false);
});
