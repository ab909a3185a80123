/**
 * Goal: a damaged file in the data directory affects only the data that it belongs to: other partitions are served, nothing is
 * deleted, and the broker says what is wrong.
 */

import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { type FileSystem, nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { createTopicsRequest, createTopicsResponse } from '../../../src/common/protocol/messages/19-create-topics.ts';
import type { BrokerServer } from '../../../src/server/broker/broker-server.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { produceBatch, readAll } from '../../support/raw-client.ts';
import { until } from '../../support/wait.ts';
import { clusters, settle, THREE_COMBINED } from './cluster-harness.ts';
import { brokers } from './harness.ts';

const { start, connect } = brokers();
const { plan, connect: connectTo } = clusters();

describe('a log whose partition.metadata is damaged', () => {
  test('is kept but not served by a single broker, and served again when the file is restored', async () => {
    const dataDir = createTempDir();
    const file = join(dataDir, 't-0', 'partition.metadata');
    try {
      const first = await start({ dataDir, topics: ['t', 'other'] });
      const connection = await connect(first);
      await produceBatch(connection, 't', 0, ['a']);
      await first.close();
      const whole = readFileSync(file);
      writeFileSync(file, Buffer.alloc(whole.length));

      const errors: string[] = [];
      const logger = {
        info: () => {},
        warn: () => {},
        error: (_: string, cause: unknown) => errors.push(String(cause)),
      };
      const second = await start({ dataDir, logger });
      const again = await connect(second);
      await expect(produceBatch(again, 't', 0, ['b'])).rejects.toThrow('produce failed');
      await produceBatch(again, 'other', 0, ['x']);
      expect(errors.join()).toMatch(/t-0 holds records, but its partition\.metadata is damaged/);
      await second.close();

      writeFileSync(file, whole);
      const restored = await start({ dataDir });
      expect(await readAll(await connect(restored), 't', 0)).toEqual(['a']);
      await restored.close();
    } finally {
      removeTempDir(dataDir);
    }
  });

  test('is set aside by a follower, which copies the records again from the leader', async () => {
    const { start: startNode, directory } = await plan(THREE_COMBINED);
    const nodes = await Promise.all([1, 2, 3].map(startNode));
    const connection = await connectTo(nodes[0] as BrokerServer);
    const topics = [{ name: 't', assignments: [{ partitionIndex: 0, brokerIds: [1, 2, 3] }] }];
    const created = { topics: topics.map((topic) => ({ ...topic, numPartitions: -1, replicationFactor: -1 })) };
    await connection.send(createTopicsRequest, createTopicsResponse, 7, { ...created, timeoutMs: 30_000 });
    await settle(nodes);
    await produceBatch(connection, 't', 0, ['a', 'b']);
    await nodes[2]?.close();
    const own = join(directory, '3');
    writeFileSync(join(own, 't-0', 'partition.metadata'), '');

    const again = await startNode(3);
    const log = () => again.internals.replicaManager.get('t', 0)?.log;
    await until('the records are there again', () => log()?.logEndOffset === 2);
    expect(readdirSync(own).filter((name) => name.startsWith('t-0'))).toEqual([
      't-0',
      expect.stringMatching(/^t-0\.[0-9a-f]{32}-stray$/),
    ]);
  });
});

describe('the metadata log of the only controller', () => {
  const flip = (bytes: Buffer, at: number): Buffer => {
    bytes.writeUInt8(bytes.readUInt8(at) ^ 4, at);
    return bytes;
  };
  test.each([
    ['a flipped bit', (bytes: Buffer) => flip(bytes, bytes.length >> 1)],
    ['a flipped bit in its last records', (bytes: Buffer) => flip(bytes, bytes.length - 5)],
    ['its end cut off', (bytes: Buffer) => bytes.subarray(0, bytes.length >> 1)],
    ['zeros in the middle', (bytes: Buffer) => bytes.fill(0, bytes.length >> 1, (bytes.length >> 1) + 200)],
    ['zeros at the end', (bytes: Buffer) => bytes.fill(0, bytes.length >> 1)],
    ['no content', () => Buffer.alloc(0)],
  ])(
    'with %s loses nothing after a clean stop; without the last snapshot the broker does not start',
    async (_what, damage) => {
      const dataDir = createTempDir();
      const copy = createTempDir();
      const directory = join(dataDir, '__cluster_metadata-0');
      const path = join(directory, '00000000000000000000.log');
      try {
        const first = await start({ dataDir, topics: ['t', 'other'] });
        await produceBatch(await connect(first), 't', 0, ['a']);
        await first.close();
        const whole = readFileSync(path);
        cpSync(dataDir, copy, { recursive: true });
        writeFileSync(join(copy, '__cluster_metadata-0', '00000000000000000000.log'), damage(Buffer.from(whole)));
        expect(await readAll(await connect(await start({ dataDir: copy })), 't', 0)).toEqual(['a']);

        for (const name of readdirSync(directory))
          if (/^0*[1-9]\d*-\d+\.checkpoint$/.test(name)) rmSync(join(directory, name));
        writeFileSync(path, damage(Buffer.from(whole)));
        await expect(start({ dataDir })).rejects.toThrow(
          /00000000000000000000\.log .* byte \d+: the metadata .* no other/,
        );
        await expect(start({ dataDir })).rejects.toThrow(/Restore the directory from a backup/);
        writeFileSync(path, whole);
        const restored = await start({ dataDir });
        expect(await readAll(await connect(restored), 't', 0)).toEqual(['a']);
        await restored.close();
      } finally {
        removeTempDir(dataDir);
        removeTempDir(copy);
      }
    },
  );

  test('is whole in the last snapshot, also when the disk is slow at the stop', async () => {
    const disk = { isSlow: false, held: 0 };
    const open: FileSystem['open'] = (path, mode) => {
      const handle = nodeFileSystem.open(path, mode);
      const sync = handle.syncInBackground.bind(handle);
      handle.syncInBackground = (done) => {
        if (!disk.isSlow) return sync(done);
        disk.held++;
        setTimeout(() => sync(done), 400);
      };
      return handle;
    };
    const properties = { 'controlled.shutdown.enable': 'false', 'metadata.max.idle.interval.ms': '20' };
    const environment = { fileSystem: { ...nodeFileSystem, open } };
    const { start: startNode } = await plan([{ id: 1, roles: 'broker,controller', properties, environment }]);
    const node = await startNode(1);
    disk.isSlow = true;
    await until('a record waits for the disk', () => disk.held > 0);
    await node.close();
    const { raft } = node.internals;
    expect(raft.latestSnapshotId?.offset).toBe(raft.logEndOffset);
  });
});
