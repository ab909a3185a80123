/** Goal: a broker that nobody closed does not keep its process alive and leaves no files behind for good. */

import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { identifyProcess } from '../../../../src/common/base/system/processes/process-identity.ts';
import { createTempDir, freePort, ottla, removeTempDir, repository, run } from '../../../support/processes.ts';
import { IS_WINDOWS, tempDirEnv } from '../../../support/system.ts';
import { until } from '../../../support/wait.ts';

let directory: string;
const children: ChildProcess[] = [];
beforeEach(() => {
  directory = createTempDir();
});
afterEach(() => {
  for (const child of children.splice(0)) child.kill('SIGKILL');
  removeTempDir(directory);
});

const env = () => tempDirEnv(directory);
const scriptOf = (code: string): string => {
  const path = join(directory, 'suite.mjs');
  const library = JSON.stringify(pathToFileURL(join(repository, 'dist/index.js')));
  writeFileSync(path, `import { startBroker, startCluster } from ${library};\n${code}`);
  return path;
};
/** On Windows each running process also has a mark there. */
const left = () => readdirSync(directory).filter((name) => /^ottla-(?!process-)/.test(name));
const pathsIn = (name: string) => readdirSync(join(directory, name), { recursive: true });

/** Starts a script that keeps running; resolves when it has printed something. */
async function startScript(code: string): Promise<ChildProcess> {
  const child = spawn(process.execPath, [scriptOf(code)], { env: { ...process.env, ...env() } });
  children.push(child);
  let text = '';
  child.stdout.on('data', (chunk) => {
    text += chunk;
  });
  await until('it has printed something', async () => text !== '');
  return child;
}

test.each([
  ['ends normally', ''],
  ['ends with process.exit', 'process.exit(0);'],
  ['closes its broker last', 'await broker.close(); console.log("closed");'],
])('a process that %s leaves no directory', async (_how, end) => {
  const code = `const broker = await startBroker({ topics: [{ name: 'a', records: ['x'] }] });
    console.log((await broker.records('a')).length); ${end}`;
  const { stdout, stderr, code: exitCode } = await run(process.execPath, [scriptOf(code)], { env: env() });
  expect([stderr, exitCode]).toEqual(['', 0]);
  expect(stdout).toBe(end.includes('closed') ? '1\nclosed\n' : '1\n');
  expect(left()).toEqual([]);
});

test('a process ends although its broker has served the schema registry', async () => {
  const script = scriptOf(`const { url } = await startBroker({ schemaRegistry: true });
    const body = JSON.stringify({ schema: '"int"' });
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    console.log((await (await fetch(url + '/subjects/a/versions', request)).json()).id);`);
  expect(await run(process.execPath, [script], { env: env() })).toEqual({ stdout: '1\n', stderr: '', code: 0 });
});

test('a start that fails ends the script with its error', async () => {
  const script = scriptOf(`await startBroker({ topics: [{ name: 'a', records: [{ val: 'x' }] }] });`);
  const { stderr, code } = await run(process.execPath, [script], { env: env() });
  expect([stderr, code]).toEqual([expect.stringContaining('did you mean value?'), 1]);
  // Node shows the source line of the error, too.
  expect(stderr.length).toBeLessThan(5000);
});

test.skipIf(IS_WINDOWS)('a paused node ends when its process is killed', async () => {
  const code = `const cluster = await startCluster({ brokers: 1 }); await cluster.pause(1);
    console.log(cluster.nodes[0].pid); setInterval(() => {}, 1000);`;
  const child = await startScript(code);
  const [name = ''] = left();
  const { pid } = JSON.parse(readFileSync(join(directory, name, 'node-1/process.json'), 'utf8')) as { pid: number };
  expect(() => process.kill(pid, 0)).not.toThrow();
  child.kill('SIGKILL');
  await until('the node has ended', () => identifyProcess(pid) === undefined);
});

test.each([
  ['keepAlive', 'keepAlive: true, port: PORT'],
  ['a fixed port', 'port: PORT'],
  ['a fixed port in its listeners', "config: { listeners: 'PLAINTEXT://localhost:PORT' }"],
])('a script that only starts a broker with %s keeps serving', async (_what, options) => {
  const port = String(await freePort());
  await startScript(`await startBroker({ ${options.replace('PORT', port)}, topics: ['a'] }); console.log('ready');`);
  expect((await ottla('kafka-topics', ['--bootstrap-server', `localhost:${port}`, '--list'])).stdout).toBe('a\n');
});

