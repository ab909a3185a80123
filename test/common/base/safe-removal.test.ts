/** Goal: removing a data dir deletes every file that ottla wrote, and no other file. */
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { FileInUseError } from '../../../src/common/base/system/files/file-lock.ts';
import { nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import {
  DATA_DIR_FILES,
  isPartitionDirectory,
  remainingFilesMessage,
  removeDataDir,
  removeOwnFiles,
} from '../../../src/common/base/system/files/safe-removal.ts';
import { startBroker } from '../../../src/testing/start-broker.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { withSlashes } from '../../support/system.ts';

let root: string;
let directory: string;
beforeEach(() => {
  root = createTempDir();
  directory = join(root, 'data');
});
afterEach(() => removeTempDir(root));

function write(...names: string[]): void {
  for (const name of names) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    const isCheckpoint = name === 'replication-offset-checkpoint';
    writeFileSync(join(directory, name), isCheckpoint ? '0\n2\na-topic 0 17\na-topic 2 0\n' : name);
  }
}

const HEX = '0123456789abcdef0123456789abcdef';
const SEGMENT = '00000000000000000017';
const OWN = [
  'meta.properties',
  'replication-offset-checkpoint',
  'recovery-point-offset-checkpoint.tmp',
  'recovery-point-offset-checkpoint.next.tmp',
  'data-loss-checkpoint',
  '.shutdown-progress',
  'ottla-rejected-writes.json',
  '.kafka_cleanshutdown',
  '.lock',
  `__cluster_metadata-0/${SEGMENT}-0000000003.checkpoint`,
  '__cluster_metadata-0/quorum-state',
  '__cluster_metadata-0/quorum-state.copy',
  `a-topic-0/${SEGMENT}.log`,
  `a-topic-0/${SEGMENT}.timeindex.deleted`,
  `a-topic-0/${SEGMENT}.log.cleaned`,
  'a-topic-0/partition.metadata',
  'a-topic-0/leader-epoch-checkpoint.next.tmp',
  `a-topic-1.${HEX}-delete/${SEGMENT}.index`,
  `a-topic-2.${HEX}-stray/leader-epoch-checkpoint`,
];

