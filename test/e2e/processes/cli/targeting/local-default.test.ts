/** Goal: a tool without an address finds the local broker, and leftover or foreign files cannot mislead or stop it. */

import { spawn } from 'node:child_process';
import { chmodSync, closeSync, copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { TerminalFlags } from '../../../../../src/cli/framework/context.ts';
import type { ParsingTool } from '../../../../../src/cli/framework/tool.ts';
import { runKafkaTool } from '../../../../../src/cli/kafka/runner/run-tool.ts';
import { findTarget } from '../../../../../src/cli/targeting/target.ts';
import { systemClock } from '../../../../../src/common/base/clock.ts';
import { processScope } from '../../../../../src/common/base/system/files/runtime-directory.ts';
import { defaultDirectory } from '../../../../../src/common/base/system/files/user-directories.ts';
import { identifyChild, identifyProcess } from '../../../../../src/common/base/system/processes/process-identity.ts';
import { openMarker } from '../../../../../src/common/base/system/processes/process-marker.ts';
import { registerNode } from '../../../../../src/instances/running-nodes.ts';
import { loadTool } from '../../../../support/commands.ts';
import { createTempDir, removeTempDir } from '../../../../support/processes.ts';
import { IS_WINDOWS, isolatedInstancesEnv } from '../../../../support/system.ts';
import { InteractiveIo, TestIo } from '../../../../support/tool-io.ts';
import { until } from '../../../../support/wait.ts';

let env: Record<string, string>;
beforeEach(() => {
  env = isolatedInstancesEnv(createTempDir());
});
afterEach(() => removeTempDir(env['TMPDIR'] ?? ''));

const entries = () => join(defaultDirectory('run', env) ?? '', processScope());
const broker = (bootstrapServers: string, clusterId = 'a', startedAtMs = 1) => ({
  nodeId: 1,
  roles: ['broker'],
  bootstrapServers,
  clusterId,
  startedAtMs,
});

async function defaultAddress(io: { env: Record<string, string> }) {
  const { bootstrapServers, origin } = await findTarget({}, { ...io, cwd: '/', clock: systemClock });
  return { bootstrapServers, origin };
}

/** Writes an entry for another broker; the process id in it is that of this process. */
function registerAnother(name: string, of: ReturnType<typeof broker>): void {
  const remove = registerNode(env, of);
  const own = join(entries(), `${process.pid}.json`);
  copyFileSync(own, join(entries(), `${name}.json`));
  remove();
}

describe('the default address', () => {
  test('is localhost:9092 when no broker runs', async () => {
    expect(await defaultAddress({ env })).toEqual({ bootstrapServers: 'localhost:9092', origin: 'the usual address' });
  });

  test('is that of the running broker until it ends; OTTLA_BOOTSTRAP_SERVERS takes precedence', async () => {
    const forget = registerNode(env, broker('127.0.0.1:5001'));
    expect((await defaultAddress({ env })).bootstrapServers).toBe('127.0.0.1:5001');
    const given = { ...env, OTTLA_BOOTSTRAP_SERVERS: 'kafka:9092' };
    expect(await defaultAddress({ env: given })).toEqual({
      bootstrapServers: 'kafka:9092',
      origin: 'OTTLA_BOOTSTRAP_SERVERS',
    });
    forget();
    expect((await defaultAddress({ env })).bootstrapServers).toBe('localhost:9092');
    expect([readdirSync(env['TMPDIR'] ?? ''), readdirSync(entries())]).toEqual([['ottla'], []]);
  });

  test('has all brokers of a cluster; of several clusters, the one on port 9092, otherwise the newest', async () => {
    registerAnother('1', broker('127.0.0.1:5001', 'a', 1));
    registerAnother('2', broker('127.0.0.1:5002', 'a', 2));
    expect(await defaultAddress({ env })).toEqual({
      bootstrapServers: '127.0.0.1:5001,127.0.0.1:5002',
      origin: 'the only local broker',
    });
    registerAnother('3', broker('127.0.0.1:5003', 'b', 3));
    expect((await defaultAddress({ env })).bootstrapServers).toBe('127.0.0.1:5003');
    registerAnother('4', broker('127.0.0.1:9092', 'c', 0));
    const { bootstrapServers, origin } = await defaultAddress({ env });
    expect(bootstrapServers).toBe('127.0.0.1:9092');
    expect(origin).toBe('one of several local brokers');
  });

  test('ignores a killed broker, whose entry the next broker removes', async () => {
    // On Windows a process is proven by the mark that it has inherited.
    const mark = IS_WINDOWS ? openMarker() : undefined;
    const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], {
      stdio: ['ignore', mark?.descriptor],
    });
    if (mark !== undefined) closeSync(mark.descriptor);
    const { pid = 0 } = child;
    registerAnother(String(pid), broker('127.0.0.1:5001'));
    const path = join(entries(), `${pid}.json`);
    writeFileSync(
      path,
      JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), ...identifyChild(child, mark?.path) }),
    );
    expect((await defaultAddress({ env })).bootstrapServers).toBe('127.0.0.1:5001');
    child.kill('SIGKILL');
    await until('it is gone', () => identifyProcess(pid) === undefined);
    expect((await defaultAddress({ env })).bootstrapServers).toBe('localhost:9092');
    registerNode(env, broker('127.0.0.1:5002'))();
    expect([readdirSync(env['TMPDIR'] ?? ''), readdirSync(entries())]).toEqual([['ottla'], []]);
  });

  test('ignores broken entries', async () => {
    registerAnother('1', broker('127.0.0.1:5001'));
    writeFileSync(join(entries(), '2.json'), '{"pid":');
    writeFileSync(join(entries(), '3.json'), 'null');
    mkdirSync(join(entries(), '4.json'));
    expect((await defaultAddress({ env })).bootstrapServers).toBe('127.0.0.1:5001');
  });

  test.skipIf(IS_WINDOWS)('ignores a directory that other users can write to', async () => {
    registerAnother('1', broker('127.0.0.1:5001'));
    chmodSync(entries(), 0o777);
    expect((await defaultAddress({ env })).bootstrapServers).toBe('localhost:9092');
  });

  test('a broker runs even if its entry cannot be written', () => {
    writeFileSync(join(env['TMPDIR'] ?? '', 'ottla'), '');
    expect(() => registerNode(env, broker('127.0.0.1:5001'))()).not.toThrow();
    expect(() => registerNode(isolatedInstancesEnv('/proc/none'), broker('127.0.0.1:5001'))()).not.toThrow();
  });
});

