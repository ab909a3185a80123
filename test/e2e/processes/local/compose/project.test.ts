/** Goal: `ottla compose` acts like `docker compose`: up can be repeated, changed files take effect, projects stay apart. */
import { existsSync, mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ottla } from '../../../../support/built-ottla.ts';
import {
  BackgroundProcess,
  createTempDir,
  freePort,
  removeTempDir,
  repository,
} from '../../../../support/processes.ts';
import { untilMetadataPropagated } from '../../../../support/settled.ts';
import { until } from '../../../../support/wait.ts';

let rootDir: string;
let port: number;
beforeEach(async () => {
  rootDir = createTempDir();
  mkdirSync(join(rootDir, 'shop'));
  port = await freePort();
});
afterEach(async () => {
  for (const project of existsSync(join(rootDir, 'data')) ? readdirSync(join(rootDir, 'data')) : [])
    await ottla('ottla', ['cluster', 'purge', '--yes', '--data-dir', join(rootDir, 'data', project)]);
  removeTempDir(rootDir);
});

const composeIn = (project: string, ...args: string[]) =>
  ottla('ottla', ['compose', '--data-dir', join(rootDir, 'data'), ...args], {
    cwd: join(rootDir, project),
    timeoutMs: 90_000,
  });
const compose = (...args: string[]) => composeIn('shop', ...args);
/** Runs the command, which must succeed, and returns its output. */
async function output(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await compose(...args);
  if (code !== 0) throw new Error(`${args.join(' ')}: ${code} ${stderr}`);
  return stdout;
}

const topicsAt = async (at: number): Promise<string[]> => {
  const { stdout } = await ottla('kafka-topics', ['--bootstrap-server', `localhost:${at}`, '--list']);
  return stdout.split('\n').filter((line) => line !== '');
};
const partitionsOf = async (topic: string): Promise<string | undefined> => {
  const at = ['--bootstrap-server', `localhost:${port}`];
  await ottla('kafka-topics', [...at, '--create', '--if-not-exists', '--topic', topic]);
  const { stdout } = await ottla('kafka-topics', [...at, '--describe', '--topic', topic]);
  return /PartitionCount: (\d+)/.exec(stdout)?.[1];
};

function write(path: string, yaml: string): void {
  writeFileSync(join(rootDir, path), yaml);
}
const broker = (name: string, at: number, more = ''): string =>
  `services: { ${name}: { image: apache/kafka, ports: ["${at}:9092"] ${more} } }`;

function writeCompose(partitions: number): void {
  write(
    'shop/docker-compose.yml',
    `
services:
  kafka:
    image: apache/kafka:4.0.0
    ports: ["${port}:9092"]
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:29092,PLAINTEXT_HOST://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
      KAFKA_NUM_PARTITIONS: ${partitions}
      KAFKA_INTER_BROKER_PROTOCOL_VERSION: '3.4'
  init:
    image: apache/kafka:4.0.0
    command: kafka-topics.sh --create --bootstrap-server kafka:29092 --topic of-init --partitions 4
  ui: { image: kafka-ui }
`,
  );
}

test('a second file overrides the first', async () => {
  writeCompose(3);
  write('more.yml', 'services: { kafka: { environment: { KAFKA_NUM_PARTITIONS: 6 } } }');
  await output('-f', 'docker-compose.yml', '-f', '../more.yml', 'up', '-d');
  expect(await partitionsOf('first')).toBe('6');
});

test('up lists what it does not do and can be repeated; a changed file keeps the data; down removes it', async () => {
  writeCompose(3);
  expect(await output('ps')).toContain('no service of this file was started');
  const up = await compose('up', '-d');
  expect([up.code, up.stderr.trim().split('\n')]).toEqual([
    0,
    [
      'ottla compose: not run, because ottla runs only Kafka brokers: ui',
      'WARNING: kafka: unknown to Kafka 4.4, and ignored: inter.broker.protocol.version (from the variable KAFKA_INTER_BROKER_PROTOCOL_VERSION of the service)',
    ],
  ]);
  expect(up.stdout.split('\n')).toEqual([
    `kafka ready on localhost:${port} (kafka:29092 in the file)`,
    `web UI on http://localhost:${port}`,
    'topics created: of-init',
    '',
  ]);
  expect([await partitionsOf('of-init'), await partitionsOf('before')]).toEqual(['4', '3']);
  const again = await compose('up', '-d');
  expect([again.stderr, again.stdout]).toEqual(['', expect.stringContaining('kafka is running already on')]);
  expect(await output('ps')).toBe(`SERVICE  STATE    ADDRESS\nkafka    running  localhost:${port}\n`);

  writeCompose(5);
  const changed = await compose('up', '-d');
  expect([changed.code, changed.stderr]).toEqual([
    0,
    expect.stringContaining('the settings have changed: kafka restarts'),
  ]);
  expect([await partitionsOf('before'), await partitionsOf('after')]).toEqual(['3', '5']);

  expect(await output('down')).toBe('stopped, data removed\n');
  expect(readdirSync(join(rootDir, 'data'))).toEqual([]);
  expect(await output('down')).toBe('there is nothing to stop\n');
});

