/** RSA certificates with any digest and key, which ottla's own CA does not issue. */

import { generateKeyPairSync, type KeyPairKeyObjectResult, randomBytes, sign, X509Certificate } from 'node:crypto';
import { rootCertificates } from 'node:tls';
import { type CertifiedKey, DAY_MS } from '../../../../src/common/security/certificates/certificates.ts';
import {
  bitString,
  integer,
  objectId,
  octetString,
  sequence,
  set,
  TRUE,
  tagged,
  time,
} from '../../../../src/common/security/certificates/der-writer.ts';
import { Der } from '../../../../src/common/security/key-stores/der-reader.ts';

const ALGORITHMS = { md5: 4, sha1: 5, sha256: 11 };

export const rsaKeys = (modulusLength = 2048) => generateKeyPairSync('rsa', { modulusLength });
const leafKeys = rsaKeys();

/** `certificate` is followed by those of its issuers. */
export interface Issued extends CertifiedKey {
  readonly name: string;
}

/** This name stands for the subject of one of the public CAs of Node.js. */
export const PUBLIC_CA = 'Public CA';
const publicSubject = new Der(new X509Certificate(rootCertificates[0] ?? '').raw).child(0).child(5).bytes;

const nameOf = (name: string) =>
  name === PUBLIC_CA ? publicSubject : sequence(set(sequence(objectId('2.5.4.3'), tagged(0x0c, Buffer.from(name)))));

/** A name that ends with `CA` makes a CA, and any other a certificate for localhost. */
export function issue(
  name: string,
  digest: keyof typeof ALGORITHMS,
  issuer: Issued | undefined,
  { publicKey, privateKey }: KeyPairKeyObjectResult = leafKeys,
): Issued {
  const key = String(privateKey.export({ type: 'pkcs8', format: 'pem' }));
  const algorithm = sequence(objectId(`1.2.840.113549.1.1.${ALGORITHMS[digest]}`), tagged(0x05));
  const extension = name.endsWith('CA')
    ? sequence(objectId('2.5.29.19'), octetString(sequence(TRUE)))
    : sequence(objectId('2.5.29.17'), octetString(sequence(tagged(0x82, Buffer.from('localhost')))));
  const content = sequence(
    tagged(0xa0, integer(Buffer.of(2))),
    integer(Buffer.of(1, ...randomBytes(8))),
    algorithm,
    nameOf(issuer?.name ?? name),
    sequence(time(Date.now() - DAY_MS), time(Date.now() + DAY_MS)),
    nameOf(name),
    publicKey.export({ type: 'spki', format: 'der' }),
    tagged(0xa3, sequence(extension)),
  );
  const signed = sequence(content, algorithm, bitString(sign(digest, content, issuer?.key ?? key)));
  return { name, key, certificate: `${new X509Certificate(signed)}${issuer?.certificate ?? ''}` };
}

export function withoutChain(issued: Issued): Issued {
  return { ...issued, certificate: String(new X509Certificate(issued.certificate)) };
}
