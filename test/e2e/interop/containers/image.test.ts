/**
 * Goal: the image stands in for Confluent's and Apache's. It is built from its Containerfile, and started as the modules of
 * Testcontainers and compose files start theirs. kcat then uses it through a mapped port. No container engine takes part.
 */
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { type BackgroundProcess, createTempDir, removeTempDir, repository } from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';
import { buildImage, cannotRunImage, type Image, outputOf } from '../../image/build.ts';
import { type Container, type ContainerOptions, Engine } from '../../image/engine.ts';
import { ONE_NODE, SERVICES } from '../../image/services.ts';
import { CONFLUENT, GO, MAPPED_PORT, MODULES, type ModuleStart, NODE_WITH_SCRAM, RUNNING } from '../../image/starts.ts';

const STORES = join(repository, 'test/common/security/key-stores/fixtures');
const isSkipped = cannotRunImage();

let directory: string;
let image: Image;
let engine: Engine;

if (!isSkipped) {
  beforeAll(async () => {
    directory = createTempDir();
    image = await buildImage(directory);
  }, 850_000);
  afterAll(() => removeTempDir(directory));
  beforeEach(async () => {
    engine = await Engine.start(image, directory);
  });
  afterEach(() => engine.close());
}

function kcat(port: number, args: readonly string[], input = '') {
  return engine.run(['kcat', '-b', `localhost:${port}`, '-X', 'broker.address.family=v4', ...args], { input });
}

/** Produces a record, and reads the next one in a group. */
async function expectRoundTrip(port: number, value = 'first', settings: readonly string[] = []): Promise<void> {
  const produced = await kcat(port, [...settings, '-P', '-t', 'orders'], value);
  expect(produced.code, produced.stderr).toBe(0);
  const consume = ['-G', 'readers', '-X', 'auto.offset.reset=earliest', '-X', 'fetch.wait.max.ms=20', '-c1', 'orders'];
  expect(await kcat(port, [...settings, ...consume])).toMatchObject({ code: 0, stdout: `${value}\n` });
}

/** Sends SIGTERM, and returns the exit code. The broker writes this file as the last step of a clean stop. */
async function expectCleanStop(container: Container): Promise<number | null> {
  const isClean = (): boolean => container.writtenFiles().some((path) => path.endsWith('/.kafka_cleanshutdown'));
  expect(isClean()).toBe(false);
  const code = await container.stop();
  expect(isClean()).toBe(true);
  return code;
}

async function started(options: ContainerOptions = {}): Promise<{ container: Container; log: BackgroundProcess }> {
  const container = await engine.create({ name: 'kafka', ports: { 9092: 9092 }, ...options });
  const log = container.start();
  await log.untilPrinted(RUNNING);
  return { container, log };
}

/** A directory for a volume, with empty files. */
function volume(files: readonly string[] = [], mode = 0o777, name = ''): string {
  const path = join(mkdtempSync(join(directory, 'volume-')), name);
  mkdirSync(path, { recursive: true });
  for (const file of files) {
    mkdirSync(dirname(join(path, file)), { recursive: true });
    chmodSync(dirname(join(path, file)), 0o777);
    writeFileSync(join(path, file), '');
  }
  chmodSync(path, mode);
  return path;
}

/** Runs a container that ends by itself. Its default command only writes the properties and prints the data directory. */
async function finished(options: ContainerOptions) {
  const command = ['bash', '-c', `${CONFLUENT}/configure && sed -n 's/^log.dirs=//p' /etc/kafka/kafka.properties`];
  const container = await engine.create({ command, ...options });
  const log = container.start();
  return { code: await container.ended(), stdout: log.stdout.trim(), stderr: log.stderr };
}

async function startAs(container: Container, { path, mode, script, waitsFor, userWaitsWith }: ModuleStart) {
  const log = container.start();
  await container.copy(path, `${script(container).join('\n')}\n`, mode);
  await until('process 1 runs', () => container.pid);
  if (waitsFor instanceof RegExp) await log.untilPrinted(waitsFor);
  for (const port of waitsFor instanceof RegExp ? [] : waitsFor) {
    const check = `cat /proc/net/tcp* | awk '{print $2}' | grep -i :${port.toString(16).padStart(4, '0')}`;
    await container.exec(['/bin/sh', '-c', `until ${check}; do sleep 0.2; done`]);
  }
  if (userWaitsWith !== undefined) await container.exec(userWaitsWith);
  return log;
}

