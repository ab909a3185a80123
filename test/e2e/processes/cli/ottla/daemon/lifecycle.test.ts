/** Goal: `start`, `stop`, `restart` and `status` work alike for every kind, never guess in silence, and their advice can be pasted. */
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { recordPath } from '../../../../../../src/instances/instance-records.ts';
import { addressOf } from '../../../../../../src/instances/node-addresses.ts';
import { ottla as builtOttla } from '../../../../../support/built-ottla.ts';
import { enterShell } from '../../../../../support/in-process.ts';
import { ottla } from '../../../../../support/ottla.ts';
import { freePort, serve } from '../../../../../support/processes.ts';
import { answerPrompts } from '../../../../../support/prompts.ts';
import { InteractiveIo } from '../../../../../support/tool-io.ts';
import { User } from './harness.ts';

const user = new User(builtOttla);
beforeEach(() => {
  user.env = { ...user.env, XDG_CONFIG_HOME: user.path('config'), APPDATA: user.path('config') };
});

answerPrompts(({ choices }: { choices: readonly string[] }) => choices[0]);

const run = (line: string) => user.spawn(line.split(' '));

async function succeeds(line: string) {
  const result = await run(line);
  expect(result.code, `${line}: ${result.stderr}`).toBe(0);
  return result;
}

const jsonOf = async (line: string) => JSON.parse((await succeeds(`${line} --json`)).stdout);
const states = async (): Promise<string[]> => (await user.rows()).map(({ name, state }) => `${name} ${state}`);

/** Runs the commands at the end of a message. */
async function follow(advice: string): Promise<void> {
  const [, lines = ''] = /: (ottla [^:]+)\n$/.exec(advice) ?? [];
  expect(lines, advice).not.toBe('');
  for (const line of lines.split(' && ')) await succeeds(line.replace('ottla ', ''));
}

test('the default broker comes back with its options and variables, and new options add to them', async () => {
  const { env } = user;
  user.env = { ...env, KAFKA_LOG_RETENTION_MS: '123456789' };
  const first = await jsonOf(`start -d --port ${await freePort()} --override num.partitions=6`);
  user.env = env;
  expect(first).toMatchObject({ event: 'ready', name: 'default', state: 'running', wasRunning: false });
  expect((await succeeds('start')).stdout).toContain('Already running: broker "default"');
  await succeeds('stop');
  expect(await user.run('status')).toMatchObject({ code: 3, stdout: expect.stringMatching(/State: +stopped/) });
  // Port 0 keeps the last port while it is free, and the restart reuses that option.
  await succeeds('start --port 0 --override log.segment.bytes=2000000');
  const again = await jsonOf('restart');
  expect(again.bootstrapServers).toBe(first.bootstrapServers);
  expect(await jsonOf('topics create orders')).toMatchObject([{ partitions: 6 }]);
  const { stdout } = await user.run('configs', '--describe', '--all', '--topic', 'orders');
  expect(stdout).toMatch(/ retention.ms=123456789 .* segment.bytes=2000000 /s);
  expect((await user.run('start', 'defualt')).stderr).toContain('Did you mean default?');
  expect((await user.run('start', 'shop')).stderr).toContain('ottla start shop --create');
});

test('a terminal says when an instance is new, and when commands reach another one', async () => {
  const atTerminal = (line: string) => {
    // The nodes of a cluster inherit the variables of this process.
    const leaveShell = enterShell({ env: user.env, cwd: user.directory });
    return user.runAtTerminal(...line.split(' ')).finally(leaveShell);
  };
  await succeeds('start shop --create --port 0 --user alice:secret');
  for (const line of ['start shpo --create --port 0', 'start lab --brokers 1 --port 0']) {
    const { stderr } = await atTerminal(line);
    expect(stderr).toContain(`"${line.split(' ')[1]}" is new`);
    expect(stderr).not.toContain('Commands use');
    expect(stderr).toContain(`Commands now use "${line.split(' ')[1]}"`);
  }
  expect((await atTerminal('start lab --brokers 1')).stderr).not.toContain('is new');
  expect((await atTerminal('start shop --create')).stderr).toMatch(
    /^Commands use "lab" \(localhost:\d+\).*ottla profile use shop/s,
  );
  expect((await atTerminal('restart shop')).stdout).toContain('SASL users: alice');
});