test('two directories of the same name are two projects, unless the user gives a project name', async () => {
  for (const parent of ['a', 'b']) mkdirSync(join(rootDir, parent, 'kafka'), { recursive: true });
  const other = await freePort();
  write('a/kafka/compose.yml', broker('kafka', port));
  write('b/kafka/compose.yml', broker('kafka', other));
  expect((await composeIn('a/kafka', 'up', '-d')).code).toBe(0);
  await partitionsOf('of-a');
  const second = await composeIn('b/kafka', 'up', '-d');
  expect([second.code, second.stderr]).toEqual([0, expect.stringMatching(/^Commands now use [^\n]*\n$/)]);
  expect([await topicsAt(port), await topicsAt(other)]).toEqual([['of-a'], []]);
  await composeIn('b/kafka', 'down');
  expect(await topicsAt(port)).toEqual(['of-a']);
  expect((await composeIn('b/kafka', 'ls')).stdout).toMatch(
    new RegExp(`^kafka +running\\(1/1\\) +localhost:${port} .*a/kafka$`, 'm'),
  );

  expect((await composeIn('b/kafka', '-p', 'common', 'up', '-d')).code).toBe(0);
  expect((await composeIn('shop', '-p', 'common', 'ps')).stdout).toContain(`kafka    running  localhost:${other}`);
  expect((await composeIn('shop', '-p', 'common', 'down')).stdout).toBe('stopped, data removed\n');
});

const WITH_VOLUME = ', volumes: ["data:/var/lib/kafka/data"]';

/** Stores a project with the topic `old` in the way of the release 0.1.0: under its name alone, without its directory. */
async function storeUnderPlainName(): Promise<void> {
  write('shop/compose.yml', broker('kafka', port, WITH_VOLUME));
  await output('up', '-d');
  await partitionsOf('old');
  expect(await output('down')).toContain('data of volumes stays in');
  const [directory = ''] = readdirSync(join(rootDir, 'data'));
  renameSync(join(rootDir, 'data', directory), join(rootDir, 'data', 'shop'));
  const services = [
    { name: 'kafka', image: 'apache/kafka', environment: {}, ports: [{ host: port, container: 9092 }] },
  ];
  write('data/shop/compose.json', JSON.stringify({ keepsData: true, serviceNames: { 1: 'kafka' }, services }));
}

test('data under the plain project name belongs to its file, also after a change, and then to no other', async () => {
  await storeUnderPlainName();
  const [other, same] = [await freePort(), broker('kafka', port, WITH_VOLUME)];
  const isFound = async (yaml: string): Promise<boolean> => {
    write('shop/compose.yml', yaml);
    return (await output('ps')).includes('stopped');
  };
  const variable = `${WITH_VOLUME}, environment: { KAFKA_NUM_PARTITIONS: 2 }`;
  for (const yaml of [same, broker('kafka', port, variable), broker('kafka', other)])
    expect(await isFound(yaml), yaml).toBe(true);
  for (const yaml of [broker('broker', port), broker('kafka', other, variable)])
    expect(await isFound(yaml), yaml).toBe(false);

  write('shop/compose.yml', same.replace('apache/kafka', 'apache/kafka:4.1.0'));
  write('shop/.env', 'COMPOSE_PROJECT_NAME=store');
  expect((await compose('up', '-d')).stderr).toContain('the project continues with the data in');
  expect(await topicsAt(port)).toEqual(['old']);
  expect(JSON.parse(await output('--output', 'json', 'ls'))).toMatchObject([{ name: 'store', running: 1 }]);
  mkdirSync(join(rootDir, 'other', 'shop'), { recursive: true });
  write('other/shop/compose.yml', same);
  expect((await composeIn('other/shop', 'down', '-v')).stdout).toBe('there is nothing to stop\n');
});

