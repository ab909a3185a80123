/** Goal: common compose files give the brokers that their authors expect, and remarks name what ottla cannot do. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { nodeProperties } from '../../../src/local/cluster/spec/server-properties.ts';
import type { ComposePlan, ExistingCluster, PlannedCluster } from '../../../src/local/compose/planning/plan.ts';
import { selectServices } from '../../../src/local/compose/planning/selection.ts';
import { readComposeFile } from '../../../src/local/compose/project/file.ts';
import { createTempDir, freePort, removeTempDir } from '../../support/processes.ts';
import { planWithScripts } from '../../support/scripts.ts';

interface Surroundings {
  readonly env?: Record<string, string>;
  readonly former?: readonly ExistingCluster[];
  readonly select?: readonly string[];
  /** The schema registries that are served already. */
  readonly served?: readonly string[];
  readonly profiles?: readonly string[];
}

async function plan(
  yaml: string,
  { env = {}, former: existing = [], select = [], served = [], profiles = [] }: Surroundings = {},
) {
  const directory = createTempDir();
  try {
    writeFileSync(join(directory, 'docker-compose.yml'), yaml);
    mkdirSync(join(directory, 'scripts'));
    writeFileSync(join(directory, 'scripts', 'create.sh'), 'kafka-topics --create --topic of-script');
    const file = readComposeFile([join(directory, 'docker-compose.yml')], nodeFileSystem, env, { profiles });
    return await planWithScripts(selectServices(file, select, served), {
      random: seededRandom(existing.length + 1),
      existing,
      heldPorts: new Set(),
      resolvesToLoopback: async () => false,
      fileSystem: nodeFileSystem,
    });
  } finally {
    removeTempDir(directory);
  }
}

const only = ({ clusters }: ComposePlan): PlannedCluster => {
  const [cluster, ...others] = clusters;
  if (cluster === undefined || others.length > 0) throw new Error(`${clusters.length} clusters`);
  return cluster;
};
const afterwards = ({ spec, serviceNames, quorum }: PlannedCluster, isRunning = false): ExistingCluster => ({
  spec,
  serviceNames,
  keepsData: false,
  joinableQuorumKeys: isRunning ? quorum : [],
});
/** The service names of each cluster, joined by commas. */
const groups = ({ clusters }: ComposePlan) => clusters.map(({ serviceNames }) => [...serviceNames.values()].join());

