/**
 * Conversations with SASL listeners, good and bad, with the answers of Apache Kafka 4.4. `handshakes.test.ts` holds them with
 * ottla, and `test/e2e/interop/kafka/sasl.test.ts` with Apache Kafka.
 */
import { constants, createHmac, generateKeyPairSync, sign } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { metadataRequest, metadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import { heartbeatRequest, heartbeatResponse } from '../../../../src/common/protocol/messages/12-heartbeat.ts';
import { apiVersionsRequest, apiVersionsResponse } from '../../../../src/common/protocol/messages/18-api-versions.ts';
import {
  createDelegationTokenRequest,
  createDelegationTokenResponse,
} from '../../../../src/common/protocol/messages/38-create-delegation-token.ts';
import { OAUTH_BEARER_MODULE, PLAIN_MODULE, SCRAM_MODULE } from '../../../../src/common/security/sasl/jaas.ts';
import { connectTo, type KafkaConnection } from '../../../support/raw-client.ts';
import {
  addScramUser,
  bearer,
  jwt,
  type ScramName,
  saslHandshake,
  scramAuthenticate,
  scramFinal,
  sendToken,
} from '../../../support/raw-sasl.ts';
import { until } from '../../../support/wait.ts';

const RSA = generateKeyPairSync('rsa', { modulusLength: 2048 });
const EC = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const STRANGER = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const SESSION_MS = 600_000;

/** The configs of the listeners LOGIN and SIGNED. Writes the key set of SIGNED into a directory. */
export function loginConfigs(directory: string) {
  const keys = Object.entries({ rsa: RSA, ec: EC }).map(([kid, { publicKey }]) => ({
    kid,
    ...publicKey.export({ format: 'jwk' }),
  }));
  const path = join(directory, 'jwks.json');
  writeFileSync(path, JSON.stringify({ keys }));
  return {
    'listener.security.protocol.map':
      'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,LOGIN:SASL_PLAINTEXT,SIGNED:SASL_PLAINTEXT',
    'delegation.token.secret.key': 'a secret key',
    'connection.failed.authentication.delay.ms': '5',
    'sasl.server.max.receive.size': '4000',
    'sasl.enabled.mechanisms': 'OAUTHBEARER,SCRAM-SHA-256,SCRAM-SHA-512,PLAIN',
    'listener.name.login.plain.sasl.jaas.config': `${PLAIN_MODULE} required user_alice="secret" user_bob="other";`,
    'listener.name.login.plain.connections.max.reauth.ms': String(SESSION_MS),
    'listener.name.login.scram-sha-256.sasl.jaas.config': `${SCRAM_MODULE} required;`,
    'listener.name.login.scram-sha-512.sasl.jaas.config': `${SCRAM_MODULE} required;`,
    'listener.name.login.oauthbearer.sasl.jaas.config': `${OAUTH_BEARER_MODULE} required unsecuredLoginStringClaim_sub="node" unsecuredValidatorRequiredScope="read write";`,
    'listener.name.signed.sasl.enabled.mechanisms': 'OAUTHBEARER',
    'listener.name.signed.oauthbearer.sasl.jaas.config': `${OAUTH_BEARER_MODULE} required;`,
    'listener.name.signed.oauthbearer.sasl.server.callback.handler.class':
      'org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler',
    'listener.name.signed.sasl.oauthbearer.jwks.endpoint.url': pathToFileURL(path).href,
    'sasl.oauthbearer.expected.audience': 'kafka,queues',
    'sasl.oauthbearer.expected.issuer': 'us',
  };
}

export interface Addresses {
  readonly open: string;
  readonly login: string;
  readonly signed: string;
}

/** The delegation token that {@link addUsers} has made. */
const delegation = { id: '', password: '' };

export async function addUsers({ open, login }: Addresses): Promise<void> {
  await addScramUser(open, login, 'SCRAM-SHA-256', 'carol', 'pässword');
  await addScramUser(open, login, 'SCRAM-SHA-512', 'a=b,c', 'pw');
  const connection = await connectTo(login);
  await scramAuthenticate(connection, 'SCRAM-SHA-256', 'carol', 'pässword');
  const body = { ownerPrincipalType: null, ownerPrincipalName: null, renewers: [], maxLifetimeMs: -1 };
  const { tokenId, hmac } = await connection.send(createDelegationTokenRequest, createDelegationTokenResponse, 3, body);
  connection.close();
  Object.assign(delegation, { id: tokenId, password: hmac.toString('base64') });
  const steps = [withDelegationToken('SCRAM-SHA-256')];
  await until('the token is known', async () => (await converse(login, steps))[0] === 'session');
}

type Step = (connection: KafkaConnection) => Promise<string>;

/** The answers to the steps on one new connection. */
export async function converse(address: string, steps: readonly Step[]): Promise<string[]> {
  const connection = await connectTo(address);
  const answers: string[] = [];
  for (const step of steps) answers.push(await step(connection).catch((error: Error) => error.message));
  connection.close();
  return answers;
}

function answerText({ errorCode, errorMessage, authBytes, sessionLifetimeMs }: Awaited<ReturnType<typeof sendToken>>) {
  if (errorCode !== 0) return `${errorCode} ${errorMessage}`;
  if (sessionLifetimeMs > 0) return sessionLifetimeMs === SESSION_MS ? 'limited session' : 'session';
  return authBytes.toString().replace(/^v=.*|^$/, 'ok');
}

const versions: Step = async (connection) =>
  String((await connection.send(apiVersionsRequest, apiVersionsResponse, 0, {})).errorCode);
const metadata: Step = (connection) =>
  connection.send(metadataRequest, metadataResponse, 9, { topics: [] }).then(() => 'served');
const heartbeat: Step = async (connection) =>
  String((await connection.send(heartbeatRequest, heartbeatResponse, 0, { groupId: 'g', memberId: 'm' })).errorCode);
const handshake =
  (mechanism: string, version = 1): Step =>
  (connection) =>
    saslHandshake(connection, mechanism, version).then(({ errorCode, mechanisms }) => `${errorCode} ${mechanisms}`);
const token =
  (text: string | (() => string)): Step =>
  (connection) =>
    sendToken(connection, typeof text === 'string' ? text : text()).then(answerText);
const scram =
  (mechanism: ScramName, user: string, password: string, options = {}): Step =>
  (connection) =>
    scramAuthenticate(connection, mechanism, user, password, options).then(answerText);
const withDelegationToken =
  (mechanism: ScramName, password?: string, extensions = ',tokenauth=true'): Step =>
  (connection) =>
    scram(mechanism, delegation.id, password ?? delegation.password, { extensions })(connection);

/** Sends a token without a request header, and returns the answer. */
async function bareToken(connection: KafkaConnection, text: string): Promise<string> {
  const { socket } = connection;
  const readers = socket.listeners('data');
  socket.removeAllListeners('data');
  const answer = new Promise<string>((resolve, reject) => {
    let received = Buffer.alloc(0);
    socket.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      if (received.length >= 4 && received.length === 4 + received.readInt32BE(0))
        resolve(received.toString('utf8', 4));
    });
    void connection.closed.then(() => reject(new Error(CLOSED)));
  });
  socket.write(Buffer.concat([Buffer.from([0, 0, 0, Buffer.byteLength(text)]), Buffer.from(text)]));
  await answer;
  socket.removeAllListeners('data');
  for (const reader of readers) socket.on('data', (chunk) => reader(chunk));
  return answer;
}