/** Resolves a tool's target without running the tool. Returns its line, with the options that were filled in at the front. */
async function withTarget(name: string, argv: string[], io: TestIo, ours = false): Promise<string[]> {
  const tool = (await loadTool(name))?.tool as ParsingTool;
  const filled: string[] = [];
  const parse: ParsingTool['parse'] = (...args) => ({
    ...tool.parse(...args),
    async run(filledIn) {
      filled.push(...filledIn.flatMap(({ name, value = '' }) => [`--${name}`, value]));
      return 0;
    },
  });
  expect(await runKafkaTool({ ...tool, parse }, argv, io, ours)).toBe(0);
  return [...filled, ...argv];
}

describe('a command line without an address', () => {
  const PIPE: TerminalFlags = { stdin: false, stdout: false, stderr: false };
  const TERMINAL: TerminalFlags = { stdin: true, stdout: true, stderr: true };

  async function complete(name: string, argv: string[], terminal = PIPE, ours = false, more = {}) {
    const io = Object.assign(new TestIo(), { terminal, env: { ...env, ...more } });
    return { argv: await withTarget(name, argv, io, ours), said: io.stderr.text };
  }

  test('is an error in a script, as in Kafka, unless OTTLA_BOOTSTRAP_SERVERS is set', async () => {
    expect(await complete('kafka-topics', ['--list'])).toEqual({ argv: ['--list'], said: '' });
    expect(await complete('kafka-topics', ['--list'], PIPE, false, { OTTLA_BOOTSTRAP_SERVERS: 'b:1' })).toEqual({
      argv: ['--bootstrap-server', 'b:1', '--list'],
      said: '',
    });
  });

  test("gets the default address at a terminal, with a message, and under ottla's own command names", async () => {
    const argv = ['--bootstrap-server', 'localhost:9092', '--list'];
    const said = 'Using localhost:9092 (default)\n';
    expect(await complete('kafka-topics', ['--list'], TERMINAL)).toEqual({ argv, said });
    expect(await complete('kafka-topics', ['--list'], PIPE, true)).toEqual({ argv, said: '' });
    // The case of `kafka-topics --list | grep order`.
    expect(await complete('kafka-topics', ['--list'], { ...TERMINAL, stdout: false })).toEqual({ argv, said });
  });

  test('gets the address option with the name that the tool needs', async () => {
    expect((await complete('kafka-cluster', ['cluster-id'], TERMINAL)).argv).toEqual([
      '--bootstrap-server',
      'localhost:9092',
      'cluster-id',
    ]);
    expect((await complete('kafka-replica-verification', ['--time', '-1'], TERMINAL)).argv[0]).toBe('--broker-list');
    expect((await complete('kafka-log-dirs', ['--describe', '--broker-list', '1'], TERMINAL)).argv).toHaveLength(5);
  });

  test('gets the address of a setting as its option, too', async () => {
    const argv = ['--producer-props', 'acks=1', 'bootstrap.servers=b:1'];
    expect((await complete('kafka-producer-perf-test', argv, TERMINAL)).argv).toEqual([
      '--bootstrap-server',
      'b:1',
      ...argv,
    ]);
  });

  test.each([
    ['kafka-topics', ['--help']],
    ['kafka-topics', []],
    ['kafka-topics', ['--list', '--bootstrap-server=b:1']],
    ['kafka-replica-verification', ['--broker-list', 'b:1']],
    ['kafka-configs', ['--describe', '--bootstrap-controller', 'b:1']],
    ['kafka-cluster', ['cluster-id', '-b', 'b:1']],
    ['kafka-features', ['version-mapping']],
    ['kafka-dump-log', ['--files', 'x']],
  ])('%s %j is left unchanged', async (name, argv) => {
    expect(await complete(name, argv, TERMINAL)).toEqual({ argv, said: '' });
  });
});

test('the address is out before the tool can show a prompt', async () => {
  const io = Object.assign(new InteractiveIo(), { env: { ...env, OTTLA_BOOTSTRAP_SERVERS: '127.0.0.1:9092' } });
  let sent = '';
  io.stderr.drained = async () => {
    sent = io.stderr.text;
  };
  await withTarget('kafka-topics', ['--list'], io);
  expect(sent).toMatch(/^Using .*127\.0\.0\.1:9092/);
});
