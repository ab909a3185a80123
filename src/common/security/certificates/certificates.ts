import { createHash, createPrivateKey, generateKeyPairSync, type KeyObject, sign, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { addressBytes } from '../../base/java/host-address.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import type { Random } from '../../base/random.ts';
import { Der } from '../key-stores/der-reader.ts';
import { bitString, integer, objectId, octetString, sequence, set, TRUE, tagged, time } from './der-writer.ts';

/** A certificate and its private key (PKCS #8), both in PEM. */
export interface CertifiedKey {
  readonly certificate: string;
  readonly key: string;
}

export interface CertificateOptions {
  /** A name in the form of Kafka's principals, e.g. `CN=alice,OU=shop,O=Example\, Inc.,C=DE`. */
  readonly subject: string;
  /** The host names and IP addresses for the subject alternative names. */
  readonly hosts?: readonly string[];
  readonly nowMs: number;
  readonly random: Random;
  /** Default: 20 years for a CA, else 820 days, because Apple's systems reject more than 825. */
  readonly validDays?: number;
}

export const DAY_MS = 86_400_000;
const CA_VALIDITY_DAYS = 20 * 365;
const CERTIFICATE_VALIDITY_DAYS = 820;

const ECDSA_WITH_SHA256 = sequence(objectId('1.2.840.10045.4.3.2'));
const SERVER_AND_CLIENT = sequence(objectId('1.3.6.1.5.5.7.3.1'), objectId('1.3.6.1.5.5.7.3.2'));
const KEY_CERT_SIGN_AND_CRL_SIGN = bitString(Buffer.of(0x06), 1);
const DIGITAL_SIGNATURE = bitString(Buffer.of(0x80), 7);

const EXTENSIONS = {
  subjectKeyIdentifier: '2.5.29.14',
  keyUsage: '2.5.29.15',
  subjectAltName: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  authorityKeyIdentifier: '2.5.29.35',
  extendedKeyUsage: '2.5.29.37',
};

const [UTF8_STRING, PRINTABLE_STRING, IA5_STRING] = [0x0c, 0x13, 0x16];
const ATTRIBUTES: ReadonlyMap<string, readonly [id: string, stringTag: number]> = new Map([
  ['CN', ['2.5.4.3', UTF8_STRING]],
  ['C', ['2.5.4.6', PRINTABLE_STRING]],
  ['L', ['2.5.4.7', UTF8_STRING]],
  ['ST', ['2.5.4.8', UTF8_STRING]],
  ['STREET', ['2.5.4.9', UTF8_STRING]],
  ['O', ['2.5.4.10', UTF8_STRING]],
  ['OU', ['2.5.4.11', UTF8_STRING]],
  ['UID', ['0.9.2342.19200300.100.1.1', UTF8_STRING]],
  ['DC', ['0.9.2342.19200300.100.1.25', IA5_STRING]],
  ['EMAILADDRESS', ['1.2.840.113549.1.9.1', IA5_STRING]],
]);

/** Encodes an RFC 2253 distinguished name. The string form lists the RDNs in reverse order. */
function encodeName(name: string): Buffer {
  const parts = (name.match(/(?:\\.|[^,\\])+/gs) ?? ['']).map((part) => {
    const [, type = '', value = ''] = /^\s*(\w+)=(.*)$/s.exec(part) ?? [];
    const attribute = ATTRIBUTES.get(type.toUpperCase());
    if (attribute === undefined) {
      const rule = `must look like CN=alice,O=shop and may have ${[...ATTRIBUTES.keys()].join(', ')}`;
      throw new KafkaError('INVALID_CONFIG', `the subject of a certificate ${rule}; received "${name}"`);
    }
    const text = Buffer.from(value.replaceAll(/\\(.)/gs, '$1'));
    return set(sequence(objectId(attribute[0]), tagged(attribute[1], text)));
  });
  return sequence(...parts.reverse());
}

function extension(name: keyof typeof EXTENSIONS, value: Buffer): Buffer {
  const isCritical = name === 'keyUsage' || name === 'basicConstraints';
  return sequence(objectId(EXTENSIONS[name]), ...(isCritical ? [TRUE] : []), octetString(value));
}

const publicKeyInfo = (key: KeyObject): Buffer => key.export({ type: 'spki', format: 'der' });
const keyId = (key: KeyObject): Buffer => createHash('sha256').update(publicKeyInfo(key)).digest().subarray(0, 20);

interface Issuer {
  readonly name: Buffer;
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

/** Makes a key and its certificate (RFC 5280). Without an issuer the key signs its own certificate. */
function certify(options: CertificateOptions, validDays: number, extensions: Buffer[], issuer?: Issuer): CertifiedKey {
  // Every client knows P-256, and such a key takes a millisecond; an RSA key would take a hundred times as long.
  const keys = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const subject = encodeName(options.subject);
  const signer = issuer ?? { name: subject, ...keys };
  const keyIds = [
    extension('subjectKeyIdentifier', octetString(keyId(keys.publicKey))),
    extension('authorityKeyIdentifier', sequence(tagged(0x80, keyId(signer.publicKey)))),
  ];
  const version3 = tagged(0xa0, integer(Buffer.of(2)));
  const content = sequence(
    version3,
    integer(Buffer.concat([Buffer.of(1), options.random.bytes(15)])),
    ECDSA_WITH_SHA256,
    signer.name,
    // The clock of a client may be behind.
    sequence(time(options.nowMs - DAY_MS), time(options.nowMs + validDays * DAY_MS)),
    subject,
    publicKeyInfo(keys.publicKey),
    tagged(0xa3, sequence(...extensions, ...keyIds)),
  );
  const signed = sequence(content, ECDSA_WITH_SHA256, bitString(sign('sha256', content, signer.privateKey)));
  return {
    certificate: new X509Certificate(signed).toString(),
    key: String(keys.privateKey.export({ type: 'pkcs8', format: 'pem' })),
  };
}

/** Throws KafkaError INVALID_CONFIG for an invalid subject. */
export function createCa(options: CertificateOptions): CertifiedKey {
  return certify(options, options.validDays ?? CA_VALIDITY_DAYS, [
    extension('basicConstraints', sequence(TRUE, integer(Buffer.of(0)))),
    extension('keyUsage', KEY_CERT_SIGN_AND_CRL_SIGN),
  ]);
}

const SUBJECT_FIELD = 5;

/**
 * Issues a server or client certificate, signed by a CA from {@link createCa}. Throws KafkaError INVALID_CONFIG for an
 * invalid subject.
 */
export function issueCertificate(ca: CertifiedKey, options: CertificateOptions): CertifiedKey {
  const { raw, publicKey } = new X509Certificate(ca.certificate);
  const name = new Der(raw).child(0).child(SUBJECT_FIELD).bytes;
  const hosts = (options.hosts ?? []).map((host) =>
    isIP(host) === 0 ? tagged(0x82, Buffer.from(host)) : tagged(0x87, addressBytes(host)),
  );
  const extensions = [
    extension('basicConstraints', sequence()),
    extension('keyUsage', DIGITAL_SIGNATURE),
    extension('extendedKeyUsage', SERVER_AND_CLIENT),
    ...(hosts.length === 0 ? [] : [extension('subjectAltName', sequence(...hosts))]),
  ];
  const issuer = { name, publicKey, privateKey: createPrivateKey(ca.key) };
  return certify(options, options.validDays ?? CERTIFICATE_VALIDITY_DAYS, extensions, issuer);
}