const bareScram: Step = async (connection) => {
  const first = 'n,,n=carol,r=nonce';
  const { final, verifier } = scramFinal('SCRAM-SHA-256', 'pässword', first, await bareToken(connection, first));
  return String((await bareToken(connection, final)) === verifier);
};

const CLOSED = 'the connection was closed';
const ENABLED = 'SCRAM-SHA-512,PLAIN,SCRAM-SHA-256,OAUTHBEARER';
const BEGUN = `0 ${ENABLED}`;
const ALICE = '\0alice\0secret';
const INVALID_TOKEN = '{"status":"invalid_token"}';
const invalid = (mechanism: string): string =>
  `58 Authentication failed during authentication due to invalid credentials with SASL mechanism ${mechanism}`;
const OTHER_ID = '58 Authentication failed: Client requested an authorization id that is different from username';

/** The claims of a good token. Times in `changes` are seconds from now. */
function claims(changes: Record<string, unknown> = {}): object {
  const all = { sub: 'dave', scope: ['read', 'write'], aud: 'queues', iss: 'us', iat: -100, exp: 3600, ...changes };
  const now = Math.floor(Date.now() / 1000);
  return Object.fromEntries(
    Object.entries(all).map(([name, value]) => [name, typeof value === 'number' ? now + value : value]),
  );
}
const unsecured = (changes = {}) => jwt({ alg: 'none' }, claims(changes));
const signed = (changes = {}, header = {}) =>
  jwt({ alg: 'ES256', kid: 'ec', ...header }, claims(changes), EC.privateKey);

