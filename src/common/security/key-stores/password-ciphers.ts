import crypto, { createDecipheriv, createHash, createHmac, pbkdf2Sync, timingSafeEqual } from 'node:crypto';
import { corruptStoreError, type Der, SEQUENCE, storeError } from './der-reader.ts';
import { decryptRc2 } from './rc2.ts';

/**
 * The total hash iterations allowed for one store. A store can arrive in a request, and the broker is single-threaded.
 */
const MAX_ITERATIONS = 1_500_000;
const MAX_SALT_BYTES = 1024;

const PBES2 = '1.2.840.113549.1.5.13';
const PBMAC1 = '1.2.840.113549.1.5.14';
const PBKDF2 = '1.2.840.113549.1.5.12';

/** The hash functions by the ids of digests and of HMACs. */
const HASHES: ReadonlyMap<string, string> = new Map([
  ['1.3.14.3.2.26', 'sha1'],
  ['2.16.840.1.101.3.4.2.4', 'sha224'],
  ['2.16.840.1.101.3.4.2.1', 'sha256'],
  ['2.16.840.1.101.3.4.2.2', 'sha384'],
  ['2.16.840.1.101.3.4.2.3', 'sha512'],
  ['1.2.840.113549.2.7', 'sha1'],
  ['1.2.840.113549.2.8', 'sha224'],
  ['1.2.840.113549.2.9', 'sha256'],
  ['1.2.840.113549.2.10', 'sha384'],
  ['1.2.840.113549.2.11', 'sha512'],
]);

type Cipher = readonly [name: string, keyBytes: number];

const PBES2_CIPHERS: ReadonlyMap<string, Cipher> = new Map([
  ['2.16.840.1.101.3.4.1.2', ['aes-128-cbc', 16]],
  ['2.16.840.1.101.3.4.1.22', ['aes-192-cbc', 24]],
  ['2.16.840.1.101.3.4.1.42', ['aes-256-cbc', 32]],
  ['1.2.840.113549.3.7', ['des-ede3-cbc', 24]],
]);

/** The schemes of RFC 7292, appendix C. */
const LEGACY_CIPHERS: ReadonlyMap<string, Cipher> = new Map([
  ['1.2.840.113549.1.12.1.3', ['des-ede3-cbc', 24]],
  ['1.2.840.113549.1.12.1.4', ['des-ede-cbc', 16]],
  ['1.2.840.113549.1.12.1.5', ['rc2', 16]],
  ['1.2.840.113549.1.12.1.6', ['rc2', 5]],
]);

const FOR_KEY = 1;
const FOR_IV = 2;
const FOR_MAC = 3;

function lookUp<T>(table: ReadonlyMap<string, T>, id: Der): T {
  const found = table.get(id.objectId());
  if (found === undefined) throw unknownAlgorithm(id);
  return found;
}

function unknownAlgorithm(id: Der): Error {
  const hint = 'write it again with the default options of keytool or openssl';
  return storeError(`is protected with the algorithm ${id.objectId()}, which ottla cannot read; ${hint}`);
}

/** A password as Java's `char[]`. */
export function utf16(password: string): Buffer {
  return Buffer.from(password, 'utf16le').swap16();
}

/** Decrypts and checks the parts of one store. */
export class PasswordCiphers {
  #iterations = 0;

  /** Decrypts by an AlgorithmIdentifier. A wrong password gives undefined or, rarely, garbage. */
  decrypt(algorithm: Der, encrypted: Buffer, password: string): Buffer | undefined {
    const parameters = algorithm.child(1);
    if (algorithm.child(0).objectId() === PBES2) return this.#decryptPbes2(parameters, encrypted, password);
    const [cipher, keyBytes] = lookUp(LEGACY_CIPHERS, algorithm.child(0));
    const derive = (purpose: number, sizeBytes: number): Buffer =>
      this.#derive('sha1', password, parameters.child(0).octets(), parameters.child(1).integer(), purpose, sizeBytes);
    return decipher(cipher, derive(FOR_KEY, keyBytes), derive(FOR_IV, 8), encrypted);
  }

  #decryptPbes2(parameters: Der, encrypted: Buffer, password: string): Buffer | undefined {
    const scheme = parameters.child(1);
    const [cipher, keyBytes] = lookUp(PBES2_CIPHERS, scheme.child(0));
    return decipher(cipher, this.#pbkdf2(parameters.child(0), password, keyBytes), scheme.child(1).octets(), encrypted);
  }