test.each([
  ['keepAlive is false', 'await startBroker({ port, keepAlive: false });'],
  ['it closes the broker', 'await (await startBroker({ port })).close();'],
  ['it uses a test call', "await (await startBroker({ port, topics: ['a'] })).records('a');"],
  ['a test runner has set its globals', 'globalThis.describe = globalThis.it = () => {}; await startBroker({ port });'],
])('a script with a broker on a fixed port ends when %s', async (_when, code) => {
  const script = scriptOf(`const port = ${await freePort()}; ${code}`);
  expect(await run(process.execPath, [script], { env: env() })).toEqual({ stdout: '', stderr: '', code: 0 });
});

test('the next start removes the directories of killed processes and nothing else', async () => {
  const code = `await startBroker(); await startCluster({ brokers: 1 }); console.log('ready'); setInterval(() => {}, 1000);`;
  const child = await startScript(code);
  const running = await startScript(`await startBroker({ keepAlive: true }); console.log('ready');`);
  child.kill('SIGKILL');
  await until('it ended', async () => child.signalCode !== null);
  const mine = left().filter((name) => name.includes(`-${child.pid}-`));
  expect(mine).toHaveLength(2);
  // A user has put a file of their own into the directory.
  const [broker = ''] = mine.filter((name) => name.startsWith('ottla-broker-'));
  writeFileSync(join(directory, broker, 'notes.txt'), 'mine');
  mkdirSync(join(directory, `ottla-broker-${child.pid}-abcdef`));
  const script = scriptOf(`await startBroker(); await startCluster({ brokers: 1 });`);
  expect((await run(process.execPath, [script], { env: env() })).stderr).toBe('');
  expect(readdirSync(join(directory, broker))).toEqual(['notes.txt']);
  expect(left().sort()).toEqual(
    [broker, `ottla-broker-${child.pid}-abcdef`, ...left().filter((name) => name.includes(`-${running.pid}-`))].sort(),
  );
  expect(existsSync(join(directory, 'suite.mjs'))).toBe(true);
});

test('the next start keeps temporary data that is not ephemeral, or that another start has taken over', async () => {
  const options = `{ ephemeral: false, topics: ['orders'] }`;
  const child = await startScript(`await startBroker(${options}); await startCluster({ brokers: 1, ...${options} });
    const cluster = await startCluster({ brokers: 1 }); await cluster.stop(1);
    console.log('ready'); setInterval(() => {}, 1000);`);
  child.kill('SIGKILL');
  await until('it ended', async () => child.signalCode !== null);
  const before = left().filter((name) => name.includes(`-${child.pid}-`));
  expect(before).toHaveLength(3);
  const dataDir = join(directory, before.find((name) => !/orders-0/.test(pathsIn(name).join())) ?? '');
  const script = scriptOf(`const adopted = await startCluster({ dataDir: ${JSON.stringify(dataDir)} });
    await startBroker(); await startCluster({ brokers: 1 }); console.log(adopted.nodes[0].state); await adopted.close();`);
  expect(await run(process.execPath, [script], { env: env() })).toEqual({ stdout: 'running\n', stderr: '', code: 0 });
  for (const name of before) expect(pathsIn(name).join()).toContain('meta.properties');
});

test.skipIf(IS_WINDOWS)(
  'the next start keeps an ephemeral cluster whose process runs in another container',
  async () => {
    const child = await startScript(`const cluster = await startCluster({ brokers: 1 }); await cluster.stop(1);
    console.log('ready'); setInterval(() => {}, 1000);`);
    // The pid in the name belongs to no process here.
    const [name = ''] = left().filter((each) => each.includes(`-${child.pid}-`));
    const renamed = name.replace(`-${child.pid}-`, `-${2 ** 31 - 2}-`);
    renameSync(join(directory, name), join(directory, renamed));
    await run(process.execPath, [scriptOf('await startCluster({ brokers: 1 });')], { env: env() });
    expect(pathsIn(renamed).join()).toContain('meta.properties');
  },
);
