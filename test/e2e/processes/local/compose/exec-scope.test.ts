/** Goal: `compose exec` changes only what its command names in its service. Another service and another broker survive. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { localInstances } from '../../../../../src/instances/instances.ts';
import { ottla } from '../../../../support/built-ottla.ts';
import { ottla as ottlaInProcess } from '../../../../support/ottla.ts';
import {
  BackgroundProcess,
  createTempDir,
  freePort,
  HAS_PTY,
  removeTempDir,
  repository,
} from '../../../../support/processes.ts';
import { until } from '../../../../support/wait.ts';

const cwd = createTempDir();
// A failing test must not stop the nodes of other tests.
const env = { XDG_DATA_HOME: join(cwd, 'home'), TMPDIR: cwd, STAGE: 'tmp' };
const ports = { west: 0, east: 0, other: 0, zooKeeper: 0 };

const run = (line: string, script?: string, variables = {}) =>
  ottla('ottla', [...line.split(' '), ...(script === undefined ? [] : [script])], {
    cwd,
    env: { ...env, ...variables },
  });
const at = (name: keyof typeof ports, line: string) => ottlaInProcess(line, { address: `localhost:${ports[name]}` });
const topicsOf = async (name: keyof typeof ports) => (await at(name, 'kafka-topics --list')).stdout;
const DELETE = 'kafka-topics --bootstrap-server localhost:9092 --delete --topic "$PREFIX.*"';

/** The process id of each running node, by its name. */
function running(): Record<string, number> {
  const nodes = localInstances({ ...process.env, ...env }).flatMap((instance) => instance.nodes);
  return Object.fromEntries(nodes.flatMap(({ name, pid, state }) => (state === 'stopped' ? [] : [[name, pid]])));
}

function writeFile(others: object = {}): void {
  const broker = (name: 'west' | 'east') => ({
    image: 'confluentinc/cp-kafka',
    ports: [`${ports[name]}:9092`],
    environment: { KAFKA_ZOOKEEPER_CONNECT: `zk-${name}:2181`, PREFIX: `\${STAGE:-}` },
  });
  const zooKeeper = { image: 'zookeeper' };
  const services = { west: broker('west'), east: broker('east'), 'zk-west': zooKeeper, 'zk-east': zooKeeper };
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services: { ...services, ...others } }));
}

beforeAll(async () => {
  for (const name of ['west', 'east', 'other', 'zooKeeper'] as const) ports[name] = await freePort();
  writeFile();
  writeFileSync(join(cwd, 'zookeeper.properties'), `dataDir=zookeeper\nclientPort=${ports.zooKeeper}\n`);
  for (const line of [
    'compose up -d',
    `serve -d --name other --port ${ports.other} --topic orders`,
    'zookeeper-server-start -daemon zookeeper.properties',
  ])
    expect(await run(line)).toMatchObject({ code: 0 });
  for (const name of ['west', 'east'] as const) await at(name, 'topics create orders tmp-1');
});
afterAll(async () => {
  await run('stop --all');
  removeTempDir(cwd);
});

test("a script has the service's variables of the up, or does not run", async () => {
  expect(await run('compose exec west bash -c', DELETE, { STAGE: '' })).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('$PREFIX is unknown'),
  });
  expect(await run('compose exec west bash -c', DELETE)).toMatchObject({ code: 0 });
  expect([await topicsOf('west'), await topicsOf('east')]).toEqual(['orders\n', 'orders\ntmp-1\n']);
});

test('a variable that the service never had stays empty after its other variables change', async () => {
  const script = 'kafka-topics --bootstrap-server localhost:9092 --list $EXTRA';
  expect(await run('compose exec west bash -c', script, { STAGE: '' })).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('orders\n'),
  });
});

test.each([
  [{ environment: ['PREFIX=tmp'] }, {}],
  [{}, { environment: ['PREFIX=tmp'] }],
  [{ env_file: 'missing.env' }, { environment: ['OTHER=1'] }],
  [{ environment: ['PREFIX = tmp'] }, { environment: ['OTHER=1'] }],
])('a script deletes nothing in a service that had %j at up and now has %j', async (atUp, now) => {
  const tools = { image: 'apache/kafka', command: 'sleep 1', profiles: ['tools'] };
  onTestFinished(() => writeFile());
  writeFile({ edited: { ...tools, ...atUp } });
  expect(await run('compose up -d')).toMatchObject({ code: 0 });
  writeFile({ edited: { ...tools, ...now } });
  const script = `kafka-topics --bootstrap-server west:9092 --delete --topic "\${PREFIX:-}.*"`;
  const result = await run('compose exec edited bash -c', script);
  expect(await topicsOf('west')).toContain('orders\n');
  expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining('$PREFIX is unknown') });
});

