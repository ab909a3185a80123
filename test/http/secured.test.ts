/** Goal: nobody gets by HTTP what the logins and ACLs of a broker would reject, and those who are let in get a page that works. */
import { connect } from 'node:net';
import { describe, expect, test } from 'vitest';
import { alterConsumerGroupOffsets } from '../../src/client/admin/groups/group-offsets.ts';
import { alterUserScramCredentials } from '../../src/client/admin/security/scram.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { REAUTH_INTERVAL_MS } from '../../src/http/authenticator.ts';
import { type Broker, startBroker } from '../../src/index.ts';
import type { ClientsEvent, ServerInfoJson } from '../../src/services/web-ui/api.ts';
import { brokers } from '../server/broker/harness.ts';
import { EventReader } from '../services/web-ui/event-reader.ts';
import { freePort } from '../support/processes.ts';
import {
  AUTHORIZER,
  allow,
  certificateOf,
  clientOf,
  type HttpOptions,
  http,
  keyStore,
  open,
  plainUsers,
  SECURED,
  saslSettingsOf,
  TRUST_STORE,
} from '../support/secured-http.ts';
import { sharedSetup } from '../support/shared-setup.ts';
import { until } from '../support/wait.ts';

const { start } = brokers();
const SCHEMA = { schema: '"string"' };

