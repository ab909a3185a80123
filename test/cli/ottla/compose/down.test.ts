/** Goal: `down` deletes a broker's data only where Docker would, judged by its log directories. No node needs to run for that. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { ottla } from '../../../support/ottla.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';

let cwd: string;
let projects: string;
beforeEach(() => {
  cwd = createTempDir();
  projects = join(cwd, 'home', 'ottla', 'compose');
  mkdirSync(join(cwd, 'input'));
  writeFileSync(join(cwd, 'server.properties'), 'log.dirs=/srv/logs\n');
  writeFileSync(join(cwd, 'move.sh'), 'export KAFKA_LOG_DIRS=/srv/logs\n');
  writeFileSync(join(cwd, 'prepare.sh'), 'echo ready\n');
});
afterEach(() => removeTempDir(cwd));

async function compose(line: string): Promise<string> {
  const env = { XDG_DATA_HOME: join(cwd, 'home') };
  const { code, stdout, stderr } = await ottla(['compose', '--data-dir', projects, ...line.split(' ')], { cwd, env });
  expect(code, stderr).toBe(0);
  return stdout + stderr;
}

const VOLUMES = {
  named: {},
  shared: { external: true },
  device: { driver_opts: { type: 'none', o: 'bind', device: '/srv/kafka' } },
};
const writeServices = (services: object): void =>
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services, volumes: VOLUMES }));
const write = (kafka: object, others: object = {}): void =>
  writeServices({ kafka: { image: 'confluentinc/cp-kafka:7.6.1', ...kafka }, ...others });
const clusters = (): string[] => readdirSync(projects).sort();
const logDirs = (KAFKA_LOG_DIRS: string, ...volumes: unknown[]) => ({ environment: { KAFKA_LOG_DIRS }, volumes });

type Outcome = 'down deletes' | 'down -v deletes' | 'stays';

async function outcome(options = ''): Promise<Outcome> {
  await compose(`${options}down`);
  if (clusters().length === 0) return 'down deletes';
  await compose(`${options}down -v`);
  return clusters().length === 0 ? 'down -v deletes' : 'stays';
}

/** Rewrites compose.json as 0.7.0 stored it. */
function storeGuess(keepsData: boolean | 'always'): void {
  const path = join(projects, clusters()[0] ?? '', 'compose.json');
  const metadata = JSON.parse(readFileSync(path, 'utf8'));
  writeFileSync(
    path,
    JSON.stringify({
      ...metadata,
      keepsData,
      dataLocation: undefined,
      environmentDigests: undefined,
      environmentNames: undefined,
    }),
  );
}

const START = 'kafka-server-start /etc/kafka/server.properties';
const RUN = '/etc/confluent/docker/run';