test('up names the data under the plain project name that it does not take', async () => {
  await storeUnderPlainName();
  write('shop/compose.yml', broker('broker', port, WITH_VOLUME));
  expect((await compose('up', '-d')).stderr).toMatch(/has data of kafka, .* ottla compose -p shop up\n/);
  expect(await topicsAt(port)).toEqual([]);
  await output('down', '-v');
  expect(readdirSync(join(rootDir, 'data'))).toEqual(['shop']);
});

test('-f, --data-dir and --output may follow the subcommand; ps then prints the status of the cluster', async () => {
  write('own.yml', broker('kafka', port, WITH_VOLUME));
  const late = ['-f', 'own.yml', '--data-dir', 'data', '--output', 'json'];
  const json = async (...args: string[]) =>
    JSON.parse((await ottla('ottla', ['compose', ...args], { cwd: rootDir })).stdout);
  expect(await json('ps', ...late)).toEqual({ event: expect.stringContaining('no service of this file was started') });
  const { clusterId } = await json('up', '-d', ...late);
  expect(await json('ps', ...late)).toMatchObject({ clusterId, activeController: 1, nodes: [{ id: 1, port }] });
  expect(await json(...late, 'ps')).toMatchObject([{ service: 'kafka', state: 'running' }]);
  expect(await json('down', ...late)).toEqual({ event: expect.stringMatching(/^stopped; its data stays in /) });
  expect(await json('down', '-v', ...late)).toEqual({ event: 'stopped, data removed' });
});

test('a second file in the directory leaves services alone that it does not name, but may create topics on them', async () => {
  write('shop/compose.yml', broker('kafka', port));
  write('shop/app.yml', 'services: { app: { image: app } }');
  const init = 'kafka-topics --bootstrap-server kafka:9092 --create --topic second';
  write('shop/init.yml', `services: { init: { image: cp-kafka, command: ${init} } }`);
  await output('up', '-d');
  const app = await compose('-f', 'app.yml', 'up', '-d');
  expect([app.code, app.stderr]).toEqual([
    1,
    'ottla compose: no service of the file is a Kafka broker to start: app (app)\n',
  ]);
  expect(await output('-f', 'init.yml', 'up', '-d')).toBe('topics created: second\n');
  expect(await topicsAt(port)).toEqual(['second']);
  const down = await compose('-f', 'app.yml', 'down');
  expect([down.stdout, down.stderr]).toEqual(['there is nothing to stop\n', expect.stringContaining('left running')]);
  expect(await topicsAt(port)).toEqual(['second']);
});

test('a changed file whose port is taken is rejected, and the brokers keep running', async () => {
  write('shop/compose.yml', broker('kafka', port));
  await output('up', '-d');
  const taken = await ottlaServe();
  write('shop/compose.yml', broker('kafka', taken.port));
  const { code, stderr } = await compose('up', '-d');
  expect([code, stderr]).toEqual([
    1,
    expect.stringMatching(new RegExp(`port ${taken.port} is in use by broker .* Publish another port.*: ottla stop `)),
  ]);
  expect(await topicsAt(port)).toEqual([]);
  expect(await output('ps')).toContain('running');
  await taken.stop();
});

async function ottlaServe() {
  const { serve } = await import('../../../../support/processes.ts');
  const served = await serve();
  return { port: Number(served.bootstrap.split(':')[1]), stop: () => served.stop() };
}

test('two clusters in one file stay separate', async () => {
  const other = await freePort();
  const service = (name: string, at: number) =>
    `  ${name}: { image: apache/kafka, ports: ["${at}:9092"], environment: { KAFKA_CONTROLLER_QUORUM_VOTERS: "1@${name}:9093" } }\n`;
  write('shop/compose.yml', `services:\n${service('west', port)}${service('east', other)}`);
  await output('up', '-d');
  await output('exec', 'west', 'kafka-topics', '--bootstrap-server', 'west:9092', '--create', '--topic', 'of-west');
  expect([await topicsAt(port), await topicsAt(other)]).toEqual([['of-west'], []]);
  expect(await output('down')).toBe('stopped, data removed\n');
  expect(readdirSync(join(rootDir, 'data'))).toEqual([]);
});