describe('a listener with TLS, authentication and ACLs', () => {
  let broker: Broker;
  let admin: KafkaClient;
  const ask = (path: string, options?: HttpOptions) => http(`https://${broker.bootstrapServers}${path}`, options);
  const statusOf = async (path: string, options?: HttpOptions) => (await ask(path, options)).status;
  sharedSetup(async () => {
    broker = await startBroker({ page: true, keepAlive: true, config: SECURED });
    admin = await clientOf(broker.bootstrapServers, { ...saslSettingsOf('admin'), 'client.id': 'of-admin' });
    // The first request loads the page, which takes seconds while tests compile it.
    await ask('/healthz');
    return async () => {
      admin.close();
      await broker.close();
    };
  });

  test.each(['/', '/_/hello', '/_/clients/live', '/metrics', '/subjects', '/healthz/../_/hello', '/not-yet-known'])(
    '%s asks for credentials, and rejects a user without permissions',
    async (path) => {
      const { status, headers } = await ask(path);
      expect([status, headers['www-authenticate']]).toEqual([401, 'Basic realm="ottla", charset="UTF-8"']);
      expect(await statusOf(path, { user: 'eve' })).toBe(403);
    },
  );

  test('a wrong password, an unknown user and a token are rejected alike', async () => {
    const wrong = await ask('/metrics', { user: 'admin:guess' });
    expect(wrong.status).toBe(401);
    expect((await ask('/metrics', { user: 'nobody:guess' })).text).toBe(wrong.text);
    expect(await statusOf('/metrics', { headers: { Authorization: 'Bearer a.b.' } })).toBe(401);
  });

  test('health needs no authentication', async () => {
    expect(await ask('/healthz')).toMatchObject({ status: 200, text: 'ok\n' });
    expect(await statusOf('/readyz')).toBe(200);
  });

  test('a super user creates a topic, writes and reads a record, and gets commands that work', async () => {
    const post = (path: string, json: object) => ask(path, { method: 'POST', user: 'admin', json });
    expect(await post('/_/topics', { name: 'orders', partitionCount: 1 })).toMatchObject({ status: 200 });
    const record = { topic: 'orders', partition: null, key: null, value: { text: 'one' }, headers: [] };
    expect(await post('/_/records', record)).toMatchObject({ status: 200 });
    const detail = await ask('/_/records/orders/0/0', { user: 'admin' });
    expect(JSON.parse(detail.text).command).toMatch(/one \| .* --command-config \S*client\.properties --topic orders/);
    const hello: ServerInfoJson = JSON.parse((await ask('/_/hello', { user: 'admin' })).text);
    for (const command of hello.firstCommands) expect(command).toContain(' --command-config ');
  });

  test('a browser of another user gets a sentence that says why', async () => {
    const { status, headers, text } = await ask('/', { user: 'bob', headers: { Accept: 'text/html,*/*' } });
    expect([status, headers['content-type']]).toEqual([403, 'text/plain; charset=utf-8']);
    expect(text).toMatch(/^User:bob may not use the web UI\..* super\.users.* ui --bootstrap-server /);
    expect(text).toMatch(/ --command-config YOUR\.properties\n$/);
  });

  test('metrics need DESCRIBE on the cluster, which does not open the web UI', async () => {
    expect((await ask('/metrics', { user: 'bob' })).text).toContain(
      '--allow-principal User:bob --operation Describe --cluster',
    );
    await allow(admin, 'bob', 'DESCRIBE', 'CLUSTER', 'kafka-cluster');
    await until('bob gets metrics', async () => (await statusOf('/metrics', { user: 'bob' })) === 200);
    expect(await statusOf('/_/hello', { user: 'bob' })).toBe(403);
  });

  test('metrics leave out the topics and groups that a user may not describe', async () => {
    await ask('/_/topics', { method: 'POST', user: 'admin', json: { name: 'orders', partitionCount: 1 } });
    await allow(admin, 'bob', 'DESCRIBE', 'CLUSTER', 'kafka-cluster');
    await until('bob gets metrics', async () => (await statusOf('/metrics', { user: 'bob' })) === 200);
    await alterConsumerGroupOffsets(admin, 'a "b"', [{ topic: 'orders', partition: 0, offset: 1 }]);
    const metrics = async (user: string): Promise<string> => (await ask('/metrics', { user })).text;
    const ofGroup = 'kafka_consumergroup_current_offset{consumergroup="a \\"b\\"",topic="orders",partition="0"} 1';
    expect(await metrics('admin')).toContain(ofGroup);
    expect(await metrics('bob')).not.toMatch(/topic=|consumergroup=/);
    await allow(admin, 'bob', 'DESCRIBE', 'TOPIC', 'orders');
    await until('bob sees the topic', async () => (await metrics('bob')).includes('topic="orders"'));
    expect(await metrics('bob')).not.toMatch(/topic="_|consumergroup=/);
    await allow(admin, 'bob', 'DESCRIBE', 'GROUP', 'a "b"');
    await until('bob sees the group', async () => (await metrics('bob')).includes(ofGroup));
  });

  test('schemas need READ on _schemas, and changes also WRITE', async () => {
    const bob = (method: string, path: string, json?: object) =>
      statusOf(path, { method, user: 'bob', ...(json && { json }) });
    expect(await statusOf('/subjects/a/versions', { method: 'POST', user: 'admin', json: SCHEMA })).toBe(200);
    expect(await bob('GET', '/schemas/ids/1')).toBe(403);
    await allow(admin, 'bob', 'READ', 'TOPIC', '_schemas');
    await until('bob reads a schema', async () => (await bob('GET', '/schemas/ids/1')) === 200);
    expect(await bob('POST', '/subjects/a', SCHEMA)).toBe(200);
    expect(await bob('POST', '/compatibility/subjects/a/versions', SCHEMA)).toBe(200);
    expect(await ask('/', { user: 'bob', headers: { Accept: 'application/json' } })).toMatchObject({ text: '{}' });
    expect([
      await bob('POST', '/subjects/b/versions', SCHEMA),
      await bob('POST', '/subjects/b/versions/', SCHEMA),
      await bob('PUT', '/config', { compatibility: 'NONE' }),
      await bob('DELETE', '/subjects/a'),
    ]).toEqual([403, 403, 403, 403]);
    await allow(admin, 'bob', 'WRITE', 'TOPIC', '_schemas');
    await until('bob adds a schema', async () => (await bob('POST', '/subjects/b/versions', SCHEMA)) === 200);
  });

  test('a website cannot use the credentials that a browser remembers', async () => {
    const from = (headers: Record<string, string>) => statusOf('/_/hello', { user: 'admin', headers });
    expect(await from({ Origin: `https://${broker.bootstrapServers}` })).toBe(200);
    expect(await from({ Origin: `http://${broker.bootstrapServers}` })).toBe(403);
    expect(await from({ 'Sec-Fetch-Site': 'cross-site' })).toBe(403);
    expect(await from({ Host: 'attacker.example' })).toBe(403);
  });

  test('the list of clients has their users', async () => {
    await allow(admin, 'admin', 'READ', 'GROUP', 'any');
    const response = await open(`https://${broker.bootstrapServers}/_/clients/live`, { user: 'admin' });
    const events = new EventReader(ReadableStream.from<Uint8Array>(response).getReader());
    const found = await until('the client is listed', async () =>
      (await events.next<ClientsEvent>('clients')).clients.find(({ clientId }) => clientId === 'of-admin'),
    );
    expect(found.user).toBe('admin');
    response.destroy();
  });
});

test('on a PLAINTEXT listener the ACLs of ANONYMOUS count', async () => {
  const config = { ...AUTHORIZER, 'super.users': 'User:admin', 'allow.everyone.if.no.acl.found': 'true' };
  const { url } = await start({ page: true, config });
  expect((await http(`${url}/_/hello`)).text).toContain('User:ANONYMOUS may not use the web UI');
  expect((await http(`${url}/subjects/a/versions`, { method: 'POST', json: SCHEMA })).status).toBe(200);
  // There is no login that could make somebody a super user.
  expect((await http(`${url}/_/hello`, { user: 'admin' })).status).toBe(403);
});

test('on an SSL listener the client certificate names the user', async () => {
  const config = {
    listeners: 'SSL://localhost:0',
    'inter.broker.listener.name': 'SSL',
    'ssl.client.auth': 'requested',
    'super.users': 'User:CN=admin',
    ...keyStore(certificateOf('CN=broker')),
    ...TRUST_STORE,
    ...AUTHORIZER,
  };
  const url = `https://${(await start({ page: true, config })).bootstrapServers}/_/doctor`;
  expect((await http(url, { certificate: certificateOf('CN=admin') })).status).toBe(200);
  expect((await http(url, { certificate: certificateOf('CN=bob') })).text).toContain('User:CN=bob may not');
  expect((await http(url)).text).toContain('User:ANONYMOUS may not');
});

describe('a listener with SCRAM and OAUTHBEARER beside one without authentication', () => {
  let broker: Broker;
  let port: number;
  sharedSetup(async () => {
    port = await freePort();
    const module = 'org.apache.kafka.common.security';
    const config = {
      listeners: `PLAINTEXT://localhost:0,AUTH://localhost:${port}`,
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,AUTH:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,OAUTHBEARER',
      'listener.name.auth.scram-sha-256.sasl.jaas.config': `${module}.scram.ScramLoginModule required;`,
      'listener.name.auth.oauthbearer.sasl.jaas.config': `${module}.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="node";`,
      ...plainUsers('AUTH'),
    };
    broker = await startBroker({ page: true, keepAlive: true, config });
    return () => broker.close();
  });

  test('a token counts until it expires', async () => {
    const statusWith = async (exp: number) => {
      const parts = [{ alg: 'none' }, { sub: 'carol', exp }].map((part) =>
        Buffer.from(JSON.stringify(part)).toString('base64url'),
      );
      return (
        await http(`http://localhost:${port}/_/hello`, { headers: { Authorization: `Bearer ${parts.join('.')}.` } })
      ).status;
    };
    expect(await statusWith(Math.floor(Date.now() / 1000) + 3600)).toBe(200);
    expect(await statusWith(1000)).toBe(401);
  });

  test('the open event stream of a user ends when the user is removed', {
    timeout: 12 * REAUTH_INTERVAL_MS,
  }, async () => {
    const admin = await clientOf(broker.bootstrapServers, {});
    await alterUserScramCredentials(admin, [{ user: 'dora', mechanism: 1, iterations: 4096, password: 'pw' }], []);
    const url = `http://localhost:${port}/_/clients/live`;
    const stream = await until('dora is let in', async () => {
      const response = await open(url, { user: 'dora:pw' });
      return response.statusCode === 200 ? response : undefined;
    });
    const ended = new Promise((resolve) =>
      stream
        .resume()
        .on('error', () => {})
        .on('close', resolve),
    );
    await alterUserScramCredentials(admin, [], [{ user: 'dora', mechanism: 1 }]);
    admin.close();
    await ended;
    expect((await http(url, { user: 'dora:pw' })).status).toBe(401);
  });

  test('a stranger who sends many requests without waiting for answers is disconnected', async () => {
    const stranger = connect(port, '127.0.0.1').on('error', () => {});
    const request = (more = '') => `GET /healthz HTTP/1.1\r\nHost: localhost\r\n${more}\r\n`;
    let text = '';
    const answerCount = () => text.split('200 OK').length - 1;
    stranger.on('data', (chunk) => {
      text += chunk;
    });
    for (let sentCount = 4; sentCount <= 40; sentCount += 4) {
      stranger.write(request().repeat(4));
      await until('a few at a time are answered', async () => answerCount() === sentCount || undefined);
    }
    stranger.write(request().repeat(999) + request('Connection: close\r\n'));
    await new Promise((resolve) => stranger.once('close', resolve));
    expect(answerCount()).toBeLessThan(1000);
  });

  test('strangers who hold all HTTP connections give way to a user', async () => {
    const strangers = Array.from({ length: 256 }, () => connect(port, '127.0.0.1').on('error', () => {}));
    const head = 'GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n';
    await Promise.all(
      strangers.map(
        (socket) => new Promise((resolve) => socket.once('data', resolve).once('close', resolve).write(head)),
      ),
    );
    expect((await http(`http://localhost:${port}/_/hello`, { user: 'bob' })).status).toBe(200);
    for (const socket of strangers) socket.destroy();
  });
});
