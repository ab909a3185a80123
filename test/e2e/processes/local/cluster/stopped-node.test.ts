/** Goal: advice about a stopped node of a local cluster names it and the way back, and never leads to a broker that takes its port. */

import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { BrokerStatusReporter } from '../../../../../src/cli/connection/broker-status-reporter.ts';
import { detectPortProtocol } from '../../../../../src/cli/connection/port-protocol.ts';
import { systemClock } from '../../../../../src/common/base/clock.ts';
import { nodeOnPort } from '../../../../../src/instances/running-nodes.ts';
import { ottla as spawnOttla } from '../../../../support/built-ottla.ts';
import type { StartedCluster } from '../../../../support/clusters.ts';
import { ottla } from '../../../../support/ottla.ts';
import {
  BackgroundProcess,
  createTempDir,
  freePort,
  removeTempDir,
  repository,
  serve,
} from '../../../../support/processes.ts';
import { isolatedInstancesEnv } from '../../../../support/system.ts';
import { TestIo } from '../../../../support/tool-io.ts';
import { until } from '../../../../support/wait.ts';

const directory = createTempDir();
const env = isolatedInstancesEnv(directory);
let addresses: string[];
/** Reads a topic whose only replica is on node 1, from before the death of that node. */
let reader: ReturnType<typeof start>;

const cluster = (...args: string[]) => spawnOttla('ottla', ['cluster', ...args], { env, timeoutMs: 120_000 });

beforeAll(async () => {
  // With its own timeout the killed node stays in the metadata for a while, so the reader tries to reconnect to it.
  const session = ['--override', 'broker.session.timeout.ms=3000'];
  const { stdout } = await cluster(
    'start',
    '--detach',
    ...session,
    '--port',
    `${await freePort()}`,
    '--output',
    'json',
  );
  addresses = (JSON.parse(stdout) as StartedCluster).bootstrapServers.split(',');
  await start(`kafka-topics --create --topic lonely --replica-assignment 1 --bootstrap-server ${addresses[0]}`).ended;
  await until('node 1 leads', async () => (await askNodeOne('consume lonely --exit')).includes('0 records\n'));
  reader = start(`consume lonely --bootstrap-server ${addresses[0]}`);
  await until('the reader has begun', () => reader.io.stderr.text.includes('lonely: '));
  await cluster('kill', '1');
}, 180_000);
afterAll(async () => {
  reader.io.interrupt('SIGINT');
  await reader.ended;
  await cluster('purge', '--yes');
  removeTempDir(directory);
});

function start(line: string, variables: Record<string, string> = env, isStdoutShown = true) {
  const terminal = { stdin: false, stdout: isStdoutShown, stderr: true };
  const command = ottla(`ottla ${line}`, { env: variables, terminal, calledAs: 'ottla' });
  return { io: command.io, ended: command.then(({ stdout, stderr }) => stdout + stderr) };
}

const portOf = (index: number): number => Number(addresses[index]?.split(':')[1]);

const askNodeOne = (line: string, variables?: Record<string, string>) =>
  start(`${line} --bootstrap-server ${addresses[0]}`, variables).ended;

test.each(['topics', 'produce orders', 'ready', 'doctor'])('ottla %s names the node and the way back', async (line) => {
  const text = await askNodeOne(line);
  for (const part of ['node 1 of your cluster is stopped', addresses.slice(1).join(','), 'ottla cluster start 1\n'])
    expect(text).toContain(part);
  expect(text).not.toMatch(/Start one with|To start a broker|does not run|is not running/);
});

test("Kafka's tools say so, too", async () => {
  const { io, ended } = start(`kafka-console-consumer --topic orders --bootstrap-server ${addresses[0]}`);
  await until('the advice', () => io.stderr.text.includes('ottla cluster start 1\n')).finally(() =>
    io.interrupt('SIGINT'),
  );
  expect(await ended).not.toContain('Start one with');
});

test('ottla consume says that its broker is gone and that a partition has no leader, also at its start', async () => {
  const way = 'node 1 of your cluster is stopped; to start it again: ottla cluster start 1\n';
  // A partition is named once, which may be before the cluster has fenced its leader.
  const noLeader = new RegExp(
    `ottla consume: lonely-0 (?:has no leader; waiting for one|is unavailable; retrying)\n  ${way}`,
  );
  const ended = ottla(`consume lonely --exit -b ${addresses[1]}`, { env });
  const script = ended.io;
  await until('the script says so', () => noLeader.test(script.stderr.text)).finally(() => script.interrupt('SIGINT'));
  await ended;
  expect(script.stdout.text).toBe('');
  await until('the node is named', () =>
    reader.io.stderr.text.includes('broker 1 is down; waiting for lonely-0; to start it: ottla cluster start 1\n'),
  );
});