describe.skipIf(isSkipped)('Testcontainers', () => {
  test.each(Object.entries(MODULES))('%s starts it, and SIGTERM stops it cleanly', async (_, start) => {
    const container = await engine.create(start.options);
    const log = await startAs(container, start);
    await expectRoundTrip(MAPPED_PORT);
    await expectCleanStop(container);
    expect(log.stderr.replaceAll(/.*ZooKeeper.*\n/g, '')).toBe('');
  });

  test('a user from an appended kafka-storage format can authenticate', async () => {
    const container = await engine.create({ ...NODE_WITH_SCRAM.options, ports: { 9096: 9096 } });
    await container.copy('/etc/kafka/secrets/server.keystore.pfx', readFileSync(join(STORES, 'keytool.p12')), '644');
    await startAs(container, NODE_WITH_SCRAM);
    // Debian's kcat is too old for SCRAM with Kafka 4.
    const script = `(async () => {
      for (const password of ['secret', 'wrong']) {
        const sasl = { mechanism: 'scram-sha-512', username: 'alice', password };
        const ssl = { ca: fs.readFileSync(process.argv[1]) };
        const options = { brokers: ['localhost:9096'], ssl, sasl, connectionTimeout: 50000, logLevel: 0 };
        const admin = new (require('kafkajs').Kafka)({ ...options, retry: { retries: 0 } }).admin();
        console.log(await admin.connect().then(() => 'in', String));
        await admin.disconnect();
      }
    })()`;
    const { stdout } = await engine.run([process.execPath, '-e', script, join(STORES, 'ca.pem')]);
    expect(stdout).toMatch(/^in\n.*authentication failed/i);
  });

  test('a restart keeps the data, although the script of Go formats with a new id each time', async () => {
    const container = await engine.create(GO.options);
    await startAs(container, GO);
    await expectRoundTrip(MAPPED_PORT);
    await container.stop();
    await container.start().untilPrinted(RUNNING);
    expect((await kcat(MAPPED_PORT, ['-C', '-t', 'orders', '-e'])).stdout).toBe('first\n');
  });
});