describe('images', () => {
  test('apache/kafka in KRaft mode keeps its published port, properties and cluster id', async () => {
    const port = await freePort();
    const planned = await plan(`
services:
  kafka:
    image: apache/kafka:4.0.0
    ports: ["${port}:9092"]
    environment:
      KAFKA_NODE_ID: 7
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9092
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 7@kafka:9093
      KAFKA_NUM_PARTITIONS: 5
      CLUSTER_ID: 4L6g3nShT-eMCtK--X86sw
`);
    const { spec } = only(planned);
    const node = spec.nodes[0];
    expect(spec.clusterId).toBe('4L6g3nShT-eMCtK--X86sw');
    expect(node).toMatchObject({ id: 7, port, roles: ['broker', 'controller'] });
    expect(planned.notices).toEqual([]);
    if (node === undefined) throw new Error('no node');
    const properties = nodeProperties(spec, node, '/data');
    expect(properties['num.partitions']).toBe('5');
    expect(properties['listeners']).toMatch(new RegExp(`^PLAINTEXT://localhost:${port},CONTROLLER://localhost:\\d+$`));
  });

  test('wurstmeister with ZooKeeper gives topics to create, ports from variables, and one notice for other services', async () => {
    const port = await freePort();
    const planned = await plan(
      `
services:
  zookeeper:
    image: wurstmeister/zookeeper
    ports: ["2181:2181"]
  kafka:
    image: wurstmeister/kafka
    depends_on: [zookeeper]
    ports:
      - "\${PORT:-9092}:9092"
    environment:
      - KAFKA_ADVERTISED_HOST_NAME=localhost
      - KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181
      - 'KAFKA_CREATE_TOPICS=first:3:1,second:1:1:compact,third::'
  web: { image: provectuslabs/kafka-ui }
  registry: { image: confluentinc/cp-schema-registry }
`,
      { env: { PORT: String(port) } },
    );
    expect(only(planned).spec.nodes).toMatchObject([{ id: 1, port, roles: ['broker', 'controller'] }]);
    const from = { bootstrapServer: 'kafka' };
    expect(planned.topics).toEqual([
      { ...from, name: 'first', partitions: 3, replicationFactor: 1, configs: {} },
      { ...from, name: 'second', partitions: 1, replicationFactor: 1, configs: { 'cleanup.policy': 'compact' } },
      { ...from, name: 'third', partitions: undefined, replicationFactor: undefined, configs: {} },
    ]);
    expect(planned.notices).toEqual(['not run, because ottla runs only Kafka brokers: web']);
  });

  test('bitnami and cp-kafka, three brokers: each has its own rack, id and roles', async () => {
    const ports = [await freePort(), await freePort(), await freePort()];
    const { spec } = only(
      await plan(`
x-common: &common
  image: bitnami/kafka:3.7
services:
  kafka-0:
    <<: *common
    ports: ["${ports[0]}:9094"]
    environment: [KAFKA_CFG_NODE_ID=0, KAFKA_CFG_PROCESS_ROLES=controller]
  kafka-1:
    <<: *common
    ports: ["${ports[1]}:9092"]
    environment: { KAFKA_CFG_NODE_ID: 1, KAFKA_CFG_BROKER_RACK: a, KAFKA_CFG_PROCESS_ROLES: broker }
  kafka-2:
    image: confluentinc/cp-kafka:7.6.0
    ports: [{ target: 9092, published: ${ports[2]} }]
    environment: { KAFKA_BROKER_ID: 2, KAFKA_PROCESS_ROLES: broker }
`),
    );
    expect(spec.nodes.map(({ id, roles, port, rack }) => [id, roles.join(), port, rack])).toEqual([
      [0, 'controller', undefined, undefined],
      [1, 'broker', ports[1], 'a'],
      [2, 'broker', ports[2], 'rack-2'],
    ]);
  });

  test.each([
    [
      'a command that ends in the start of the broker',
      'confluentinc/cp-kafka',
      'bash -c "/tmp/update_run.sh && /etc/confluent/docker/run"',
    ],
    ['the start of apache/kafka', 'apache/kafka', '/etc/kafka/docker/run'],
    ['the start of bitnami', 'bitnamilegacy/kafka', 'sh -c "cp /x /y; exec /entrypoint.sh /run.sh"'],
    ['kafka-server-start', 'strimzi/kafka', 'sh -c "bin/kafka-server-start.sh config/server.properties"'],
    ['an unknown command', 'confluentinc/cp-kafka', '/start-it'],
  ])('%s makes a broker', async (_, image, command) => {
    const yaml = `services: { kafka: { image: ${image}, command: '${command}', ports: ["9092"] } }`;
    expect(groups(await plan(yaml))).toEqual(['kafka']);
  });

  test.each([
    'debezium/kafka:2.7',
    'quay.io/debezium/kafka:',
    'spotify/kafka',
    'obsidiandynamics/kafka',
    '52north/kafka',
    'lensesio/fast-data-dev:3.9',
    'mirror.example.com:5000/hub/confluentinc/cp-kafka:7.5.0@sha256:12',
  ])('%s is a broker', async (image) => {
    expect(groups(await plan(`services: { k: { image: "${image}" } }`))).toEqual(['k']);
  });

  test('a service with Kafka listeners is a broker, whatever its image; a UI, Connect and a registry are not', async () => {
    const planned = await plan(`
services:
  built: { build: ., environment: { KAFKA_ADVERTISED_HOST_NAME: localhost } }
  own: { image: my/broker, environment: [ "KAFKA_LISTENERS=PLAINTEXT://:9092" ] }
  ui: { image: kafbat/kafka-ui, environment: { KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS: "own:9092" } }
  connect: { image: confluentinc/cp-kafka-connect, environment: { CONNECT_LISTENERS: "http://:8083" } }
`);
    expect(groups(planned)).toEqual(['built', 'own']);
  });
});

