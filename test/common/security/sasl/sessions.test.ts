/** Goal: logins and sessions have limits in time, and our clients and nodes log in, and log in again, by themselves. */
import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { createDelegationToken } from '../../../../src/client/admin/security/delegation-tokens.ts';
import { listTopics } from '../../../../src/client/admin/topics/list-topics.ts';
import { KafkaClient } from '../../../../src/client/client.ts';
import { Producer } from '../../../../src/client/producer/producer.ts';
import { metadataRequest, metadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import {
  createTopicsRequest,
  createTopicsResponse,
} from '../../../../src/common/protocol/messages/19-create-topics.ts';
import { OAUTH_BEARER_MODULE, PLAIN_MODULE, SCRAM_MODULE } from '../../../../src/common/security/sasl/jaas.ts';
import { AUTHENTICATION_TIMEOUT_MS } from '../../../../src/server/broker/listeners/sasl-guard.ts';
import { loadTool } from '../../../support/commands.ts';
import { freePort } from '../../../support/processes.ts';
import { connectTo, type KafkaConnection, produceBatch, readAll } from '../../../support/raw-client.ts';
import { addScramUser, bearer, jwt, saslHandshake, scramAuthenticate, sendToken } from '../../../support/raw-sasl.ts';
import { withSlashes } from '../../../support/system.ts';
import { runCaptured } from '../../../support/tool-io.ts';
import { until } from '../../../support/wait.ts';
import { JumpingClock, Nodes } from './harness.ts';

const HOUR_MS = 3_600_000;
const PLAIN = {
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.login.plain.sasl.jaas.config': `${PLAIN_MODULE} required user_alice="secret";`,
};
const SCRAM = {
  'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
  'listener.name.login.scram-sha-256.sasl.jaas.config': `${SCRAM_MODULE} required username="node" password="pw";`,
};

let nodes: Nodes;
beforeEach(() => {
  nodes = new Nodes();
});
afterEach(() => nodes.close());

const metadata = (connection: KafkaConnection) =>
  connection.send(metadataRequest, metadataResponse, 9, { topics: null });

async function logIn(address: string, mechanism: string, token: string) {
  const connection = await connectTo(address);
  await saslHandshake(connection, mechanism);
  return { connection, answer: sendToken(connection, token) };
}

function settings(address: string, mechanism: string, module: string, more = {}): Map<string, string> {
  const login = { 'security.protocol': 'SASL_PLAINTEXT', 'sasl.mechanism': mechanism, 'sasl.jaas.config': module };
  return new Map(Object.entries({ 'bootstrap.servers': address, ...login, ...more }));
}

async function adminOf(properties: Map<string, string>): Promise<KafkaClient> {
  const client = await KafkaClient.create('admin', properties);
  onTestFinished(() => client.close());
  return client;
}

async function runOwnTool(name: string, ...args: string[]): Promise<void> {
  const tool = (await loadTool(name))?.tool;
  expect(tool && (await runCaptured(tool, args))).toMatchObject({ code: 0 });
}

test('a peer that does not authenticate in time is disconnected, and a rejection waits for its delay', async () => {
  const delayMs = 4321;
  const clock = new JumpingClock(AUTHENTICATION_TIMEOUT_MS, delayMs);
  const configs = { ...PLAIN, 'connection.failed.authentication.delay.ms': String(delayMs) };
  const { login } = await nodes.start(configs, { environment: { clock } });
  const [silent, slow] = [await connectTo(login), await connectTo(login)];
  await saslHandshake(slow, 'PLAIN');
  const good = await logIn(login, 'PLAIN', '\0alice\0secret');
  await good.answer;
  const wrong = await logIn(login, 'PLAIN', '\0alice\0wrong');
  // A second guess in the meantime is not looked at.
  const secondGuess = sendToken(wrong.connection, '\0alice\0secret').catch(String);
  await until('the rejection waits', () => clock.heldCount(delayMs) === 1);
  await metadata(good.connection);
  expect(await Promise.race([wrong.answer, 'no answer yet'])).toBe('no answer yet');
  clock.release(delayMs);
  expect(await wrong.answer).toMatchObject({ errorCode: 58 });
  expect(await secondGuess).toContain('closed');
  clock.release(AUTHENTICATION_TIMEOUT_MS);
  await Promise.all([silent.closed, slow.closed]);
  expect((await metadata(good.connection)).brokers).toHaveLength(1);
});

test.each(['all', '0'])('a session ends, and our producer with acks=%s renews it in time', async (acks) => {
  const clock = new JumpingClock();
  const configs = { ...PLAIN, 'connections.max.reauth.ms': String(HOUR_MS), 'connections.max.idle.ms': '-1' };
  const { server, open, login } = await nodes.start(configs, { environment: { clock }, topics: [{ name: 't' }] });
  const lazy = await logIn(login, 'PLAIN', '\0alice\0secret');
  expect(await lazy.answer).toMatchObject({ sessionLifetimeMs: HOUR_MS });
  const module = `${PLAIN_MODULE} required username="alice" password="secret";`;
  const properties = settings(login, 'PLAIN', module, {
    acks,
    'connections.max.idle.ms': '-1',
    'metadata.max.age.ms': '999999999',
  });
  const producer = await Producer.create(properties, { environment: { clock } });
  await producer.connectTopic('t');
  const reader = await connectTo(open);
  const seen = new Set<string>();
  for (const [i, value] of ['a', 'b', 'c'].entries()) {
    if (i > 0) clock.jump(HOUR_MS * 0.96);
    producer.send('t', { key: null, value: Buffer.from(value) });
    await producer.flush();
    await until('the record has arrived', async () => (await readAll(reader, 't', 0)).includes(value));
    const writers = [...server.internals.listeners.connections()].filter(
      ({ info }) => info.isPastBootstrap && info.saslSession,
    );
    for (const { info } of writers) seen.add(info.id);
  }
  await producer.close();
  expect(seen.size).toBe(1);
  await expect(metadata(lazy.connection)).rejects.toThrow('closed');
});

test('users of kafka-storage and kafka-configs authenticate, and a session ends with its delegation token', async () => {
  const clock = new JumpingClock();
  const data = withSlashes(join(nodes.directory, 'formatted'));
  const path = join(nodes.directory, 'server.properties');
  const configs = {
    ...SCRAM,
    'process.roles': 'broker,controller',
    'node.id': '1',
    listeners: `PLAINTEXT://localhost:${await freePort()},LOGIN://localhost:${await freePort()},CONTROLLER://localhost:${await freePort()}`,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,LOGIN:SASL_PLAINTEXT',
    'controller.listener.names': 'CONTROLLER',
    'log.dirs': data,
    'delegation.token.secret.key': 'key',
    'connections.max.idle.ms': '-1',
  };
  writeFileSync(
    path,
    Object.entries(configs)
      .map(([name, value]) => `${name}=${value}\n`)
      .join(''),
  );
  const format = ['format', '--standalone', '-t', 'MkU3OEVBNTcwNTJENDM2Qg', '-c', path];
  await runOwnTool('kafka-storage', ...format, '--add-scram', 'SCRAM-SHA-256=[name=admin,password=first]');
  const { server, open, login } = await nodes.start(configs, { environment: { clock } });
  const admin = await adminOf(
    settings(login, 'SCRAM-SHA-256', `${SCRAM_MODULE} required username=admin password=first;`),
  );
  const { tokenId, hmac } = await createDelegationToken(admin, { maxLifetimeMs: HOUR_MS });

  const logInAs = async (user: string, password: string, extensions = '') => {
    const connection = await connectTo(login);
    return { connection, ...(await scramAuthenticate(connection, 'SCRAM-SHA-256', user, password, { extensions })) };
  };
  const alter = ['--bootstrap-server', open, '--alter', '--entity-type', 'users', '--entity-name', 'bob'];
  await runOwnTool('kafka-configs', ...alter, '--add-config', 'SCRAM-SHA-256=[iterations=8192,password=second]');
  await until('bob can log in', async () => (await logInAs('bob', 'second')).errorCode === 0);
  await runOwnTool('kafka-configs', ...alter, '--delete-config', 'SCRAM-SHA-256');
  await until('bob is rejected', async () => (await logInAs('bob', 'second')).errorCode === 58);

  const withToken = () => logInAs(tokenId, hmac.toString('base64'), ',tokenauth=true');
  const { connection } = await withToken();
  const principals = [...server.internals.listeners.connections()].map(({ info }) => info.principal);
  expect(principals).toContainEqual({ type: 'User', name: 'admin', isTokenAuthenticated: true });
  await metadata(connection);
  clock.jump(HOUR_MS + 1000);
  await expect(metadata(connection)).rejects.toThrow('closed');
  expect(await withToken()).toMatchObject({ errorCode: 58 });
});

test('nodes authenticate to each other, renew their sessions, and say once when they are rejected', async () => {
  const controller = `localhost:${await freePort()}`;
  const common = {
    ...SCRAM,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,LOGIN:SASL_PLAINTEXT',
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.voters': `1@${controller}`,
    'inter.broker.listener.name': 'LOGIN',
    'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
    'sasl.mechanism.controller.protocol': 'PLAIN',
    'listener.name.controller.sasl.enabled.mechanisms': 'PLAIN',
    'listener.name.controller.plain.sasl.jaas.config': `${PLAIN_MODULE} required username=n password=p user_n=p;`,
    'listener.name.login.connections.max.reauth.ms': '2000',
    'replica.fetch.wait.max.ms': '50',
    'replica.fetch.backoff.ms': '10',
    'connection.failed.authentication.delay.ms': '10',
  };
  const listeners = `PLAINTEXT://localhost:0,LOGIN://localhost:0,CONTROLLER://${controller}`;
  const first = await nodes.start({ ...common, 'node.id': '1', listeners });
  const { clusterId } = first.server;
  const second = await nodes.start({ ...common, 'node.id': '2', 'process.roles': 'broker' }, { clusterId });
  const topics = [
    { name: 't', numPartitions: -1, replicationFactor: -1, assignments: [{ partitionIndex: 0, brokerIds: [1, 2] }] },
  ];
  await (await connectTo(second.open)).send(createTopicsRequest, createTopicsResponse, 5, {
    topics,
    timeoutMs: 60_000,
  });
  await until(
    'the follower is rejected three times',
    () => nodes.linesWith(/has no SCRAM-SHA-256 credential/).length >= 3,
  );
  expect(nodes.linesWith(/^ERROR/)).toEqual([
    `ERROR this node cannot authenticate at ${first.login} with SCRAM-SHA-256, and keeps trying: Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-256`,
  ]);

  await addScramUser(first.open, first.login, 'SCRAM-SHA-256', 'node', 'pw');
  await until('the follower has logged in', () => nodes.linesWith(/has now logged in/).length > 0);
  await produceBatch(await connectTo(first.open), 't', 0, ['replicated']);
  await new Promise<void>((renewed) => {
    const stop = first.server.internals.listeners.observe((frame, { isPastBootstrap }) => () => {
      if (frame.readInt16BE(0) !== 17 || !isPastBootstrap) return;
      stop();
      renewed();
    });
  });
});

test.each([
  ['PLAINTEXT', 'User:admin', 'User:ANONYMOUS'],
  ['PLAINTEXT', 'User:ANONYMOUS', undefined],
  ['SASL_PLAINTEXT', 'User:admin', 'User:n'],
  ['SASL_PLAINTEXT', 'User:n', undefined],
])('with controllers on %s and the super user %s, a node warns of %s', async (protocol, superUser, warnedOf) => {
  await nodes.start({
    listeners: 'PLAINTEXT://localhost:0,CONTROLLER://localhost:0',
    'listener.security.protocol.map': `PLAINTEXT:PLAINTEXT,CONTROLLER:${protocol}`,
    'controller.listener.names': 'CONTROLLER',
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.mechanism.controller.protocol': 'PLAIN',
    'listener.name.controller.plain.sasl.jaas.config': `${PLAIN_MODULE} required username=n password=p user_n=p;`,
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': superUser,
  });
  expect(/would not start.* this node is (\S+),/.exec(nodes.log.join('\n'))?.[1]).toBe(warnedOf);
});

test('tokens and keys come from an identity provider, whose keys may change', async () => {
  const newKey = (kid: string) => ({ kid, ...generateKeyPairSync('ec', { namedCurve: 'P-256' }) });
  const [oldKey, nextKey] = [newKey('old'), newKey('next')];
  const tokenBy = ({ kid, privateKey }: typeof oldKey) =>
    jwt({ alg: 'ES256', kid }, { email: 'dave', aud: 'kafka', iss: 'us', iat: 0, exp: 4e9 }, privateKey);
  let published: typeof oldKey | undefined = oldKey;
  const asked: string[] = [];
  const provider = createServer(({ url = '', headers }, response) => {
    asked.push(url);
    if (published === undefined) response.writeHead(500).end();
    else if (url === '/keys') {
      response.end(
        JSON.stringify({ keys: [{ kid: published.kid, ...published.publicKey.export({ format: 'jwk' }) }] }),
      );
    } else if (headers.authorization !== `Basic ${btoa('app:right')}`) response.writeHead(401).end();
    else response.end(JSON.stringify({ access_token: tokenBy(published) }));
  });
  const port = await freePort();
  await new Promise<void>((listening) => provider.listen(port, '127.0.0.1', listening));
  onTestFinished(() => void provider.close());
  const clock = new JumpingClock();
  const module = `${OAUTH_BEARER_MODULE} required;`;
  const configs = {
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
    'listener.name.login.oauthbearer.sasl.jaas.config': module,
    'listener.name.login.oauthbearer.sasl.server.callback.handler.class':
      'org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler',
    'sasl.oauthbearer.jwks.endpoint.url': `http://127.0.0.1:${port}/keys`,
    'sasl.oauthbearer.expected.audience': 'kafka',
    'sasl.oauthbearer.expected.issuer': 'us',
    'sasl.oauthbearer.sub.claim.name': 'email',
  };
  const { login } = await nodes.start(configs, { environment: { clock } });
  const list = async (url: string, secret = '') => {
    const more = {
      'sasl.oauthbearer.token.endpoint.url': url,
      'sasl.oauthbearer.client.credentials.client.id': 'app',
      'sasl.oauthbearer.client.credentials.client.secret': secret,
    };
    return listTopics(await adminOf(settings(login, 'OAUTHBEARER', module, more)));
  };
  expect(await list(`http://127.0.0.1:${port}/token`, 'right')).toEqual([]);
  await expect(list(`http://127.0.0.1:${port}/token`, 'wrong')).rejects.toThrow('the answer has the status 401');
  const path = join(nodes.directory, 'token');
  writeFileSync(path, `${tokenBy(oldKey)}\n`);
  expect(await list(`file:${path}`)).toEqual([]);

  const accepts = async (key: typeof oldKey) =>
    (await (await logIn(login, 'OAUTHBEARER', bearer(tokenBy(key)))).answer).sessionLifetimeMs > 0;
  published = nextKey;
  asked.length = 0;
  expect(await accepts(nextKey)).toBe(true);
  // Unknown keys do not make the broker ask again and again. The clock goes back, so that a slow machine stays in the pause.
  clock.jump(-HOUR_MS / 10);
  expect([await accepts(oldKey), await accepts(oldKey), asked]).toEqual([false, false, ['/keys']]);
  published = undefined;
  clock.jump(2 * HOUR_MS);
  expect(await accepts(nextKey)).toBe(true);
  published = oldKey;
  clock.jump(HOUR_MS);
  await until('the withdrawn key is rejected', async () => !(await accepts(nextKey)));
});