describe.skipIf(isSkipped)('compose files', () => {
  test.each(Object.entries(SERVICES))(
    '%s passes its health checks, serves records and stops cleanly',
    async (_, { healthChecks, ...options }) => {
      const { container, log } = await started(options);
      for (const check of healthChecks)
        expect(await container.exec(['/bin/sh', '-c', check]), check).toMatchObject({ code: 0 });
      await expectRoundTrip(9092);
      await expectCleanStop(container);
      expect(log.stderr.includes('a single-node cluster')).toBe('KAFKA_ZOOKEEPER_CONNECT' in (options.env ?? {}));
    },
  );

  test('cp-kafka with secrets, a JAAS file and the authorizer of ZooKeeper serves an authenticated client', async () => {
    const env = {
      ...ONE_NODE,
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,OUTSIDE:SASL_SSL',
      KAFKA_SSL_KEYSTORE_FILENAME: 'broker.p12',
      KAFKA_SSL_KEYSTORE_CREDENTIALS: 'password',
      KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
      KAFKA_OPTS: '-Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf',
      KAFKA_AUTHORIZER_CLASS_NAME: 'kafka.security.authorizer.AclAuthorizer',
      KAFKA_SUPER_USERS: 'User:ANONYMOUS;User:alice',
    };
    const container = await engine.create({ name: 'kafka', env, ports: { 9092: 9092 } });
    const jaas = 'KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="a"; };';
    const files = {
      'broker.p12': readFileSync(join(STORES, 'keytool.p12')),
      password: 'store-secret\n',
      'jaas.conf': jaas,
    };
    for (const [name, content] of Object.entries(files))
      await container.copy(`/etc/kafka/secrets/${name}`, content, '644');
    await container.start().untilPrinted(RUNNING);
    const login = [
      ...['security.protocol=SASL_SSL', `ssl.ca.location=${join(STORES, 'ca.pem')}`],
      ...['sasl.mechanism=PLAIN', 'sasl.username=alice', 'sasl.password=a'],
    ].flatMap((setting) => ['-X', setting]);
    await expectRoundTrip(9092, 'first', login);
    const acls = await container.exec(['kafka-acls', '--bootstrap-server', 'kafka:29092', '--list']);
    expect(acls).toMatchObject({ code: 0 });
  });

  test('three containers form one cluster, and none is ready before it has a quorum', async () => {
    const containers: Container[] = [];
    for (const id of [1, 2, 3]) {
      const env = {
        ...ONE_NODE,
        KAFKA_NODE_ID: String(id),
        KAFKA_LISTENERS: 'PLAINTEXT://:29092,CONTROLLER://:29093,OUTSIDE://:9092',
        KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://kafka${id}:29092,OUTSIDE://localhost:${id}9092`,
        KAFKA_CONTROLLER_QUORUM_VOTERS: '1@kafka1:29093,2@kafka2:29093,3@kafka3:29093',
        KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '3',
        KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: '1',
        KAFKA_DEFAULT_REPLICATION_FACTOR: '3',
        KAFKA_CREATE_TOPICS: 'wide:1:3',
      };
      containers.push(await engine.create({ name: `kafka${id}`, env, ports: { [`${id}9092`]: 9092 } }));
    }
    const [first, ...others] = containers as [Container, ...Container[]];
    const log = first.start();
    await until('process 1 runs', () => first.pid);
    await first.exec(['sh', '-c', 'until nc -z localhost 29093; do sleep 0.2; done']);
    const tooFew = await first.exec(['cub', 'kafka-ready', '-b', 'kafka1:29092', '3', '1']);
    expect(tooFew).toMatchObject({ code: 1, stderr: expect.stringContaining('0 of 3 brokers') });
    expect(log.stdout).toBe('');
    await Promise.all([log, ...others.map((other) => other.start())].map((each) => each.untilPrinted(RUNNING)));
    expect(await first.exec(['cub', 'kafka-ready', '-b', 'kafka2:29092', '3', '50'])).toMatchObject({ code: 0 });
    expect(log.stderr).toContain('does not create wide');
    await expectRoundTrip(39092);
    expect((await kcat(19092, ['-L', '-t', 'orders'])).stdout).toMatch(/replicas: \d,\d,\d/);
  });

  const zookeeper = { KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181' };
  test.each([
    [{ ...zookeeper, KAFKA_BROKER_ID: '2' }, /has the id 2, so it seems to be one of several.*KAFKA_PROCESS_ROLES/],
    [{ ...zookeeper, KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '3' }, /replication.factor above 1, so it seems/],
    [{ KAFKA_NUM_PARTITIONS: 'many' }, /many.*num\.partitions comes from the variable KAFKA_NUM_PARTITIONS/],
    [{ KAFKA_ADVERTISED_LISTENERS: 'kafka:9092' }, /kafka:9092 is not of the form NAME:\/\/host:port/],
    [{ KAFKA_SSL_KEYSTORE_CREDENTIALS: 'none' }, /\/etc\/kafka\/secrets\/none does not exist/],
    [{ KAFKA_LOG_DIRS: '/usr/data' }, /\/usr\/data/],
    [{ OTTLA_OPTIONS: '--pgae' }, /unknown option --pgae/],
  ])('%j ends the start with its cause', async (env, cause) => {
    // These two calls go on after a failure, as the scripts of Go and Python do.
    const container = await engine.create({
      env,
      command: ['sh', '-c', `${CONFLUENT}/configure; ${CONFLUENT}/launch`],
    });
    const log = container.start();
    expect(await container.ended()).toBe(1);
    expect(log.stderr).toMatch(cause);
    expect(log.stderr).not.toMatch(/^\s+at /m);
    expect(log.stdout).toBe('');
  });
});

describe.skipIf(isSkipped)('volumes', () => {
  const [OWN, APACHE, COMBINED] = ['/var/lib/kafka/data', '/tmp/kafka-logs', '/tmp/kraft-combined-logs'];
  const DATA = ['meta.properties'];

  test.each<[Record<string, string[]>, Record<string, string>, string, RegExp?]>([
    [{ [COMBINED]: [] }, {}, COMBINED],
    [{ '/tmp': [] }, {}, APACHE],
    [{ '/tmp': ['kraft-combined-logs/meta.properties'] }, {}, COMBINED],
    [{ '/tmp': ['script.sh'] }, {}, OWN],
    [{ '/tmp': [] }, { KAFKA_CONTROLLER_QUORUM_VOTERS: '1@localhost:9093,2@localhost:9094' }, OWN],
    [{ '/var/lib': ['kafka/data/meta.properties'] }, {}, OWN],
    [{ '/bitnami': [] }, {}, '/bitnami/kafka/data'],
    [{ '/tmp': [], [COMBINED]: [] }, {}, COMBINED],
    [{ [OWN]: [], [APACHE]: [] }, {}, OWN],
    [{ [OWN]: [], [APACHE]: DATA }, {}, APACHE],
    [{ '/var/lib/kafka': ['data/meta.properties'], [APACHE]: DATA }, {}, OWN, /data in \/tmp\/kafka-logs is not used/],
    [{ [OWN]: [] }, { KAFKA_LOG_DIRS: COMBINED }, COMBINED, /volume at \/var\/lib\/kafka\/data is not used/],
    [{ [APACHE]: [] }, { KAFKA_LOG_DIRS: `${APACHE}/one` }, `${APACHE}/one`],
  ])('with %j and %j, the data is in %s', async (files, env, expected, warning = /^$/) => {
    const volumes = Object.fromEntries(Object.entries(files).map(([path, names]) => [path, volume(names)]));
    expect(await finished({ volumes, env })).toEqual({
      code: 0,
      stdout: expected,
      stderr: expect.stringMatching(warning),
    });
  });

  test.each<[() => ContainerOptions, RegExp]>([
    [
      () => ({ volumes: { [OWN]: volume([], 0o755) } }),
      /kafka\/data is not writable for the user id 1000: .*chown -R 1000:1000/,
    ],
    [
      () => ({ user: '7:8', volumes: { [APACHE]: volume([...DATA, '.lock']) } }),
      /logs is not writable .* id 7: .*-R 7:8/,
    ],
    [() => ({ isReadOnly: true }), /\/etc\/kafka is not writable for the user id 1000: .*--volume \/etc\/kafka\n/],
  ])('an unwritable directory is named with the user and the fix (%#)', async (options, message) => {
    expect(await finished(options())).toMatchObject({ code: 1, stderr: expect.stringMatching(message) });
  });
});

describe.skipIf(isSkipped)('in the service of another program', () => {
  const [ZOOKEEPER, REGISTRY] = [/needs no ZooKeeper. Delete this service/, /Delete this service.*--schema-registry/];

  test.each<[ContainerOptions, RegExp]>([
    [{ env: { ZOOKEEPER_CLIENT_PORT: '2181', KAFKA_OPTS: '-Dx=y' }, command: [`${CONFLUENT}/run`] }, ZOOKEEPER],
    [{ env: { ZOO_MY_ID: '1' } }, ZOOKEEPER],
    [{ env: { ALLOW_ANONYMOUS_LOGIN: 'yes' } }, ZOOKEEPER],
    [{ name: 'zookeeper' }, ZOOKEEPER],
    [{ command: ['zkServer.sh', 'start-foreground'] }, ZOOKEEPER],
    [{ env: { SCHEMA_REGISTRY_HOST_NAME: 'registry', KAFKA_BOOTSTRAP_SERVERS: 'kafka:9092' } }, REGISTRY],
    [{ env: { SCHEMA_REGISTRY_KAFKA_BROKERS: 'PLAINTEXT://kafka:9092' } }, REGISTRY],
    [{ command: ['/opt/bitnami/scripts/schema-registry/run.sh'] }, REGISTRY],
  ])('%j says what to do', async (options, advice) => {
    expect(await finished(options)).toEqual({ code: 1, stdout: '', stderr: expect.stringMatching(advice) });
  });

  test.each<Record<string, string>>([
    { KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181', ZOOKEEPER_CLIENT_PORT: '2181' },
    { KAFKA_SCHEMA_REGISTRY_URL: 'http://registry:8081' },
    { SCHEMA_REGISTRY_URL: 'http://registry:8081', ZOOKEEPER_PORT: 'tcp://10.0.0.1:2181' },
  ])('%j is still a broker', async (env) => {
    expect(await finished({ env })).toMatchObject({ code: 0 });
  });
});

describe.skipIf(isSkipped)('the image', () => {
  const get = async (url: string, ...more: string[]): Promise<string> =>
    (await engine.run(['curl', '-4', '-s', '-w', ' %{http_code}', ...more, url])).stdout;

  test('serves without variables and without root, ends with 0, and keeps records and offsets over restarts', async () => {
    const { container, log } = await started();
    expect(readFileSync(`/proc/${container.pid}/status`, 'utf8')).toMatch(/^Uid:\s+1000\s/m);
    await expectRoundTrip(9092);
    expect(await expectCleanStop(container)).toBe(0);
    expect(log.stderr).toBe('');
    expect(log.stdout).toMatch(/\{"event":"stopped"\}\n$/);
    await container.start().untilPrinted(RUNNING);
    await expectRoundTrip(9092, 'second');
    expect((await kcat(9092, ['-C', '-t', 'orders', '-e'])).stdout).toBe('first\nsecond\n');
    await container.stop('SIGKILL');
    await container.start().untilPrinted(RUNNING);
    expect((await kcat(9092, ['-C', '-t', 'orders', '-e'])).stdout).toBe('first\nsecond\n');
    await container.exec(['kafka-server-stop']);
    expect(await container.ended()).toBe(0);
  });

  test('gives the data of a volume to a new container, with any user and at the path of any image', async () => {
    const data = volume();
    const options = { user: '54321:54321', volumes: { '/tmp/kafka-logs': data } };
    const { container } = await started(options);
    await expectRoundTrip(9092);
    await container.stop('SIGKILL');
    const env = { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://localhost:9192', KAFKA_LISTENERS: 'PLAINTEXT://:9092' };
    await started({ ...options, volumes: { '/var/lib/kafka/data': data }, name: 'next', env, ports: { 9192: 9092 } });
    expect((await kcat(9192, ['-C', '-t', 'orders', '-e'])).stdout).toBe('first\n');
  });

  test('runs another command with its input and its exit code', async () => {
    const container = await engine.create({ command: ['sh', '-c', 'ottla --version; cat; exit 7'] });
    const log = container.start();
    log.child.stdin.end('typed');
    expect(await container.ended()).toBe(7);
    expect(log.stdout).toMatch(/^ottla \d.*\ntyped$/);
  });

  test('is built without a warning of esbuild', () => {
    expect(image.buildLog).toContain('esbuild image/main.ts');
    expect(image.buildLog).not.toContain('[WARNING]');
  });

  test('has a tag that pins the release, and is three numbers from 8 on', async () => {
    const { version } = JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8')) as { version: string };
    const digits = version.split('.').map((part) => part.padStart(2, '0'));
    expect(await outputOf(join(repository, 'image/pinned-tag'), '8.4.0')).toBe(`8.4.${Number(digits.join(''))}`);
  });

  test('holds the licences', () => {
    const { files } = JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8')) as { files: string[] };
    const names = ['LICENSE', 'dist/LICENSES.txt', ...files.filter((name) => /NOTICE|LICEN/i.test(name))];
    expect(names.filter((name) => !existsSync(join(image.root, 'opt/ottla', name)))).toEqual([]);
  });

  test('keeps the web UI and the registry closed unless it is asked', async () => {
    await started({ ports: { 40000: 9092, 40001: 8081 } });
    expect(await get('http://localhost:40000/')).toMatch(/ 403$/);
    expect(await get('http://localhost:40000/subjects')).toMatch(/ 403$/);
    expect(await get('http://localhost:40001/subjects')).toBe(' 000');
  });

  test('--schema-registry opens the registry, and not the web UI', async () => {
    await started({
      env: { OTTLA_OPTIONS: '--schema-registry --allowed-host schema-registry' },
      ports: { 40001: 8081 },
    });
    expect(await get('http://localhost:40001/subjects')).toBe('[] 200');
    expect(await get('http://localhost:40001/subjects', '-H', 'Host: kafka:8081')).toBe('[] 200');
    expect(await get('http://localhost:40001/subjects', '-H', 'Host: schema-registry:8081')).toBe('[] 200');
    expect(await get('http://localhost:40001/', '-H', 'Accept: text/html')).not.toMatch(/<html/);
  });

  test('--page opens both on a mapped port, but not to a foreign host name', async () => {
    await started({ env: { OTTLA_OPTIONS: '--page' }, ports: { 40000: 9092 } });
    expect(await get('http://localhost:40000/', '-H', 'Accept: text/html')).toMatch(/<html.* 200$/s);
    const post = ['-H', 'Origin: http://localhost:40000', '--json', '{"schema":"\\"string\\""}'];
    expect(await get('http://localhost:40000/subjects/orders-value/versions', ...post)).toMatch(/"id":1.* 200$/);
    expect(await get('http://localhost:40000/', '-H', 'Host: other:40000')).toMatch(/ 403$/);
  });
});