test('schema registries are served by brokers of the cluster that they name, on their published ports', async () => {
  const [port, other, registryPort, second] = [await freePort(), await freePort(), await freePort(), await freePort()];
  const planned = await plan(`
services:
  a: { image: apache/kafka, ports: ["${port}:9092"] }
  b: { image: apache/kafka, ports: ["${other}:9092"] }
  schema-registry:
    image: confluentinc/cp-schema-registry:7.6.0
    ports: ["9999:9999", "${registryPort}:8085"]
    environment:
      SCHEMA_REGISTRY_LISTENERS: http://0.0.0.0:8085
      SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: "PLAINTEXT://b:9092"
      SCHEMA_REGISTRY_KAFKASTORE_TOPIC: own
  karapace:
    image: ghcr.io/aiven-open/karapace
    ports: ["${second}:8081"]
    environment: { KARAPACE_BOOTSTRAP_URI: "b:9092" }
  rest: { image: ghcr.io/aiven-open/karapace, command: python3 -m karapace.kafka_rest_apis }
`);
  expect(planned.clusters.map(({ spec }) => spec.nodes[0]?.registryPorts)).toEqual([
    undefined,
    { 'schema-registry': registryPort, karapace: second },
  ]);
  expect(planned.skippedServices).toEqual(['rest']);
  expect(planned.notices).toContain(
    'schema-registry: the schemas are in the topic _schemas; SCHEMA_REGISTRY_KAFKASTORE_TOPIC=own has no effect',
  );
});

test('two schema registries of a cluster are served by different brokers; one without a broker is named', async () => {
  const registries = 'r1: { image: cp-schema-registry }, r2: { image: cp-schema-registry }';
  const environment = 'environment: { KAFKA_ZOOKEEPER_CONNECT: "zk:2181" }';
  const planned = await plan(
    `services: { a: { image: kafka, ${environment} }, b: { image: kafka, ${environment} }, ${registries} }`,
  );
  const served = only(planned).spec.nodes.map(({ registryPorts = {} }) => Object.keys(registryPorts));
  expect(served).toEqual([['r1'], ['r2']]);
  expect((await plan('services: { r: { image: cp-schema-registry } }')).notices).toEqual([
    'not run, because the file has no Kafka broker that could serve it: r',
  ]);
});

test('a named schema registry brings its broker; one that is served stays when only the broker is named', async () => {
  const file =
    'services: { a: { image: kafka }, b: { image: kafka }, r: { image: karapace, environment: { X: "b:1" } } }';
  const registriesWith = async (surroundings: Surroundings) =>
    (await plan(file, surroundings)).clusters.map(({ serviceNames, spec }) => [
      ...serviceNames.values(),
      ...Object.keys(spec.nodes[0]?.registryPorts ?? {}),
    ]);
  expect(await registriesWith({ select: ['r'] })).toEqual([['b', 'r']]);
  expect(await registriesWith({ select: ['b'] })).toEqual([['b']]);
  expect(await registriesWith({ select: ['b'], served: ['r'] })).toEqual([['b', 'r']]);
  expect(await registriesWith({ select: ['a'], served: ['r'] })).toEqual([['a']]);
});

