/**
 * Goal: the stores that keytool and openssl make are read, and every wrong or damaged one gets one clear sentence. All fixtures
 * hold the same key, which protects nothing. keytool 17 made them, the "java8" ones with -Dkeystore.pkcs12.legacy, and OpenSSL 3
 * made openssl.p12, unmarked.p12 and server-3des.key. OpenSSL 4 made pbmac1.p12 with -pbmac1_pbkdf2.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, test } from 'vitest';
import { KafkaError } from '../../../../src/common/base/kafka-error.ts';
import { systemRandom } from '../../../../src/common/base/random.ts';
import { createCa } from '../../../../src/common/security/certificates/certificates.ts';
import { integer, objectId, octetString, sequence } from '../../../../src/common/security/certificates/der-writer.ts';
import { Der } from '../../../../src/common/security/key-stores/der-reader.ts';
import { readStores, storeWarnings } from '../../../../src/common/security/key-stores/stores.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';

const directory = createTempDir();
afterAll(() => removeTempDir(directory));

const fixture = (name: string): string => fileURLToPath(new URL(`fixtures/${name}`, import.meta.url));
const textOf = (name: string): string => readFileSync(fixture(name), 'utf8');
const other = createCa({ subject: 'CN=other', nowMs: Date.now(), random: systemRandom });

function written(name: string, content: string | Buffer): string {
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}

/** Reads the configs `ssl.<name>`, and returns the common names of the certificates. */
function read(configs: Record<string, string>) {
  const { identity, trusted } = readStores((name) => configs[name.slice(4)] ?? (name.endsWith('type') ? 'JKS' : ''));
  const nameOf = ({ subject }: { subject: string }) => subject.split('CN=')[1];
  return { chain: identity?.chain.map(nameOf), trusted: trusted?.map(nameOf) };
}

const keyStore = (name: string, more = {}) => ({
  'keystore.location': fixture(name),
  'keystore.password': 'store-secret',
  ...more,
});
const trustStore = (name: string, password = 'store-secret') => ({
  'truststore.location': fixture(name),
  'truststore.password': password,
});
const pemTrust = (location: string) => ({ 'truststore.type': 'PEM', 'truststore.location': location });
const inline = (key: string, chain: string, more = {}) => ({
  'keystore.type': 'PEM',
  'keystore.key': key,
  'keystore.certificate.chain': chain,
  ...more,
});
const chain = textOf('server.pem') + textOf('ca.pem');
const key = createPrivateKey({ key: textOf('server-3des.key'), passphrase: 'key-secret' });
const plainKey = String(key.export({ type: 'pkcs8', format: 'pem' }));
const aesKey = String(key.export({ type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'key-secret' }));
const keyPassword = { 'key.password': 'key-secret' };

test.each([
  ['JKS, whose key has its own password', keyStore('keytool.jks', keyPassword)],
  ['PKCS12 under the type JKS', keyStore('keytool.p12')],
  ['PKCS12 of OpenSSL', keyStore('openssl.p12', { 'keystore.type': 'pkcs12' })],
  ['PKCS12 of OpenSSL with PBMAC1', keyStore('pbmac1.p12')],
  ['PKCS12 of Java 8, with RC2 and 3DES', keyStore('java8.p12')],
  [
    'a PEM file',
    { 'keystore.type': 'PEM', 'keystore.location': written('both.pem', `a remark\r\n${chain}${plainKey}`) },
  ],
  ['PEM whose line breaks became spaces', inline(plainKey.replaceAll('\n', ' '), chain.replaceAll('\n', ' '))],
  ['PEM whose line breaks are gone', inline(plainKey.replaceAll('\n', ''), chain.replaceAll('\n', ''))],
  ['PEM with a key in AES', inline(aesKey, chain, keyPassword)],
  ['PEM with a key in 3DES', inline(textOf('server-3des.key'), chain, keyPassword)],
])('a key store is read: %s', (_, configs) => {
  expect(read(configs)).toEqual({ chain: ['server', 'Test CA'] });
});

test.each([
  ['JKS', trustStore('trust.jks'), ['Test CA']],
  ['JKS without its password', trustStore('trust.jks', ''), ['Test CA']],
  ['PKCS12', trustStore('trust.p12'), ['Test CA']],
  ['PKCS12 of Java 8', trustStore('trust-java8.p12'), ['Test CA']],
  ['a key store, whose authority Java does not trust', trustStore('keytool.p12'), ['server']],
  ['PEM', { 'truststore.type': 'PEM', 'truststore.certificates': chain }, ['server', 'Test CA']],
])('a trust store is read: %s', (_, configs, trusted) => {
  expect(read(configs)).toEqual({ trusted });
});

const wrong = { 'keystore.password': 'wrong-secret' };
const endless = sequence(
  sequence(
    objectId('1.2.840.113549.1.12.1.3'),
    sequence(octetString(Buffer.alloc(8)), integer(Buffer.of(0x7f, 0xff, 0xff, 0xff))),
  ),
  octetString(Buffer.alloc(8)),
);
const encryptedPem = (der: Buffer): string =>
  `-----BEGIN ENCRYPTED PRIVATE KEY-----\n${der.toString('base64')}\n-----END ENCRYPTED PRIVATE KEY-----`;

