/**
 * Goal: with `--containers`, kcat in a container and kcat on the host use the same brokers at once, behind a bridge as on Docker
 * for Linux and behind address translation as on Docker Desktop. Other networks get nothing. No real engine takes part.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import type { ContainerAddresses } from '../../../../src/local/cluster/container-addresses.ts';
import { type BackgroundProcess, createTempDir, isMissing, removeTempDir } from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';
import { GATEWAY, Machine, NETWORK_PROGRAMS, OFFICE_ADDRESS, OTTLA } from './containers/network.ts';

interface Ready {
  readonly bootstrapServers: string;
  readonly containers: ContainerAddresses;
  readonly variables: Readonly<Record<string, string>>;
  readonly security: { readonly kcatConfig: string; readonly caFile: string };
}

/** A machine, and the address that its client is given. */
type Client = readonly [Machine, string];

const USER_NETWORK = 'br-0123456789ab';
/** The exit code of curl when nothing listens. */
const NO_CONNECTION = 7;

let directory: string;
let host: Machine;
/** A container on a network of a compose file. The default bridge has no container, and so no carrier. */
let onBridge: Machine;
let onDesktop: Machine;
let outsider: Machine;
const cleanUps: (() => Promise<unknown>)[] = [];

function startOn(machine: Machine, ...args: string[]): BackgroundProcess {
  const started = machine.start([...OTTLA, ...args]);
  cleanUps.push(() => started.stop());
  return started;
}

async function readyOf(started: BackgroundProcess): Promise<Ready> {
  return JSON.parse((await started.untilPrinted(/^\{.*\}\n/))[0]);
}

const serve = (...args: string[]) => startOn(host, 'serve', '--ephemeral', '--until-stdin-ends', ...args);
const ottla = (...args: string[]) => host.output([...OTTLA, ...args]);
const curl = (machine: Machine, ...args: string[]) => machine.run(['curl', '-s', '-w', ' %{http_code}', ...args]);

function clientsOf({ bootstrapServers, containers }: Ready): Client[] {
  return [
    [host, bootstrapServers],
    ...[onBridge, onDesktop].map((machine): Client => [machine, containers.bootstrapServers]),
  ];
}

/** All clients write to each partition at once. Then each reads all records, as the member of a group. */
async function expectExchange(clients: readonly Client[], topic: string, partitionCount = 1, options: string[] = []) {
  const kcat = ([machine, address]: Client, args: string[], input = '') =>
    machine.output(['kcat', '-E', '-m', '60', '-b', address, ...options, ...args], { input });
  for (const client of clients) {
    await until(`${client[1]} knows the leaders of ${topic}`, async () => {
      const leaders = (await kcat(client, ['-L', '-t', topic])).match(/leader \d/g);
      return leaders?.length === partitionCount || undefined;
    });
  }
  const partitions = Array.from({ length: partitionCount }, (_, partition) => String(partition));
  const write = async (client: Client, i: number) => {
    for (const partition of partitions)
      await kcat(
        client,
        ['-P', '-t', topic, '-p', partition, '-X', 'enable.idempotence=true'],
        `${i} to ${partition}\n`,
      );
  };
  await Promise.all(clients.map(write));
  const written = clients.flatMap((_, i) => partitions.map((partition) => `${i} to ${partition}`));
  const read = (client: Client, i: number) =>
    kcat(client, ['-G', `${topic}-${i}`, '-X', 'auto.offset.reset=earliest', '-c', String(written.length), topic]);
  for (const output of await Promise.all(clients.map(read))) expect(output.trim().split('\n').sort()).toEqual(written);
}

/** A busy broker may first answer that it is not ready. */
async function untilAnswer(machine: Machine, answer: RegExp, ...args: string[]): Promise<void> {
  await until(
    `curl ${args.join(' ')} gets ${answer}`,
    async () => answer.test((await curl(machine, ...args)).stdout) || undefined,
  );
}

async function expectRegistry(url: string | undefined, ...options: string[]): Promise<void> {
  for (const container of [onBridge, onDesktop])
    await untilAnswer(container, /^\[\] 200$/, ...options, `${url}/subjects`);
}

/** The outsider reaches the port of the bridge, and is disconnected without a byte. At the host's own address nothing listens. */
async function expectClosed(port: number, machine = outsider): Promise<void> {
  const routed = await curl(machine, `http://${GATEWAY}:${port}/subjects`);
  expect(routed.stdout).toBe(' 000');
  expect(routed.code).not.toBe(NO_CONNECTION);
  expect((await curl(machine, `http://${OFFICE_ADDRESS}:${port}/subjects`)).code).toBe(NO_CONNECTION);
}

