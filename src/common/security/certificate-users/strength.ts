/** The limits of Java on the keys and signatures of certificates. Unlike OpenSSL's, they allow SHA-1. */
import type { X509Certificate } from 'node:crypto';
import { attempt } from '../../base/errors.ts';
import { Der, TAGGED } from '../key-stores/der-reader.ts';

const MIN_MODULUS_BITS = 1024;
const CURVES = ['prime256v1', 'secp384r1', 'secp521r1', 'ed25519', 'ed448'];
const RSA_PSS = '1.2.840.113549.1.1.10';
const SHA1 = '1.3.14.3.2.26';
/** The digest alone, and with RSA, ECDSA and DSA. */
const SHA1_IDS = [SHA1, '1.2.840.113549.1.1.5', '1.2.840.10045.4.1', '1.2.840.10040.4.3'];
/** SHA-2 with RSA and with ECDSA; NIST's digests and signatures; Ed25519 and Ed448. */
const STRONG_IDS = [
  /^1\.2\.840\.113549\.1\.1\.1[1-6]$/,
  /^1\.2\.840\.10045\.4\.3\.[1-4]$/,
  /^2\.16\.840\.1\.101\.3\.4\.[23]\.\d+$/,
  /^1\.3\.101\.11[23]$/,
];

/** The OID of the signature algorithm, or that of its digest for RSA-PSS. */
function signatureId({ raw }: X509Certificate): string {
  const algorithm = new Der(raw).child(1);
  const id = algorithm.child(0).objectId();
  if (id !== RSA_PSS) return id;
  const digest = algorithm.child(1).children.find(({ tag }) => tag === TAGGED);
  return digest?.child(0).child(0).objectId() ?? SHA1;
}

/** An unknown algorithm is weak. */
export function signatureStrength(certificate: X509Certificate): 'strong' | 'sha1' | 'weak' {
  const id = attempt(() => signatureId(certificate)) ?? '';
  if (SHA1_IDS.includes(id)) return 'sha1';
  return STRONG_IDS.some((pattern) => pattern.test(id)) ? 'strong' : 'weak';
}

export function hasWeakKey({ publicKey }: X509Certificate): boolean {
  const { modulusLength = 0, namedCurve = publicKey.asymmetricKeyType ?? '' } = publicKey.asymmetricKeyDetails ?? {};
  return modulusLength < MIN_MODULUS_BITS && !CURVES.includes(namedCurve);
}
