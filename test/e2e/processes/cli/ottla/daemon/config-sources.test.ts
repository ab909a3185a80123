/**
 * Goal: of each pair of config sources the later one wins, on a broker, a cluster and a compose project, before and after a restart.
 *
 * Each pair sets a config of its own, so one instance tests all pairs.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ottla } from '../../../../../support/built-ottla.ts';
import { freePort } from '../../../../../support/processes.ts';
import { User } from './harness.ts';

const user = new User();

const CONFIGS = `log.retention.ms log.retention.bytes log.index.interval.bytes log.cleaner.delete.retention.ms
  log.segment.delete.delay.ms log.flush.interval.messages log.cleaner.min.compaction.lag.ms message.max.bytes
  log.index.size.max.bytes log.roll.jitter.ms producer.id.expiration.ms fetch.max.bytes socket.send.buffer.bytes
  queued.max.requests metrics.sample.window.ms`.split(/\s+/);

type Source = 'file' | 'earlier shell' | 'shell' | 'service' | 'override';
type Values = (source: Source) => [name: string, value: string][];

const variableOf = (name: string) => `KAFKA_${name.toUpperCase().replaceAll('.', '_')}`;
const variablesOf = (values: [string, string][]) =>
  Object.fromEntries(values.map(([name, to]) => [variableOf(name), to]));
const overridesOf = (values: Values) => values('override').flatMap((entry) => ['--override', entry.join('=')]);

function writeProperties(values: Values): string {
  const lines = values('file').map((entry) => `${entry.join('=')}\n`);
  writeFileSync(user.path('server.properties'), lines.join(''));
  return 'server.properties';
}

const KINDS: { kind: string; sources: Source[]; create(values: Values): Promise<string[]> }[] = [
  {
    kind: 'broker',
    sources: ['file', 'earlier shell', 'shell', 'override'],
    create: async (values) => [
      ...['serve', '-d', '--name', 'shop', '--port', String(await freePort()), '--config', writeProperties(values)],
      ...overridesOf(values),
    ],
  },
  {
    kind: 'cluster',
    sources: ['earlier shell', 'shell', 'override'],
    create: async (values) => [
      'start',
      'shop',
      '--brokers',
      '1',
      '--port',
      String(await freePort()),
      ...overridesOf(values),
    ],
  },
  {
    kind: 'compose project',
    sources: ['earlier shell', 'shell', 'file', 'service', 'override'],
    async create(values) {
      const kafka = {
        image: 'apache/kafka',
        ports: [`${await freePort()}:9092`],
        volumes: [`./${writeProperties(values)}:/etc/server.properties`],
        environment: variablesOf(values('service')),
        command: ['kafka-server-start.sh', '/etc/server.properties', ...overridesOf(values)],
      };
      writeFileSync(user.path('compose.yaml'), JSON.stringify({ name: 'shop', services: { kafka } }));
      return ['compose', 'up', '-d'];
    },
  },
];

const SECRETS = { KAFKA_API_SECRET: 'of-an-application', KAFKA_SSL_KEY_PASSWORD: '31415926' };

/** Returns stderr. */
async function succeeds(words: readonly string[], variables: NodeJS.ProcessEnv = {}): Promise<string> {
  const { code, stderr } = await ottla('ottla', words, { env: { ...user.env, ...variables }, cwd: user.directory });
  expect(code, stderr).toBe(0);
  for (const secret of Object.values(SECRETS)) expect(stderr).not.toContain(secret);
  return stderr;
}

async function brokerConfigs(): Promise<Record<string, string | undefined>> {
  const { stdout } = await user.run('kafka-configs', '--describe', '--all', '--broker', '1', '--profile', 'shop');
  return Object.fromEntries([...stdout.matchAll(/^ +([\w.]+)=(\S*) sensitive/gm)].map(([, name, to]) => [name, to]));
}

