/** Goal: the doctor inside a broker explains what clients do wrong, and the log of the broker says the same. */

import { connect as connectTls } from 'node:tls';
import type { Consumer } from 'kafkajs';
import { expect, test } from 'vitest';
import type { Finding } from '../../../src/admin/doctor/types.ts';
import { alterConsumerGroupOffsets } from '../../../src/client/admin/groups/group-offsets.ts';
import { Fetcher } from '../../../src/client/consumer/fetcher.ts';
import { systemClock } from '../../../src/common/base/clock.ts';
import { systemRandom } from '../../../src/common/base/random.ts';
import { metadataRequest, metadataResponse } from '../../../src/common/protocol/messages/03-metadata.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../src/common/protocol/messages/10-find-coordinator.ts';
import { joinGroupRequest, joinGroupResponse } from '../../../src/common/protocol/messages/11-join-group.ts';
import { apiVersionsRequest, apiVersionsResponse } from '../../../src/common/protocol/messages/18-api-versions.ts';
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from '../../../src/common/protocol/messages/68-consumer-group-heartbeat.ts';
import type { Broker, StartBrokerOptions } from '../../../src/index.ts';
import { HttpAcceptor } from '../../../src/node/http/acceptor.ts';
import { BrokerServer } from '../../../src/server/broker/broker-server.ts';
import type { Diagnosis } from '../../../src/services/web-ui/api.ts';
import { brokers } from '../../server/broker/harness.ts';
import { createKafka } from '../../support/kafkajs.ts';
import { createTempDir, freePort, removeTempDir } from '../../support/processes.ts';
import { connectTo } from '../../support/raw-client.ts';
import { until } from '../../support/wait.ts';
import { barrier, findingOf, practice } from './harness.ts';

const { start, connect } = brokers();
const { consume } = practice();

/** A broker with a page, and the lines of its log. */
async function startWithLog(options: StartBrokerOptions = {}) {
  const log: string[] = [];
  const write = (message: string): void => void log.push(message);
  const logger = { info: write, warn: write, error: write };
  const broker = await start({ page: true, topics: ['orders'], logger, ...options });
  return { broker, log };
}

async function diagnosis(url: string | undefined): Promise<Diagnosis> {
  const response = await fetch(`${url}/_/doctor?now`);
  expect(response.status).toBe(200);
  return (await response.json()) as Diagnosis;
}

async function problemsOf({ port }: Broker): Promise<readonly Finding[]> {
  return (await diagnosis(`http://127.0.0.1:${port}`)).findings.filter(({ severity }) => severity === 'problem');
}

test('a healthy broker has no findings, and says what was checked', async () => {
  const { broker } = await startWithLog();
  const { findings, checked } = await diagnosis(broker.url);
  expect(findings).toEqual([]);
  expect(checked).toContain('clients and listeners agree on TLS');
});

test('a TLS client on a plain port is reported', async () => {
  const { broker, log } = await startWithLog();
  const socket = connectTls({ host: '127.0.0.1', port: broker.port, rejectUnauthorized: false });
  await new Promise((resolve) => socket.on('error', resolve));
  const [finding] = await problemsOf(broker);
  expect(finding).toMatchObject({
    rule: 'tls-client',
    evidence: [expect.stringMatching(/^(?:a moment|\d+ seconds?) ago$/)],
  });
  const sentence =
    'A client at 127.0.0.1 uses TLS, but this listener is PLAINTEXT; set security.protocol=PLAINTEXT (ssl: false) in the client.';
  expect(finding?.sentence).toBe(sentence);
  expect(log.join('\n')).toContain(sentence.slice(1, -1));
});