export interface Conversation {
  readonly what: string;
  readonly listener: keyof Addresses;
  readonly steps: readonly Step[];
  readonly answers: readonly string[];
}

function at(listener: keyof Addresses, what: string, ...turns: readonly (readonly [Step, string])[]): Conversation {
  return { what, listener, steps: turns.map(([step]) => step), answers: turns.map(([, answer]) => answer) };
}

function rejected(what: string, mechanism: string, text: string | (() => string), answer: string): Conversation {
  return at('login', what, [handshake(mechanism), BEGUN], [token(text), answer], [metadata, CLOSED]);
}

function scramEnds(what: string, step: Step, answer: string): Conversation {
  return at('login', what, [step, answer], [metadata, answer.startsWith('58') ? CLOSED : 'served']);
}

/** A login with a bearer token; `error` is undefined when it is accepted. */
function withBearer(listener: 'login' | 'signed', what: string, make: () => string, error?: string): Conversation {
  const begin = [handshake('OAUTHBEARER'), listener === 'login' ? BEGUN : '0 OAUTHBEARER'] as const;
  const login = token(() => bearer(make()));
  if (error === undefined) return at(listener, what, begin, [login, 'session'], [metadata, 'served']);
  return at(listener, what, begin, [login, error], [token('\x01'), `58 ${error}`], [metadata, CLOSED]);
}

const AS_ALICE = [
  [handshake('PLAIN'), BEGUN],
  [token(ALICE), 'limited session'],
] as const;

const ORDER: readonly Conversation[] = [
  at('login', 'a whole login', [versions, '0'], ...AS_ALICE, [versions, '0'], [metadata, 'served']),
  at('login', 'a request without a login', [versions, '0'], [metadata, CLOSED]),
  at('login', 'ApiVersions twice', [versions, '0'], [versions, CLOSED]),
  at('login', 'a token without a handshake', [token(ALICE), CLOSED]),
  at('login', 'a mechanism that is not enabled', [handshake('GSSAPI'), `33 ${ENABLED}`], [handshake('PLAIN'), CLOSED]),
  at('login', 'a request in the middle of a login', AS_ALICE[0], [heartbeat, '34'], [token(ALICE), CLOSED]),
  at('login', 'two handshakes', AS_ALICE[0], [handshake('PLAIN'), '34 '], [token(ALICE), CLOSED]),
  at('login', 'a token that is too large', AS_ALICE[0], [token(ALICE.padEnd(4001)), CLOSED]),
  at(
    'login',
    'a large token after the login',
    ...AS_ALICE,
    [token(ALICE.padEnd(4001)), '34 SaslAuthenticate request received after successful authentication'],
    [metadata, 'served'],
  ),
  at('open', 'a listener without logins', [handshake('PLAIN'), '34 '], [metadata, 'served']),
  at('login', 'bare PLAIN', [handshake('PLAIN', 0), BEGUN], [(c) => bareToken(c, ALICE), ''], [metadata, 'served']),
  at('login', 'bare PLAIN, wrong', [handshake('PLAIN', 0), BEGUN], [(c) => bareToken(c, `${ALICE}!`), CLOSED]),
  at('login', 'bare SCRAM', [handshake('SCRAM-SHA-256', 0), BEGUN], [bareScram, 'true'], [metadata, 'served']),
  at('login', 'a new session', ...AS_ALICE, ...AS_ALICE, [metadata, 'served']),
  at('login', 'a new session as another user', ...AS_ALICE, AS_ALICE[0], [
    token('\0bob\0other'),
    '58 Cannot change principals during re-authentication from User.alice: User.bob',
  ]),
  at(
    'login',
    'a new session with another mechanism',
    ...AS_ALICE,
    [handshake('SCRAM-SHA-256'), BEGUN],
    [token('n,,n=carol,r=nonce'), CLOSED],
  ),
  at(
    'login',
    'a new session where the old one has no end',
    [scram('SCRAM-SHA-256', 'carol', 'pässword'), 'ok'],
    [handshake('SCRAM-SHA-256'), '34 '],
  ),
];

