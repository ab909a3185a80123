/**
 * SASL authentication over a raw connection. SCRAM is implemented independently here, so that it cannot share ottla's
 * bugs.
 */
import { createHash, createHmac, type KeyObject, pbkdf2Sync, sign } from 'node:crypto';
import { saslHandshakeRequest, saslHandshakeResponse } from '../../src/common/protocol/messages/17-sasl-handshake.ts';
import {
  saslAuthenticateRequest,
  saslAuthenticateResponse,
} from '../../src/common/protocol/messages/36-sasl-authenticate.ts';
import {
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
} from '../../src/common/protocol/messages/51-alter-user-scram-credentials.ts';
import { connectTo, type KafkaConnection } from './raw-client.ts';
import { until } from './wait.ts';

export type ScramName = 'SCRAM-SHA-256' | 'SCRAM-SHA-512';

const hashOf = (mechanism: ScramName) => (mechanism === 'SCRAM-SHA-256' ? 'sha256' : 'sha512');
const saltedPasswords = new Map<string, Buffer>();

function salted(mechanism: ScramName, password: string, salt: string, iterations: number): Buffer {
  const key = [mechanism, password, salt, iterations].join();
  const sizeBytes = mechanism === 'SCRAM-SHA-256' ? 32 : 64;
  const bytes =
    saltedPasswords.get(key) ??
    pbkdf2Sync(password, Buffer.from(salt, 'base64'), iterations, sizeBytes, hashOf(mechanism));
  saltedPasswords.set(key, bytes);
  return bytes;
}

export function saslHandshake(connection: KafkaConnection, mechanism: string, version = 1) {
  return connection.send(saslHandshakeRequest, saslHandshakeResponse, version, { mechanism });
}

export function sendToken(connection: KafkaConnection, token: string | Buffer) {
  return connection.send(saslAuthenticateRequest, saslAuthenticateResponse, 2, { authBytes: Buffer.from(token) });
}

/** The client-final SCRAM message, and the server-final message expected in response. */
export function scramFinal(
  mechanism: ScramName,
  password: string,
  clientFirst: string,
  challenge: string,
  changeNonce = (nonce: string) => nonce,
) {
  const [, nonce = '', salt = '', iterations] = /^r=(.*),s=(.*),i=(\d+)$/.exec(challenge) ?? [];
  const hash = hashOf(mechanism);
  const hmac = (key: Buffer, text: string): Buffer => createHmac(hash, key).update(text).digest();
  const key = salted(mechanism, password, salt, Number(iterations));
  const withoutProof = `c=biws,r=${changeNonce(nonce)}`;
  const authMessage = `${clientFirst.slice(clientFirst.indexOf(',n=') + 1)},${challenge},${withoutProof}`;
  const clientKey = hmac(key, 'Client Key');
  const clientSignature = hmac(createHash(hash).update(clientKey).digest(), authMessage);
  const proof = Buffer.from(clientKey.map((byte, i) => byte ^ (clientSignature[i] ?? 0))).toString('base64');
  return {
    final: `${withoutProof},p=${proof}`,
    verifier: `v=${hmac(hmac(key, 'Server Key'), authMessage).toString('base64')}`,
  };
}

/** Authenticates with SCRAM, and returns the last response. Throws when the server signature is wrong. */
export async function scramAuthenticate(
  connection: KafkaConnection,
  mechanism: ScramName,
  user: string,
  password: string,
  { extensions = '', noncePrefix = '' } = {},
) {
  await saslHandshake(connection, mechanism);
  const clientFirst = `n,,n=${user},r=nonce${extensions}`;
  const challenge = await sendToken(connection, clientFirst);
  if (challenge.errorCode !== 0) return challenge;
  const { final, verifier } = scramFinal(
    mechanism,
    password,
    clientFirst,
    challenge.authBytes.toString(),
    (nonce) => noncePrefix + nonce,
  );
  const response = await sendToken(connection, final);
  if (response.errorCode === 0 && response.authBytes.toString() !== verifier)
    throw new Error('a wrong server signature');
  return response;
}

/** Adds a SCRAM user through a plaintext listener, and waits until the user can authenticate on the SASL listener. */
export async function addScramUser(
  plaintextAddress: string,
  saslAddress: string,
  mechanism: ScramName,
  name: string,
  password: string,
) {
  const salt = Buffer.from('a salt for tests');
  const saltedPassword = salted(mechanism, password, salt.toString('base64'), 4096);
  const upsertions = [
    { name, mechanism: mechanism === 'SCRAM-SHA-256' ? 1 : 2, iterations: 4096, salt, saltedPassword },
  ];
  const admin = await connectTo(plaintextAddress);
  await admin.send(alterUserScramCredentialsRequest, alterUserScramCredentialsResponse, 0, { upsertions });
  admin.close();
  const saslName = name.replaceAll('=', '=3D').replaceAll(',', '=2C');
  await until(`${name} can log in`, async () => {
    const connection = await connectTo(saslAddress);
    const { errorCode } = await scramAuthenticate(connection, mechanism, saslName, password).finally(() =>
      connection.close(),
    );
    return errorCode === 0;
  });
}

/** The client's initial OAUTHBEARER message. */
export function bearer(token: string, extensions = '', authorizationId = ''): string {
  return `n,${authorizationId},\x01auth=Bearer ${token}\x01${extensions}\x01`;
}

/** A JWT: without a signature, or signed by a private key, or by a function. */
export function jwt(header: object, claims: object, signer?: KeyObject | ((text: Buffer) => Buffer)): string {
  const text = [header, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  if (signer === undefined) return `${text}.`;
  const bytes = Buffer.from(text);
  const signature =
    typeof signer === 'function' ? signer(bytes) : sign('sha256', bytes, { key: signer, dsaEncoding: 'ieee-p1363' });
  return `${text}.${signature.toString('base64url')}`;
}
