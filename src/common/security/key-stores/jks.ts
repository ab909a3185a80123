import { createHash, timingSafeEqual, type X509Certificate } from 'node:crypto';
import { corruptStoreError, Der } from './der-reader.ts';
import { utf16 } from './password-ciphers.ts';
import {
  certificateOf,
  type KeyEntry,
  privateKeyOf,
  type StoreContent,
  type StorePassword,
  wrongPassword,
} from './store-content.ts';

const KEY_ENTRY = 1;
const CERTIFICATE_ENTRY = 2;
const SHA1_BYTES = 20;
/** Java hashes this phrase between the password and the content. */
const CHECKSUM_PHRASE = Buffer.from('Mighty Aphrodite');

function sha1(...parts: Buffer[]): Buffer {
  return createHash('sha1').update(Buffer.concat(parts)).digest();
}

/** Reads Java's own format. Java skips the checksum when there is no password, and trust stores are often used so. */
export function readJks(file: Buffer, password: StorePassword): StoreContent {
  let at = 0;
  const bytes = (count: number): Buffer => {
    if (count > file.length - at) throw corruptStoreError();
    at += count;
    return file.subarray(at - count, at);
  };
  const int32 = (): number => bytes(4).readUInt32BE();
  const skipText = (): Buffer => bytes(bytes(2).readUInt16BE());
  const [, version, entryCount] = [int32(), int32(), int32()];
  if (version !== 1 && version !== 2) throw corruptStoreError();
  const certificate = (): X509Certificate => {
    if (version === 2) skipText();
    return certificateOf(bytes(int32()));
  };
  const keys: KeyEntry[] = [];
  const trusted: X509Certificate[] = [];
  for (let i = 0; i < entryCount; i++) {
    const kind = int32();
    // The alias and the time of creation.
    skipText();
    bytes(8);
    if (kind === CERTIFICATE_ENTRY) trusted.push(certificate());
    else if (kind === KEY_ENTRY) {
      const encrypted = bytes(int32());
      const chain: X509Certificate[] = [];
      for (let count = int32(); count > 0; count--) chain.push(certificate());
      keys.push({ chain, decrypt: (keyPassword) => privateKeyOf(decryptKey(encrypted, keyPassword)) });
    } else throw corruptStoreError();
  }
  const expected = sha1(utf16(password.value), CHECKSUM_PHRASE, file.subarray(0, at));
  const isValid = timingSafeEqual(bytes(SHA1_BYTES), expected);
  if (!isValid && password.value !== '') throw wrongPassword(password);
  return { keys, trusted };
}

// The value is a salt, the key combined with a stream of hashes, and a hash of the key (sun.security.provider.KeyProtector).
function decryptKey(encryptedKeyInfo: Buffer, password: string): Buffer | undefined {
  const value = new Der(encryptedKeyInfo).child(1).octets();
  if (value.length <= 2 * SHA1_BYTES) throw corruptStoreError();
  const secret = utf16(password);
  const key = Buffer.from(value.subarray(SHA1_BYTES, -SHA1_BYTES));
  let stream = value.subarray(0, SHA1_BYTES);
  for (let i = 0; i < key.length; i++) {
    if (i % SHA1_BYTES === 0) stream = sha1(secret, stream);
    key[i] = key.readUInt8(i) ^ stream.readUInt8(i % SHA1_BYTES);
  }
  return timingSafeEqual(sha1(secret, key), value.subarray(-SHA1_BYTES)) ? key : undefined;
}