test('a client that asks for a topic with a misspelled name again and again is reported', async () => {
  const { broker, log } = await startWithLog();
  const connection = await connect(broker);
  const ask = () =>
    connection.send(metadataRequest, metadataResponse, 9, {
      topics: [{ name: 'ordres' }],
      allowAutoTopicCreation: false,
    });
  await ask();
  await ask();
  expect(log.join('\n')).not.toContain('ordres');
  await ask();
  const [finding] = await problemsOf(broker);
  expect(finding).toMatchObject({ rule: 'unknown-topic', about: { topic: 'ordres', client: 'raw' }, command: null });
  expect(finding?.sentence).toBe(
    'Client "raw" at 127.0.0.1 requests topic ordres, which does not exist; orders exists.',
  );
  expect(log.filter((line) => line.includes('ordres'))).toEqual([
    finding?.sentence.replace('Client', 'client').slice(0, -1),
  ]);
});

test('a Streams application that asks for its internal topics before it creates them has no problem', async () => {
  const { broker, log } = await startWithLog({ config: { 'auto.create.topics.enable': false } });
  const ask = async (clientId: string, name: string) => {
    const admin = createKafka(broker.bootstrapServers, { clientId, retry: { retries: 0 } }).admin();
    await admin.connect();
    for (let i = 0; i < 3; i++) await admin.fetchTopicMetadata({ topics: [name] }).catch(() => {});
    await admin.disconnect();
  };
  await ask('wc-1f0c-StreamThread-1-consumer', 'wc-counts-repartition');
  await ask('wc-1f0c-admin', 'wc-counts-changelog');
  await ask('reporter', 'audit-changelog');
  expect(log.filter((line) => line.includes('requests topic wc-'))).toEqual([]);
  const findings = await problemsOf(broker);
  expect(findings).toMatchObject([{ rule: 'unknown-topic', about: { client: 'reporter' }, command: null }]);
  expect(findings[0]?.sentence).toContain('do not create it by hand');
});

test('a client that looks for another broker at this address is reported', async () => {
  const { broker, log } = await startWithLog();
  const connection = await connect(broker);
  await connection.send(apiVersionsRequest, apiVersionsResponse, 5, {
    clientSoftwareName: 'apache-kafka-java',
    clientSoftwareVersion: '4.4.0',
    clusterId: broker.clusterId,
    nodeId: 7,
  });
  const [finding] = await problemsOf(broker);
  expect(finding).toMatchObject({ rule: 'other-broker-expected', about: { client: 'raw' } });
  expect(finding?.sentence).toContain(`expects node 7 at this address, but reached node ${broker.nodeId}; two brokers`);
  expect(log.join('\n')).toContain('expects node 7 at this address');
});

test.each([
  ['is too large', Buffer.from([0, 1, 0, 1]), 'larger than socket.request.max.bytes (65536)'],
  ['has an unknown key', Buffer.from([0, 0, 0, 10, 3, 231, 0, 0, 0, 0, 0, 1, 0, 0]), 'serves no request with key 999'],
])('a client whose request %s is reported, but not an unknown peer with the same bytes', async (_, bytes, cause) => {
  const { broker } = await startWithLog({ config: { 'socket.request.max.bytes': 65536 } });
  const [stranger, client] = [await connect(broker), await connect(broker)];
  stranger.socket.write(bytes);
  await stranger.closed;
  expect(await broker.doctor()).toEqual([]);
  await client.send(apiVersionsRequest, apiVersionsResponse, 0, {});
  client.socket.write(bytes);
  await client.closed;
  expect(await broker.doctor()).toMatchObject([
    { rule: 'connection-closed', sentence: expect.stringContaining(cause) },
  ]);
});

test('a client with more connections than max.connections.per.ip allows is reported', async () => {
  const { broker } = await startWithLog({ config: { 'max.connections.per.ip': 8 } });
  const connections = [];
  for (let count = 0; count < 9; count++) connections.push(await connect(broker));
  await Promise.race(connections.map(({ closed }) => closed));
  for (const connection of connections) connection.close();
  const findings = await until('the doctor gets a connection', () => problemsOf(broker).catch(() => undefined));
  expect(findings).toContainEqual(
    expect.objectContaining({ rule: 'connection-closed', sentence: expect.stringContaining('max.connections.per.ip') }),
  );
});