describe('ports', () => {
  test("Confluent's quickstart: published ports of listeners are served, the JMX port is not", async () => {
    const [port, other, jmx] = [await freePort(), await freePort(), await freePort()];
    const { spec, keepsData, addresses } = only(
      await plan(`
services:
  broker:
    image: confluentinc/cp-kafka:7.5.0
    hostname: the-broker
    ports: ["${port}:9092", "${other}:29092", "${jmx}:9101", "9999:9999/udp"]
    volumes: ["./connect.properties:/etc/connect.properties", "/var/run/docker.sock:/var/run/docker.sock", "./x:/x:ro"]
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://broker:29092,PLAINTEXT_HOST://localhost:9092'
      KAFKA_LISTENERS: 'PLAINTEXT://broker:29092,CONTROLLER://broker:29093,PLAINTEXT_HOST://0.0.0.0:9092'
      KAFKA_PROCESS_ROLES: 'broker,controller'
      KAFKA_CONTROLLER_QUORUM_VOTERS: '1@broker:29093'
      KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER'
      CLUSTER_ID: 'MkU3OEVBNTcwNTJENDM2Qk'
`),
    );
    expect(spec.nodes[0]).toMatchObject({ id: 1, port, extraPorts: [other] });
    expect(addresses['broker']).toMatchObject({
      hostNames: ['broker', 'the-broker'],
      ports: { 9092: port, 29092: other, 29093: spec.nodes[0]?.controllerPort },
    });
    expect(keepsData).toBe(false);
  });

  test('a broker without a published port gets the port of its listener if that port is free', async () => {
    const port = await freePort();
    const yaml = `
services:
  one: { image: apache/kafka, environment: { KAFKA_LISTENERS: "PLAINTEXT://:${port}" } }
  two: { image: apache/kafka, environment: { KAFKA_LISTENERS: "PLAINTEXT://:${port}" } }
  three: { image: apache/kafka, environment: { KAFKA_LISTENERS: "PLAINTEXT://:${port}" }, ports: ["${port + 1}:${port}"] }
`;
    const ports = (await plan(yaml)).clusters.map(({ spec }) => spec.nodes[0]?.port);
    expect(ports).toEqual([port, expect.any(Number), port + 1]);
    expect(new Set(ports).size).toBe(3);
  });

  test('all brokers of a cluster have the listeners that one of them publishes', async () => {
    const [port, inner, other] = [await freePort(), await freePort(), await freePort()];
    const service = (id: number, ports: string) => `
  kafka${id}:
    image: apache/kafka
    ports: [${ports}]
    environment:
      KAFKA_LISTENERS: "INNER://:19092,OUTER://:9092"
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka1:9093`;
    const planned = await plan(
      `services:${service(1, `"${inner}:19092", "${port}:9092"`)}${service(2, `"${other}:9092"`)}`,
    );
    const [first, second] = only(planned).spec.nodes;
    expect([first?.port, first?.extraPorts]).toEqual([inner, [port]]);
    expect(second?.extraPorts).toEqual([other]);
  });

  test('the error for a taken port names the service, and suggests no option that compose does not have', async () => {
    const yaml =
      'services: { a: { image: apache/kafka, ports: ["1:9092"] }, b: { image: apache/kafka, ports: ["1:9092"] } }';
    const port = await freePort();
    await expect(plan(yaml.replaceAll('"1:', `"${port}:`))).rejects.toThrow(
      `service b publishes port ${port}, which is in use by another service of the file; stop that one, or publish another port in the file`,
    );
  });
});

test('topics of a mounted script are created, and its service is not listed as not run', async () => {
  const planned = await plan(`
services:
  kafka: { image: apache/kafka }
  init: { image: apache/kafka, command: bash /init/create.sh, volumes: ["./scripts:/init"] }
  perf: { image: apache/kafka, command: kafka-producer-perf-test.sh --topic a }
`);
  expect(planned.topics.map(({ name }) => name)).toEqual(['of-script']);
  expect(planned.notices).toEqual(['not run, because ottla runs only Kafka brokers: perf']);
});

