/**
 * Goal: ottla and Apache Kafka work together in a cluster with TLS, logins and ACLs on all listeners. A broker of Apache Kafka
 * joins ottla; Apache Kafka takes over ottla's directory with its users and ACLs; and a broker of ottla joins that.
 */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { waitUntilTopicsKnown } from '../../../../src/client/admin/topics/known-topics.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import { ottla } from '../../../support/built-ottla.ts';
import { KafkaNode } from '../../../support/kafka-node.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  removeTempDir,
  repository,
} from '../../../support/processes.ts';
import {
  AUTHORIZER,
  addScram,
  jaasConfig,
  type Properties,
  storeProperties,
  writeCertificates,
  writeProperties,
} from '../clients/secured/harness.ts';

const CLUSTER_ID = 'AAAAAAAAAAAAAAAAAAABAA';
const SCRAM = 'SCRAM-SHA-512';
const directory = createTempDir();
const file = (name: string): string => join(directory, name);
/** The address of the controller, and then those of the brokers by their ids. */
const addresses: string[] = [];
const running: { stop(signal?: NodeJS.Signals): Promise<unknown> }[] = [];

/** Node 1 is also the controller. Brokers log in to each other with SCRAM, and show a certificate to the controller. */
function propertiesOf(id: number): Properties {
  const listeners = `SASL_SSL://${addresses[id]}${id === 1 ? `,CONTROLLER://${addresses[0]}` : ''}`;
  return {
    'process.roles': id === 1 ? 'broker,controller' : 'broker',
    'node.id': String(id),
    listeners,
    'advertised.listeners': listeners,
    'listener.security.protocol.map': 'SASL_SSL:SASL_SSL,CONTROLLER:SSL',
    'inter.broker.listener.name': 'SASL_SSL',
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.bootstrap.servers': addresses[0] ?? '',
    ...storeProperties(file('ca.pem'), file('node.pem')),
    'listener.name.controller.ssl.client.auth': 'required',
    'sasl.enabled.mechanisms': SCRAM,
    'sasl.mechanism.inter.broker.protocol': SCRAM,
    'listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config': jaasConfig(SCRAM, 'node'),
    'authorizer.class.name': AUTHORIZER,
    'super.users': 'User:node;User:CN=node,O=Shop',
  };
}

async function startOurs(id: number, format: readonly string[] = []): Promise<void> {
  const path = writeProperties(file(`${id}.properties`), { ...propertiesOf(id), 'log.dirs': file(`${id}/data`) });
  expect((await ottla('kafka-storage', ['format', '-t', CLUSTER_ID, '-c', path, ...format])).stderr).toBe('');
  const node = new BackgroundProcess(process.execPath, [
    join(repository, 'bin/ottla'),
    'serve',
    '--output',
    'json',
    '--config',
    path,
  ]);
  running.push(node);
  await node.untilPrinted(/"event":"ready"/, 60_000);
}

async function startTheirs(id: number, format: readonly string[] = []): Promise<void> {
  running.push(
    await KafkaNode.start({ directory: file(String(id)), clusterId: CLUSTER_ID, properties: propertiesOf(id), format }),
  );
}

function loginOf(user: string): Record<string, string> {
  return {
    'security.protocol': 'SASL_SSL',
    'sasl.mechanism': SCRAM,
    'sasl.jaas.config': jaasConfig(SCRAM, user),
    ...storeProperties(file('ca.pem')),
  };
}

/** Runs one of our tools as a user. Returns all that it prints. */
async function as(user: string, brokerId: number, command: string, input = ''): Promise<string> {
  const [tool = '', ...args] = command.split(' ');
  const config = writeProperties(file(`${user}.properties`), loginOf(user));
  const connection = ['--bootstrap-server', addresses[brokerId] ?? '', '--command-config', config];
  const { stdout, stderr } = await ottla(tool, [...connection, ...args], { input });
  return stdout + stderr;
}

const read = (user: string, brokerId: number, topic: string): Promise<string> =>
  as(
    user,
    brokerId,
    `kafka-console-consumer --topic ${topic} --partition 0 --offset earliest --max-messages 1 --timeout-ms 20000`,
  );

async function untilTopicKnown(brokerId: number, topic: string): Promise<void> {
  const client = await KafkaClient.create(
    'admin',
    new Map(Object.entries({ ...loginOf('node'), 'bootstrap.servers': addresses[brokerId] ?? '' })),
  );
  await waitUntilTopicsKnown(client, [topic], { brokerIds: [brokerId] }).finally(() => client.close());
}

/** Each of two brokers leads a topic that the other follows; alice may use both, and bob none. */
async function expectTeamwork(one: number, other: number): Promise<void> {
  for (const [leader, follower] of [
    [one, other],
    [other, one],
  ] as const) {
    const topic = `shop-${leader}-${follower}`;
    const create = `kafka-topics --create --topic ${topic} --replica-assignment ${leader}:${follower} --config min.insync.replicas=2`;
    // The controller checks the principal that the broker has put into its Envelope.
    expect(await as('bob', leader, create)).toContain('TopicAuthorizationException');
    expect(await as('alice', leader, create)).toContain('Created topic');
    for (const id of [leader, follower]) await untilTopicKnown(id, topic);
    expect(await as('alice', leader, `kafka-console-producer --topic ${topic}`, 'replicated\n')).not.toContain(
      'Exception',
    );
    expect(await read('alice', follower, topic)).toContain('replicated');
    expect(await read('bob', leader, topic)).toContain('TopicAuthorizationException');
    expect(await as('mallory', leader, 'kafka-topics --list')).toContain('SaslAuthenticationException');
  }
}

describe.skipIf(isMissing(apacheKafka, 'java'))('a secured cluster of ottla and Apache Kafka', () => {
  beforeAll(async () => {
    writeCertificates(directory);
    for (let i = 0; i <= 3; i++) addresses.push(`localhost:${await freePort()}`);
  });
  afterAll(async () => {
    for (const node of running) await node.stop('SIGKILL');
    removeTempDir(directory);
  });

  test("Apache Kafka's broker joins ottla, and both follow the same users and ACLs", async () => {
    await startOurs(1, ['--standalone', ...addScram([SCRAM], ['node', 'alice'])]);
    await startTheirs(2);
    const addBob = `kafka-configs --alter --entity-type users --entity-name bob --add-config ${SCRAM}=[password=bob-secret]`;
    expect(await as('node', 2, addBob)).toContain('Completed');
    await as(
      'node',
      2,
      'kafka-acls --add --allow-principal User:alice --operation All --topic shop- --resource-pattern-type prefixed',
    );
    // A broker that knows this topic has applied the earlier changes, too.
    expect(await as('node', 2, 'kafka-topics --create --topic mark --replica-assignment 1:2')).toContain(
      'Created topic',
    );
    for (const id of [1, 2]) await untilTopicKnown(id, 'mark');
    expect(await as('node', 2, 'kafka-acls --list')).toContain('User:alice');
    await expectTeamwork(1, 2);
  }, 240_000);

  test("Apache Kafka takes over ottla's directory with its users and ACLs", async () => {
    for (const node of running.splice(0).reverse()) await node.stop();
    await startTheirs(1, ['--standalone', '--ignore-formatted']);
    expect(await read('alice', 1, 'shop-1-2')).toContain('replicated');
    expect(await read('bob', 1, 'shop-1-2')).toContain('TopicAuthorizationException');
  }, 240_000);

  test("ottla's broker joins Apache Kafka, and both follow the same users and ACLs", async () => {
    await startOurs(3);
    await expectTeamwork(1, 3);
  }, 240_000);
});
