import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { storeError } from './der-reader.ts';

/** The content of a store of any type. */
export interface StoreContent {
  readonly keys: readonly KeyEntry[];
  /** The certificates that the store marks as trusted. */
  readonly trusted: readonly X509Certificate[];
}

export interface KeyEntry {
  /** The certificate of the key, and then those of its issuers. */
  readonly chain: readonly X509Certificate[];
  /** Decrypts the key. Undefined when the password is wrong. */
  decrypt(password: string): KeyObject | undefined;
}

/** The password of a store, with the name of its config for error messages. */
export interface StorePassword {
  readonly config: string;
  readonly value: string;
}

export function wrongPassword({ config, value }: StorePassword): Error {
  return storeError(value === '' ? `needs a password, and ${config} is not set` : `does not open with ${config}`);
}

export function certificateOf(der: Buffer): X509Certificate {
  try {
    return new X509Certificate(der);
  } catch {
    throw storeError('has a certificate that is damaged');
  }
}

/** Reads a key in PKCS #8. Undefined for other bytes, such as those that a wrong password gives. */
export function privateKeyOf(der: Buffer | undefined): KeyObject | undefined {
  try {
    return der && createPrivateKey({ key: der, format: 'der', type: 'pkcs8' });
  } catch {
    return undefined;
  }
}