test.each([
  ['keytool.jks does not open with ssl.keystore.password', keyStore('keytool.jks', wrong)],
  ['pbmac1.p12 does not open with ssl.keystore.password', keyStore('pbmac1.p12', wrong)],
  ['keytool.p12 does not open with ssl.keystore.password', keyStore('keytool.p12', wrong)],
  ['needs a password, and ssl.keystore.password is not set', keyStore('keytool.jks', { 'keystore.password': '' })],
  ['has a key that needs a password, and ssl.key.password is not set', keyStore('keytool.jks')],
  ['has a key that does not open with ssl.key.password', inline(aesKey, chain, { 'key.password': 'wrong-secret' })],
  ['trust.jks does not open with ssl.truststore.password', trustStore('trust.jks', 'wrong-secret')],
  ['needs a password, and ssl.truststore.password is not set', trustStore('trust.p12', '')],
  ['nothing.jks does not exist', keyStore('nothing.jks')],
  ['is a directory, not a file', keyStore('.')],
  ['is a certificate in DER', pemTrust(written('ca.der', new X509Certificate(textOf('ca.pem')).raw))],
  ['is a key in DER', pemTrust(written('key.der', key.export({ type: 'pkcs8', format: 'der' })))],
  ['trust.jks has no private key', keyStore('trust.jks')],
  ['is a PEM file, but ssl.truststore.type is JKS; set ssl.truststore.type=PEM', trustStore('ca.pem', '')],
  ['set ssl.keystore.type=PKCS12', { 'keystore.type': 'PEM', 'keystore.location': fixture('keytool.p12') }],
  ['can be JKS, PKCS12 or PEM, received "BCFKS"', keyStore('keytool.p12', { 'keystore.type': 'BCFKS' })],
  ['not marked as trusted, and Kafka ignores those', trustStore('unmarked.p12')],
  ['has no certificate', { 'truststore.type': 'PEM', 'truststore.certificates': plainKey }],
  ['has a key that does not belong to its first certificate', inline(other.key, chain)],
  ['convert it with: openssl pkcs8', inline(String(key.export({ type: 'pkcs1', format: 'pem' })), chain)],
  ['ssl.keystore.key needs ssl.keystore.type=PEM', inline(plainKey, chain, { 'keystore.type': 'JKS' })],
  ['ssl.keystore.key is set, but ssl.keystore.certificate.chain is not', inline(plainKey, '')],
  ['the password of an encrypted key is ssl.key.password', inline(aesKey, chain, wrong)],
  ['asks for more than 1500000 hash iterations', inline(encryptedPem(endless), chain, keyPassword)],
])('a wrong store is rejected: %s', (sentence, configs) => {
  expect(() => read(configs)).toThrow(sentence);
  expect(() => read(configs)).not.toThrow(/-secret|BEGIN/);
});

test('values of BER, without lengths and in pieces, are read like those of DER', () => {
  const value = new Der(Buffer.from('3080248004026162040163000002010500000101', 'hex'));
  expect([value.child(0).octets().toString(), value.child(1).integer(), value.bytes.length]).toEqual(['abc', 5, 18]);
  expect(() => new Der(Buffer.alloc(100_000, Buffer.of(0x30, 0x80)))).toThrow('is damaged');
});

describe('damaged stores', () => {
  /** The file cut off at some places, and with one byte changed at others. */
  function* mutations(file: Buffer, step: number): Generator<Buffer> {
    for (let at = 0; at < file.length; at += at < 60 ? Math.ceil(step / 8) : step) {
      yield file.subarray(0, at);
      yield Buffer.from(file).fill([0, 0x80, 0x84, 0xff, 0x30][at % 5] ?? 0, at, at + 1);
    }
  }

  function expectReadOrRejected(configs: Record<string, string>): void {
    try {
      read(configs);
    } catch (error) {
      expect(error).toBeInstanceOf(KafkaError);
      // A cause would be an error that no parser has foreseen.
      expect(error).not.toHaveProperty('cause');
    }
  }

  // The PKCS12 file loses its checksum, because that would stop nearly all changes before they reach the parser.
  const pfx = new Der(readFileSync(fixture('openssl.p12')));
  test.each([
    ['JKS', readFileSync(fixture('keytool.jks')), 'truststore', ''],
    ['PKCS12', sequence(pfx.child(0).bytes, pfx.child(1).bytes), 'keystore', 'store-secret'],
  ])('%s is read or rejected, whatever is changed in it', (name, file, kind, password) => {
    const configsOf = (bytes: Buffer) => ({
      [`${kind}.location`]: written(name, bytes),
      [`${kind}.password`]: password,
    });
    expect(() => read(configsOf(file))).not.toThrow();
    for (const bytes of mutations(file, 41)) expectReadOrRejected(configsOf(bytes));
  });

  test('an encrypted key in PEM is read or rejected, whatever is changed in it', () => {
    const der = key.export({ type: 'pkcs8', format: 'der', cipher: 'aes-128-cbc', passphrase: 'key-secret' });
    for (const bytes of mutations(der, 37)) expectReadOrRejected(inline(encryptedPem(bytes), chain, keyPassword));
    for (const text of mutations(Buffer.from(chain), 37)) expectReadOrRejected(inline(plainKey, text.toString()));
  });
});

test('PEM files with marks, or in UTF-16, hold the same certificates', () => {
  const joined = `\ufeff${textOf('server.pem').trimEnd()}\ufeff${textOf('ca.pem').replaceAll('\n', '\r\n')}`;
  const wide = Buffer.from(joined, 'utf16le');
  for (const content of [joined, wide, Buffer.from(wide).swap16()]) {
    const location = written('saved.pem', content);
    expect(read(pemTrust(location))).toEqual(read(pemTrust(written('clean.pem', chain))));
    const warnings = storeWarnings(
      (name) => ({ 'ssl.truststore.type': 'PEM', 'ssl.truststore.location': location })[name] ?? '',
    );
    expect(warnings).toHaveLength(content === joined ? 0 : 1);
  }
});