test.each<[string, object, Outcome]>([
  ['no mount', {}, 'down deletes'],
  ['a named volume', logDirs('/var/lib/kafka/logs', 'named:/var/lib/kafka/logs'), 'down -v deletes'],
  ['an anonymous volume', logDirs('/kafka/logs', '/kafka/logs'), 'down -v deletes'],
  ['an external volume', logDirs('/kafka/logs', 'shared:/kafka/logs'), 'stays'],
  ['a volume on a device', logDirs('/kafka/logs', 'device:/kafka/logs'), 'stays'],
  ['long syntax', logDirs('/kafka/logs', { type: 'bind', source: 'input', target: '/kafka/logs' }), 'stays'],
  ['slashes and dots', logDirs('/usr//kafka.d/./', './input:/usr/kafka.d/'), 'stays'],
  ['a parent', logDirs('/usr/local/kafka/data', 'named:/usr/local'), 'down -v deletes'],
  ['a child', logDirs('/kafka/logs', './input:/kafka/logs/orders-0'), 'stays'],
  ['a name with the same prefix', logDirs('/usr/data2', './input:/usr/data'), 'down deletes'],
  ['the second log directory', logDirs('/a, /b/logs', './input:/b/logs'), 'stays'],
  ['a volume inside a bind mount', logDirs('/srv/logs', './input:/srv', 'named:/srv/logs'), 'down -v deletes'],
  ['a read-only mount', logDirs('/srv/logs', './input:/srv/logs:ro'), 'down deletes'],
  ['a tmpfs volume', logDirs('/srv/logs', { type: 'tmpfs', target: '/srv/logs' }), 'down deletes'],
  [
    'a tmpfs inside a bind mount',
    { ...logDirs('/usr/a/b', './input:/usr/a'), tmpfs: '/usr/a/b:size=1g' },
    'down deletes',
  ],
  ['a bind mount inside a tmpfs', { ...logDirs('/usr/a/b', './input:/usr/a/b'), tmpfs: '/usr/a' }, 'stays'],
  ['input files', { volumes: ['./input:/data'] }, 'down -v deletes'],
  ['secrets and log files', { volumes: ['./input:/etc/kafka/secrets', './input:/opt/kafka/logs'] }, 'down deletes'],
  ['the default directory, unused', logDirs('/tmp/x', './input:/var/lib/kafka/data'), 'down -v deletes'],
  [
    'log.dir',
    { image: 'apache/kafka', environment: { KAFKA_LOG_DIR: '/a/logs' }, volumes: ['./input:/a/logs'] },
    'stays',
  ],
  [
    'log.dir beside log.dirs',
    { environment: { KAFKA_LOG_DIR: '/a/logs', KAFKA_LOG_DIRS: '/b' }, volumes: ['./input:/a/logs'] },
    'down deletes',
  ],
  [
    "log.dir beside the image's log.dirs",
    { environment: { KAFKA_LOG_DIR: '/a' }, volumes: ['./input:/var/lib/kafka/data'] },
    'stays',
  ],
  [
    "Bitnami's variable in an image that ignores it",
    { environment: { KAFKA_CFG_LOG_DIRS: '/a' }, volumes: ['./input:/var/lib/kafka/data'] },
    'stays',
  ],
  ['metadata.log.dir', { environment: { KAFKA_METADATA_LOG_DIR: '/a/logs' }, volumes: ['./input:/a/logs'] }, 'stays'],
  ['--override', { ...logDirs('/a', './input:/b/logs'), command: `${START} --override log.dirs=/b/logs` }, 'stays'],
  [
    'an overridden variable',
    { ...logDirs('/a/logs', './input:/a/logs'), command: `${START} --override log.dirs=/b` },
    'down deletes',
  ],
  [
    'an unknown variable in --override',
    { volumes: ['./input:/b/logs'], command: `${START} --override log.dirs=$$BASE/x` },
    'stays',
  ],
  [
    'a mounted file',
    { command: START, volumes: ['./server.properties:/etc/kafka/server.properties', './input:/srv/logs'] },
    'stays',
  ],
  [
    'a script that sets them',
    { command: `bash -c '. /move.sh; ${RUN}'`, volumes: ['./move.sh:/move.sh', './input:/srv/logs'] },
    'stays',
  ],
  [
    'another script',
    { command: `bash -c '/prepare.sh; ${RUN}'`, volumes: ['./prepare.sh:/prepare.sh', './input:/data'] },
    'down -v deletes',
  ],
  ['a relative path', logDirs('logs', './input:/home/appuser/logs'), 'stays'],
  ["Confluent's default", { volumes: ['./input:/var/lib/kafka'] }, 'stays'],
  ["Apache's default", { image: 'apache/kafka', volumes: ['./input:/tmp/kraft-combined-logs'] }, 'stays'],
  ["Bitnami's default", { image: 'bitnamilegacy/kafka:3.7', volumes: ['./input:/bitnami'] }, 'stays'],
  [
    "Bitnami's variable",
    { image: 'bitnami/kafka', environment: { KAFKA_CFG_LOG_DIRS: '/a/logs' }, volumes: ['./input:/a/logs'] },
    'stays',
  ],
  ["wurstmeister's default", { image: 'wurstmeister/kafka', volumes: ['./input:/kafka/kafka-logs-a'] }, 'stays'],
  ['an unknown image', { image: 'acme/kafka', volumes: ['./input:/data'] }, 'stays'],
  ['an unknown image with log.dirs', { image: 'acme/kafka', ...logDirs('/a', './input:/data') }, 'down -v deletes'],
  [
    'an unknown image with files',
    { image: 'acme/kafka', volumes: ['./prepare.sh:/prepare.sh', './input:/etc/kafka'] },
    'down deletes',
  ],
  ['volumes_from, through two services', { ...logDirs('/srv/logs'), volumes_from: ['middle'] }, 'stays'],
  ['volumes_from a container', { volumes_from: ['container:store'] }, 'stays'],
])('down deletes only the data that Docker would: %s', async (_, kafka, expected) => {
  write(kafka, {
    middle: { image: 'busybox', volumes_from: ['store'] },
    store: { image: 'busybox', volumes: ['./input:/srv/logs'] },
  });
  await compose('create');
  expect(await outcome()).toBe(expected);
});