test.each([
  [{ env_file: 'missing.env' }, 'a.env', ''],
  [{ env_file: 'a.env' }, 'a.env', `PREFIX=\${UNSET:?}`],
  [{ env_file: 'a.env' }, 'a.env', 'PREFIX="tmp'],
  [{ environment: ['PREFIX = tmp'] }, 'a.env', ''],
  [{ environment: [`PREFIX=\${OWN}`] }, '.env', 'OWN="tmp'],
])('a script deletes nothing with %j, when %s is %j', async (keys, name, text) => {
  writeFileSync(join(cwd, name), text);
  writeFile({ tools: { image: 'apache/kafka', command: 'sleep 1', profiles: ['tools'], ...keys } });
  onTestFinished(() => {
    rmSync(join(cwd, name));
    writeFile();
  });
  const script = `kafka-topics --bootstrap-server west:9092 --delete --topic "\${PREFIX:-}.*"`;
  for (const subcommand of ['run', 'exec']) {
    const result = await run(`compose ${subcommand} tools bash -c`, script);
    expect(await topicsOf('west')).toContain('orders\n');
    expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining('$PREFIX is unknown') });
  }
  const tool = 'kafka-topics --bootstrap-server west:9092';
  expect(await run('compose run tools bash -c', `${tool} --delete --topic "$PREFIX.*"`)).toMatchObject({ code: 1 });
  expect(await run('compose run tools bash -c', `${tool} --list $PREFIX`)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('orders\n'),
  });
});

test('--zookeeper means the cluster of that ZooKeeper', async () => {
  const listed = await run('compose exec zk-east kafka-topics --zookeeper localhost:2181 --list');
  expect(listed.stdout).toBe('orders\ntmp-1\n');
});

test('localhost does not reach a broker outside the project', async () => {
  const line = `compose exec zk-west kafka-topics --bootstrap-server localhost:${ports.other} --delete --topic orders`;
  expect(await run(line)).toMatchObject({ code: 1, stderr: expect.stringContaining('not part of this project') });
  const inBroker = line.replace('zk-west', 'east');
  expect(await run(inBroker)).toMatchObject({ code: 1, stderr: expect.stringContaining('not part of this project') });
  expect(await topicsOf('other')).toBe('orders\n');
  expect((await run(inBroker.replace('--delete --topic orders', '--list'))).stdout).toBe('orders\ntmp-1\n');
});

test('the stop scripts see only the node of the service', async () => {
  const before = running();
  expect(Object.keys(before)).toHaveLength(4);
  for (const line of [
    'exec zk-east zookeeper-server-stop.sh',
    'exec zk-east kafka-server-stop',
    'run east kafka-server-stop',
  ])
    expect(await run(`compose ${line}`)).toMatchObject({ code: 1, stdout: expect.stringContaining('server to stop') });
  expect(running()).toEqual(before);
  const script = '$KAFKA_HOME/bin/kafka-server-stop.sh config/server.properties';
  expect(await run('compose exec east bash -c', script)).toMatchObject({ code: 0 });
  expect(running()).toEqual({ ...before, east: undefined });
});

test('an init container does not shorten the retention in a cluster that it does not name', async () => {
  const alter = (host: string) =>
    `kafka-configs --bootstrap-server ${host}:9092 --alter --topic orders --add-config retention.ms=1`;
  writeFile({ init: { image: 'cp-kafka', command: ['sh', '-c', `${alter('east')}; ${alter('localhost')}`] } });
  await run('compose stop east');
  expect((await run('compose run init')).stderr.match(/topic orders was not changed/g)).toHaveLength(2);
  expect((await at('west', 'kafka-topics --describe --topic orders')).stdout).not.toContain('retention.ms');
});

test('an init script sees the existing topics, deletes none, and sets a guessed retention only for new ones', async () => {
  const script = `B='--bootstrap-server west:9092'
    kafka-topics $B --list | grep -qx orders && kafka-topics $B --create --topic new
    kafka-topics $B --delete --topic orders
    if is-test; then for t in orders new; do kafka-configs $B --alter --topic $t --add-config retention.ms=1; done; fi`;
  writeFile({ init: { image: 'cp-kafka', command: ['sh', '-c', script.replaceAll('$', '$$$$')] } });
  expect((await run('compose run init')).stderr).toMatch(/is-test.*topic orders keeps its retention/s);
  expect(await topicsOf('west')).toBe('new\norders\n');
  expect((await at('west', 'kafka-topics --describe')).stdout.match(/^Topic: \w+(?=.*retention\.ms=1)/gm)).toEqual([
    'Topic: new',
  ]);
});

test('the built package finds the WebAssembly of jq', async () => {
  expect(await run('compose exec west sh -c', 'echo [7] | jq .[0]')).toMatchObject({ code: 0, stdout: '7\n' });
});

test.skipIf(!HAS_PTY)('the shell has the variables, and stops only the node of the service', async () => {
  const before = running();
  expect((await run('compose exec west sh -c', 'echo acks=stored > /opt/kafka/config/producer.properties')).code).toBe(
    0,
  );
  const line = `exec ${process.execPath} ${repository}/bin/ottla compose exec -e MORE=x west bash`;
  const terminal = new BackgroundProcess('script', ['-qfec', line, '/dev/null'], {
    cwd,
    env: { ...env, TERM: 'dumb' },
  });
  await terminal.untilPrinted(/\[your machine, as west\]/);
  const lines = [
    'cat /opt/kafka/config/producer.properties',
    'echo "<$PREFIX$MORE>"',
    DELETE.replace('PREFIX', 'OTHER'),
    'ottla topics list',
    'ottla stop other',
    'ottla purge --yes other',
    'ottla stop --all',
    `${process.execPath} ${repository}/bin/ottla kafka-server-stop`,
  ];
  terminal.child.stdin.write(`${lines.map((each) => `{ ${each}; } </dev/null\n`).join('')}exit\n`);
  await until('the shell ends', () => terminal.exit);
  expect(terminal.stdout).toMatch(/acks=stored.*<tmpx>.*OTHER: unbound variable.*orders.*No kafka server to stop/s);
  expect(running()).toEqual({ ...before, west: undefined });
});