test('a SASL/PLAIN listener accepts the users in the file and nobody else', async () => {
  const login = 'org.apache.kafka.common.security.plain.PlainLoginModule required';
  write('shop/jaas.conf', `KafkaServer { ${login} username="admin" password="x" user_alice="secret"; };`);
  const variables = {
    KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092',
    KAFKA_OPTS: '-Djava.security.auth.login.config=/etc/kafka/jaas.conf',
  };
  const more = `, volumes: ["./jaas.conf:/etc/kafka/jaas.conf"], environment: ${JSON.stringify(variables)}`;
  write('shop/compose.yml', broker('kafka', port, more));
  expect(await output('up', '-d')).toContain(`localhost:${port} with SASL_PLAINTEXT`);
  const list = async (password: string) => {
    const settings = `sasl.jaas.config=${login} username="alice" password="${password}";`;
    write('client.properties', `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n${settings}\n`);
    const at = ['--bootstrap-server', `localhost:${port}`, '--command-config', join(rootDir, 'client.properties')];
    return (await ottla('kafka-topics', [...at, '--list'])).code;
  };
  expect([await list('secret'), await list('wrong')]).toEqual([0, 1]);
  await output('exec', 'kafka', 'kafka-topics', '--bootstrap-server', 'kafka:9092', '--command-config', '/x', '--list');
});

test('the docker compose commands that READMEs use work', async () => {
  writeCompose(1);
  write('shop/own.env', 'X=1');
  await output('pull');
  await output('--env-file', 'own.env', '--profile', 'x', 'up', '-d', '--build', '--wait', '--remove-orphans', 'kafka');
  expect(await output('ps', '-a')).toContain('kafka    running');
  expect(await output('ps', '--services')).toBe('kafka\n');
  const list = ['kafka-topics', '--bootstrap-server', 'kafka:9092', '--list'];
  expect(await output('exec', '-it', 'kafka', '/opt/kafka/bin/kafka-topics.sh', ...list.slice(1))).toBe('\n');
  const create = 'kafka-topics --bootstrap-server=localhost:9092 --create --topic a';
  expect(await output('exec', '-T', 'kafka', 'bash', '-c', create)).toBe('Created topic a.\n');
  expect(await output('run', '--rm', 'kafka', ...list)).toBe('a\n');
  expect(await output('exec', 'kafka', 'kafka-topics', '--list', '--zookeeper', 'zookeeper:2181')).toBe('a\n');
  expect(await output('run', '--rm', 'init')).toContain('topics created: of-init\n');
  expect(await output('exec', 'ui', ...list)).toBe('a\nof-init\n');
  expect(await output('port', 'kafka', '9092')).toBe(`localhost:${port}\n`);
  const noPort = await compose('port', 'kafka', '9101');
  expect([noPort.code, noPort.stderr]).toEqual([1, expect.stringContaining('kafka has no listener on port 9101')]);
  expect(await output('logs', '--tail', '1', 'kafka')).toMatch(/^kafka {2}\| \[.*\] INFO topic .* is created.*\n$/);
  expect(await output('config', '--services')).toBe('kafka\ninit\nui\n');
  expect(await output('config')).toContain(`- ${port}:9092\n`);
  expect(await output('restart', 'kafka')).toBe('kafka restarted\n');
  expect(await topicsAt(port)).toEqual(['a', 'of-init']);
  expect(await output('stop')).toBe('kafka stopped\n');
  expect(await output('ps')).toContain('kafka    stopped');
  expect(await output('start')).toBe('kafka started\n');
  expect(await topicsAt(port)).toEqual(['a', 'of-init']);
  const shell = await compose('exec', 'kafka', 'bash');
  expect([shell.code, shell.stderr]).toEqual([1, expect.stringContaining('there is no container to run "bash" in')]);
  const unknown = await compose('logs', 'kafak');
  expect([unknown.code, unknown.stderr]).toEqual([
    1,
    expect.stringContaining('unknown service "kafak". The project has kafka'),
  ]);
});

test('a service that is not run is named, and is an error for commands that need it', async () => {
  writeCompose(1);
  const up = await compose('up', '-d', 'kafka', 'ui');
  expect([up.code, up.stderr]).toEqual([0, expect.stringContaining('ottla runs only Kafka brokers: ui\n')]);
  expect((await compose('up', '-d', 'ui')).stderr).toContain('no service of the file is a Kafka broker to start: ui');
  for (const verb of ['restart', 'kill']) {
    const { code, stderr } = await compose(verb, 'ui');
    expect([code, stderr]).toEqual([1, expect.stringContaining('ui: not run by ottla, which runs only the Kafka')]);
  }
  const run = await compose('run', '--rm', 'ui');
  expect([run.code, run.stderr]).toEqual([1, expect.stringContaining('ui cannot run: ottla runs only Kafka brokers')]);
});