describe('a data dir', () => {
  test('is removed completely when it has only files of a broker', () => {
    write(...OWN);
    expect(removeDataDir(nodeFileSystem, directory)).toEqual([]);
    expect(readdirSync(root)).toEqual([]);
    expect(removeDataDir(nodeFileSystem, directory)).toEqual([]);
  });

  test.each([
    '.shutdown-progress.bak',
    'my.shutdown-progress',
    'a-topic-0/.shutdown-progress',
    'notes.next.tmp',
    'recovery-point-offset-checkpoint.next',
    'a-topic-0/notes.next.tmp',
    'a-topic-0/leader-epoch-checkpoint.next',
  ])('keeps %s, which only resembles a temporary file of a broker', (name) => {
    write(...OWN, name);
    expect(removeDataDir(nodeFileSystem, directory).map(withSlashes)).toEqual([name]);
    expect(existsSync(join(directory, name))).toBe(true);
  });

  test('is kept with every file whose name or directory is not that of a broker file', () => {
    const others = [
      '0-notes.txt',
      'a-topic-0/notes.txt',
      'backup-1',
      'src-2/index.js',
      `src/${SEGMENT}.log`,
      'src/meta.properties',
    ];
    write(...OWN, ...others);
    mkdirSync(join(directory, 'replication-offset-checkpoint.d'));
    const kept = removeDataDir(nodeFileSystem, directory);
    expect(kept.map(withSlashes)).toEqual([
      '0-notes.txt',
      'a-topic-0/notes.txt',
      'backup-1',
      'replication-offset-checkpoint.d',
      'src',
      'src-2',
    ]);
    for (const name of others) expect(existsSync(join(directory, name)), name).toBe(true);
    expect(readdirSync(directory)).toHaveLength(6);
    expect(remainingFilesMessage(directory, kept)).toBe(
      `${directory} was kept because it also has other files: 0-notes.txt, ${join('a-topic-0/notes.txt')}, backup-1, ` +
        'replication-offset-checkpoint.d, src and 1 more',
    );
  });

  test('keeps links with the name of a partition, and the files behind them', () => {
    write('meta.properties', 'replication-offset-checkpoint');
    const elsewhere = join(root, 'big-disk');
    mkdirSync(elsewhere);
    writeFileSync(join(elsewhere, `${SEGMENT}.log`), '');
    symlinkSync(elsewhere, join(directory, 'a-topic-0'));
    symlinkSync(join(root, 'nowhere'), join(directory, 'a-topic-1'));
    symlinkSync(elsewhere, join(directory, 'mine'));
    expect(removeDataDir(nodeFileSystem, directory)).toEqual(['a-topic-0', 'a-topic-1', 'mine']);
    expect(readdirSync(directory).sort()).toEqual(['a-topic-0', 'a-topic-1', 'mine']);
    expect(readdirSync(elsewhere)).toEqual([`${SEGMENT}.log`]);
  });

  test.each(['with', 'without'])("of a broker keeps the user's copies of partitions, %s checkpoints", async (kind) => {
    const runBroker = async () =>
      (await startBroker({ dataDir: directory, topics: [{ name: 'orders', partitions: 2 }] })).close();
    const copy = (name: string) => cpSync(join(directory, 'orders-0'), join(directory, name), { recursive: true });
    await runBroker();
    // A start renames this copy, because it is no partition of the broker.
    copy('earlier-1');
    await runBroker();
    const [stray = ''] = readdirSync(directory).filter((name) => name.endsWith('-stray'));
    for (const name of ['backup-2026-12-30', 'orders-2026']) copy(name);
    mkdirSync(join(directory, 'ticket-4711'));
    write('orders-1/notes.txt');
    // A killed broker may have written no checkpoint yet.
    for (const name of readdirSync(directory))
      if (kind === 'without' && name.endsWith('-offset-checkpoint')) rmSync(join(directory, name));
    const kept = ['backup-2026-12-30', stray, 'orders-1/notes.txt', 'orders-2026', 'ticket-4711'];
    expect(removeDataDir(nodeFileSystem, directory).map(withSlashes)).toEqual(kept);
    expect(readdirSync(join(directory, 'orders-1'))).toEqual(['notes.txt']);
    for (const name of ['backup-2026-12-30', stray])
      expect(readdirSync(join(directory, name))).toContain('partition.metadata');
  });

  test('is not touched while it is in use', () => {
    write(...OWN);
    const lock = nodeFileSystem.lock(join(directory, '.lock'));
    expect(() => removeDataDir(nodeFileSystem, directory)).toThrowError(FileInUseError);
    expect(readdirSync(directory, { recursive: true }).length).toBeGreaterThan(OWN.length);
    lock.release();
    removeDataDir(nodeFileSystem, directory);
    expect(existsSync(directory)).toBe(false);
  });
});

describe.each(['.DS_Store', '._.DS_Store', 'Thumbs.db', 'desktop.ini', 'Desktop.ini', '.directory'])(
  "a file manager's %s",
  (name) => {
    test.each([
      ['with the lock', () => removeDataDir(nodeFileSystem, directory)],
      ['without the lock', () => removeOwnFiles(nodeFileSystem, directory, DATA_DIR_FILES)],
    ])('does not keep a directory that is removed %s', (_, remove) => {
      write(...OWN, name, `a-topic-0/${name}`);
      expect(remove()).toEqual([]);
      expect(existsSync(directory)).toBe(false);
    });

    test("stays beside the user's files, and is not reported", () => {
      write(...OWN, name, 'notes.txt');
      expect(removeDataDir(nodeFileSystem, directory)).toEqual(['notes.txt']);
      expect(readdirSync(directory).sort()).toEqual([name, 'notes.txt'].sort());
    });

    test('is not confused with a directory of that name', () => {
      write(...OWN, `${name}/notes.txt`);
      expect(removeDataDir(nodeFileSystem, directory)).toEqual([name]);
    });

    test('does not hide an empty partition', () => {
      write(`a-topic-0/${name}`);
      expect(isPartitionDirectory(nodeFileSystem, join(directory, 'a-topic-0'))).toBe(true);
    });
  },
);
