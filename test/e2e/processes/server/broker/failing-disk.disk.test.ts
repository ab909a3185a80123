/**
 * Goal: a broker that cannot write its metadata log ends at once, so that a supervisor can restart it. It prints the
 * reason in one line.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, expect, test } from 'vitest';
import { BackgroundProcess, createTempDir, removeTempDir, repository, serve } from '../../../../support/processes.ts';
import { NEVER_MS, until } from '../../../../support/wait.ts';

const directories: string[] = [];
const processes: BackgroundProcess[] = [];
afterEach(async () => {
  await Promise.all(processes.splice(0).map((process) => process.stop('SIGKILL')));
  for (const directory of directories.splice(0)) removeTempDir(directory);
});

/**
 * When the file FAILS exists, each sync in the background fails. Creating the partition directory of the topic `unlucky`
 * always fails: the disk has no space for it. Timers of three seconds or more never ring, so a process that waits for a
 * timeout or for its next attempt does not end at all.
 */
const FAILING_DISK = `
const fs = require('node:fs');
const timers = require('node:timers');
const { fdatasync, mkdirSync } = fs;
const { setTimeout } = timers;
timers.setTimeout = (run, delayMs, ...rest) => setTimeout(run, delayMs >= 3000 ? ${NEVER_MS} : delayMs, ...rest);
fs.mkdirSync = (path, options) => {
  if (!/unlucky-0$/.test(path)) return mkdirSync(path, options);
  throw Object.assign(new Error('ENOSPC: no space left on device, mkdir'), { code: 'ENOSPC', path });
};
fs.fdatasync = (descriptor, done) => {
  if (!fs.existsSync(FAILS)) return fdatasync(descriptor, done);
  setImmediate(done, Object.assign(new Error('EIO: i/o error, fdatasync'), { code: 'EIO' }));
};
`;

/** Starts to create a topic. The tool may never get its answer; it is ended after the test. */
function startCreating(bootstrap: string, topic: string): void {
  const args = ['--bootstrap-server', bootstrap, '--create', '--topic', topic];
  processes.push(new BackgroundProcess(process.execPath, [join(repository, 'bin/kafka-topics'), ...args]));
}

/** The environment of a process whose disk fails after a call of `fail`. */
function failingDisk() {
  const directory = createTempDir();
  directories.push(directory);
  const fails = join(directory, 'fails');
  const preload = join(directory, 'failing-disk.cjs');
  writeFileSync(preload, FAILING_DISK.replace('FAILS', JSON.stringify(fails)));
  return {
    env: { NODE_OPTIONS: `--require=${JSON.stringify(preload)}` },
    dataDir: join(directory, 'data'),
    fail: () => writeFileSync(fails, ''),
  };
}

async function brokerOnFailingDisk() {
  const { env, dataDir, fail } = failingDisk();
  const broker = await serve([], { env, dataDir });
  processes.push(broker.process);
  return { broker, dataDir, fail };
}

const reason = (dataDir: string) =>
  `the broker has failed: the data directory ${dataDir} cannot be used: EIO: i/o error, fdatasync`;

test('a running broker ends when a sync fails', async () => {
  const { broker, dataDir, fail } = await brokerOnFailingDisk();
  fail();
  startCreating(broker.bootstrap, 't');
  await until('the broker has ended', () => broker.process.exit);
  expect(broker.process.exit?.code).toBe(1);
  expect(broker.process.stderr.split('\n').filter((line) => line.startsWith('ottla:'))).toEqual([
    `ottla: ${reason(dataDir)}`,
  ]);
});

test('a broker ends at once, even if it would create a partition directory again later', async () => {
  const { broker, fail } = await brokerOnFailingDisk();
  startCreating(broker.bootstrap, 'unlucky');
  await until('the directory was rejected', () => /unlucky-0 cannot be opened/.test(broker.process.stderr));
  fail();
  startCreating(broker.bootstrap, 't');
  await until('the broker says that it has failed', () => broker.process.stderr.includes('the broker has failed'));
  await until('the broker has ended', () => broker.process.exit);
});

test('a broker ends with an error when a sync fails during its shutdown', async () => {
  const { broker, dataDir, fail } = await brokerOnFailingDisk();
  fail();
  await broker.process.stop('SIGTERM');
  expect(broker.process.exit?.code).toBe(1);
  expect(broker.process.stderr).toContain(reason(dataDir));
});

test('an embedded broker without a logger prints a warning', async () => {
  const { env, dataDir, fail } = failingDisk();
  const script = `
    const { startBroker } = await import(${JSON.stringify(pathToFileURL(join(repository, 'dist/index.js')))});
    const broker = await startBroker({ dataDir: ${JSON.stringify(dataDir)} });
    console.log('ready');
    process.stdin.once('data', () => broker.close().then(() => process.exit()));`;
  const child = new BackgroundProcess(process.execPath, ['--input-type=module', '--eval', script], { env });
  processes.push(child);
  await child.untilPrinted(/ready/);
  fail();
  child.child.stdin.write('close\n');
  await until('the broker has closed', () => child.exit);
  expect(child.stderr).toContain(`OttlaWarning: ${reason(dataDir)}`);
});