describe('profiles and services', () => {
  test('a service on the host network uses the ports of its listeners; inactive profiles do not run', async () => {
    const port = await freePort();
    const yaml = `
services:
  kafka:
    image: apache/kafka
    network_mode: host
    volumes: ["data:/var/lib/kafka/data"]
    environment: { KAFKA_LISTENERS: "PLAINTEXT://:${port}" }
  second:
    image: apache/kafka
    profiles: [more]
  third:
    image: apache/kafka
    scale: 0
`;
    const { spec, keepsData } = only(await plan(yaml));
    expect(spec.nodes.map((node) => node.port)).toEqual([port]);
    expect(keepsData).toBe(true);
    expect((await plan(yaml)).notices).toEqual([
      'not run, because their profiles are not active: second (--profile more)',
    ]);
    expect(groups(await plan(yaml, { env: { COMPOSE_PROFILES: 'less,more' } }))).toEqual(['kafka', 'second']);
    expect(groups(await plan(yaml, { profiles: ['more'] }))).toEqual(['kafka', 'second']);
    expect(groups(await plan(yaml, { select: ['second'] }))).toEqual(['second']);
  });

  test('a selected service starts its dependencies and the rest of their cluster, and nothing else', async () => {
    const yaml = `
services:
  zoo: { image: zookeeper }
  a: { image: cp-kafka, environment: { KAFKA_ZOOKEEPER_CONNECT: "zoo:2181" } }
  b: { image: cp-kafka, environment: { KAFKA_ZOOKEEPER_CONNECT: "zoo:2181" } }
  alone: { image: apache/kafka }
  app: { image: app, depends_on: { a: { condition: service_healthy } } }
  ui: { image: ui }
`;
    const planned = await plan(yaml, { select: ['app'] });
    expect(groups(planned)).toEqual(['a,b']);
    expect(planned.notices).toEqual(['not run, because ottla runs only Kafka brokers: app']);
    await expect(plan(yaml, { select: ['kafka'] })).rejects.toThrow('the file has no service kafka; it has zoo, a, b');
  });
});

describe('clusters of one file', () => {
  const broker = (name: string, variable: string, value: string) =>
    `  ${name}: { image: cp-kafka, environment: { KAFKA_${variable}: "${value}" } }\n`;

  test.each([
    ['KRaft', 'CONTROLLER_QUORUM_VOTERS', ['1@a:1', '1@b:1', '1@c:1,2@d:1', '1@c:1,2@d:1'], ['a', 'b', 'c,d']],
    ['ZooKeeper', 'ZOOKEEPER_CONNECT', ['z1:2181', 'z1:2181,z2:2181', 'z3:2181', 'z3:2181'], ['a,b', 'c,d']],
    ['directories of a ZooKeeper', 'ZOOKEEPER_CONNECT', ['z:1/one', 'z:1/two', 'z:1/two', 'z:1'], ['a', 'b,c', 'd']],
    ['host network', 'CONTROLLER_QUORUM_VOTERS', Array(4).fill('1@localhost:1,2@localhost:2'), ['a,b,c,d']],
    ['no quorum setting', 'NUM_PARTITIONS', ['1', '1', '1', '1'], ['a', 'b', 'c', 'd']],
  ])('are separated by their quorum: %s', async (_, variable, values, expected) => {
    const services = values.map((value, i) => broker('abcd'.charAt(i), variable, String(value)));
    expect(groups(await plan(`services:\n${services.join('')}`))).toEqual(expected);
  });

  test('brokers that name different members of one ZooKeeper ensemble form one cluster', async () => {
    const zoo = (name: string) =>
      `  ${name}: { image: zookeeper, environment: { ZOO_SERVERS: "server.1=z1:2888:3888;2181 server.2=z2:2888:3888;2181" } }\n`;
    const yaml = `services:\n${zoo('z1')}${zoo('z2')}${broker('a', 'ZOOKEEPER_CONNECT', 'z1:2181')}${broker('b', 'ZOOKEEPER_CONNECT', 'z2:2181')}`;
    expect(groups(await plan(yaml))).toEqual(['a,b']);
  });
});

