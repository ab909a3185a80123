import { createPrivateKey, createPublicKey, sign, X509Certificate } from 'node:crypto';
import { bitString, sequence, time } from '../../../../src/common/security/certificates/der-writer.ts';
import { Der } from '../../../../src/common/security/key-stores/der-reader.ts';

const pemBlocks = (text: string, label: string): string[] => [
  ...new Set(text.match(new RegExp(`-----BEGIN ${label}-----\n[^-]+-----END ${label}-----\n`, 'g'))),
];
const VALIDITY_FIELD = 4;

/**
 * Maps each PEM certificate in a text to one whose validity is `shiftMs` later. All other fields keep their bytes.
 * @param text also has the keys of the issuers
 */
export function redatedCertificates(text: string, shiftMs: number): Map<string, string> {
  const keys = pemBlocks(text, 'PRIVATE KEY').map((pem) => createPrivateKey(pem));
  const redate = (pem: string): string => {
    const certificate = new X509Certificate(pem);
    const issuerKey = keys.find((key) => certificate.verify(createPublicKey(key)));
    if (issuerKey === undefined) throw new Error(`the archive lacks the key of ${certificate.issuer}`);
    const der = new Der(certificate.raw);
    const dates = [certificate.validFrom, certificate.validTo].map((date) => time(Date.parse(date) + shiftMs));
    const fields = der.child(0).children.map(({ bytes }) => bytes);
    const content = sequence(...fields.with(VALIDITY_FIELD, sequence(...dates)));
    const signature = bitString(sign('sha256', content, issuerKey));
    return new X509Certificate(sequence(content, der.child(1).bytes, signature)).toString();
  };
  return new Map(pemBlocks(text, 'CERTIFICATE').map((pem) => [pem, redate(pem)]));
}
