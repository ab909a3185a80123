import { hintText } from '../../base/text/hint.ts';
import { corruptStoreError, Der, storeError } from './der-reader.ts';
import { PasswordCiphers } from './password-ciphers.ts';
import { certificateOf, type KeyEntry, privateKeyOf, type StoreContent } from './store-content.ts';

interface PemBlock {
  readonly label: string;
  readonly der: Buffer;
}

/**
 * Splits PEM into its blocks. Any whitespace may stand for a line break, because a properties file joins the lines of a
 * value.
 */
function pemBlocks(text: string): PemBlock[] {
  return text
    .split('-----BEGIN')
    .slice(1)
    .map((block) => {
      const start = block.indexOf('-----');
      const end = block.indexOf('-----END', start + 1);
      if (start < 0 || end < 0) throw corruptStoreError();
      const label = block.slice(0, start).trim().replaceAll(/\s+/g, ' ');
      return { label, der: Buffer.from(block.slice(start + '-----'.length, end), 'base64') };
    });
}

function certificatesOf(text: string) {
  return pemBlocks(text)
    .filter(({ label }) => label.endsWith('CERTIFICATE'))
    .map(({ der }) => certificateOf(der));
}

export function readPemTrustStore(text: string): StoreContent {
  return { keys: [], trusted: certificatesOf(text) };
}

/** Reads a key and its chain. For a file, both arguments are its content. */
export function readPemKeyStore(keyText: string, chainText: string): StoreContent {
  const blocks = pemBlocks(keyText).filter(({ label }) => label.endsWith('PRIVATE KEY'));
  if (blocks.length > 1) throw storeError(`has ${blocks.length} private keys, and PEM allows one`);
  const chain = certificatesOf(chainText);
  return { keys: blocks.map((block) => ({ chain, decrypt: keyDecryptor(block) })), trusted: [] };
}

function keyDecryptor({ label, der }: PemBlock): KeyEntry['decrypt'] {
  if (label === 'ENCRYPTED PRIVATE KEY') {
    const info = new Der(der);
    return (password) => privateKeyOf(new PasswordCiphers().decrypt(info.child(0), info.child(1).octets(), password));
  }
  if (label !== 'PRIVATE KEY') {
    const command = 'openssl pkcs8 -topk8 -nocrypt -in OLD.key -out NEW.key';
    throw storeError(
      hintText`has a key that is not in PKCS #8, the only form that Kafka reads; convert it with: [[${command}]]`,
    );
  }
  const key = privateKeyOf(der);
  if (key === undefined) throw storeError('has a private key that is damaged');
  return () => key;
}