/** Lets another program listen on the host. */
async function occupy(address: string, port: number): Promise<void> {
  const script = `require('net').createServer().listen(${port}, '${address}', () => console.log('ready')); process.stdin.on('end', process.exit).resume()`;
  const holder = host.start([process.execPath, '-e', script]);
  cleanUps.push(() => holder.stop());
  await holder.untilPrinted(/ready/);
}

/** Writes a compose file, and returns the first words of the commands for it. */
function composeProject(name: string, text: string): string[] {
  mkdirSync(join(directory, name));
  writeFileSync(join(directory, name, 'compose.yaml'), text);
  const words = ['compose', '-f', join(directory, name, 'compose.yaml')];
  cleanUps.push(() => ottla(...words, 'down', '-v'));
  return words;
}

// The usual ports are free here, because the host has a network of its own.
describe.skipIf(isMissing(...NETWORK_PROGRAMS))('--containers', { timeout: 300_000 }, () => {
  beforeAll(async () => {
    directory = createTempDir();
    host = await Machine.create(directory);
    await host.addBridge('docker0', `${GATEWAY}/16`);
    await host.addBridge(USER_NETWORK, '172.18.0.1/16');
    onBridge = await host.addContainer(USER_NETWORK, '172.18.0');
    onDesktop = await host.addDesktopContainer();
    outsider = await host.addOutsider('office', '192.0.2');
  });
  afterEach(async () => {
    for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
  });
  afterAll(async () => {
    await host.close();
    removeTempDir(directory);
  });

  test('without the option a container gets nothing, or an address that it cannot use', async () => {
    const ready = await readyOf(serve('--output', 'json'));
    expect(ready).not.toHaveProperty('containers');
    expect((await curl(onBridge, 'http://host.docker.internal:9092')).code).toBe(NO_CONNECTION);
    expect((await curl(onDesktop, 'http://host.docker.internal:29092')).code).toBe(NO_CONNECTION);
    expect(await onDesktop.output(['kcat', '-m', '60', '-L', '-b', 'host.docker.internal:9092'])).toContain(
      'at 127.0.0.1:9092',
    );
  });

  test('serve prints lines for a compose file, which work; other networks stay out', async () => {
    const broker = serve('--containers', '--topic', 'orders', '--schema-registry');
    const [pasted] = await broker.untilPrinted(/^ {4}extra_hosts:.*SCHEMA_REGISTRY_URL[^\n]*\n/ms);
    const [address, url] = ['host.docker.internal:29092', 'http://host.docker.internal:29092'];
    expect(parse(pasted)).toEqual({
      extra_hosts: ['host.docker.internal:host-gateway'],
      environment: { KAFKA_BOOTSTRAP_SERVERS: address, SCHEMA_REGISTRY_URL: url },
    });
    expect(readFileSync('docs/guides/containers.md', 'utf8')).toContain(pasted);
    await expectExchange(
      [
        [host, 'localhost:9092'],
        [onBridge, address],
        [onDesktop, address],
      ],
      'orders',
    );
    await expectRegistry(url);
    await expectRegistry('http://host.docker.internal:8081');
    expect((await curl(onBridge, `${url}/ottla/v1`)).stdout).toContain(`"bootstrapServers":"${address}"`);
    expect((await curl(host, 'http://localhost:9092/ottla/v1')).stdout).toContain(
      '"bootstrapServers":"127.0.0.1:9092"',
    );
    // The client has used the address that it is told, so the doctor must not suspect it.
    await onBridge.output(['kcat', '-m', '60', '-L', '-b', address, '-t', 'orders', '-X', 'client.id=visitor']);
    await untilAnswer(host, /^(?!.*visitor).*"findings".* 200$/, 'http://localhost:9092/ottla/v1/doctor');

    for (const port of [29_092, 8081]) await expectClosed(port);
    // Its addresses lie within those of Docker's bridge.
    await expectClosed(29_092, await host.addOutsider('overlapping', '172.17.5'));
    await host.addBridge('br-lan', '10.7.0.1/24');
    await expectClosed(29_092, await host.addContainer('br-lan', '10.7.0'));
    await until('the rejection is logged', () => broker.stderr.includes('connections from 192.0.2.2') || undefined);
    expect((await curl(onBridge, 'http://host.docker.internal:9092')).code).toBe(NO_CONNECTION);
  });

  test('a registry port for all networks does not get the web UI through the option', async () => {
    await readyOf(serve('--containers', '--host', '0.0.0.0', '--schema-registry', '--output', 'json'));
    await untilAnswer(outsider, /^\[\] 200$/, `http://${OFFICE_ADDRESS}:8081/subjects`);
    expect((await curl(outsider, `http://${OFFICE_ADDRESS}:8081/_/hello`)).stdout).toMatch(/ 403$/);
  });

  test('containers need the credentials and get TLS with a certificate for their name', async () => {
    const ready = await readyOf(
      serve('--containers-port', '0', '--user', 'ann:secret', '--tls', '--topic', 'safe', '--output', 'json'),
    );
    const { security, containers } = ready;
    await expectExchange(clientsOf(ready), 'safe', 1, ['-F', security.kcatConfig]);
    await expectRegistry(containers.registryUrl, '--cacert', security.caFile, '-u', 'ann:secret');
    expect((await curl(onBridge, '--cacert', security.caFile, `${containers.registryUrl}/subjects`)).stdout).toMatch(
      / 401$/,
    );
  });

  test("a bridge that appears later is served, also Podman's", async () => {
    const laptop = await Machine.create(directory);
    cleanUps.push(() => laptop.close());
    const broker = startOn(laptop, 'serve', '--ephemeral', '--until-stdin-ends', '--containers', '--topic', 'late');
    await broker.untilPrinted(/there is no bridge of Docker or Podman/);
    await laptop.addBridge('podman0', '10.88.0.1/16');
    const container = await laptop.addContainer('podman0', '10.88.0', '10.88.0.1');
    await untilAnswer(container, /^\[\] 200$/, 'http://host.containers.internal:29092/subjects');
    await expectExchange(
      [
        [laptop, 'localhost:9092'],
        [container, 'host.containers.internal:29092'],
      ],
      'late',
    );
  });

  test.each([
    ['127.0.0.1', 'serve --ephemeral', /the port for containers is in use; --containers-port/],
    [
      GATEWAY,
      'serve --ephemeral',
      /29092 for containers is in use on 172.17.0.1, the address of docker0; --containers-port/,
    ],
    ['127.0.0.1', 'cluster start --brokers 1', /port 29092 is in use by another process; --containers-port/],
    ['127.0.0.1', 'serve --ephemeral --containers-port 9092', /containers need a port of their own/],
    ['127.0.0.1', 'exec --until-stdin-ends --containers-port 29092', /port 29092 is in use by another process/],
    ['127.0.0.1', 'cluster start --containers-port 9094', /containers cannot get the port 9094: the cluster uses it/],
  ])('a port that is taken on %s ends %s', async (address, command, message) => {
    await occupy(address, 29_092);
    const { code, stderr } = await host.run([...OTTLA, ...command.split(' '), '--containers']);
    expect(stderr).toMatch(message);
    expect(code).toBe(1);
  });

  test('every broker of a cluster is reachable, also after a restart and when it is new', async () => {
    cleanUps.push(() => ottla('cluster', 'purge', '--yes'));
    const start = ['cluster', 'start', '--detach', '--output', 'json'];
    // A busy machine must not fence a broker.
    const patient = ['--override', 'broker.session.timeout.ms=20000'];
    const ready: Ready = JSON.parse(await ottla(...start, ...patient, '--brokers', '2', '--containers'));
    expect(ready.containers).toEqual({
      bootstrapServers: 'host.docker.internal:29092,host.docker.internal:29093',
      registryUrl: 'http://host.docker.internal:29092',
      extraHosts: ['host.docker.internal:host-gateway'],
      bridges: [
        { name: 'docker0', address: GATEWAY },
        { name: USER_NETWORK, address: '172.18.0.1' },
      ],
    });
    await ottla('cluster', 'restart', '2');
    expect(await ottla('cluster', 'add-broker')).toContain('for containers on host.docker.internal:29094');
    await ottla(
      'topics',
      '--bootstrap-server',
      'localhost:9092',
      '--create',
      '--topic',
      'spread',
      '--replica-assignment',
      '1,2,3',
    );
    await expectExchange(clientsOf(ready), 'spread', 3);
    await expectRegistry('http://host.docker.internal:29094');
    await expectClosed(29_094);
    expect(JSON.parse(await ottla(...start, '--containers')).containers.bootstrapServers).toMatch(
      /29092.*29093.*29094$/,
    );

    await ottla('cluster', 'stop');
    expect(JSON.parse(await ottla(...start, '--no-containers'))).not.toHaveProperty('containers');
    expect((await curl(onBridge, 'http://host.docker.internal:29092')).code).toBe(NO_CONNECTION);
  });

  test('exec gives its command the addresses for containers, with authentication and TLS', async () => {
    const exec = startOn(
      host,
      'exec',
      '--containers',
      '--user',
      'ann:secret',
      '--tls',
      '--topic',
      'jobs',
      '--until-stdin-ends',
    );
    const ready = await readyOf(exec);
    const { variables, containers } = ready;
    expect(variables['OTTLA_CONTAINER_BOOTSTRAP_SERVERS']).toBe(containers.bootstrapServers);
    await expectExchange(clientsOf(ready), 'jobs', 1, ['-F', variables['KCAT_CONFIG'] ?? '']);
    const login = ['--cacert', variables['OTTLA_CA_FILE'] ?? '', '-u', 'ann:secret'];
    await expectRegistry(variables['OTTLA_CONTAINER_SCHEMA_REGISTRY_URL'], ...login);
    await untilAnswer(onBridge, / 200$/, ...login, '-d', '{}', `${variables['OTTLA_CONTAINER_URL']}/ottla/v1/clear`);
  });

  test('exec rejects the option when OTTLA_USE names another Kafka', async () => {
    const env = { OTTLA_USE: 'localhost:9092' };
    const { code, stderr } = await host.run([...OTTLA, 'exec', '--containers', '--', 'true'], { env });
    expect(stderr).toContain('--containers needs an ottla broker');
    expect(code).toBe(1);
  });

  test('the app of a compose file keeps its addresses', async () => {
    const compose = composeProject(
      'shop',
      `
services:
  kafka:
    image: apache/kafka
    ports: ["9092:9092"]
    environment:
      KAFKA_LISTENERS: INSIDE://:19099,HOST://:9092
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka:19099,HOST://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:PLAINTEXT,HOST:PLAINTEXT
      KAFKA_CREATE_TOPICS: "sales:1:1"
  registry: { image: confluentinc/cp-schema-registry, ports: ["8081:8081"] }
  app: { image: shop, depends_on: [kafka] }
`,
    );
    expect(await ottla(...compose, 'up', '-d', '--containers')).toContain('docker compose up --no-deps app\n');
    // The project keeps the option.
    const { containers }: Ready = JSON.parse(await ottla(...compose, '--output', 'json', 'up', '-d'));
    expect(containers).toMatchObject({
      bootstrapServers: 'host.docker.internal:19099',
      registryUrl: 'http://host.docker.internal:8081',
      extraHosts: ['host.docker.internal:host-gateway', 'kafka:host-gateway', 'registry:host-gateway'],
    });
    await onBridge.setHosts(
      GATEWAY,
      containers.extraHosts.map((entry) => entry.replace(':host-gateway', '')),
    );
    await expectExchange(
      [
        [host, 'localhost:9092'],
        [onBridge, 'kafka:19099'],
        [onDesktop, containers.bootstrapServers],
      ],
      'sales',
    );
    await expectRegistry(containers.registryUrl);
    await untilAnswer(onBridge, /^\[\] 200$/, 'http://registry:8081/subjects');
    await expectClosed(19_099);
  });

  test('a listener of the file for host.docker.internal is that of the containers, with its authentication', async () => {
    const compose = composeProject(
      'bank',
      `
services:
  kafka:
    image: apache/kafka
    ports: ["9095:9095", "9092:9092"]
    environment:
      KAFKA_LISTENERS: DOCKER://:9095,HOST://:9092
      KAFKA_ADVERTISED_LISTENERS: DOCKER://host.docker.internal:9095,HOST://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: DOCKER:SASL_PLAINTEXT,HOST:SASL_PLAINTEXT
      KAFKA_SASL_ENABLED_MECHANISMS: PLAIN
      KAFKA_LISTENER_NAME_DOCKER_PLAIN_SASL_JAAS_CONFIG: org.apache.kafka.common.security.plain.PlainLoginModule required user_ann="a" user_app="b";
      KAFKA_LISTENER_NAME_HOST_PLAIN_SASL_JAAS_CONFIG: org.apache.kafka.common.security.plain.PlainLoginModule required user_ann="a";
      KAFKA_CREATE_TOPICS: "payments:1:1"
`,
    );
    const ready: Ready = JSON.parse(await ottla(...compose, '--output', 'json', 'up', '-d', '--containers'));
    expect([ready.bootstrapServers, ready.containers.bootstrapServers]).toEqual([
      'localhost:9092',
      'host.docker.internal:9095',
    ]);
    const login = ['security.protocol=SASL_PLAINTEXT', 'sasl.mechanism=PLAIN', 'sasl.username=ann', 'sasl.password=a'];
    await expectExchange(
      clientsOf(ready),
      'payments',
      1,
      login.flatMap((setting) => ['-X', setting]),
    );
    await expectRegistry(ready.containers.registryUrl, '-u', 'app:b');
    expect((await curl(host, '-u', 'app:b', 'http://localhost:9092/subjects')).stdout).toMatch(/ 401$/);
  });

  test('when that listener is the only one, this machine keeps its port, and up names another for containers', async () => {
    const compose = composeProject(
      'blog',
      `
services:
  kafka:
    image: apache/kafka
    ports: ["9092:9092"]
    environment: { KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://host.docker.internal:9092", KAFKA_CREATE_TOPICS: "posts:1:1" }
`,
    );
    const { stdout, stderr } = await host.run([...OTTLA, ...compose, '--output', 'json', 'up', '-d', '--containers']);
    expect(stderr).toContain('the port 9092 serves this machine; give containers host.docker.internal:29092');
    await expectExchange(clientsOf(JSON.parse(stdout)), 'posts');
  });
});
