/**
 * Goal: no record is lost when a small file of the data directory is damaged. The broker either finds the content elsewhere, or
 * its start fails with a message that names the file and the fix.
 */
import { chmodSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import {
  deleteRecordsRequest,
  deleteRecordsResponse,
} from '../../../../../src/common/protocol/messages/21-delete-records.ts';
import type { Broker } from '../../../../../src/index.ts';
import { brokers } from '../../../../server/broker/harness.ts';
import { createTempDir, removeTempDir } from '../../../../support/processes.ts';
import { produceBatch, readAll } from '../../../../support/raw-client.ts';

const { start, connect } = brokers();

type Damage = (bytes: Buffer) => Buffer;

function flipAt(bytes: Buffer, at: number, mask: number): Buffer {
  bytes.writeUInt8(bytes.readUInt8(at) ^ mask, at);
  return bytes;
}

/** Flips a bit of the character after `text`. */
const flipAfter =
  (text: string, mask = 4): Damage =>
  (bytes) => {
    expect(bytes.includes(text)).toBe(true);
    return flipAt(bytes, bytes.indexOf(text) + text.length, mask);
  };
/** Changes the id to another valid one; a flipped bit could make it invalid. */
const OTHER_ID: Damage = (bytes) =>
  Buffer.from(bytes.toString().replace(/(?<=directory.id=)./, (char) => (char === 'A' ? 'B' : 'A')));
const CUT: Damage = (bytes) => bytes.subarray(0, bytes.length >> 1);
const ZEROS: Damage = (bytes) => bytes.fill(0);
const EMPTY: Damage = () => Buffer.alloc(0);

/** The newest snapshot of the metadata, written by the clean stop. */
const CHECKPOINT = '__cluster_metadata-0/*.checkpoint';
const GONE: readonly (readonly [string, Damage])[] = [
  ['its end cut off', CUT],
  ['zeros', ZEROS],
  ['no content', EMPTY],
];

/** Files and their damages. `isNamed` is false when the damaged content looks valid, so that no warning names the file. */
const SURVIVED: readonly (readonly [file: string, what: string, damage: Damage, isNamed: boolean])[] = [
  ['__cluster_metadata-0/quorum-state', 'an older epoch', flipAfter('"leaderEpoch":', 1), true],
  [CHECKPOINT, 'a flipped bit', (bytes) => flipAt(bytes, bytes.length >> 1, 4), true],
  ['.kafka_cleanshutdown', 'a flipped bit', flipAfter('"broker'), true],
  ['recovery-point-offset-checkpoint', 'an offset above the end', flipAfter('\nt 0 ', 1), false],
  ['log-start-offset-checkpoint', 'a higher offset', flipAfter('\nt 0 ', 2), false],
  ['replication-offset-checkpoint', 'an offset above the end', flipAfter('\nt 0 ', 1), false],
  ...[
    '__cluster_metadata-0/quorum-state',
    CHECKPOINT,
    '.kafka_cleanshutdown',
    'recovery-point-offset-checkpoint',
    'log-start-offset-checkpoint',
    'replication-offset-checkpoint',
  ].flatMap((file) => GONE.map(([what, damage]) => [file, what, damage, true] as const)),
  ['cleaner-offset-checkpoint', 'garbage', () => Buffer.from('0\n1\nt 0 7'), true],
];

/** Writes six records of a topic into a directory and deletes the first one. */
async function fill(dataDir: string): Promise<void> {
  const broker = await start({ dataDir, topics: ['t'] });
  const connection = await connect(broker);
  for (const value of ['a', 'b', 'c', 'd', 'e', 'f']) await produceBatch(connection, 't', 0, [value]);
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset: 1 }] }];
  await connection.send(deleteRecordsRequest, deleteRecordsResponse, 2, { topics, timeoutMs: 30_000 });
  await broker.close();
}

function pathOf(dataDir: string, file: string): string {
  if (file !== CHECKPOINT) return join(dataDir, file);
  const directory = join(dataDir, dirname(file));
  const snapshots = readdirSync(directory).filter((name) => name.endsWith('.checkpoint'));
  return join(directory, snapshots.sort().at(-1) ?? '');
}

function spoil(path: string, damage: Damage): void {
  const bytes = readFileSync(path);
  chmodSync(path, 0o644);
  writeFileSync(path, damage(bytes));
}

describe.each([
  ['a clean stop', true],
  ['a crash', false],
])('after %s', (_stop, isClean) => {
  const files = SURVIVED.filter(([file]) => isClean || file.endsWith('-offset-checkpoint'));
  test.each(files)('%s with %s loses no record', async (file, _what, damage, isNamed) => {
    const dataDir = createTempDir();
    const told: string[] = [];
    const tell = (message: string, cause?: unknown) => told.push(`${message} ${cause ?? ''}`);
    const startAgain = (): Promise<Broker> => start({ dataDir, logger: { info: () => {}, warn: tell, error: tell } });
    try {
      await fill(dataDir);
      if (!isClean) rmSync(join(dataDir, '.kafka_cleanshutdown'));
      const path = pathOf(dataDir, file);
      spoil(path, damage);
      const broker = await startAgain();
      const connection = await connect(broker);
      expect(await readAll(connection, 't', 0, 1)).toEqual([...'bcdef']);
      if (isNamed) expect(told.join('\n')).toContain(basename(path));
      await produceBatch(connection, 't', 0, ['g']);
      await broker.close();
      told.length = 0;
      expect(await readAll(await connect(await startAgain()), 't', 0, 1)).toEqual([...'bcdefg']);
      expect(told).toEqual([]);
    } finally {
      removeTempDir(dataDir);
    }
  });
});

describe('meta.properties', () => {
  const rejected: readonly (readonly [string, Damage, RegExp])[] = [
    ['another version', flipAfter('version='), /version must be 1.* Restore it from a backup/],
    ['another node', flipAfter('node.id='), /belongs to node \d+, but node\.id is 1/],
    ['another directory id', OTHER_ID, /meta\.properties .*the only controller .* start again/],
    ...GONE.map(([what, damage]) => [what, damage, /meta\.properties is corrupt.* Restore it from a backup/] as const),
  ];
  test.each(rejected)(
    'with %s stops the start; all records are there when the file is restored',
    async (_what, damage, message) => {
      const dataDir = createTempDir();
      const path = join(dataDir, 'meta.properties');
      try {
        await fill(dataDir);
        const whole = readFileSync(path);
        spoil(path, damage);
        await expect(start({ dataDir })).rejects.toThrow(message);
        await expect(start({ dataDir })).rejects.toThrow(message);
        writeFileSync(path, whole);
        expect(await readAll(await connect(await start({ dataDir })), 't', 0, 1)).toEqual([...'bcdef']);
      } finally {
        removeTempDir(dataDir);
      }
    },
  );
});