test('every start that moves the target says so, and no other', async () => {
  const [port, clusterPort] = [await freePort(), await freePort()];
  writeFileSync(
    user.path('compose.yaml'),
    `name: app\nservices: {kafka: {image: apache/kafka, ports: ["${port}:9092"]}}`,
  );
  const movesOf = async (line: string) =>
    /Commands now use "(\w+)" \(\S+\) instead of "(\w+)"/.exec((await succeeds(line)).stderr)?.slice(1);
  for (const [line, expected] of [
    ['start shop --create --port 0', undefined],
    ['serve -d --name crm --port 0', ['crm', 'shop']],
    ['compose up -d', ['app', 'crm']],
    [`cluster up -n 1 -d --port ${clusterPort}`, ['cluster', 'app']],
    ['start cluster', undefined],
    ['restart cluster', undefined],
    ['stop shop crm', undefined],
    ['restart shop', ['shop', 'cluster']],
    ['stop app cluster', undefined],
    ['compose start', ['app', 'shop']],
    ['cluster restart', ['cluster', 'app']],
    ['profile use shop', undefined],
    ['start crm', undefined],
  ] as const)
    expect(await movesOf(line), line).toEqual(expected);
});

test('start means the selected instance on a terminal, and the default broker in a script', async () => {
  for (const line of ['start shop --create --port 0', 'profile use shop', 'stop']) await succeeds(line);
  expect(await user.runAtTerminal('start')).toMatchObject({ code: 0 });
  expect(await states()).toEqual(['shop running']);
  await succeeds('stop');
  await succeeds('start --port 0');
  expect(await states()).toEqual(['default running', 'shop stopped']);
  await succeeds('restart');
  expect(await states()).toEqual(['default running', 'shop running']);
});

test('the hint for a broker with a damaged record starts it', async () => {
  const { dataDirs, clusterId } = await jsonOf('start shop --create --port 0');
  await succeeds('stop');
  writeFileSync(recordPath(dataDirs[0], user.env) ?? '', '{');
  await follow((await run('start shop')).stderr.replace(/\n$/, ' --port 0\n'));
  expect(await jsonOf('status shop')).toMatchObject({ state: 'running', dataDirs, clusterId });
});

test('clusters and compose projects start, restart and stop by their names', async () => {
  mkdirSync(user.path('shop'));
  const services = `services: {kafka: {image: apache/kafka, ports: ["${await freePort()}:9092"]}}`;
  writeFileSync(user.path('shop', 'compose.yaml'), services);
  await succeeds('compose -f shop/compose.yaml up --no-start');
  await succeeds(`cluster up -n 1 -d --name lab --port ${await freePort()} --override num.partitions=4`);
  expect(await jsonOf('start shop')).toMatchObject({ kind: 'compose', nodes: [{ name: 'kafka', state: 'running' }] });
  const before = await jsonOf('status lab');
  expect(before).toMatchObject({ kind: 'cluster', dataDirs: [user.path('ottla', 'clusters', 'lab')] });
  expect((await jsonOf('restart lab')).nodes[0].pid).not.toBe(before.nodes[0].pid);
  expect(await jsonOf('topics create orders --profile lab')).toMatchObject([{ partitions: 4 }]);
  for (const line of ['serve -d --name lab', 'cluster up -d --name shop', 'cluster up -d --name LAB'])
    expect((await user.run(...line.split(' '))).stderr).toContain('already exists');
  expect((await user.run('start', 'lab', '--tls')).stderr).toContain('stop it first: ottla stop lab');
  await succeeds('stop --all');
  expect(await states()).toEqual(['lab stopped', 'shop stopped']);
  await succeeds('cluster down -v --name lab');
  expect([await states(), existsSync(before.dataDirs[0])]).toEqual([['shop stopped'], false]);
});

