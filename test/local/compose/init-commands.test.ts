// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are variables of shell scripts.
/** Goal: each command of an init service changes only its own topic, in the cluster at its own address. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { splitWords } from '../../../src/local/compose/document/command-words.ts';
import { planCompose } from '../../../src/local/compose/planning/plan.ts';
import { planInit } from '../../../src/local/compose/planning/plan-init.ts';
import { selectServices } from '../../../src/local/compose/planning/selection.ts';
import { readComposeFile } from '../../../src/local/compose/project/file.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { initScript } from '../../support/scripts.ts';

const FIRST = 'kafka-topics --create --topic events --config retention.ms=9 --if-not-exists';
const SECOND = '/usr/bin/kafka-topics.sh --create --topic state --config cleanup.policy=compact';

describe('the commands of a block', () => {
  const topicsOf = async (command: readonly string[]) =>
    Object.fromEntries((await initScript({ command })).topics.map(({ name, configs }) => [name, configs]));

  test.for([
    ['sh', '-c', ...splitWords(`${FIRST}\n${SECOND}`)],
    ['sh', '-c', ...splitWords(`echo start\nsleep 5\n${FIRST} &&\n${SECOND}; echo done`)],
    ['sh', '-c', ...splitWords(`${SECOND}\nsleep 1\n${FIRST}`)],
    ['sh', '-c', FIRST, SECOND],
    ['sh', '-c', `${FIRST} ${SECOND}`],
    splitWords(`${FIRST}\n${SECOND}`),
    splitWords(`${FIRST} --disable-rack-aware\n${SECOND}`),
    splitWords(`kafka-topics --describe --under-replicated-partitions\n${FIRST}\n${SECOND}`),
    ['sh', '-c', ...splitWords(`cub kafka-ready -b kafka:9092 1 20\n${FIRST}\n${SECOND}`)],
  ])('stay apart in %j', async (command) => {
    expect(await topicsOf(command)).toEqual({
      events: { 'retention.ms': '9' },
      state: { 'cleanup.policy': 'compact' },
    });
  });

  test.each(['kafka-events', 'echo'])('one command on several lines creates the topic %s', async (name) => {
    const lines = splitWords(`kafka-topics\n  --create\n  --topic\n  ${name}\n  --config a=b`);
    for (const command of [lines, ['sh', '-c', ...lines]])
      expect(await topicsOf(command)).toEqual({ [name]: { a: 'b' } });
  });

  test('an argument that looks like a tool starts no command', async () => {
    const { skipped } = await initScript({ command: splitWords('kafka-run-class -name kafka-job org.Main') });
    expect(skipped).toHaveLength(1);
  });

  test('a later one gets a warning, and shortens no retention', async () => {
    const command = splitWords(`sh -c ${FIRST} || kafka-configs --alter --topic events --add-config retention.ms=1`);
    expect(await initScript({ command })).toMatchObject({
      configs: [{ isGuess: true }],
      warnings: [expect.stringContaining('would fail in Docker')],
    });
  });
});

test.each([
  'pushd /opt/kafka_2.13-2.8.1/bin && ./kafka-topics.sh --create --topic a && popd',
  'pushd /tmp; pushd /opt/none >/dev/null; popd; popd; [ "$PWD" = / ] && kafka-topics --create --topic a',
  '/opt/kafka_2.13-${KAFKA_VERSION:?}/bin/kafka-topics.sh --create --topic a',
  'set -eu; : "${KAFKA_VERSION:?is needed}"; kafka-topics --create --topic a',
  'KAFKA_VERSION=a; kafka-topics --create --topic "${KAFKA_VERSION:?}"',
])('%s creates the topic', async (script) => {
  expect((await initScript({ command: ['bash', '-c', script] })).topics).toMatchObject([{ name: 'a' }]);
});

test.each(['${OTHER:?}', '${KAFKA_VERSION:?}'])('no topic is named after the missing %s', async (value) => {
  const command = ['bash', '-c', `kafka-topics --create --topic a${value}`];
  expect(await initScript({ command })).toMatchObject({
    topics: [],
    warnings: expect.arrayContaining([expect.any(String)]),
  });
});

describe('the address of a command', () => {
  const image = 'apache/kafka';
  const SERVICES = {
    kafka: {
      image,
      networks: { back: { aliases: ['alias'], ipv4_address: '172.28.0.5' } },
      ports: ['19092:9094'],
      environment: {
        KAFKA_LISTENERS: 'IN://:29092,OUT://:9094',
        KAFKA_ADVERTISED_LISTENERS: 'IN://kafka:29092,OUT://192.168.99.100:19092',
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'IN:PLAINTEXT,OUT:PLAINTEXT',
        CONFLUENT_METRICS_REPORTER_BOOTSTRAP_SERVERS: 'metrics.invalid:29092',
      },
    },
    backup: { image, ports: ['9300:9092'], environment: { KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181' } },
    mounted: { image, network_mode: 'host', volumes: ['./server.properties:/mnt/shared/config/server.properties'] },
    inactive: { image, profiles: ['other'] },
    zookeeper: { image: 'zookeeper' },
    proxy: { image: 'nginx' },
    sidecar: { image, network_mode: 'service:backup', command: 'kafka-topics --list' },
  };
  const earlier = { nodeId: 9, hostNames: ['earlier'], ports: { 0: 9400, 9092: 9400 }, inFile: [] };
  const LINKED = { links: ['backup:linked'], extra_hosts: ['machine:host-gateway', 'far=10.0.0.5'] };

  async function run(line: string, isOnHostNetwork = false, caller = 'init') {
    const directory = createTempDir();
    onTestFinished(() => removeTempDir(directory));
    const init = { image, ...(isOnHostNetwork ? { network_mode: 'host' } : LINKED) };
    const all: Record<string, object> = { ...SERVICES, init };
    const services = { ...SERVICES, [caller]: { ...all[caller], command: ['sh', '-c', line] } };
    const path = join(directory, 'compose.yaml');
    writeFileSync(path, JSON.stringify({ name: 'my-shop', services, networks: { back: {} } }));
    writeFileSync(join(directory, 'server.properties'), 'listeners=PLAINTEXT://:9600\n');
    const file = selectServices(readComposeFile([path], nodeFileSystem, {}), []);
    const plan = await planCompose(file, {
      random: seededRandom(1),
      existing: [],
      heldPorts: new Set(),
      resolvesToLoopback: async () => false,
      fileSystem: nodeFileSystem,
    });
    const { warnings, ...effects } = await planInit(file, plan, undefined, { earlier });
    return { ...effects, warnings: warnings.map(String) };
  }

  test.for([
    ['alias:29092', false, 'alias:29092'],
    ['localhost:29092', false, 'localhost:29092'],
    ['PLAINTEXT://localhost:9300', true, 'backup:9092'],
    ['host.docker.internal:19092', false, 'kafka:9094'],
    ['192.168.99.100:19092', false, 'kafka:9094'],
    ['my-shop-backup-1:9092', false, 'backup:9092'],
    ['myshop_backup_1:9092', false, 'backup:9092'],
    ['linked:9092', false, 'backup:9092'],
    ['machine:9300', false, 'backup:9092'],
    ['172.28.0.5:29092', false, 'kafka:29092'],
    ['kafka.back:29092', false, 'kafka:29092'],
    ['backup.my-shop_default:9092', false, 'backup:9092'],
    ['earlier:9092', false, 'earlier:9092'],
    ['Backup:9092', false, 'backup:9092'],
    ['localhost:9600', true, 'mounted:9600'],
    ['gone:9092,inactive:9092,backup:9092', false, 'backup:9092'],
  ] as const)('%s leads into the project (host network: %s)', async ([address, isOnHost, bootstrapServer]) => {
    for (const option of [`--bootstrap-server ${address}`, `--bootstrap-server=${address}`])
      expect((await run(`kafka-topics --create --topic a ${option}`, isOnHost)).topics).toMatchObject([
        { bootstrapServer },
      ]);
  });

  test('localhost is the broker whose network a service shares', async () => {
    const { topics } = await run('kafka-topics --create --topic a --bootstrap-server localhost:9092', false, 'sidecar');
    expect(topics).toMatchObject([{ bootstrapServer: 'backup:9092' }]);
  });

  test('a warning names the source of an unknown address', async () => {
    const { warnings } = await run('kafka-topics --create --topic a --bootstrap-server $(curl registry)');
    expect(warnings.join()).toContain('curl');
    expect(warnings.join()).not.toContain('ottlaunknown');
  });

  test('a ZooKeeper stands for its own broker, not for the first', async () => {
    const { topics } = await run('kafka-topics --create --topic a --zookeeper zookeeper:2181');
    expect(topics).toMatchObject([{ bootstrapServer: 'backup:2181' }]);
  });

  test("localhost in a broker's script is that broker", async () => {
    const { topics } = await run(
      'kafka-server-start.sh & kafka-topics --create --topic a --bootstrap-server localhost:9092',
      false,
      'backup',
    );
    expect(topics).toMatchObject([{ bootstrapServer: 'backup:9092' }]);
  });

  test.for([
    ['localhost:9500', true],
    ['localhost:9092', true],
    ['localhost:9500', false],
    ['host.docker.internal:9092', false],
    ['kafka.staging.invalid:9092', false],
    ['10.0.0.5:19092', false],
    ['other:9092', false],
    ['proxy:9092', false],
    ['staging-backup-1:9092', false],
    ['metrics.invalid:29092', false],
    ['192.168.99.100:9092', false],
    ['far:9300', false],
    ['inactive:9092', false],
  ] as const)('%s changes nothing in the project (host network: %s)', async ([address, isOnHost]) => {
    const calls = [
      'kafka-topics --create --topic a',
      'kafka-configs --alter --topic a --add-config retention.ms=1',
      'kafka-configs --alter --user a --add-config "SCRAM-SHA-256=[password=b]"',
      'kafka-acls --add --allow-principal User:a --topic a',
    ];
    expect(await run(calls.map((call) => `${call} --bootstrap-server ${address}`).join(';'), isOnHost)).toMatchObject({
      topics: [],
      configs: [],
      grants: [],
      warnings: [expect.stringContaining(`the cluster at ${address}`)],
    });
  });

  test.for([
    ['--bootstrap other:9092', 0],
    ['-bootstrap-server other:9092', 0],
    ['--zookeeper zookeeper:2181/chroot', 1],
    ['--zookeeper localhost', 1],
    ['--zookeeper zk.staging.invalid:2181', 0],
    ['--authorizer-properties zookeeper.connect=zookeeper:2181', 1],
    ['--authorizer-properties zookeeper.connect=zk.staging.invalid:2181', 0],
  ] as const)('%s adds %i ACLs', async ([option, count]) => {
    expect((await run(`kafka-acls ${option} --add --allow-principal User:a --topic a`)).grants).toHaveLength(count);
  });
});