test('paused services are named with the command that continues them', async () => {
  write('shop/compose.yml', broker('kafka', port));
  await output('up', '-d');
  await output('pause');
  const { code, stderr } = await compose('up', '-d');
  expect([code, stderr]).toEqual([1, expect.stringContaining('Resume them with: ottla compose unpause kafka\n')]);
  expect(await output('unpause', 'kafka')).toBe('kafka unpaused\n');
});

test('rm removes stopped services with their data, and -s stops them first', async () => {
  write('shop/compose.yml', broker('kafka', port));
  await output('up', '-d');
  await partitionsOf('old');
  expect(await output('rm', '-f')).toBe('there is no stopped service to remove\n');
  expect(await output('rm', '-fsv', 'kafka')).toBe('stopped, data removed\n');
  await output('up', '-d');
  expect(await topicsAt(port)).toEqual([]);
});

test('down with names removes only those services, also with --remove-orphans', async () => {
  const other = await freePort();
  const kafka = (at: number) => `{ image: apache/kafka, ports: ["${at}:9092"] }`;
  write('shop/compose.yml', `services: { first: ${kafka(port)}, second: ${kafka(other)} }`);
  await output('up', '-d');
  expect(await output('down', 'second', '--remove-orphans')).toBe('stopped, data removed\n');
  expect(await output('ps')).toMatch(/first +running/);
  expect(await output('ps')).not.toContain('second');
});

test('down -v keeps the data of a directory, as Docker does', async () => {
  write('shop/compose.yml', broker('kafka', port, ', volumes: ["./data:/var/lib/kafka/data"]'));
  await output('up', '-d');
  await partitionsOf('kept');
  expect(await output('down', '-v')).toContain('to delete it: ottla cluster purge --data-dir');
  await output('up', '-d');
  expect(await topicsAt(port)).toEqual(['kept']);
});

test('the printed config means the same as a compose file, and configs of topics are set', async () => {
  const script =
    'for t in a b; do kafka-topics --create --topic $$t; done; ' +
    'kafka-configs --alter --entity-type topics --entity-name b --add-config retention.ms=-1';
  const init = `init: { image: apache/kafka, command: ["bash", "-c", "${script}"] }`;
  write('shop/first.yml', `services: { kafka: { image: apache/kafka, ports: ["${port}:9092"] }, ${init} }`);
  write('shop/compose.yml', await output('-f', 'first.yml', 'config'));
  expect(await output('up', '-d')).toContain('topics created: a, b\n');
  const at = ['--bootstrap-server', `localhost:${port}`];
  const { stdout } = await ottla('kafka-configs', [...at, '--describe', '--topic', 'b']);
  expect(stdout).toContain('retention.ms=-1 ');
});

test('without -d it shows the output of the brokers, and Ctrl-C stops them', async () => {
  write('shop/compose.yml', broker('kafka', port));
  const args = [join(repository, 'bin', 'ottla'), 'compose', '--data-dir', join(rootDir, 'data'), 'up'];
  const up = new BackgroundProcess(process.execPath, args, { cwd: join(rootDir, 'shop') });
  await until('the broker is ready', () => up.stdout.includes('kafka ready on'));
  up.child.kill('SIGINT');
  await until('it has ended', () => up.exit !== undefined);
  expect([up.exit?.code, up.stderr]).toEqual([0, expect.stringContaining('stopping')]);
  expect(await output('ps')).toContain('kafka    stopped');
});

test('a renamed service starts with --remove-orphans; without it, the error names the service that has the port', async () => {
  write('shop/compose.yml', broker('kafka', port));
  await output('up', '-d');
  write('shop/compose.yml', broker('broker', port));
  const { code, stderr } = await compose('up', '-d');
  expect([code, stderr]).toEqual([
    1,
    expect.stringContaining(
      `(service kafka of ${join(rootDir, 'shop')}). Publish another port in the file, or free this port with: ottla stop shop`,
    ),
  ]);
  expect(await topicsAt(port)).toEqual([]);
  expect(await output('up', '-d', '--remove-orphans')).toContain(`broker ready on localhost:${port}`);
  expect(readdirSync(join(rootDir, 'data'))).toHaveLength(1);
});