const PASSWORDS: readonly Conversation[] = [
  rejected('a wrong password', 'PLAIN', '\0alice\0other', '58 Authentication failed: Invalid username or password'),
  rejected('an unknown user', 'PLAIN', '\0eve\0secret', '58 Authentication failed: Invalid username or password'),
  rejected('no user', 'PLAIN', '\0\0secret', '58 Authentication failed: username not specified'),
  rejected('no password', 'PLAIN', '\0eve\0', '58 Authentication failed: password not specified'),
  rejected('too few parts', 'PLAIN', 'alice', '58 Invalid SASL/PLAIN response: expected 3 tokens, got 1'),
  rejected('too many parts', 'PLAIN', `${ALICE}\0\0\0`, '58 Invalid SASL/PLAIN response: expected 3 tokens, got 4'),
  rejected('PLAIN for somebody else', 'PLAIN', `bob${ALICE}`, OTHER_ID),
  rejected('SCRAM for somebody else', 'SCRAM-SHA-256', 'n,a=bob,n=carol,r=nonce', OTHER_ID),
  rejected('SCRAM with channel binding', 'SCRAM-SHA-256', 'y,,n=carol,r=nonce', invalid('SCRAM-SHA-256')),
  scramEnds('SCRAM with an extension', scram('SCRAM-SHA-256', 'carol', 'pässword', { extensions: ',x=y' }), 'ok'),
  scramEnds('SCRAM with signs in the name', scram('SCRAM-SHA-512', 'a=3Db=2Cc', 'pw'), 'ok'),
  scramEnds('SCRAM with a wrong password', scram('SCRAM-SHA-256', 'carol', 'pw'), invalid('SCRAM-SHA-256')),
  scramEnds('SCRAM with the other hash', scram('SCRAM-SHA-512', 'carol', 'pässword'), invalid('SCRAM-SHA-512')),
  scramEnds(
    'SCRAM with the nonce of librdkafka before 2.6.1',
    scram('SCRAM-SHA-256', 'carol', 'pässword', { noncePrefix: 'nonce' }),
    invalid('SCRAM-SHA-256'),
  ),
  scramEnds('a delegation token', withDelegationToken('SCRAM-SHA-512'), 'session'),
  scramEnds(
    'a delegation token with a wrong HMAC',
    withDelegationToken('SCRAM-SHA-256', 'x'),
    invalid('SCRAM-SHA-256'),
  ),
  scramEnds(
    'a delegation token as a user',
    withDelegationToken('SCRAM-SHA-256', undefined, ''),
    invalid('SCRAM-SHA-256'),
  ),
  scramEnds(
    'a user as a delegation token',
    scram('SCRAM-SHA-256', 'carol', 'pässword', { extensions: ',tokenauth=true' }),
    invalid('SCRAM-SHA-256'),
  ),
];

const LACKS_SCOPE = '{"status":"insufficient_scope", "scope":"[read, write]"}';
const PSS = { key: RSA.privateKey, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: 48 };
const RSA_PEM = RSA.publicKey.export({ type: 'spki', format: 'pem' });

