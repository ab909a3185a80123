/** One local instance of every kind, created with the commands of a release. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Machine } from './harness.ts';

/** Every instance gets this broker config, each kind in its own way. Only its stored options can bring it back. */
export const CONFIG = { name: 'num.partitions', value: '5' };
const PROPERTY = `${CONFIG.name}=${CONFIG.value}`;
/** A busy machine must not cost a broker its session. */
const LONG_SESSION = 'broker.session.timeout.ms=20000';
const CLUSTER_UP = `ottla cluster up -d --override ${PROPERTY} --override ${LONG_SESSION}`;

/** Runs after the upgrade. */
export type Check = () => Promise<void>;

export interface InstanceKind {
  readonly title: string;
  /** The first release that stores all of it. The default is 0.6.0. */
  readonly since?: string;
  /** What `ottla ps` lists for it, as `KIND NAME`, in the order in which to start them. Clients use the last. */
  readonly listed: readonly RegExp[];
  /** Creates and starts it on `port` and the next three ports. It may return a check of its further options. */
  create(machine: Machine, port: number): Promise<Check | undefined>;
}

const writeLines = (machine: Machine, path: string, lines: readonly string[]): void =>
  machine.write(path, `${lines.join('\n')}\n`);

const statusOf = async (port: number, path: string): Promise<number> =>
  (await fetch(`http://127.0.0.1:${port}${path}`)).status;

/** Adds a user who may only read. The check uses the client settings and the CA certificate from before the upgrade. */
async function addReader(machine: Machine, name: string): Promise<Check> {
  await machine.run(`ottla users create bob --password-stdin --profile ${name}`, { input: 'secret2' });
  await machine.run(`ottla acls create --allow-principal bob --operation read -t orders --profile ${name}`);
  const { bootstrapServers, commandConfig } = await machine.json<{ bootstrapServers: string; commandConfig: string }>(
    `ottla status ${name} --json`,
  );
  machine.write(`${name}.pem`, readFileSync(join(commandConfig, '../ottla-ca.pem'), 'utf8'));
  writeLines(machine, `${name}.conf`, [
    'security.protocol=SASL_SSL',
    `ssl.ca.location=${join(machine.cwd, name)}.pem`,
    'sasl.mechanism=SCRAM-SHA-512',
    'sasl.username=bob',
    'sasl.password=secret2',
  ]);
  const asBob = `-b ${bootstrapServers} --command-config ${name}.conf`;
  return async () => {
    expect(await machine.run(`ottla consume orders -n 1 -o 0 -p 0 ${asBob}`)).toBe(`${name}\n`);
    expect(await machine.run(`ottla topics delete orders --json ${asBob}`, { code: 1 })).toContain('AUTHORIZATION');
  };
}

const kraftProperties = (controllerPort: number): string[] => [
  `controller.quorum.voters=1@localhost:${controllerPort}`,
  'controller.listener.names=CONTROLLER',
  'offsets.topic.replication.factor=1',
  LONG_SESSION,
];

