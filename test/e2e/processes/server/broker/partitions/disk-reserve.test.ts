/** Goal: a single broker on a full disk serves its records, starts again, and lets a user delete data to get room back. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type FileSystem, nodeFileSystem } from '../../../../../../src/common/base/system/files/file-system.ts';
import {
  deleteTopicsRequest,
  deleteTopicsResponse,
} from '../../../../../../src/common/protocol/messages/20-delete-topics.ts';
import {
  deleteRecordsRequest,
  deleteRecordsResponse,
} from '../../../../../../src/common/protocol/messages/21-delete-records.ts';
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from '../../../../../../src/common/protocol/messages/44-incremental-alter-configs.ts';
import { UNSECURED_LISTENER } from '../../../../../../src/common/security/setup/client-settings.ts';
import { BrokerServer } from '../../../../../../src/server/broker/broker-server.ts';
import { produce } from '../../../../../../src/services/test-api/records/produce.ts';
import { TestApiSession } from '../../../../../../src/services/test-api/session.ts';
import { ottla } from '../../../../../support/ottla.ts';
import { createTempDir, removeTempDir } from '../../../../../support/processes.ts';
import { connectTo, type KafkaConnection, produceBatch, readAll } from '../../../../../support/raw-client.ts';
import { until } from '../../../../../support/wait.ts';

const TOTAL_BYTES = 4_000_000;
let directory: string;
/** The bytes that other programs have on the disk. */
let otherBytes: number;
let broker: BrokerServer;
let connection: KafkaConnection;
let lines: string[];
beforeEach(() => {
  directory = createTempDir();
  otherBytes = 0;
  lines = [];
});
afterEach(async () => {
  await stop();
  removeTempDir(directory);
});

function usableBytes(): number {
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((name) =>
    statSync(join(directory, name)),
  );
  return files.reduce(
    (left, file) => left - (file.isFile() ? Math.min(file.size, file.blocks * 512) : 0),
    TOTAL_BYTES - otherBytes,
  );
}

function needs(sizeBytes: number): void {
  if (sizeBytes > usableBytes()) throw Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' });
}

const smallDisk: FileSystem = {
  ...nodeFileSystem,
  open(path, mode) {
    const file = nodeFileSystem.open(path, mode);
    const write = file.write.bind(file);
    file.write = (chunks, position) => {
      needs(chunks.reduce((end, { length }) => end + length, position) - file.sizeBytes());
      return write(chunks, position);
    };
    return file;
  },
  writeFileAtomically(path, data, fileMode) {
    needs(data.length);
    nodeFileSystem.writeFileAtomically(path, data, fileMode);
  },
};

async function start(): Promise<void> {
  const note = (line: string): void => void lines.push(line);
  broker = await BrokerServer.start({
    properties: new Map(
      Object.entries({
        listeners: 'PLAINTEXT://127.0.0.1:0',
        'log.dirs': directory,
        'metadata.max.idle.interval.ms': '5',
      }),
    ),
    topics: [{ name: 'big' }, { name: 'small' }],
    environment: {
      fileSystem: smallDisk,
      diskSpace: () => ({ totalBytes: TOTAL_BYTES, usableBytes: usableBytes() }),
      logger: { info: () => {}, warn: note, error: note },
    },
  });
  connection = await connectTo(broker.bootstrapServers);
}

async function stop(): Promise<void> {
  connection.close();
  await broker.close();
}

const isStored = (topic: string, value: string): Promise<boolean> =>
  produceBatch(connection, topic, 0, [value]).then(
    () => true,
    () => false,
  );

async function fillDisk(): Promise<void> {
  await until('the first record is stored', async () => (await isStored('small', 'kept')) || undefined);
  while (await isStored('big', 'x'.repeat(400_000)));
}

async function expectRoomAfterDeletion(): Promise<void> {
  expect(await isStored('small', 'rejected')).toBe(false);
  expect(await readAll(connection, 'small', 0)).toEqual(['kept']);
  const { responses } = await connection.send(deleteTopicsRequest, deleteTopicsResponse, 5, {
    topicNames: ['big'],
    timeoutMs: 30_000,
  });
  expect(responses).toMatchObject([{ errorCode: 0 }]);
  await until('records are taken again', async () => (await isStored('small', 'later')) || undefined);
  expect(await readAll(connection, 'small', 0)).toEqual(['kept', 'later']);
  expect(lines.join('\n')).not.toContain('the broker has failed');
}

test('a running broker lives on', async () => {
  await start();
  await fillDisk();
  otherBytes = usableBytes();
  await until('the reserve is used', () => lines.find((line) => line.includes('is full: new records are rejected')));
  await expectRoomAfterDeletion();
});

test('a test call and ottla produce name the full disk, and not their timeout', async () => {
  await start();
  await fillDisk();
  otherBytes = usableBytes();
  await until('the reserve is used', () => lines.find((line) => line.includes('is full: new records are rejected')));
  const { bootstrapServers } = broker;
  const session = new TestApiSession({
    kind: 'broker',
    connectionInfo: () => ({ bootstrapServers, access: UNSECURED_LISTENER }),
    clientProperties: () => Object.entries({ 'bootstrap.servers': bootstrapServers, 'default.api.timeout.ms': '1500' }),
    brokers: () => [],
  });
  const limits = ['-X', 'delivery.timeout.ms=1500', '-X', 'request.timeout.ms=1400'];
  const [error, { stderr }] = await Promise.all([
    produce(session, 'small', [{ key: null, value: Buffer.from('rejected'), headers: [], needsSchema: false }]).catch(
      (thrown: unknown) => thrown,
    ),
    ottla(['produce', 'small', '-b', bootstrapServers, ...limits], { stdin: 'rejected\n' }),
  ]);
  const cause = `the disk of broker 1 is full (${directory})`;
  // The time can run out while a retry waits for its response.
  const message = expect.toBeOneOf([cause, `${cause}; the outcome of the write is unknown`]);
  expect(error).toMatchObject({ errorName: 'KAFKA_STORAGE_ERROR', message });
  expect(stderr).toContain(`not delivered: ${cause}`);
});

test('a broker starts on a disk that became full while it was stopped, and once more', async () => {
  await start();
  await fillDisk();
  await stop();
  otherBytes = usableBytes();
  await start();
  await stop();
  await start();
  await expectRoomAfterDeletion();
});

test('deleted records give their room to the very next write', async () => {
  await start();
  await fillDisk();
  otherBytes = usableBytes();
  await until('the reserve is used', () => lines.find((line) => line.includes('is full: new records are rejected')));
  const topics = [{ name: 'big', partitions: [{ partitionIndex: 0, offset: -1 }] }];
  const answer = await connection.send(deleteRecordsRequest, deleteRecordsResponse, 2, { topics, timeoutMs: 30_000 });
  expect(answer.topics[0]?.partitions).toMatchObject([{ errorCode: 0 }]);
  expect(await isStored('big', 'x'.repeat(400_000))).toBe(true);
});

test('a shorter retention waits neither for its interval nor for file.delete.delay.ms', async () => {
  await start();
  await fillDisk();
  const configs = [{ name: 'retention.ms', configOperation: 0, value: '1' }];
  const resources = [{ resourceType: 2, resourceName: 'big', configs }];
  await connection.send(incrementalAlterConfigsRequest, incrementalAlterConfigsResponse, 1, { resources });
  await until('records are taken again', async () => (await isStored('small', 'x'.repeat(400_000))) || undefined);
});
