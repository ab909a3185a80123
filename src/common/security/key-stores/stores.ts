/** Key stores and trust stores by Kafka's `ssl.*` configs, with the rules of its DefaultSslEngineFactory. */

import { createHash, type KeyObject, X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { KafkaError } from '../../base/kafka-error.ts';
import { tagErrorsWithSettings } from '../../base/setting-origins.ts';
import { workingDirectory } from '../../base/system/processes/working-directory.ts';
import { decodeText, readUserFile, TextError } from '../../base/text/decode.ts';
import { hintedKafkaError, hintedMessageOf, hintText } from '../../base/text/hint.ts';
import { SEQUENCE, storeError } from './der-reader.ts';
import { readJks } from './jks.ts';
import { readPemKeyStore, readPemTrustStore } from './pem.ts';
import { readPkcs12 } from './pkcs12.ts';
import { privateKeyOf, type StoreContent, wrongPassword } from './store-content.ts';

/** A private key with its certificate chain. */
export interface TlsIdentity {
  readonly key: KeyObject;
  readonly certificate: X509Certificate;
  /** `certificate`, and then those of its issuers. */
  readonly chain: readonly X509Certificate[];
}

export interface TlsStores {
  readonly identity: TlsIdentity | undefined;
  /** Undefined without a trust store, in which case the public CAs are trusted. */
  readonly trusted: readonly X509Certificate[] | undefined;
}

/** Returns the value of a config; an empty string when it has none. */
type Configs = (name: string) => string;
type StoreKind = 'ssl.keystore' | 'ssl.truststore';

const KEY_STORE = ['location', 'key', 'certificate.chain', 'type', 'password'].map((part) => `ssl.keystore.${part}`);
const TRUST_STORE = ['location', 'certificates', 'type', 'password'].map((part) => `ssl.truststore.${part}`);

const MAX_FILE_BYTES = 4 * 1024 * 1024;
const MAX_CACHE_ENTRIES = 16;
const PEM_START = '-----BEGIN';
/** The same in UTF-16 of either byte order. */
const UTF16_PEM_START = [...PEM_START].join('\0');
const JKS_MAGIC = 'feedfeed';
const JCEKS_MAGIC = 'cececece';

/** Throws KafkaError INVALID_CONFIG. */
export function readStores(configs: Configs): TlsStores {
  return {
    identity: tagErrorsWithSettings([...KEY_STORE, 'ssl.key.password'], () => readKeyStore(configs)),
    trusted: tagErrorsWithSettings(TRUST_STORE, () => readTrustStore(configs)),
  };
}

/** Reads and caches stores: checking a password is slow by design, and blocks the event loop. */
export class StoreReader {
  readonly #cache = new Map<string, TlsStores>();

  /** Does the same as {@link readStores}. `source` must differ whenever the configs of the stores differ. */
  read(configs: Configs, source: string): TlsStores {
    const hash = createHash('sha256').update(source);
    for (const location of [configs('ssl.keystore.location'), configs('ssl.truststore.location')]) {
      try {
        if (location !== '') hash.update(readFile(location));
      } catch {
        return readStores(configs);
      }
    }
    const key = hash.digest('hex');
    const stores = this.#cache.get(key) ?? readStores(configs);
    if (this.#cache.size >= MAX_CACHE_ENTRIES) this.#cache.clear();
    this.#cache.set(key, stores);
    return stores;
  }
}

function readKeyStore(configs: Configs): TlsIdentity | undefined {
  const [key, chain] = [configs('ssl.keystore.key'), configs('ssl.keystore.certificate.chain')];
  if (key === '' && chain !== '')
    throw storeError('ssl.keystore.certificate.chain is set, but ssl.keystore.key is not');
  if (key !== '' && chain === '')
    throw storeError('ssl.keystore.key is set, but ssl.keystore.certificate.chain is not');
  const location = checkedLocation('ssl.keystore', 'ssl.keystore.key', configs);
  if (key !== '')
    return withStoreName('the key store in ssl.keystore.key', () => identityOf(readPemKeyStore(key, chain), configs));
  if (location === '') return undefined;
  return withStoreName(`the key store ${location}`, () => {
    const content = readStoreFile('ssl.keystore', configs, (text) => readPemKeyStore(text, text));
    return identityOf(content, configs);
  });
}

function readTrustStore(configs: Configs): X509Certificate[] | undefined {
  const inline = configs('ssl.truststore.certificates');
  const location = checkedLocation('ssl.truststore', 'ssl.truststore.certificates', configs);
  if (inline === '' && location === '') return undefined;
  return withStoreName(`the trust store ${inline === '' ? location : 'in ssl.truststore.certificates'}`, () => {
    const { keys, trusted } =
      inline === '' ? readStoreFile('ssl.truststore', configs, readPemTrustStore) : readPemTrustStore(inline);
    // Java also trusts the certificates of the keys in the store, but not their issuers.
    const certificates = [...trusted, ...keys.flatMap(({ chain }) => chain.slice(0, 1))];
    if (certificates.length === 0) throw storeError('has no certificate');
    return certificates;
  });
}

/** Returns the location of a store, after checking that its configs do not contradict each other. */
function checkedLocation(kind: StoreKind, inlineConfig: string, configs: Configs): string {
  const [type, location] = [configs(`${kind}.type`), configs(`${kind}.location`)];
  const isInline = configs(inlineConfig) !== '';
  if (isInline && type !== 'PEM') throw storeError(`${inlineConfig} needs ${kind}.type=PEM, received "${type}"`);
  if (isInline && location !== '') throw storeError(`${inlineConfig} and ${kind}.location are both set; keep one`);
  if (configs(`${kind}.password`) === '') return location;
  if (!isInline && location === '') throw storeError(`${kind}.password is set, but ${kind}.location is not`);
  if (type !== 'PEM') return location;
  const hint = kind === 'ssl.keystore' ? '; the password of an encrypted key is ssl.key.password' : '';
  throw storeError(`${kind}.password cannot be used with ${kind}.type=PEM${hint}`);
}

/** Puts the name of the store in front of the errors of `read`. */
function withStoreName<T>(store: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    // OpenSSL detects some corruption only when a certificate field is accessed.
    const reason = error instanceof KafkaError ? hintedMessageOf(error) : 'is damaged';
    throw hintedKafkaError(
      'INVALID_CONFIG',
      hintText`${store} ${reason}`,
      error instanceof KafkaError ? {} : { cause: error },
    );
  }
}

function readStoreFile(kind: StoreKind, configs: Configs, readPem: (text: string) => StoreContent): StoreContent {
  const type = configs(`${kind}.type`);
  if (type !== 'PEM' && !/^(?:JKS|PKCS12)$/i.test(type)) {
    throw storeError(`cannot be read: ${kind}.type can be JKS, PKCS12 or PEM, received "${type}"`);
  }
  const file = readFile(configs(`${kind}.location`));
  const format = formatOf(file);
  if (format === undefined) throw storeError(file.length === 0 ? 'is empty' : 'is not a JKS, PKCS12 or PEM file');
  // Java reads JKS and PKCS12 under either name.
  if ((format === 'PEM') !== (type === 'PEM')) {
    throw storeError(`is a ${format} file, but ${kind}.type is ${type}; set ${kind}.type=${format}`);
  }
  if (format === 'PEM') return readPem(pemText(file) ?? '');
  const password = { config: `${kind}.password`, value: configs(`${kind}.password`) };
  if (kind === 'ssl.keystore' && password.value === '') throw wrongPassword(password);
  return format === 'JKS' ? readJks(file, password) : readPkcs12(file, password);
}

function formatOf(file: Buffer): 'JKS' | 'PKCS12' | 'PEM' | undefined {
  const magic = file.toString('hex', 0, 4);
  if (magic === JKS_MAGIC) return 'JKS';
  if (magic === JCEKS_MAGIC) {
    const command = 'keytool -importkeystore -srcstoretype JCEKS -srckeystore OLD -destkeystore NEW.p12';
    throw storeError(hintText`is a JCEKS file; convert it with: [[${command}]]`);
  }
  if (pemText(file) !== undefined) return 'PEM';
  if (file[0] !== SEQUENCE || (file[1] ?? 0) < 0x80) return undefined;
  const toPem = 'which Kafka does not read; convert it to PEM with: openssl';
  if (succeeds(() => new X509Certificate(file)))
    throw storeError(`is a certificate in DER, ${toPem} x509 -inform der -in OLD -out NEW.pem`);
  if (privateKeyOf(file) !== undefined)
    throw storeError(`is a key in DER, ${toPem} pkey -inform der -in OLD -out NEW.pem`);
  return 'PKCS12';
}

function succeeds(action: () => unknown): boolean {
  try {
    action();
    return true;
  } catch {
    return false;
  }
}

/** The text of a PEM file; undefined for other files. */
function pemText(file: Buffer): string | undefined {
  // Any bytes may stand between the blocks.
  if (!file.includes(UTF16_PEM_START)) return file.includes(PEM_START) ? file.toString('latin1') : undefined;
  try {
    return decodeText(file);
  } catch (error) {
    throw error instanceof TextError ? storeError(error.reason) : error;
  }
}

/** A warning for each store that ottla can read and Apache Kafka cannot. */
export function storeWarnings(configs: Configs): string[] {
  return (['ssl.keystore', 'ssl.truststore'] as const)
    .map((kind) => (configs(`${kind}.type`) === 'PEM' ? configs(`${kind}.location`) : ''))
    .filter((path) => path !== '' && existsSync(path) && readFile(path).includes(UTF16_PEM_START))
    .map((path) => `${path} is in UTF-16, which Apache Kafka cannot read; save it as UTF-8`);
}

function readFile(location: string): Buffer {
  try {
    return readUserFile(location, { cwd: workingDirectory(), maxBytes: MAX_FILE_BYTES, rejectsPipes: true });
  } catch (error) {
    throw error instanceof TextError ? storeError(error.reason) : error;
  }
}

function identityOf({ keys: [entry] }: StoreContent, configs: Configs): TlsIdentity {
  if (entry === undefined) throw storeError('has no private key');
  const { chain } = entry;
  const [certificate] = chain;
  if (certificate === undefined) throw storeError('has no certificate for its key');
  const keyPassword = configs('ssl.key.password');
  const key = entry.decrypt(keyPassword || configs('ssl.keystore.password'));
  if (key === undefined) {
    throw storeError(`has a key that ${wrongPassword({ config: 'ssl.key.password', value: keyPassword }).message}`);
  }
  if (key.asymmetricKeyType === 'dsa') {
    throw storeError('has a DSA key, which TLS 1.3 cannot use; make the key with keytool -keyalg RSA or EC');
  }
  if (!certificate.checkPrivateKey(key)) throw storeError('has a key that does not belong to its first certificate');
  return { key, certificate, chain };
}
