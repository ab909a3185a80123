/** Turns the variables and mounted files of a container into the properties and options of `ottla serve`. */
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { nodeFileSystem } from '../src/common/base/system/files/file-system.ts';
import { listOf, type Properties } from '../src/common/configs/properties.ts';
import { STANDARD_AUTHORIZER } from '../src/common/security/setup/node-properties.ts';
import { Container } from '../src/local/compose/container/container.ts';
import { UNSUPPORTED_PROPERTY } from '../src/local/compose/container/image-variables.ts';
import { passwordOf, secretsOfImage } from '../src/local/compose/container/key-stores.ts';
import { AUTHORIZERS } from '../src/local/compose/container/security.ts';
import { splitWords } from '../src/local/compose/document/command-words.ts';
import { endpointsOf } from '../src/local/compose/planning/listeners.ts';
import { topicsOfVariable } from '../src/local/compose/planning/topics.ts';
import { clusterIdVariable } from '../src/local/compose/project/images.ts';
import { Volumes } from './data-directory.ts';

/** The nodes of a cluster must agree on an id, also when no variable gives one. */
const DEFAULT_CLUSTER_ID = 'b3R0bGEtY29udGFpbmVycw';
/** Properties of old brokers, for which there are listeners now. */
const OLD_ADDRESS = /^(?:advertised\.)?(?:host\.name|port)$/;

/** This container, seen as a service of a compose file that has all files mounted. */
export function thisContainer(environment: Readonly<Record<string, string>>): Container {
  const mounts = [{ source: '/', target: '/', isReadOnly: false, isExternal: true }];
  const unused = {
    ports: [],
    isOnHostNetwork: false,
    hostNames: [],
    profiles: [],
    command: [],
    dependsOn: [],
    scale: 1,
  };
  return new Container({ name: 'the broker', image: 'ottla', environment, mounts, ...unused }, nodeFileSystem);
}

/** The content of kafka.properties. Throws an Error that names the wrong variable or file. */
export function brokerProperties(container: Container): Properties {
  const given = new Map([...container.properties, ...secretsOfImage(container)]);
  const properties = new Map(
    [...given].filter(([name]) => !UNSUPPORTED_PROPERTY.test(name) && !OLD_ADDRESS.test(name)),
  );
  const byDefault = (name: string, value: string | undefined): void => {
    if (!properties.get(name) && value) properties.set(name, value);
  };
  // ZooKeeper chose the id of a broker with -1.
  if (['-1', ''].includes(properties.get('broker.id') ?? '')) properties.delete('broker.id');
  byDefault('node.id', properties.get('broker.id') ?? '1');
  if (given.get('zookeeper.connect') && !given.get('process.roles')) checkIsOnlyBroker(container, properties);
  byDefault('process.roles', 'broker,controller');
  byDefault('controller.listener.names', 'CONTROLLER');
  const isAlone =
    (properties.get('process.roles') ?? '').includes('controller') &&
    listOf(given.get('controller.quorum.voters') ?? given.get('controller.quorum.bootstrap.servers')).length <= 1;
  const volumes = new Volumes(container.isBitnami, isAlone);
  byDefault('log.dirs', given.get('log.dir') || volumes.dataDirectory());
  for (const warning of volumes.warnings(listOf(properties.get('log.dirs')))) container.warn(warning);
  byDefault('ssl.truststore.password', passwordOf(container, 'TRUSTSTORE'));
  if (AUTHORIZERS.includes(given.get('authorizer.class.name') ?? ''))
    properties.set('authorizer.class.name', STANDARD_AUTHORIZER);

  const port = Number(given.get('port')) || 9092;
  const oldHost = given.get('advertised.host.name');
  const address = `PLAINTEXT://${oldHost || 'localhost'}:${given.get('advertised.port') || port}`;
  if (!given.get('listeners') && !given.get('advertised.listeners')) byDefault('listeners', `PLAINTEXT://:${port}`);
  if (!given.get('listeners') || oldHost) byDefault('advertised.listeners', address);
  // Confluent's image listens on all addresses, at the ports that it advertises.
  byDefault('listeners', properties.get('advertised.listeners')?.replaceAll(/:\/\/[^,]*:/g, '://:'));
  // confluent-local knows the name PLAINTEXT_HOST.
  const protocols = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'].map((name) => `${name}:${name}`);
  byDefault('listener.security.protocol.map', [...protocols, 'PLAINTEXT_HOST:PLAINTEXT'].join(','));
  // Testcontainers for .NET ends a list with a comma, which Kafka 4 rejects.
  for (const name of ['listeners', 'advertised.listeners'])
    if (properties.has(name)) properties.set(name, listOf(properties.get(name)).join(','));
  return properties;
}

/**
 * Brokers find each other through their ZooKeeper, and here each would be a cluster of its own. A container does not see the
 * others. But nearly every cluster numbers one of its brokers 2, 102 or 1002, and hardly a lone broker has such an id.
 */
function checkIsOnlyBroker(container: Container, properties: Properties): void {
  const id = properties.get('node.id');
  const factor = ['offsets.topic', 'default']
    .map((prefix) => `${prefix}.replication.factor`)
    .find((name) => Number(properties.get(name)) > 1);
  const hint = 'Several brokers form a cluster only with KAFKA_PROCESS_ROLES and KAFKA_CONTROLLER_QUORUM_VOTERS';
  if (!/^(?:\d0+)?2$/.test(id ?? '') && factor === undefined) {
    container.warn(`ZooKeeper is not used, so this broker is a single-node cluster. ${hint}`);
    return;
  }
  const [sign, name] = factor === undefined ? [`the id ${id}`, 'KAFKA_BROKER_ID'] : [`a ${factor} above 1`, 'that'];
  throw container.files.startupError(
    `it names a ZooKeeper, which is not used, and has ${sign}, so it seems to be one of several. ${hint}. ` +
      `If it is the only one, set ${name} to 1`,
  );
}

/** The options of `ottla serve` beside the file with these properties. */
export function serveOptions(container: Container, properties: Properties, warn: (text: string) => void): string[] {
  const { service } = container;
  // A start script may have formatted the directory with an id of its own.
  const isFormatted = listOf(properties.get('log.dirs')).some((directory) =>
    existsSync(join(directory, 'meta.properties')),
  );
  const hosts = [...endpointsOf(properties.get('advertised.listeners')).values()].map(({ host }) => host);
  const topics = topicsOfVariable(service).flatMap(({ name, partitions, replicationFactor, configs }) => {
    if (Number(replicationFactor ?? properties.get('default.replication.factor') ?? 1) <= 1)
      return [name, partitions, replicationFactor, Object.entries(configs).map((entry) => entry.join('='))].join(':');
    // The start would fail whenever the other brokers come later.
    warn(`KAFKA_CREATE_TOPICS does not create ${name}, because it has several replicas; use kafka-topics --create`);
    return [];
  });
  return [
    ...(isFormatted ? [] : [`--cluster-id=${clusterIdVariable(service) || DEFAULT_CLUSTER_ID}`]),
    ...[hostname(), ...hosts].flatMap((host) => (host === '' ? [] : `--allowed-host=${host}`)),
    ...topics.map((topic) => `--topic=${topic}`),
    '--schema-registry-host=0.0.0.0',
    ...splitWords(container.variable('OTTLA_OPTIONS') ?? ''),
    '--output=json',
  ];
}