const IN_VOLUME = logDirs('/kafka/logs', 'named:/kafka/logs');
const IN_BIND_MOUNT = logDirs('/kafka/logs', './input:/kafka/logs');

test('one volume keeps its whole cluster, and no other', async () => {
  const broker = (zooKeeper: string, volumes: string[] = []) => ({
    image: 'confluentinc/cp-kafka',
    environment: { KAFKA_ZOOKEEPER_CONNECT: `${zooKeeper}:2181`, KAFKA_LOG_DIRS: '/kafka/logs' },
    volumes,
  });
  writeServices({ a: broker('west'), b: broker('west', ['named:/kafka/logs']), c: broker('east') });
  await compose('create');
  const [west, ...others] = clusters();
  expect(others).toHaveLength(1);
  await compose('down');
  expect(clusters()).toEqual([west]);
});

test('a bind mount that may hold the data protects it after the file has dropped the mount', async () => {
  write({ image: 'acme/kafka', volumes: ['./input:/data'], environment: { KAFKA_PROCESS_ROLES: 'broker,controller' } });
  await compose('create');
  write({ image: 'acme/kafka', environment: { KAFKA_PROCESS_ROLES: 'broker,controller' } });
  await compose('create');
  expect(await outcome()).toBe('stays');
});

test('doubt is reported, and log.dirs ends it', async () => {
  write({ image: 'acme/kafka', volumes: ['./input:/data'] });
  await compose('create');
  expect(await compose('down -v')).toMatch(/stays in .* cannot tell whether log\.dirs .* ottla cluster purge/);
  write({ image: 'acme/kafka', ...logDirs('/a', './input:/data') });
  await compose('create');
  expect(await outcome()).toBe('down -v deletes');
});

test.each(['rm -f', 'down kafka', 'down --remove-orphans', 'up --no-start --force-recreate -V'])(
  '%s keeps a volume',
  async (line) => {
    write(IN_VOLUME);
    await compose('create');
    const data = join(projects, clusters()[0] ?? '', 'cluster.json');
    const { clusterId } = JSON.parse(readFileSync(data, 'utf8'));
    await compose(line);
    expect(JSON.parse(readFileSync(data, 'utf8'))).toMatchObject({ clusterId });
  },
);