test('without -d it reports a broker that ends, and ends with the last broker', async () => {
  write('shop/compose.yml', broker('kafka', port));
  const args = [join(repository, 'bin', 'ottla'), 'compose', '--data-dir', join(rootDir, 'data'), 'up'];
  const up = new BackgroundProcess(process.execPath, args, { cwd: join(rootDir, 'shop') });
  await until('the broker is ready', () => up.stdout.includes('kafka ready on'));
  await output('kill', 'kafka');
  await until('it has ended', () => up.exit !== undefined);
  expect([up.exit?.code, up.stderr]).toEqual([
    1,
    expect.stringContaining('kafka has ended; to start it again: ottla compose start kafka'),
  ]);
});

test('a project is rejected when another project now has its port, and does not take over that project', async () => {
  mkdirSync(join(rootDir, 'billing'));
  for (const project of ['shop', 'billing'])
    write(`${project}/compose.yml`, broker('kafka', port, ', volumes: ["data:/var/lib/kafka/data"]'));
  await output('up', '-d');
  await output('down');
  expect((await composeIn('billing', 'up', '-d')).code).toBe(0);
  const { code, stderr } = await compose('up', '-d');
  expect([code, stderr]).toEqual([
    1,
    expect.stringContaining(
      `(service kafka of ${join(rootDir, 'billing')}). Publish another port in the file, or free this port with: ottla stop `,
    ),
  ]);
});

test('a second Ctrl-C kills brokers that do not stop', async () => {
  write('shop/compose.yml', broker('kafka', port));
  const args = [join(repository, 'bin', 'ottla'), 'compose', '--data-dir', join(rootDir, 'data'), 'up'];
  write('hang.cjs', "process.on('SIGTERM', () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0));");
  const env = { NODE_OPTIONS: `--require ${JSON.stringify(join(rootDir, 'hang.cjs'))}` };
  const up = new BackgroundProcess(process.execPath, args, { cwd: join(rootDir, 'shop'), env });
  await until('the broker is ready', () => up.stdout.includes('kafka ready on'));
  up.child.kill('SIGINT');
  await until('it stops', () => up.stderr.includes('stopping'));
  // Two signals within 300 ms count as one, because npm passes the terminal's signal on a second time.
  const stoppingMs = performance.now();
  await until('the moment is over', () => performance.now() > stoppingMs + 300);
  up.child.kill('SIGINT');
  await until('it has ended', () => up.exit !== undefined);
  expect(up.exit?.code).toBe(130);
  expect(await output('ps')).toContain('kafka    stopped');
});

test('a second file may add brokers to a running cluster, and its down stops only those', async () => {
  const other = await freePort();
  const member = (name: string, at: number) =>
    broker(
      name,
      at,
      ', environment: { KAFKA_ZOOKEEPER_CONNECT: "zoo:2181", KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1 }',
    );
  write('shop/first.yml', member('first', port));
  write('shop/second.yml', member('second', other));
  await output('-f', 'first.yml', 'up', '-d');
  const pid = await output('-f', 'first.yml', 'ps', '-q');
  await output('-f', 'second.yml', 'up', '-d');
  expect(await output('-f', 'first.yml', 'ps', '-q')).toBe(pid);
  await partitionsOf('common');
  await untilMetadataPropagated(`localhost:${port},localhost:${other}`);
  expect(await topicsAt(other)).toEqual(['common']);
  const down = await compose('-f', 'second.yml', 'down');
  expect([down.stdout, down.stderr]).toEqual([
    'second stopped; the data stays with the cluster\n',
    expect.stringContaining('left running, not in these files: first'),
  ]);
  expect(await topicsAt(port)).toEqual(['common']);
});

test('--zookeeper with the published port reaches the project, and fails while it is stopped', async () => {
  const published = await freePort();
  write(
    'shop/compose.yml',
    `services:
  zoo: { image: zookeeper, ports: ["${published}:2181"] }
  kafka: { image: apache/kafka, ports: ["${port}:9092"], environment: { KAFKA_ZOOKEEPER_CONNECT: "zoo:2181" } }`,
  );
  const list = () => ottla('kafka-topics', ['--zookeeper', `localhost:${published}`, '--list']);
  await output('up', '-d');
  expect(await list()).toMatchObject({
    code: 0,
    stderr: expect.stringContaining(`--bootstrap-server localhost:${port})`),
  });
  await output('stop');
  expect(await list()).toMatchObject({ code: 1, stderr: expect.stringContaining('has no running broker') });
});