const filesWith = (text: string): string[] =>
  readdirSync(user.directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && /\.(?:json|properties)$|(?:shop|node)\.log$/.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((path) => readFileSync(path, 'utf8').includes(text));

test.for(KINDS)(
  'each config of a $kind comes from the source with the highest precedence',
  async ({ sources, create }) => {
    // A source that is paired with itself is tested against the default.
    const rows = sources
      .flatMap((first, i) => sources.slice(i).map((second) => [first, second]))
      .map((pair, i) => ({ name: CONFIGS[i] ?? '', pair }));
    const valueFrom = (source: Source) => String(1_000_000 + sources.indexOf(source));
    const values: Values = (source) =>
      rows.flatMap(({ name, pair }) => (pair.includes(source) ? [[name, valueFrom(source)]] : []));
    const winnersOf = (active: Source[]) =>
      rows.flatMap(({ name, pair }) => {
        const winner = pair.findLast((source) => active.includes(source));
        return winner === undefined ? [] : { name, winner };
      });
    const expectWinners = async (active: Source[]) => {
      const actual = await brokerConfigs();
      const setByTest = rows.flatMap(({ name }) =>
        /^100000\d$/.test(actual[name] ?? '') ? [[name, actual[name]]] : [],
      );
      expect(setByTest).toEqual(winnersOf(active).map(({ name, winner }) => [name, valueFrom(winner)]));
    };
    const wonBy = (active: Source[], ...winners: Source[]) =>
      winnersOf(active).flatMap(({ name, winner }) => (winners.includes(winner) ? variableOf(name) : []));
    const namedIn = (stderr: string, pattern: RegExp) => [...stderr.matchAll(pattern)].map(([, name]) => name).sort();
    const expectNotices = (stderr: string, active: Source[], shell: Source | undefined) => {
      const remembered = [...wonBy(active, 'earlier shell', 'shell'), 'KAFKA_SSL_KEY_PASSWORD'];
      const inShell = Object.keys(variablesOf(shell ? values(shell) : []));
      expect(namedIn(stderr, /--unset (\w+)/g)).toEqual(remembered.toSorted());
      expect(namedIn(stderr, /(\w+)=\d+ is overruled/g)).toEqual(
        inShell.filter((name) => !remembered.includes(name)).sort(),
      );
    };

    const atFirst = sources.filter((source) => source !== 'shell');
    const first = await succeeds(await create(values), { ...variablesOf(values('earlier shell')), ...SECRETS });
    await expectWinners(atFirst);
    expectNotices(first, atFirst, 'earlier shell');
    expect(filesWith(SECRETS.KAFKA_API_SECRET)).toEqual([]);
    expect(filesWith(SECRETS.KAFKA_SSL_KEY_PASSWORD)).not.toEqual([]);

    expectNotices(await succeeds(['restart', 'shop'], variablesOf(values('shell'))), sources, 'shell');
    await expectWinners(sources);

    const plain = await succeeds(['restart', 'shop']);
    await expectWinners(sources);
    expectNotices(plain, sources, undefined);

    const [, hint = ''] = /ottla (restart shop --unset .*)/.exec(plain) ?? [];
    const unset = hint.split(' ').slice(2);
    expect(await user.run('start', 'shop', ...unset)).toMatchObject({ code: 1, stderr: expect.stringContaining(hint) });
    expect(await succeeds(hint.split(' '))).not.toContain('KAFKA_');
    await expectWinners(sources.filter((source) => !source.endsWith('shell')));
    expect(filesWith(SECRETS.KAFKA_SSL_KEY_PASSWORD)).toEqual([]);
  },
);

test.for(KINDS.slice(0, 2))('a later --override replaces the remembered variable of a $kind', async ({ create }) => {
  const variables = { KAFKA_LOG_RETENTION_MS: '60000', KAFKA_NUM_PARTITIONS: '3', KAFKA_LOG_RETENTION_BYTES: '5000' };
  await succeeds(await create(() => []), variables);
  await user.run('stop', 'shop');
  const line = 'start shop --override log.retention.hours=-1 --unset KAFKA_LOG_RETENTION_BYTES --unset KAFKA_TYPO';
  const stderr = await succeeds(line.split(' '), { KAFKA_LOG_RETENTION_BYTES: '1' });
  expect(stderr).toContain('KAFKA_LOG_RETENTION_MS=60000 of the last start is overruled');
  expect(stderr.match(/does not remember \w+/g)).toEqual(['does not remember KAFKA_TYPO']);
  expect(await brokerConfigs()).toMatchObject({
    'log.retention.ms': 'null',
    'log.retention.hours': '-1',
    'log.retention.bytes': '-1',
    'num.partitions': '3',
  });
  expect(filesWith('KAFKA_LOG_RETENTION').filter((path) => path.endsWith('.json'))).toEqual([]);
});

test.for(KINDS.slice(1))('the failed first start of a $kind names its variable, and no log', async ({ create }) => {
  const env = { ...user.env, KAFKA_NUM_PARTITIONS: 'x' };
  const { code, stderr } = await ottla('ottla', await create(() => []), { env, cwd: user.directory });
  expect([code, stderr]).toEqual([1, expect.stringContaining('comes from the variable KAFKA_NUM_PARTITIONS')]);
  expect(stderr).not.toContain('node.log');
});

test('the failed start of a node names its log only if that is kept', async () => {
  await succeeds(`start shop --brokers 1 --port ${await freePort()}`.split(' '));
  user.env = { ...user.env, KAFKA_NUM_PARTITIONS: 'x' };
  const added = await user.spawn('cluster add-broker --name shop --port 0'.split(' '));
  expect(added).toMatchObject({ code: 1, stderr: expect.stringMatching(/node 2 ended(?!.*node\.log)/s) });
  await user.run('stop', 'shop');
  const [, path = ''] = /its log: (.*)\)/.exec((await user.spawn(['start', 'shop'])).stderr) ?? [];
  expect(readFileSync(path, 'utf8')).toContain('num.partitions');
});

