/** Goal: a SASL listener answers good and bad logins as Apache Kafka does, and no bytes of a stranger open it or break it. */

import { expect, test } from 'vitest';
import { KafkaError } from '../../../../src/common/base/kafka-error.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { lenienciesOf } from '../../../../src/common/configs/leniencies.ts';
import { encodeRequest } from '../../../../src/common/protocol/header.ts';
import { metadataRequest, metadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import { saslHandshakeRequest } from '../../../../src/common/protocol/messages/17-sasl-handshake.ts';
import { saslAuthenticateRequest } from '../../../../src/common/protocol/messages/36-sasl-authenticate.ts';
import { apis } from '../../../../src/common/protocol/messages/all.ts';
import type { HttpCredentials } from '../../../../src/common/security/sasl/mechanism.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { bearer, jwt, saslHandshake, scramFinal, sendToken } from '../../../support/raw-sasl.ts';
import { seedOf } from '../../../support/seeds.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { addUsers, CONVERSATIONS, converse, loginConfigs } from './handshakes.ts';
import { Nodes } from './harness.ts';

let nodes: Nodes;
let broker: Awaited<ReturnType<Nodes['start']>>;

sharedSetup(async () => {
  nodes = new Nodes();
  const listeners = 'PLAINTEXT://localhost:0,LOGIN://localhost:0,SIGNED://localhost:0';
  broker = await nodes.start(
    { ...loginConfigs(nodes.directory), listeners },
    { environment: { leniencies: lenienciesOf(true) } },
  );
  await addUsers(broker);
  return () => nodes.close();
});

test.each(CONVERSATIONS)('the responses are those of Kafka: $what', async ({ listener, steps, answers }) => {
  expect(await converse(broker[listener], steps)).toEqual(answers);
});

test('the log says once why a client is rejected, and has no secrets', async () => {
  const sendPasswords = async (token: string): Promise<void> => {
    const connection = await connectTo(broker.login);
    await saslHandshake(connection, 'PLAIN');
    await sendToken(connection, token);
    await connection.closed;
  };
  for (const token of ['\0bob\0swordfish', '\0bob\0swordfish', '\0swordfish\0bob']) await sendPasswords(token);
  expect(nodes.linesWith(/^WARN.*"bob"/)).toEqual([
    expect.stringMatching(
      /^WARN client "raw" at \S+ fails authentication with a wrong password for user "bob" \(PLAIN\)$/,
    ),
  ]);
  expect(nodes.linesWith(/swordfish|secret|pässword|eyJ/)).toEqual([]);
});

test('those who observe requests never see a token that comes without a header', async () => {
  const seen: string[] = [];
  const stop = broker.server.internals.listeners.observe((frame) => {
    seen.push(frame.toString());
    return () => {};
  });
  for (const { steps } of CONVERSATIONS.filter(({ what }) => what.startsWith('bare')))
    await converse(broker.login, steps);
  stop();
  expect(seen.join()).toContain('PLAIN');
  expect(seen.join()).not.toMatch(/secret|nonce/);
});

test('the credentials of HTTP clients are checked with the mechanisms of their listener', async () => {
  const check = (credentials: HttpCredentials, listener = 'LOGIN') =>
    new Promise((resolve) =>
      broker.server.internals.listeners.checkCredentials(listener, credentials, (result) =>
        resolve(result instanceof KafkaError ? result.errorName : result.name),
      ),
    );
  const token = jwt({ alg: 'none' }, { sub: 'dave', exp: 4e9, scope: ['read', 'write'] });
  const carol = { user: 'carol', password: 'pässword' };
  const good = [{ user: 'alice', password: 'secret' }, carol, carol, { user: 'a=b,c', password: 'pw' }, { token }];
  const names = [];
  for (const credentials of good) names.push(await check(credentials));
  expect(names).toEqual(['alice', 'carol', 'carol', 'a=b,c', 'dave']);
  const rejections = await Promise.all([
    check({ user: 'carol', password: 'secret' }),
    check({ user: 'eve', password: '' }),
    check({ token }, 'SIGNED'),
    check(carol, 'SIGNED'),
    check(carol, 'PLAINTEXT'),
  ]);
  expect(new Set(rejections)).toEqual(new Set(['SASL_AUTHENTICATION_FAILED']));
});

test('no request has an effect in the middle of authentication', async () => {
  const topics = [{ name: 'made-by-a-stranger', numPartitions: 1, replicationFactor: 1 }];
  const others = [...apis].filter(([apiKey]) => apiKey !== saslAuthenticateRequest.apiKey);
  await Promise.all(
    others.map(async ([apiKey, { request }]) => {
      const connection = await connectTo(broker.login);
      await saslHandshake(connection, 'PLAIN');
      const body = apiKey === 19 ? { topics } : {};
      connection.socket.write(Buffer.concat(encodeRequest(request, request.versions.max, 7, 'stranger', body)));
      await connection.closed;
    }),
  );
  expect(broker.server.internals.loader.image.topic('made-by-a-stranger')).toBeUndefined();
  expect(nodes.linesWith(/^ERROR/)).toEqual([]);
});

test('damaged SASL exchanges are rejected, and the broker carries on', async () => {
  const random = seededRandom(seedOf(13));
  const damage = (good: string | Buffer): Buffer => {
    const bytes = Buffer.from(good);
    const at = random.int(bytes.length);
    const signs = Buffer.from(['\0', '\x01', ',', '=', '.', '=2C', ',tokenauth=true'][random.int(7)] ?? '');
    const inserted = [random.bytes(1 + random.int(4)), signs, bytes.subarray(at), Buffer.alloc(0)][random.int(4)];
    return Buffer.concat([
      bytes.subarray(0, at),
      inserted ?? signs,
      bytes.subarray(at + random.int(2) * random.int(9)),
    ]);
  };
  const first = 'n,,n=carol,r=nonce';
  // None of them has the right secret, so no damage can make it good.
  const tokens = [
    ['PLAIN', '\0alice\0wrong'],
    ['SCRAM-SHA-256', first],
    ['OAUTHBEARER', bearer(jwt({ alg: 'none' }, { sub: 'dave', exp: 4e9, scope: [] }), 'a=b\x01')],
    ['OAUTHBEARER', bearer(jwt({ alg: 'ES256', kid: 'ec' }, { sub: 'dave' }, () => random.bytes(64)))],
  ] as const;
  const attack = async (round: number): Promise<void> => {
    const [mechanism, token] = tokens[round % tokens.length] ?? tokens[0];
    const connection = await connectTo(round % tokens.length === 3 ? broker.signed : broker.login);
    const kind = random.int(4);
    if (kind === 0) {
      const handshake = encodeRequest(saslHandshakeRequest, random.int(2), 1, 'stranger', { mechanism });
      const login = encodeRequest(saslAuthenticateRequest, random.int(3), 2, 'stranger', {
        authBytes: Buffer.from(token),
      });
      connection.socket.removeAllListeners('data').resume();
      connection.socket.end(damage(Buffer.concat([...handshake, ...login])));
      return connection.closed;
    }
    await saslHandshake(connection, mechanism);
    const isSecondToken = token === first && kind > 1;
    const challenge = isSecondToken ? (await sendToken(connection, first)).authBytes.toString() : '';
    await sendToken(
      connection,
      damage(isSecondToken ? scramFinal('SCRAM-SHA-256', 'x', first, challenge).final : token),
    );
    const answer = await connection.send(metadataRequest, metadataResponse, 9, { topics: [] }).catch(() => undefined);
    expect(answer?.brokers ?? []).toEqual([]);
    return connection.closed;
  };
  for (let round = 0; round < 600; round += 40)
    await Promise.all(Array.from({ length: 40 }, (_, i) => attack(round + i)));
  expect(nodes.linesWith(/^ERROR/)).toEqual([]);
  const [whole] = CONVERSATIONS;
  expect(await converse(broker.login, whole?.steps ?? [])).toEqual(whole?.answers);
});