test("an orphan's volume stays, and a new cluster never takes the directory of another", async () => {
  const broker = (zooKeeper: string) => ({
    image: 'apache/kafka',
    environment: { KAFKA_ZOOKEEPER_CONNECT: zooKeeper },
  });
  write(IN_VOLUME);
  await compose('create');
  writeServices({ a: broker('west'), b: broker('west') });
  expect(await compose('up --no-start --remove-orphans')).toContain('data of volumes stays in');
  const [orphan = '', ofA = ''] = clusters();
  expect(existsSync(join(projects, orphan, 'cluster.json'))).toBe(true);
  // Leaves a cluster in the directory that is named after `a`, without that service.
  const path = join(projects, ofA, 'compose.json');
  writeFileSync(path, readFileSync(path, 'utf8').replace('"1":"a"', '"1":"c"'));
  const before = readFileSync(join(projects, ofA, 'cluster.json'), 'utf8');
  writeServices({ a: broker('east') });
  await compose('create');
  expect([clusters().length, readFileSync(join(projects, ofA, 'cluster.json'), 'utf8')]).toEqual([3, before]);
});

describe.each<[object, Outcome]>([
  [IN_VOLUME, 'down -v deletes'],
  [IN_BIND_MOUNT, 'stays'],
])('%j', (kafka, expected) => {
  test.each([false, true])('stays protected when the file drops the mount; with another up: %s', async (isApplied) => {
    write(kafka);
    await compose('create');
    write({});
    if (isApplied) await compose('create');
    expect(await outcome()).toBe(expected);
  });

  test('stays protected when the file is deleted', async () => {
    write(kafka);
    await compose('-p shop create');
    rmSync(join(cwd, 'compose.yaml'));
    expect(await outcome('-p shop ')).toBe(expected);
  });
});

describe('a project of an earlier release', () => {
  test.each<[string, boolean | 'always', object | undefined, Outcome]>([
    ['no mount', false, {}, 'down deletes'],
    ['a volume that it missed', false, IN_VOLUME, 'down -v deletes'],
    ['a bind mount that it missed', false, IN_BIND_MOUNT, 'stays'],
    ['input files', 'always', { volumes: ['./input:/data'] }, 'down -v deletes'],
    ['a volume that the file has dropped', true, {}, 'down -v deletes'],
    ['a bind mount that the file has dropped', 'always', {}, 'stays'],
    [
      'a config file that is gone',
      false,
      { command: START, volumes: ['./gone:/etc/kafka/server.properties', 'named:/a/logs'] },
      'down -v deletes',
    ],
    ['no file', false, undefined, 'down -v deletes'],
    ['no file, and a bind mount', 'always', undefined, 'stays'],
  ])('down deletes only the data that Docker would: %s', async (_, guess, kafka, expected) => {
    write({});
    await compose('-p shop create');
    if (kafka === undefined) rmSync(join(cwd, 'compose.yaml'));
    else write(kafka);
    storeGuess(guess);
    expect(await outcome('-p shop ')).toBe(expected);
  });

  test('an edit may have dropped a volume that it missed', async () => {
    write(IN_VOLUME);
    await compose('create');
    storeGuess(false);
    write({});
    const later = new Date(Date.now() + 60_000);
    utimesSync(join(cwd, 'compose.yaml'), later, later);
    expect(await outcome()).toBe('down -v deletes');
  });

  test.each<[string, string, boolean, Outcome]>([
    ['data.yaml', JSON.stringify({ services: { kafka: IN_VOLUME } }), false, 'down -v deletes'],
    ['compose.override.yaml', 'services: {}', true, 'down -v deletes'],
    ['.env', 'A=1', true, 'down -v deletes'],
    ['compose.debug.yaml', 'services: { app: { volumes: [./input:/input] } }', false, 'down deletes'],
    ['prometheus.yml', 'global: {}', true, 'down deletes'],
  ])('%s with %s (edited: %s) may have been a part of its up', async (name, text, isEdited, expected) => {
    write({});
    writeFileSync(join(cwd, name), text);
    await compose('create');
    storeGuess(false);
    const later = new Date(Date.now() + 60_000);
    if (isEdited) utimesSync(join(cwd, name), later, later);
    expect(await outcome()).toBe(expected);
  });

  test('up replaces its guess', async () => {
    write({ volumes: ['./input:/data'] });
    await compose('create');
    storeGuess('always');
    await compose('create');
    expect(await outcome()).toBe('down -v deletes');
  });
});
