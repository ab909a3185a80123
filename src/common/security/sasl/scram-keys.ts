/** SCRAM key derivation (RFC 5802), for both client and server. */
import { createHash, createHmac, pbkdf2, pbkdf2Sync } from 'node:crypto';
import { promisify } from 'node:util';

/** The hash function of each SCRAM mechanism, and the mechanism's number in the metadata log. */
export const SCRAM_HASHES = {
  'SCRAM-SHA-256': { algorithm: 'sha256', sizeBytes: 32, id: 1 },
  'SCRAM-SHA-512': { algorithm: 'sha512', sizeBytes: 64, id: 2 },
} as const;
export type ScramName = keyof typeof SCRAM_HASHES;
export type ScramHash = (typeof SCRAM_HASHES)[ScramName];

export const MIN_ITERATIONS = 4096;

/** The keys of a password. A broker stores only `storedKey` and `serverKey`. */
export interface ScramKeys {
  readonly clientKey: Buffer;
  readonly storedKey: Buffer;
  readonly serverKey: Buffer;
}

/** Derives the keys of a password. This takes milliseconds, so it runs on one of libuv's threads. */
export async function scramKeys(
  hash: ScramHash,
  password: string,
  salt: Uint8Array,
  iterations: number,
): Promise<ScramKeys> {
  const salted = await promisify(pbkdf2)(password, salt, iterations, hash.sizeBytes, hash.algorithm);
  const clientKey = scramHmac(hash, salted, 'Client Key');
  return { clientKey, storedKey: storedKeyOf(hash, clientKey), serverKey: scramHmac(hash, salted, 'Server Key') };
}

/** True when a stored credential was made from a password. This blocks for milliseconds, so no client may choose the password. */
export function isCredentialOf(
  hash: ScramHash,
  password: string,
  { salt, iterations, storedKey }: { salt: Uint8Array; iterations: number; storedKey: Uint8Array },
): boolean {
  const salted = pbkdf2Sync(password, salt, iterations, hash.sizeBytes, hash.algorithm);
  return storedKeyOf(hash, scramHmac(hash, salted, 'Client Key')).equals(storedKey);
}

export function scramHmac({ algorithm }: ScramHash, key: Uint8Array, text: string): Buffer {
  return createHmac(algorithm, key).update(text).digest();
}

export function storedKeyOf({ algorithm }: ScramHash, clientKey: Uint8Array): Buffer {
  return createHash(algorithm).update(clientKey).digest();
}

/** XORs with the ClientSignature. This turns the ClientKey into the ClientProof, and back. */
export function xorClientSignature(
  hash: ScramHash,
  bytes: Uint8Array,
  storedKey: Uint8Array,
  authMessage: string,
): Buffer {
  const clientSignature = scramHmac(hash, storedKey, authMessage);
  return Buffer.from(bytes.map((byte, i) => byte ^ (clientSignature[i] ?? 0)));
}
