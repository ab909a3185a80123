import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';
import { metadataRequest, metadataResponse } from '../../../src/common/protocol/messages/03-metadata.ts';
import {
  saslHandshakeRequest,
  saslHandshakeResponse,
} from '../../../src/common/protocol/messages/17-sasl-handshake.ts';
import {
  saslAuthenticateRequest,
  saslAuthenticateResponse,
} from '../../../src/common/protocol/messages/36-sasl-authenticate.ts';
import { connectTo, type KafkaConnection } from '../../support/raw-client.ts';

export type LoginOutcome = 'unreachable' | 'is rejected' | 'gets in' | 'sees the secret topic';

/** Logs in once, as `name:password`, and asks for the topics. */
export async function tryLogin(port: number, user: string, mechanism: string): Promise<LoginOutcome> {
  const connection = await connectTo(`127.0.0.1:${port}`).catch(() => undefined);
  if (connection === undefined) return 'unreachable';
  try {
    if (!(await logIn(connection, user, mechanism))) return 'is rejected';
    // A controller closes the connection at this request.
    const answer = await connection.send(metadataRequest, metadataResponse, 9, { topics: null }).catch(() => undefined);
    return answer?.topics.some(({ name }) => name === 'secret') === true ? 'sees the secret topic' : 'gets in';
  } catch {
    return 'unreachable';
  } finally {
    connection.close();
  }
}

async function logIn(connection: KafkaConnection, user: string, mechanism: string): Promise<boolean> {
  const [name = '', password = ''] = user.split(':');
  const exchange = async (text: string): Promise<string | undefined> => {
    const answer = await connection.send(saslAuthenticateRequest, saslAuthenticateResponse, 1, {
      authBytes: Buffer.from(text),
    });
    return answer.errorCode === 0 ? answer.authBytes.toString() : undefined;
  };
  await connection.send(saslHandshakeRequest, saslHandshakeResponse, 1, { mechanism });
  if (mechanism === 'PLAIN') return (await exchange(`\0${name}\0${password}`)) !== undefined;
  const first = `n=${name},r=nonce`;
  const challenge = await exchange(`n,,${first}`);
  if (challenge === undefined) return false;
  const [, nonce, salt = '', iterations] = /^r=(.*),s=(.*),i=(\d+)$/.exec(challenge) ?? [];
  const [hash, length] = mechanism.endsWith('256') ? ['sha256', 32] : ['sha512', 64];
  const salted = pbkdf2Sync(password, Buffer.from(salt, 'base64'), Number(iterations), length, hash);
  const key = createHmac(hash, salted).update('Client Key').digest();
  const last = `c=biws,r=${nonce}`;
  const signature = createHmac(hash, createHash(hash).update(key).digest())
    .update(`${first},${challenge},${last}`)
    .digest();
  const proof = Buffer.from(key.map((byte, i) => byte ^ (signature[i] ?? 0)));
  return (await exchange(`${last},p=${proof.toString('base64')}`)) !== undefined;
}