test('a restart that would lose data or fail leaves the broker running', async () => {
  const { pid, bootstrapServers } = await user.detach('--name', 'tmp', '--ephemeral', '--port', '0', '--topic', 'kept');
  // A connection that the broker closes stays in TIME_WAIT, so no other test's port 0 gets this port during the restart.
  const connection = connect(addressOf(bootstrapServers)).on('error', () => {});
  onTestFinished(() => void connection.destroy());
  writeFileSync(user.path('server.properties'), 'num.partitions=2');
  const shop = await user.detach('--name', 'shop', '--port', `${await freePort()}`, '--config', 'server.properties');
  rmSync(user.path('server.properties'));
  expect(await run('restart tmp')).toMatchObject({ code: 1, stderr: expect.stringMatching(/deletes its data.*--yes/) });
  expect(await run('restart shop')).toMatchObject({ code: 1, stderr: expect.stringContaining('server.properties') });
  expect((await user.rows()).map((row) => row.pid)).toEqual([shop.pid, pid]);
  expect(await jsonOf('restart tmp --yes')).toMatchObject({ bootstrapServers });
  expect((await succeeds('topics --profile tmp')).stdout).toContain('kept');
  await succeeds('stop tmp');
  expect(await states()).toEqual(['shop running']);
});

test('on a terminal, both status commands suggest how to bring a node back', async () => {
  await succeeds(`cluster up -n 3 -d --port ${await freePort()}`);
  expect((await user.runAtTerminal('cluster', 'status')).stdout).not.toContain('To bring');
  await succeeds('cluster stop 2');
  for (const line of ['status', 'cluster status'])
    expect((await user.runAtTerminal(...line.split(' '))).stdout).toMatch(
      /To bring the node back:\n .*ottla cluster start 2\n$/,
    );
  expect((await succeeds('cluster status')).stdout).not.toContain('To bring');
});