  #pbkdf2(derivation: Der, password: string, keyBytes: number): Buffer {
    if (derivation.child(0).objectId() !== PBKDF2) throw unknownAlgorithm(derivation.child(0));
    const options = derivation.child(1);
    const hmac = options.children.slice(2).find(({ tag }) => tag === SEQUENCE);
    const hash = hmac === undefined ? 'sha1' : lookUp(HASHES, hmac.child(0));
    return pbkdf2Sync(
      password,
      options.child(0).octets(),
      this.#countIterations(options.child(1).integer()),
      keyBytes,
      hash,
    );
  }

  // RFC 9579. A very short key would make the check worthless, and a long one would multiply the rounds.
  #hasValidPbmac1(parameters: Der, expected: Buffer, content: Buffer, password: string): boolean {
    const hash = lookUp(HASHES, parameters.child(1).child(0));
    const keyBytes = parameters.child(0).child(1).child(2).integer();
    if (keyBytes < 20 || keyBytes > 64 || expected.length !== createHash(hash).digest().length)
      throw corruptStoreError();
    const key = this.#pbkdf2(parameters.child(0), password, keyBytes);
    return timingSafeEqual(createHmac(hash, key).update(content).digest(), expected);
  }

  /** Checks the MacData of a PKCS12 file. */
  hasValidMac(macData: Der, content: Buffer, password: string): boolean {
    const algorithm = macData.child(0).child(0);
    const expected = macData.child(0).child(1).octets();
    if (algorithm.child(0).objectId() === PBMAC1)
      return this.#hasValidPbmac1(algorithm.child(1), expected, content, password);
    const hash = lookUp(HASHES, algorithm.child(0));
    if (expected.length !== createHash(hash).digest().length) throw corruptStoreError();
    const iterations = macData.children[2]?.integer() ?? 1;
    const key = this.#derive(hash, password, macData.child(1).octets(), iterations, FOR_MAC, expected.length);
    return timingSafeEqual(createHmac(hash, key).update(content).digest(), expected);
  }

  #countIterations(iterations: number): number {
    if (iterations === 0) throw corruptStoreError();
    this.#iterations += iterations;
    if (this.#iterations <= MAX_ITERATIONS) return iterations;
    throw storeError(`asks for more than ${MAX_ITERATIONS} hash iterations to check its password`);
  }

  // RFC 7292, appendix B.2.
  #derive(hash: string, password: string, salt: Buffer, iterations: number, purpose: number, sizeBytes: number) {
    if (salt.length > MAX_SALT_BYTES) throw corruptStoreError();
    const blockBytes = hash === 'sha384' || hash === 'sha512' ? 128 : 64;
    const repeated = (bytes: Buffer): Buffer =>
      bytes.length === 0 ? bytes : Buffer.alloc(Math.ceil(bytes.length / blockBytes) * blockBytes, bytes);
    const input = Buffer.concat([repeated(salt), repeated(utf16(`${password}\0`))]);
    let derived = Buffer.alloc(0);
    while (derived.length < sizeBytes) {
      const digest = hashRepeatedly(
        hash,
        Buffer.concat([Buffer.alloc(blockBytes, purpose), input]),
        this.#countIterations(iterations),
      );
      derived = Buffer.concat([derived, digest]);
      for (let start = 0; start < input.length; start += blockBytes) {
        for (let i = blockBytes - 1, carry = 1; i >= 0; i--, carry >>= 8) {
          carry += input.readUInt8(start + i) + digest.readUInt8(i % digest.length);
          input[start + i] = carry;
        }
      }
    }
    return derived.subarray(0, sizeBytes);
  }
}

// Java 8 uses 350,000 iterations. crypto.hash (since Node.js 20.12) with string output takes a sixth of the time.
function hashRepeatedly(hash: string, input: Buffer, count: number): Buffer {
  const digest = createHash(hash).update(input).digest();
  const hashOnce = crypto.hash ?? (() => createHash(hash).update(digest).digest('binary'));
  for (let i = 1; i < count; i++) digest.write(hashOnce(hash, digest, 'binary'), 'binary');
  return digest;
}

function decipher(cipher: string, key: Buffer, iv: Buffer, encrypted: Buffer): Buffer | undefined {
  if (cipher === 'rc2') return decryptRc2(key, iv, encrypted);
  try {
    const stream = createDecipheriv(cipher, key, iv);
    return Buffer.concat([stream.update(encrypted), stream.final()]);
  } catch {
    return undefined;
  }
}