test('status, cluster status and brokers print one node table, and status suggests what the doctor does', async () => {
  const shown = async (line: string) => (await ottla(line, { env, terminal: { stdout: true }, columns: 140 })).stdout;
  // The tables differ while the cluster elects its leaders.
  const distinctTables = async () => {
    const texts = await Promise.all(['status', 'cluster status', `brokers -b ${addresses[1]}`].map(shown));
    return [...new Set(texts.map((text) => /^.*NODE.*\n(?:.+\n){3}/m.exec(text)?.[0]))];
  };
  await expect
    .poll(distinctTables)
    .toEqual([expect.stringMatching(/LEADS.*OUT-OF-SYNC.*PID.*stopped.*active controller/s)]);
  for (const line of ['status', `doctor -b ${addresses[1]}`])
    await expect.poll(() => shown(line)).toContain('ottla cluster start 1\n');
});

test('a stopped node is reported in one line', () => {
  const io = Object.assign(new TestIo(), { env });
  const { onConnectionEvent } = new BrokerStatusReporter(io);
  for (const state of ['serving', 'failed', 'failed'] as const)
    onConnectionEvent({ host: 'localhost', port: portOf(0), isTls: false, isBootstrap: false, state });
  expect(io.stderr.text).toBe('node 1 of your cluster is stopped; to start it again: ottla cluster start 1\n');
});

test('a node is not taken for a web server, although it answers HTTP', async () => {
  const stranger = { clock: systemClock, env: isolatedInstancesEnv(join(directory, 'other')) };
  expect(await until('an answer', () => detectPortProtocol('localhost', portOf(1), stranger))).toBe('HTTP');
  expect(await detectPortProtocol('localhost', portOf(1), { clock: systemClock, env })).toBeUndefined();
});

test('the command names the directory of a cluster that is not the default one', async () => {
  // Another data home that knows the same nodes.
  const other = join(directory, 'moved');
  cpSync(join(directory, 'ottla', 'run'), join(other, 'ottla', 'run'), { recursive: true });
  const text = await askNodeOne('topics', { ...env, XDG_DATA_HOME: other, LOCALAPPDATA: other });
  expect(text).toMatch(/ottla cluster start 1 --data-dir \S*cluster"?\n/);
});

test('serve does not take the port, and a node whose port another program has is not offered another one', async () => {
  await expect(serve(['--port', `${portOf(0)}`], { env })).rejects.toThrow(/stopped node 1 .*ottla cluster start 1/);
  const server = createServer().listen(portOf(0), '127.0.0.1');
  await once(server, 'listening');
  try {
    for (const line of ['cluster start 1', 'cluster start'])
      expect(await start(line).ended).toMatch(/is in use by another process\.\sThe node needs it\./);
  } finally {
    server.close();
  }
});

test('the live view shows the present, with a web UI that answers; a start says that it waits for a quorum', async () => {
  const { io, ended } = start('cluster status --watch');
  const untilShown = async (text: string): Promise<string> => {
    const screen = (): string => io.stdout.chunks.at(-1)?.toString() ?? '';
    return until(`the view shows ${text}`, () => (screen().includes(text) ? screen() : undefined));
  };
  try {
    const broken = await untilShown('ottla cluster start 1');
    expect(broken).toContain(`web UI on http://${addresses[1]}`);
    expect(broken).not.toContain('cluster kill');

    await cluster('kill', '2');
    expect(await askNodeOne('topics')).toMatch(/stopped\.\nTo start it, run: ottla cluster start 1\n$/);
    await cluster('kill', '3');
    expect(await askNodeOne('topics')).toMatch(/your cluster is stopped\.\nTo start it, run: ottla start cluster\n$/);
    const first = new BackgroundProcess(process.execPath, [join(repository, 'bin/ottla'), 'cluster', 'start', '1'], {
      env,
    });
    await until('the notice', () => /node 1 waits for a quorum.*\n.*ottla cluster start 2\n/.test(first.stderr));
    await until('the node waits', () => nodeOnPort(portOf(0), env));
    const piped = start(`kafka-topics --list --bootstrap-server ${addresses[0]}`, env, false);
    await until('a tool says so', () => piped.io.stderr.text.includes('is starting, and needs its controllers'));
    expect((await cluster('start', '2')).stderr).not.toContain('quorum');
    await Promise.all([cluster('start', '3'), first.untilPrinted(/node 1 started/), piped.ended]);

    const whole = await untilShown('  ottla cluster kill 2');
    expect(whole).toContain(`web UI on http://${addresses[0]}`);
    expect(whole).not.toContain('ended');
    await until('the reader goes on', () => reader.io.stderr.text.includes('broker 1 is back\n'));
  } finally {
    io.interrupt('SIGINT');
    await ended;
  }
}, 180_000);