test('a deletion beside a stopped broker names the default cluster as its target', async () => {
  for (const line of ['start --port 0', 'stop', 'cluster up -n 1 -d --port 0', 'topics create a']) await succeeds(line);
  expect((await succeeds('topics delete a --yes')).stderr).toMatch(/^Using "cluster" \(/);
});

test('a line without a name says which instance it means, and never deletes one beside the selected one', async () => {
  await Promise.all(
    ['', ' --name lab'].map(async (name) => succeeds(`cluster up -n 1 -d --port ${await freePort()}${name}`)),
  );
  await succeeds('profile use lab');
  for (const line of ['cluster purge --yes', 'cluster down -v']) {
    const rejection = expect.stringMatching(/"lab" is selected .* --name lab/);
    expect(await user.run(...line.split(' ')), line).toMatchObject({ code: 1, stderr: rejection });
  }
  const { name, clusterId } = await jsonOf('status');
  expect([name, (await jsonOf('cluster status')).clusterId]).toEqual(['lab', clusterId]);
  expect((await user.runAtTerminal('status')).stderr).toBe('');
  expect((await user.runAtTerminal('cluster', 'down', '--name', 'lab')).stdout).toContain('Stopped cluster "lab". To');
  expect((await succeeds('stop')).stdout).toBe('Already stopped: cluster "lab".\n');
  expect((await succeeds('cluster restart 1')).stderr).toMatch(/^Using "cluster" \(localhost:\d+\)\n/);
  expect(await states()).toEqual(['cluster running', 'lab stopped']);
  await succeeds('profile add staging -b localhost:1');
  await succeeds('profile use staging');
  expect((await succeeds('cluster stop')).stderr).toMatch(/^Using "cluster" \(localhost:\d+\)\n/);
  expect(await states()).toEqual(['cluster stopped', 'lab stopped']);
});

test('an address without a broker names the default broker that runs, instead of suggesting its start', async () => {
  const { bootstrapServers } = await jsonOf('start --port 0');
  expect((await run('topics -b localhost:1')).stderr).toBe(
    `ottla topics: no broker at localhost:1. Running at other addresses: "default" (${bootstrapServers}).\n`,
  );
});

test('Enter at the prompt takes the selected instance', async () => {
  for (const name of ['blog', 'shop']) await user.detach('--name', name, '--port', '0');
  await user.run('profile', 'use', 'shop');
  expect((await ottla('stop', { io: new InteractiveIo(), env: user.env })).code).toBe(0);
  expect(await states()).toEqual(['blog running', 'shop stopped']);
});

test.each([
  ['broker', 'serve -d --name shop'],
  ['cluster', 'cluster up -d -n 1 --name shop'],
])('a %s follows its moved directory, and --port 0 leaves a port that another one has taken', async (_, start) => {
  const port = await freePort();
  await succeeds(`${start} --port ${port} --data-dir old/kafka`);
  await succeeds('topics create orders');
  await succeeds('stop shop');
  renameSync(user.path('old'), user.path('new'));
  await succeeds(`serve -d --name other --port ${port}`);
  await succeeds(`${start} --port 0 --data-dir new/kafka`);
  expect(await states()).toEqual(['other running', 'shop running']);
  await succeeds('restart shop');
  expect(await jsonOf('topics --profile shop')).toMatchObject([{ topic: 'orders' }]);
});

test('the advice for going from one broker to three, and back, works when it is pasted', async () => {
  const { bootstrapServers } = await jsonOf(`start --port ${await freePort()}`);
  await succeeds('topics create orders');
  const { stderr } = await run('topics create r3 -r 3');
  expect(stderr).toMatch(
    /\. To run 3 brokers instead of broker "default", which keeps its topics to itself: ottla stop /,
  );
  expect((await user.run('cluster', 'status')).stderr).toMatch(/ottla status default\b.*ottla start --brokers 3/);
  const { stdout: table } = await user.runAtTerminal('brokers');
  expect(table).toMatch(/LEADS.*PID/);
  await expect.poll(async () => (await user.runAtTerminal('status')).stdout).toContain(table);
  expect((await run('cluster add-broker')).stderr.split('instead of ')[1]).toBe(stderr.split('instead of ')[1]);
  // Other tests may use the usual ports.
  await follow(stderr.replace(/\n$/, ' --port 0\n'));
  await succeeds('topics create r3 -r 3');
  await follow((await run('cluster up -d --brokers 1 --name cluster-3')).stderr);
  expect((await succeeds('topics')).stdout).toContain('orders');

  await succeeds('stop');
  const taken = await succeeds(`serve -d --name other --port ${bootstrapServers.split(':')[1]}`);
  const empty = await succeeds('topics');
  expect(empty.stderr, taken.stderr).toContain('in broker "default", which is stopped');
  await follow(empty.stderr);
  expect((await succeeds('topics')).stdout).toContain('orders');
});

test('a restart warns when the user of client.properties was deleted', async () => {
  await succeeds('start --port 0 --user alice:secret');
  await succeeds('users delete alice --yes --profile default');
  expect((await succeeds('restart')).stderr).toContain('client.properties no longer works: alice');
});

test('a cluster that is started in a new directory keeps its users, and forgets a rejected override', async () => {
  const [first, second] = ['first', 'second'].map((name) => join(user.env.XDG_DATA_HOME ?? '', name));
  await succeeds(`start lab --brokers 1 --port ${await freePort()} --user alice:secret --data-dir ${first}`);
  await succeeds('stop lab');
  expect((await user.run('start', 'lab', '--override', 'num.partitions=x')).code).toBe(1);
  expect(await states()).toEqual(['lab stopped']);
  rmSync(first ?? '', { recursive: true });
  await succeeds(`start lab --data-dir ${second}`);
  expect((await succeeds('users --profile lab')).stdout).toContain('alice');
});

test('start repeats the options of a directory, and a plain serve says which ones it drops', async () => {
  const line = ['--port', '0', '--data-dir', user.path('data')];
  for (const more of [['--override', 'log.retention.ms=-1'], []]) {
    expect((await user.run('start', ...line, ...more)).code).toBe(0);
    await succeeds('stop');
  }
  const broker = await serve([], { env: user.env, dataDir: user.path('data') });
  await broker.stop();
  expect(broker.process.stderr).toContain('--override (it had log.retention.ms=-1)');
});

test('the hint for a new name creates that broker', async () => {
  await follow((await user.run('start', 'shop', '--port', '0')).stderr);
  expect(await states()).toEqual(['shop running']);
  expect((await user.runAtTerminal('topics', 'create', 't', '--profile', 'shop')).stderr).toBe('');
});