test('two processes with one group.instance.id are reported', async () => {
  const { broker } = await startWithLog();
  const connection = await connect(broker);
  await until('the group has a coordinator', async () => {
    const body = { keyType: 0, coordinatorKeys: ['g'] };
    const found = await connection.send(findCoordinatorRequest, findCoordinatorResponse, 4, body);
    return found.coordinators[0]?.errorCode === 0;
  });
  const join = (memberId: string) =>
    connection.send(consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse, 1, {
      groupId: 'g',
      memberId,
      memberEpoch: 0,
      instanceId: 'worker-1',
      rebalanceTimeoutMs: 5000,
      subscribedTopicNames: ['orders'],
      topicPartitions: [],
    });
  await join('one');
  await join('two');
  const [finding] = await problemsOf(broker);
  expect(finding).toMatchObject({ rule: 'fenced-member', about: { group: 'g' } });
  expect(finding?.sentence).toBe(
    'Client "raw" at 127.0.0.1 is fenced from group g: another process has the same group.instance.id, worker-1. ' +
      'If that process was killed, it keeps the id until its session expires.',
  );
});

test('a client that cannot reach the advertised address is reported', async () => {
  const address = `127.0.0.1:${await freePort()}`;
  const { broker } = await startWithLog({ config: { 'advertised.listeners': `PLAINTEXT://${address}` } });
  const kafka = createKafka(`127.0.0.1:${broker.port}`, {
    clientId: 'billing',
    retry: { retries: 3, initialRetryTime: 1 },
  });
  const producer = kafka.producer();
  await producer.connect();
  await expect(producer.send({ topic: 'orders', messages: [{ value: 'a' }] })).rejects.toThrow();
  const [, finding] = await problemsOf(broker);
  expect(finding).toMatchObject({ rule: 'unreachable-address', about: { client: 'billing' } });
  expect(finding?.sentence).toContain(`it probably cannot reach the advertised address ${address}.`);
  await producer.disconnect();
});

test('clients that reach the advertised address are healthy, also when they come and go', async () => {
  const port = await freePort();
  // Another spelling, so that the broker cannot know that it is the address which the client already uses.
  await startWithLog({ port, config: { 'advertised.listeners': `PLAINTEXT://LOCALHOST:${port}` } });
  const kafka = createKafka(`127.0.0.1:${port}`, { clientId: 'billing' });
  const send = async () => {
    const producer = kafka.producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [{ value: 'a' }] });
    return producer;
  };
  for (let i = 0; i < 4; i++) await (await send()).disconnect();
  const producer = await send();
  expect((await diagnosis(`http://127.0.0.1:${port}`)).findings).toEqual([]);
  await producer.disconnect();
});

test('clients with wrong, missing or needless credentials are each reported', async () => {
  const port = await freePort();
  const config = {
    listeners: `PLAINTEXT://localhost:0,AUTH://localhost:${port}`,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,AUTH:SASL_PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    'listener.name.auth.plain.sasl.jaas.config':
      'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";',
  };
  const { broker } = await startWithLog({ config });
  const logIn = async (clientId: string, server: string): Promise<void> => {
    const sasl = { mechanism: 'plain', username: 'alice', password: 'wrong' } as const;
    await expect(
      createKafka(server, { clientId, sasl, retry: { retries: 0 } })
        .producer()
        .connect(),
    ).rejects.toThrow();
  };
  await logIn('needless', broker.bootstrapServers);
  await logIn('wrong', `localhost:${port}`);
  const connection = await connectTo(`localhost:${port}`);
  await expect(connection.send(metadataRequest, metadataResponse, 9, { topics: [] })).rejects.toThrow('closed');
  const problems = await problemsOf(broker);
  expect(problems.map(({ rule, about }) => [about.client, rule])).toEqual([
    ['raw', 'missing-login'],
    ['needless', 'needless-login'],
    ['wrong', 'wrong-password'],
  ]);
});

