/** Goal: only a process that is proven to be a node gets a signal, with /proc, with `ps` alone, and with neither. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { identifyProcess } from '../../../../../src/common/base/system/processes/process-identity.ts';
import { ottla } from '../../../../support/built-ottla.ts';
import { BackgroundProcess, createTempDir, freePort, removeTempDir } from '../../../../support/processes.ts';
import { IS_WINDOWS, isolatedInstancesEnv } from '../../../../support/system.ts';
import { until } from '../../../../support/wait.ts';

const root = createTempDir();
const hideProc = join(root, 'hide-proc.mjs');
writeFileSync(
  hideProc,
  `import fs from 'node:fs';
  for (const name of ['readFileSync', 'readlinkSync', 'statSync']) {
    const real = fs[name];
    fs[name] = (path, ...rest) => real(typeof path === 'string' ? path.replace(/^\\/proc\\//, '/no-proc/') : path, ...rest);
  }`,
);
const withoutProc = { NODE_OPTIONS: `--import ${pathToFileURL(hideProc)}` };

// It is older than every note, and it answers only while no signal has ended or frozen it.
let bystander: BackgroundProcess;
beforeAll(() => {
  bystander = new BackgroundProcess(process.execPath, ['-e', 'process.stdin.pipe(process.stdout)']);
});
afterAll(async () => {
  await bystander.stop('SIGKILL');
  removeTempDir(root);
});

async function expectBystanderUnharmed(): Promise<void> {
  bystander.stdout = '';
  bystander.child.stdin.write('alive');
  await bystander.untilPrinted(/alive/);
}

const readJson = (path: string) => JSON.parse(readFileSync(path, 'utf8')) as Record<string, unknown>;
const change = (path: string, values: object) => writeFileSync(path, JSON.stringify({ ...readJson(path), ...values }));

// On Windows a mark proves a process; see test/e2e/processes/common/base/process-identity.test.ts.
describe.skipIf(IS_WINDOWS).each([
  ['proc', {}],
  ['ps', withoutProc],
  ['neither', { ...withoutProc, PATH: root }],
])('with %s', (name, variables) => {
  const temporary = join(root, name);
  const directory = join(temporary, 'cluster');
  const env = { ...variables, ...isolatedInstancesEnv(temporary) };
  const cluster = (...args: string[]) => ottla('ottla', ['cluster', ...args, '--data-dir', directory], { env });
  const processFile = join(directory, 'node-1', 'process.json');
  const cleanMark = join(directory, 'node-1', 'data', '.kafka_cleanshutdown');
  beforeAll(() => void mkdirSync(temporary));
  afterAll(() => cluster('purge', '--yes'));

  /** Starts the node, and makes its notes look like those of releases before 0.3.0 on macOS and Windows. */
  async function startWithOldNotes(): Promise<{ pid: number; noteFile: string }> {
    expect(await cluster('start', '--detach', '--brokers', '1', '--port', `${await freePort()}`)).toMatchObject({
      code: 0,
    });
    const pid = Number(readJson(processFile)['pid']);
    const noteFile = await until('the node has written its note', () => {
      const notes = readdirSync(temporary).find((entry) => entry.startsWith('ottla-running-')) ?? '';
      const path = join(temporary, notes, `${pid}.json`);
      return existsSync(path) && readFileSync(path, 'utf8').endsWith('}') ? path : undefined;
    });
    rmSync(join(temporary, 'ottla', 'run'), { recursive: true });
    change(noteFile, {
      startedAt: '',
      dataDir: undefined,
      version: undefined,
      scope: undefined,
      host: undefined,
      home: undefined,
    });
    change(processFile, { startedAt: '', config: undefined });
    change(join(directory, 'node-1', 'data', '.lock'), { startedAt: '' });
    return { pid, noteFile };
  }

  test.each([
    ['ottla cluster stop', () => cluster('stop')],
    ['kafka-server-stop', () => ottla('kafka-server-stop', [], { env })],
  ])('%s stops a node whose notes have no start time', async (_, stop) => {
    const { pid } = await startWithOldNotes();
    expect(await stop()).toMatchObject({ code: 0, stderr: '' });
    expect([identifyProcess(pid), existsSync(cleanMark)]).toEqual([undefined, true]);
  });

  test('a process that has the id of a killed node gets no signal', async () => {
    const { noteFile } = await startWithOldNotes();
    const note = readJson(noteFile);
    const { pid } = bystander.child;
    expect((await cluster('kill', '1')).code).toBe(0);
    change(join(directory, 'node-1', 'data', '.lock'), { pid });
    for (const verb of ['pause', 'kill']) {
      writeFileSync(processFile, JSON.stringify({ pid, startedAt: '', isPaused: false }));
      expect((await cluster(verb, '1')).stderr).toBe('ottla cluster: node 1 is not running\n');
    }
    writeFileSync(processFile, JSON.stringify({ pid, startedAt: '', isPaused: false }));
    expect((await cluster('stop')).code).toBe(0);
    expect(existsSync(processFile)).toBe(false);
    writeFileSync(noteFile, JSON.stringify({ ...note, pid }));
    expect(await ottla('kafka-server-stop', [], { env })).toMatchObject({
      code: 1,
      stdout: 'No kafka server to stop\n',
    });
    // Without a command line the note cannot be ruled out, so it stays until its id is free.
    expect(existsSync(noteFile)).toBe(name === 'neither');
    await expectBystanderUnharmed();
  });
});
