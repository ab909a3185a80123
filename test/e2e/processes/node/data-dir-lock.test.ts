/**
 * Goal: only one broker can use a data directory, even if brokers run in different containers, where process ids do not help.
 * A rejected broker changes no file. A killed broker does not block the next one.
 */

import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  appendFileSync,
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  statSync,
  unlinkSync,
  utimesSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { nodeFileSystem } from '../../../../src/common/base/system/files/file-system.ts';
import { BackgroundProcess, createTempDir, ottla, removeTempDir, repository, run } from '../../../support/processes.ts';
import { IS_WINDOWS } from '../../../support/system.ts';
import { until } from '../../../support/wait.ts';

/** Runs a command like a container, with new process ids. Some machines do not allow this. */
const CONTAINER = ['unshare', '--pid', '--fork', '--kill-child', '--mount-proc'];
const hasContainers = spawnSync(CONTAINER[0] ?? '', [...CONTAINER.slice(1), 'true']).status === 0;

const directories: string[] = [];
const processes: BackgroundProcess[] = [];
afterEach(async () => {
  await Promise.all(processes.splice(0).map((process) => process.stop('SIGKILL')));
  for (const directory of directories.splice(0)) removeTempDir(directory);
});

function newDirectory(): string {
  const directory = createTempDir();
  directories.push(directory);
  return directory;
}

function command(prefix: readonly string[], dataDir: string): [string, string[]] {
  const serve = [join(repository, 'bin/ottla'), 'serve', '--port', '0', '--data-dir', dataDir];
  const [program = '', ...args] = [...prefix, process.execPath, ...serve];
  return [program, args];
}

async function start(prefix: readonly string[], dataDir: string): Promise<BackgroundProcess> {
  const broker = new BackgroundProcess(...command(prefix, dataDir));
  processes.push(broker);
  await broker.untilPrinted(/ ready on /);
  return broker;
}

/** The digests of all files below a directory. */
function contents(directory: string): Record<string, string> {
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort();
  return Object.fromEntries(
    files.flatMap((name) => {
      const path = join(directory, name);
      return statSync(path).isFile() ? [[name, createHash('sha1').update(readFileSync(path)).digest('hex')]] : [];
    }),
  );
}

describe('a data directory that is in use', () => {
  test.each([
    ['process', [], []],
    ['container, seen from the machine', CONTAINER, []],
    ['machine, seen from a container', [], CONTAINER],
    ['container, seen from another one', CONTAINER, CONTAINER],
  ])('by a %s is rejected until that broker is killed', async (_, first, second) => {
    if ([...first, ...second].length > 0 && !hasContainers) return;
    const dataDir = newDirectory();
    const broker = await start(first, dataDir);
    const rejected = await run(...command(second, dataDir));
    expect(rejected.stderr).toMatch(/^ottla serve: Failed to acquire lock on file \.lock in .* \(process \d+/);
    expect(rejected.code).toBe(1);

    // The system releases the lock of a killed process.
    await broker.stop('SIGKILL');
    await start(second, dataDir);
  });

  test('is rejected even if its lock file was removed', async () => {
    const dataDir = newDirectory();
    const broker = await start([], dataDir);
    unlinkSync(join(dataDir, '.lock'));
    const rejected = await run(...command([], dataDir));
    // On Windows the name of a removed file may stay while the file is open.
    const why = /^ottla serve: Failed to acquire lock .* \(its \.lock was removed, but it still runs\)/;
    expect(rejected.stderr).toMatch(IS_WINDOWS ? /^ottla serve: .*\.lock/ : why);
    expect(rejected.code).toBe(1);
    expect(broker.exit).toBeUndefined();
  });

  test('is not changed by a rejected broker, not even its metadata log', async () => {
    const dataDir = newDirectory();
    await (await start([], dataDir)).stop('SIGKILL');
    const lock = nodeFileSystem.lock(join(dataDir, '.lock'));
    const before = contents(dataDir);
    expect((await run(...command([], dataDir))).code).toBe(1);
    expect(contents(dataDir)).toEqual(before);
    lock.release();
  });

  // Apache Kafka with the roles broker and controller writes to the metadata log for a moment before it takes the lock.
  test('keeps its topics when a rejected Apache Kafka has written to the metadata log', async () => {
    const dataDir = newDirectory();
    const broker = await start([], dataDir);
    const topics = async (running: BackgroundProcess, ...args: string[]): Promise<string> => {
      const [, address = ''] = / ready on (\S+)/.exec(running.stdout) ?? [];
      const { stdout, stderr } = await ottla('kafka-topics', ['--bootstrap-server', address, ...args]);
      return stdout + stderr;
    };
    await topics(broker, '--create', '--topic', 'before');
    const log = join(dataDir, '__cluster_metadata-0/00000000000000000000.log');
    const { size } = statSync(log);
    // Some file systems change the modification time on their own.
    utimesSync(log, 1, 1);
    await topics(broker, '--create', '--topic', 'meanwhile');
    expect(broker.stderr).not.toContain('another program');
    const descriptor = openSync(log, 'r+');
    // Apache Kafka continues at the end that the file had when it started.
    writeSync(descriptor, Buffer.alloc(5000, readFileSync(log).subarray(0, size)), 0, 5000, size);
    closeSync(descriptor);
    await topics(broker, '--create', '--topic', 'after');
    expect(broker.stderr).toMatch(
      /^ottla: another program has written to .*was Apache Kafka started on this directory\?/m,
    );
    // The broker replaces the damaged log as soon as the other program has ended.
    await until('the metadata log was replaced', () => !existsSync(log));
    // The broker answers only when the replacement is complete.
    await topics(broker, '--list');
    // An idle broker appends nothing, and its snapshot is up to date. It must notice such a write all the same.
    const directory = join(dataDir, '__cluster_metadata-0');
    const newLog = join(
      directory,
      await until('there is a new log', () => readdirSync(directory).find((name) => name.endsWith('.log'))),
    );
    appendFileSync(newLog, Buffer.alloc(100, 1));
    await until('the new log is empty again', () => statSync(newLog, { throwIfNoEntry: false })?.size === 0);
    await broker.stop('SIGKILL');
    expect(await topics(await start([], dataDir), '--list')).toBe('after\nbefore\nmeanwhile\n');
  });
});