test('a member that is lost again and again is reported', async () => {
  const config = { 'group.initial.rebalance.delay.ms': 0, 'group.min.session.timeout.ms': 50 };
  const { broker, log } = await startWithLog({ config });
  const connection = await connect(broker);
  const join = () =>
    connection.send(joinGroupRequest, joinGroupResponse, 3, {
      groupId: 'invoices',
      sessionTimeoutMs: 50,
      rebalanceTimeoutMs: 50,
      memberId: '',
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: new Uint8Array(6) }],
    });
  // The first commit creates the topic of the coordinator.
  await consume(broker, 'others', 'orders');
  for (let losses = 1; losses <= 3; losses++) {
    await until('the member joins', async () => (await join()).errorCode === 0);
    await until('the member is lost', () => log.filter((line) => line.includes('is removed')).length >= losses);
  }
  const crashes = (await problemsOf(broker)).find(({ rule }) => rule === 'member-crashes');
  expect(crashes?.sentence).toMatch(/^Group invoices lost the member .* 3 times in \d+ seconds?\./);
});

test('a member that is alive and does not fetch is reported', async () => {
  const directory = createTempDir();
  const properties = new Map([
    ['listeners', 'PLAINTEXT://localhost:0'],
    ['log.dirs', directory],
    ['group.initial.rebalance.delay.ms', '0'],
  ]);
  const server = await BrokerServer.start({ properties, topics: [{ name: 'orders', partitions: 1 }] });
  // The page lives half a minute later than the broker.
  const clock = { ...systemClock, nowMs: () => systemClock.nowMs() + 30_000 };
  const logger = { info: () => {}, warn: () => {}, error: () => {} };
  const options = { clock, random: systemRandom, logger, allowedHosts: [], allowsRemote: true };
  const entry = new HttpAcceptor(server, { ...options, command: () => 'ottla' });
  entry.open();
  const { eachMessage, reached, open } = barrier(1);
  let consumer: Consumer | undefined;
  try {
    const broker = { bootstrapServers: server.bootstrapServers } as Broker;
    consumer = await consume(broker, 'invoices', 'orders', eachMessage);
    const producer = createKafka(server.bootstrapServers).producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: ['a', 'b', 'c'].map((value) => ({ value })) });
    await producer.disconnect();
    await reached;
    const examine = async () => (await diagnosis(`http://${server.bootstrapServers}`)).findings;
    const finding = await findingOf('member-does-not-fetch', examine);
    expect(finding?.sentence).toMatch(/^Member billing of group invoices has not fetched for \d+ seconds\.$/);
  } finally {
    open();
    await consumer?.disconnect();
    entry.close();
    await server.close();
    removeTempDir(directory);
  }
});

test('a consumer with assign() is at work while it is connected, and a client that only sets offsets is no consumer', async () => {
  const { broker } = await startWithLog({ topics: [{ name: 'orders', records: ['a', 'b', 'c'] }] });
  const settings = new Map([
    ['bootstrap.servers', broker.bootstrapServers],
    ['client.id', 'flink'],
  ]);
  const fetcher = await Fetcher.create(settings, {});
  const findings = async () =>
    ((await (await fetch(`${broker.url}/_/doctor/groups/job`)).json()) as Diagnosis).findings;
  const skipped = { rule: 'records-skipped', evidence: ['1 record in orders-0 from offset 0'] };
  await alterConsumerGroupOffsets(fetcher.client, 'job', [{ topic: 'orders', partition: 0, offset: 1 }]);
  expect(await findings()).toMatchObject([{ rule: 'group-without-members', severity: 'warning' }, skipped]);
  fetcher.assign([{ topic: 'orders', partition: 0, offset: 1 }]);
  await until('it has read', async () => {
    await fetcher.poll(100, () => {});
    return fetcher.position('orders', 0) === 3;
  });
  const sentence = expect.stringMatching(/^Group job has no members, but flink commits for it, .* Lag: 2/);
  expect(await findings()).toMatchObject([{ rule: 'group-reads-with-assign', severity: 'note', sentence }, skipped]);
  fetcher.close();
  await until('it has gone', async () => (await findings()).find(({ rule }) => rule === 'group-without-members'));
});
