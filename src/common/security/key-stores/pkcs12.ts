import type { X509Certificate } from 'node:crypto';
import { Der, SEQUENCE, storeError } from './der-reader.ts';
import { PasswordCiphers } from './password-ciphers.ts';
import {
  certificateOf,
  type KeyEntry,
  privateKeyOf,
  type StoreContent,
  type StorePassword,
  wrongPassword,
} from './store-content.ts';

const DATA = '1.2.840.113549.1.7.1';
const ENCRYPTED_DATA = '1.2.840.113549.1.7.6';
const KEY_BAG = '1.2.840.113549.1.12.10.1.1';
const ENCRYPTED_KEY_BAG = '1.2.840.113549.1.12.10.1.2';
const CERTIFICATE_BAG = '1.2.840.113549.1.12.10.1.3';
const LOCAL_KEY_ID = '1.2.840.113549.1.9.21';
/** keytool marks the certificates that it imports with this attribute. Java trusts no others. */
const TRUSTED_KEY_USAGE = '2.16.840.1.113894.746875.1.1';
const MAX_CHAIN_LENGTH = 10;

interface Bag {
  readonly type: string;
  readonly value: Der;
  /** The same for a key and its certificate. */
  readonly keyId: string | undefined;
  readonly isTrusted: boolean;
}

/** Reads a file of RFC 7292. Node.js can use one only as a whole, and neither as a trust store nor with old ciphers. */
export function readPkcs12(file: Buffer, password: StorePassword): StoreContent {
  const pfx = new Der(file);
  const ciphers = new PasswordCiphers();
  const content = pfx.child(1).child(1).child(0).octets();
  const macData = pfx.children[2];
  // Java skips the check when there is no password.
  if (macData !== undefined && password.value !== '' && !ciphers.hasValidMac(macData, content, password.value)) {
    throw wrongPassword(password);
  }
  const bags = new Der(content).children.flatMap((part) => safeContents(part, ciphers, password).children.map(bagOf));
  const certificates = bags
    .filter(({ type }) => type === CERTIFICATE_BAG)
    .map((bag) => ({ ...bag, certificate: certificateOf(bag.value.child(1).child(0).octets()) }));
  const all = certificates.map(({ certificate }) => certificate);
  const keys = bags
    .filter(({ type }) => type === KEY_BAG || type === ENCRYPTED_KEY_BAG)
    .map(({ type, value, keyId }): KeyEntry => {
      const leaf = certificates.find((bag) => bag.keyId === keyId) ?? certificates[0];
      const decrypt = (keyPassword: string) =>
        type === KEY_BAG ? value.bytes : ciphers.decrypt(value.child(0), value.child(1).octets(), keyPassword);
      return { chain: chainOf(leaf?.certificate, all), decrypt: (keyPassword) => privateKeyOf(decrypt(keyPassword)) };
    });
  const trusted = certificates.filter(({ isTrusted }) => isTrusted).map(({ certificate }) => certificate);
  if (keys.length === 0 && trusted.length === 0 && all.length > 0) {
    const hint = 'import them with keytool -importcert, or use them as PEM';
    throw storeError(`has only certificates that are not marked as trusted, and Kafka ignores those; ${hint}`);
  }
  return { keys, trusted };
}

function safeContents(part: Der, ciphers: PasswordCiphers, password: StorePassword): Der {
  const type = part.child(0).objectId();
  const value = part.child(1).child(0);
  if (type === DATA) return new Der(value.octets());
  if (type !== ENCRYPTED_DATA) throw storeError(`has a part of the type ${type}, which ottla cannot read`);
  const info = value.child(1);
  const plain = ciphers.decrypt(info.child(1), info.child(2).octets(), password.value);
  if (plain?.[0] !== SEQUENCE) throw wrongPassword(password);
  return new Der(plain);
}

function bagOf(bag: Der): Bag {
  const attribute = (id: string) => bag.children[2]?.children.find((other) => other.child(0).objectId() === id);
  return {
    type: bag.child(0).objectId(),
    value: bag.child(1).child(0),
    keyId: attribute(LOCAL_KEY_ID)?.child(1).child(0).octets().toString('hex'),
    isTrusted: attribute(TRUSTED_KEY_USAGE) !== undefined,
  };
}

// The file keeps its certificates in no order.
function chainOf(leaf: X509Certificate | undefined, all: readonly X509Certificate[]): X509Certificate[] {
  const chain: X509Certificate[] = [];
  for (let next = leaf; next !== undefined && chain.length < MAX_CHAIN_LENGTH;) {
    const last = next;
    chain.push(last);
    next = last.subject === last.issuer ? undefined : all.find((other) => last.checkIssued(other));
  }
  return chain;
}