describe('a project that exists already', () => {
  const yaml = (environment: string, id = 1) => `
services:
  kafka:
    image: apache/kafka
    environment: { KAFKA_NODE_ID: ${id}, KAFKA_PROCESS_ROLES: "broker,controller" ${environment} }
`;

  test('a changed file keeps the existing nodes, and rejects other controllers', async () => {
    const before = only(await plan(yaml('')));
    const former = [afterwards(before)];
    const same = only(await plan(yaml(''), { former }));
    expect(JSON.stringify(same.spec)).toBe(JSON.stringify(before.spec));
    const after = only(await plan(yaml(', KAFKA_NUM_PARTITIONS: 7'), { former }));
    expect(after.spec.nodes[0]).toMatchObject({ ...before.spec.nodes[0], overrides: { 'num.partitions': '7' } });
    expect(after.spec.clusterId).toBe(before.spec.clusterId);
    await expect(plan(yaml('', 2), { former })).rejects.toThrow('belongs to different controllers');
  });

  test('another file neither changes nor takes over services that it does not name', async () => {
    const before = only(await plan(yaml('')));
    const other = await plan('services: { broker: { image: apache/kafka } }', { former: [afterwards(before, true)] });
    expect(only(other)).toMatchObject({ existing: undefined });
  });

  test('brokers of another file join the running cluster that uses the same ZooKeeper', async () => {
    const file = (name: string) =>
      `services: { ${name}: { image: cp-kafka, environment: { KAFKA_ZOOKEEPER_CONNECT: "zoo:2181" } } }`;
    const before = only(await plan(file('a')));
    const joined = only(await plan(file('b'), { former: [afterwards(before, true)] }));
    expect([...joined.serviceNames.values()]).toEqual(['a', 'b']);
    expect(joined.spec.nodes[0]).toEqual(before.spec.nodes[0]);
    expect(joined.spec.nodes[1]?.roles).toEqual(['broker']);
    expect(only(await plan(file('b'), { former: [afterwards(before)] })).existing).toBeUndefined();
  });
});

describe('volumes that keep the data', () => {
  test.each([
    ['data:/var/lib/kafka/data', true],
    ['kafka_data:/bitnami/kafka', true],
    ['/bitnami', true],
    ['./data:/var/lib/kafka/data', 'always'],
    ['shared:/bitnami/kafka', 'always'],
    ['./secrets:/etc/kafka/secrets', false],
    ['./certs:/opt/bitnami/kafka/config/certs', false],
    ['./create.sh:/create.sh', false],
    ['./data:/kafka:ro', false],
  ])('%s keeps it: %s', async (volume, expected) => {
    const planned = await plan(
      `{ services: { kafka: { image: apache/kafka, volumes: ["${volume}"] } }, volumes: { shared: { external: true } } }`,
    );
    expect(only(planned).keepsData).toBe(expected);
  });
});

test('a file without a broker, broken YAML and a wrong port each give a clear message', async () => {
  expect(await plan('services: { db: { image: postgres } }')).toMatchObject({
    clusters: [],
    notices: ['not run, because ottla runs only Kafka brokers: db'],
  });
  await expect(plan('services: [')).rejects.toThrow('is not valid YAML');
  await expect(plan('services: { kafka: *nothing }')).rejects.toThrow('is not valid YAML');
  await expect(plan('services: { k: { image: apache/kafka, ports: ["x:9092"] } }')).rejects.toThrow(
    '"x" is not a port',
  );
  await expect(plan(`services: { k: { image: apache/kafka, ports: ["\${P:?set it}:9092"] } }`)).rejects.toThrow(
    'the variable P must be set: set it',
  );
});

test('each cluster has the published addresses of its ZooKeeper', async () => {
  const addressesOf = async (...connects: string[]) => {
    const { clusters } = await plan(`services:
  one: { image: zookeeper, ports: ["2182:2181", "8080"] }
  two: { image: zookeeper, hostname: second, ports: ["2183:2181"] }
${connects.map((to, i) => `  k${i}: { image: apache/kafka, environment: { KAFKA_ZOOKEEPER_CONNECT: "${to}" } }`).join('\n')}`);
    return clusters.map(({ zooKeeper }) => zooKeeper.join());
  };
  expect(await addressesOf('one:2181', 'second:2181/a', 'host.docker.internal:2183/b')).toEqual([
    'localhost:2182',
    'localhost:2183/a',
    'localhost:2183/b',
  ]);
  expect(await addressesOf('one:2181')).toEqual(['localhost:2182,localhost:2183']);
});