test.for(KINDS.slice(2))('compose up names the variables of the last start that it drops', async ({ create }) => {
  const up = await create(() => []);
  await succeeds(up, { KAFKA_LOG_RETENTION_MS: '-1', KAFKA_NUM_PARTITIONS: '2' });
  expect(await succeeds(up)).not.toContain('drops');
  await user.run('stop', 'shop');
  expect(await succeeds(up, { KAFKA_NUM_PARTITIONS: '2' })).toMatch(/drops .*: KAFKA_LOG_RETENTION_MS\n/);
  expect(await brokerConfigs()).toMatchObject({ 'log.retention.ms': 'null', 'num.partitions': '2' });
});

test.for(KINDS.slice(1))(
  'a $kind keeps the retention that a variable had in 0.7.0, until --unset',
  async ({ create }) => {
    const variables = { KAFKA_LOG_RETENTION_HOURS: '-1' };
    const start = await create((source) => (source === 'override' ? [['log.retention.hours', '24']] : []));
    await succeeds(start);
    await user.run('stop', 'shop');
    const path = join((await user.rows())[0]?.dataDir ?? '', 'cluster.json');
    writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), variables }));
    await succeeds(start, variables);
    const [, hint = ''] = /ottla (restart shop --unset .*)/.exec(await succeeds(['restart', 'shop'])) ?? [];
    expect(await brokerConfigs()).toMatchObject({ 'log.retention.hours': '-1' });
    await succeeds(hint.split(' '), variables);
    expect(await brokerConfigs()).toMatchObject({ 'log.retention.hours': '24' });
  },
);

test.for(KINDS.slice(1, 2))(
  'the start of one node makes a $kind remember only a longer retention',
  async ({ create }) => {
    await succeeds(await create(() => []));
    const variables = { KAFKA_LOG_RETENTION_MS: '-1', KAFKA_LOG_RETENTION_BYTES: '5000', KAFKA_NUM_PARTITIONS: '2' };
    expect(await succeeds('cluster restart 1 --name shop'.split(' '), variables)).toContain(
      '--unset KAFKA_LOG_RETENTION_MS',
    );
    await succeeds(['restart', 'shop']);
    expect(await brokerConfigs()).toMatchObject({
      'log.retention.ms': '-1',
      'log.retention.bytes': '-1',
      'num.partitions': '1',
    });
  },
);

test('a cluster warns when a variable advertises a port that needs a proxy', async () => {
  const port = await freePort();
  const start = (advertised: number) =>
    succeeds(`start shop --brokers 1 --port ${port}`.split(' '), {
      KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://127.0.0.1:${advertised}`,
    });
  expect(await start(port)).not.toContain('proxy');
  await user.run('stop', 'shop');
  expect(await start(await freePort())).toContain('only through a proxy');
});