const BEARER_TOKENS: readonly Conversation[] = [
  withBearer('login', 'an unsecured token', unsecured),
  withBearer('login', 'an unsecured token that has expired', () => unsecured({ exp: -10 }), INVALID_TOKEN),
  withBearer('login', 'an unsecured token from the future', () => unsecured({ iat: 1000 }), INVALID_TOKEN),
  withBearer('login', 'an unsecured token without a user', () => unsecured({ sub: undefined }), INVALID_TOKEN),
  withBearer('login', 'an unsecured token without a scope', () => unsecured({ scope: 'read write' }), LACKS_SCOPE),
  withBearer('login', 'a signed token where unsecured ones count', signed, INVALID_TOKEN),
  withBearer('login', 'no JWT', () => 'abc', INVALID_TOKEN),
  at(
    'login',
    'SASL extensions',
    [handshake('OAUTHBEARER'), BEGUN],
    [token(() => bearer(unsecured(), 'trace=a b\x01', 'a=dave')), 'session'],
  ),
  rejected('a wrong SASL extension', 'OAUTHBEARER', () => bearer(unsecured(), 'a1=b\x01'), invalid('OAUTHBEARER')),
  rejected('no bearer token', 'OAUTHBEARER', 'n,,\x01a=b\x01\x01', invalid('OAUTHBEARER')),
  rejected(
    'a bearer token for somebody else',
    'OAUTHBEARER',
    () => bearer(unsecured(), '', 'a=bob'),
    "58 Authentication failed: Client requested an authorization id (bob) that is different from the token's principal name (dave)",
  ),
  at(
    'login',
    'a request after a rejected token',
    [handshake('OAUTHBEARER'), BEGUN],
    [token(bearer('a')), INVALID_TOKEN],
    [heartbeat, '34'],
  ),
  withBearer('signed', 'ES256', signed),
  withBearer('signed', 'RS256', () => jwt({ alg: 'RS256', kid: 'rsa' }, claims(), RSA.privateKey)),
  withBearer('signed', 'PS384', () => jwt({ alg: 'PS384', kid: 'rsa' }, claims(), (text) => sign('sha384', text, PSS))),
  withBearer('signed', 'a token that names no key', () => signed({}, { kid: undefined })),
  withBearer('signed', 'a token for several audiences', () => signed({ aud: ['mail', 'kafka'] })),
  withBearer('signed', 'a token that is valid within the clock skew', () => signed({ nbf: 25 })),
  ...Object.entries({
    'no signature': unsecured,
    'an HMAC with the public key': () =>
      jwt({ alg: 'HS256', kid: 'rsa' }, claims(), (text) => createHmac('sha256', RSA_PEM).update(text).digest()),
    'the signature of a stranger': () => jwt({ alg: 'ES256', kid: 'ec' }, claims(), STRANGER.privateKey),
    'a short signature': () => signed().slice(0, -8),
    'an unknown key': () => signed({}, { kid: 'other' }),
    'an algorithm that does not fit its key': () => signed({}, { alg: 'RS256' }),
    'a critical header': () => signed({}, { crit: ['x'], x: 1 }),
    'an end in the past': () => signed({ exp: -60 }),
    'no end': () => signed({ exp: undefined }),
    'no time of issue': () => signed({ iat: undefined }),
    'a beginning in the future': () => signed({ nbf: 1000 }),
    'another audience': () => signed({ aud: 'mail' }),
    'no audience': () => signed({ aud: undefined }),
    'another issuer': () => signed({ iss: 'them' }),
    'a blank user': () => signed({ sub: ' ' }),
    'a repeated scope': () => signed({ scope: ['a', 'a'] }),
  }).map(([what, make]) => withBearer('signed', `a token with ${what}`, make, INVALID_TOKEN)),
];

export const CONVERSATIONS: readonly Conversation[] = [...ORDER, ...PASSWORDS, ...BEARER_TOKENS];