export const INSTANCE_KINDS: readonly InstanceKind[] = [
  {
    title: 'the default broker',
    listed: [/^broker default$/],
    async create(machine, port) {
      await machine.run(`ottla start --port ${port} --override ${PROPERTY} --schema-registry ${port + 1}`);
      return async () => expect(await statusOf(port + 1, '/subjects')).toBe(200);
    },
  },
  {
    title: 'a named broker with KAFKA_* variables',
    listed: [/^broker billing$/],
    async create(machine, port) {
      const env = { KAFKA_NUM_PARTITIONS: CONFIG.value };
      await machine.run(`ottla serve -d --name billing --port ${port} --allow-control --topic once`, { env });
      await machine.run('ottla topics delete once --profile billing');
      return async () => {
        expect(await machine.run('kafka-topics --list --exclude-internal --profile billing')).toBe('orders\n');
        await machine.run('ottla clear --profile billing');
      };
    },
  },
  {
    title: 'a broker of start --create, with a dropped variable',
    since: '0.8.0',
    listed: [/^broker audit$/],
    async create(machine, port) {
      const env = { KAFKA_NUM_PARTITIONS: CONFIG.value, KAFKA_MESSAGE_MAX_BYTES: '54321' };
      await machine.run(`ottla start audit --create --port ${port}`, { env });
      await machine.run('ottla restart audit --unset KAFKA_MESSAGE_MAX_BYTES');
      return async () =>
        expect(
          await machine.json('ottla configs get message.max.bytes --broker 1 --profile audit --json'),
        ).toMatchObject([{ source: 'default' }]);
    },
  },
  {
    title: 'a secured broker in its own directory',
    listed: [/^broker vault$/],
    async create(machine, port) {
      const options = `--port ${port} --user admin:secret --tls --acls --override ${PROPERTY}`;
      await machine.run(`ottla serve -d --name vault --data-dir 'Doe, Jo' ${options}`);
      return addReader(machine, 'vault');
    },
  },
  {
    title: 'a foreground broker without a name, with --config',
    listed: [/^broker front-\w{4}$/],
    async create(machine, port) {
      writeLines(machine, 'front.properties', [PROPERTY]);
      await machine.serve(`--port ${port} --data-dir front --config front.properties`);
      return undefined;
    },
  },
  {
    title: 'the default cluster, with an added broker',
    listed: [/^cluster cluster$/],
    async create(machine, port) {
      await machine.run(`${CLUSTER_UP} --brokers 1 --port ${port}`);
      await machine.run('ottla cluster add-broker');
      return undefined;
    },
  },
  {
    title: 'a named, secured cluster with a dedicated controller',
    listed: [/^cluster lab$/],
    async create(machine, port) {
      const security = '--user admin:secret --tls --acls';
      await machine.run(`${CLUSTER_UP} --name lab --brokers 1 --controllers 1 --port ${port} ${security}`);
      return addReader(machine, 'lab');
    },
  },
  {
    title: 'a cluster with KAFKA_* variables and --allow-control',
    since: '0.7.0',
    listed: [/^cluster staging$/],
    async create(machine, port) {
      const env = { KAFKA_NUM_PARTITIONS: CONFIG.value, KAFKA_API_SECRET: 'unused' };
      const options = `--brokers 1 --port ${port} --allow-control --override ${LONG_SESSION}`;
      await machine.run(`ottla cluster up -d --name staging ${options}`, { env });
      return async () => void (await machine.run('ottla clear --profile staging'));
    },
  },
  {
    title: 'a cluster without a name in its own directory',
    listed: [/^cluster nodes-\w{4}$/],
    async create(machine, port) {
      await machine.run(`${CLUSTER_UP} --data-dir nodes --brokers 1 --port ${port}`);
      return undefined;
    },
  },
  {
    title: 'a compose project with two clusters',
    listed: [/^compose shop$/],
    async create(machine, port) {
      const service = (name: string, published: number) => ({
        image: 'confluentinc/cp-kafka:7.6.0',
        ports: [`${published}:${published}`],
        environment: {
          KAFKA_BROKER_ID: 1,
          KAFKA_ZOOKEEPER_CONNECT: `zookeeper-${name}:2181`,
          KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://localhost:${published}`,
          KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1,
          KAFKA_NUM_PARTITIONS: CONFIG.value,
        },
      });
      const zookeeper = { image: 'confluentinc/cp-zookeeper:7.6.0' };
      const brokers = { east: service('east', port), west: service('west', port + 1) };
      const services = { 'zookeeper-east': zookeeper, 'zookeeper-west': zookeeper, ...brokers };
      machine.write('compose.yaml', JSON.stringify({ services }));
      await machine.run('ottla compose up -d');
      await machine.run(`ottla produce mirror --create 1 -b localhost:${port + 1}`, { input: 'west' });
      return async () => {
        expect(await machine.run(`ottla consume mirror --exit -b localhost:${port + 1}`)).toBe('west\n');
        expect(await machine.run('ottla compose ps')).toMatch(/east.*running.*west.*running/s);
      };
    },
  },
  {
    title: 'a node of kafka-server-start with two relative log.dirs',
    listed: [/^broker disk-a-\w{4}$/],
    async create(machine, port) {
      writeLines(machine, 'combined.properties', [
        'node.id=1',
        'process.roles=broker,controller',
        `listeners=PLAINTEXT://localhost:${port},CONTROLLER://localhost:${port + 1}`,
        'log.dirs=disk-a,disk-b',
        ...kraftProperties(port + 1),
      ]);
      await machine.run(`kafka-server-start -daemon combined.properties --override ${PROPERTY}`, {
        env: { LOG_DIR: 'logs' },
      });
      return async () => void (await machine.run('kafka-server-stop combined.properties'));
    },
  },
  {
    title: 'a controller and a broker of kafka-server-start',
    listed: [/^broker kraft-controller-\w{4}$/, /^broker kraft-broker-\w{4}$/],
    async create(machine, port) {
      const listeners = { controller: `CONTROLLER://localhost:${port + 1}`, broker: `PLAINTEXT://localhost:${port}` };
      for (const [i, [role, listener]] of Object.entries(listeners).entries()) {
        const own = [`node.id=${i + 1}`, `process.roles=${role}`, `listeners=${listener}`, `log.dirs=kraft-${role}`];
        writeLines(machine, `${role}.properties`, [...own, PROPERTY, ...kraftProperties(port + 1)]);
        await machine.run(`kafka-server-start -daemon ${role}.properties`);
      }
      return undefined;
    },
  },
  {
    title: 'zookeeper-server-start with two brokers',
    listed: [/^cluster classic-\w{4}$/],
    async create(machine, port) {
      writeLines(machine, 'zookeeper.properties', ['dataDir=zookeeper', `clientPort=${port + 2}`]);
      await machine.run('zookeeper-server-start -daemon zookeeper.properties');
      for (const id of [0, 1]) {
        writeLines(machine, `server-${id}.properties`, [
          `broker.id=${id}`,
          `listeners=PLAINTEXT://localhost:${port + id}`,
          `log.dirs=server-${id}`,
          `zookeeper.connect=localhost:${port + 2}`,
          'default.replication.factor=2',
          'offsets.topic.replication.factor=2',
          'offsets.topic.num.partitions=1',
          PROPERTY,
        ]);
        await machine.run(`kafka-server-start -daemon server-${id}.properties`);
        await machine.run(`ottla ready --wait 1m -b localhost:${port + id}`);
      }
      return async () => {
        for (const id of [0, 1]) await machine.run(`kafka-server-stop server-${id}.properties`);
        await machine.run('zookeeper-server-stop zookeeper.properties');
      };
    },
  },
];
