/** Goal: `kafka-server-start -daemon` leaves a node running, says at once why one cannot start, and kafka-server-stop ends it. */
import { readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { tool as start } from '../../../../../../src/cli/kafka/server-start/command.ts';
import { tool as stop } from '../../../../../../src/cli/kafka/server-stop/command.ts';
import { isListening } from '../../../../../../src/cli/targeting/local-broker.ts';
import { runningNodes } from '../../../../../../src/instances/running-nodes.ts';
import { ottla } from '../../../../../support/built-ottla.ts';
import {
  BackgroundProcess,
  createTempDir,
  freePort,
  removeTempDir,
  repository,
} from '../../../../../support/processes.ts';
import { runCaptured } from '../../../../../support/tool-io.ts';

let directory: string;
let env: NodeJS.ProcessEnv;
let port: number;
beforeEach(async () => {
  directory = createTempDir();
  env = { ...process.env, XDG_DATA_HOME: directory, LOCALAPPDATA: directory, TMPDIR: directory, LOG_DIR: undefined };
  port = await freePort();
});
afterEach(async () => {
  await runCaptured(stop, [], { env });
  removeTempDir(directory);
});

function properties(...more: string[]): string {
  const path = join(directory, 'server.properties');
  const lines = [
    `listeners=PLAINTEXT://127.0.0.1:${port}`,
    `log.dirs=${join(directory, 'data').replaceAll('\\', '/')}`,
  ];
  writeFileSync(path, [...lines, ...more].join('\n'));
  return path;
}

const logOf = (stderr: string): string => readFileSync(/^Its log: (.*)$/m.exec(stderr)?.[1] ?? '', 'utf8');

test('the broker is ready when the script returns, and runs until kafka-server-stop', async () => {
  const wrongAddress = `advertised.listeners=PLAINTEXT://127.0.0.1:${await freePort()}`;
  const args = ['-daemon', properties(), '--override', wrongAddress];
  const { code, stdout, stderr } = await ottla('kafka-server-start.sh', args, { env });
  expect([code, stdout], stderr).toEqual([0, '']);
  expect(stderr).toMatch(/is unreachable from here.*node 1 is ready on /s);
  expect(logOf(stderr)).toContain('"event":"ready"');
  expect(await isListening('127.0.0.1', port)).toBe(true);
  expect((await runCaptured(stop, [], { env })).code).toBe(0);
  expect(await isListening('127.0.0.1', port)).toBe(false);
});

test('a failed start shows its cause before the warnings, also in the foreground', async () => {
  const file = properties('no.such.property=1', 'num.partitions=many');
  const failure = /^kafka-server-start: [^\n]*num\.partitions.*no\.such\.property/s;
  const daemon = await runCaptured(start, ['-daemon', file], {
    env: { ...env, LOG_DIR: join(directory, 'logs') },
    cwd: directory,
  });
  expect(daemon).toEqual({ code: 1, stdout: '', stderr: expect.stringMatching(failure) });
  expect(daemon.stderr).toContain(join(directory, 'logs', 'kafkaServer.out'));
  expect(logOf(daemon.stderr)).toContain('num.partitions');
  expect((await runCaptured(start, [file], { env, terminal: true })).stderr).toMatch(failure);
});

test('a node that waits for other controllers does not hold the script up, and can be stopped', async () => {
  const voters = [await freePort(), await freePort(), await freePort()];
  const file = properties(
    ...['node.id=1', 'process.roles=broker,controller', 'controller.listener.names=CONTROLLER'],
    `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${voters[0]}`,
    `controller.quorum.voters=${voters.map((voter, i) => `${i + 1}@127.0.0.1:${voter}`).join(',')}`,
  );
  await ottla('kafka-storage', ['format', '-c', file, '-t', 'MkU3OEVBNTcwNTJENDM2Qg'], { env });
  const { code, stderr } = await runCaptured(start, ['-daemon', file], { env });
  expect([code, stderr]).toEqual([0, expect.stringContaining('waits for its controllers')]);
  expect(runningNodes(env)).toEqual([]);
  expect((await runCaptured(stop, ['--node-id=1'], { env })).code).toBe(0);
  expect(await isListening('127.0.0.1', port)).toBe(false);
});

const STARTED = /^\[[^\]]+\] INFO \[KafkaRaftServer nodeId=1\] Kafka Server started /gm;

function startInForeground(...args: string[]): BackgroundProcess {
  const script = join(repository, 'bin/kafka-server-start.sh');
  return new BackgroundProcess(process.execPath, [script, ...args], { env, cwd: directory });
}

test('in LOG_DIR, server.log gets every start, and kafkaServer.out has the last start with -daemon', async () => {
  env['LOG_DIR'] = 'var/log';
  const starts = (name: string) => readFileSync(join(directory, 'var/log', name), 'utf8').match(STARTED)?.length;
  const foreground = startInForeground(properties());
  await foreground.untilPrinted(/Kafka Server started/);
  expect([readdirSync(join(directory, 'var/log')), starts('server.log')]).toEqual([['server.log'], 1]);
  await foreground.stop();
  for (const count of [2, 3]) {
    const { stderr } = await ottla('kafka-server-start.sh', ['-daemon', properties()], { env, cwd: directory });
    expect([starts('server.log'), starts('kafkaServer.out')], stderr).toEqual([count, 1]);
    await runCaptured(stop, [], { env });
  }
});

test('with --output json, stdout stays JSON', async () => {
  const node = startInForeground(properties(), '--output', 'json');
  await node.untilPrinted(/ready/);
  await node.stop();
  expect([JSON.parse(node.stdout).event, node.stderr]).toEqual(['ready', expect.stringMatching(STARTED)]);
});

test('kafka-server-stop FILE stops only the node of that file, under any spelling of its path', async () => {
  for (const id of [1, 2, 3])
    writeFileSync(
      join(directory, `${id}.conf`),
      `node.id=${id}\nlisteners=PLAINTEXT://127.0.0.1:0\nlog.dirs=data-${id}`,
    );
  symlinkSync(directory, join(directory, 'link'), 'junction');
  await startInForeground('1.conf').untilPrinted(/Kafka Server started/);
  for (const file of ['link/2.conf', '3.conf'])
    await ottla('kafka-server-start', ['-daemon', file], { env, cwd: directory });
  const stopWith = async (...args: string[]) => {
    const { code } = await runCaptured(stop, args, { env, cwd: directory });
    return [
      code,
      runningNodes(env)
        .map(({ nodeId }) => nodeId)
        .sort(),
    ];
  };
  expect(await runCaptured(stop, [properties()], { env })).toEqual({
    code: 1,
    stdout: 'No kafka server to stop\n',
    stderr: expect.stringContaining('1.conf'),
  });
  expect(await stopWith(join(directory, 'link/1.conf'))).toEqual([0, [2, 3]]);
  expect(await stopWith('1.conf')).toEqual([1, [2, 3]]);
  expect(await stopWith('-daemon', './2.conf')).toEqual([0, [3]]);
  rmSync(join(directory, '3.conf'));
  expect(await stopWith('3.conf')).toEqual([0, []]);
});
