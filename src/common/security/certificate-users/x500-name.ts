import type { X509Certificate } from 'node:crypto';
import { Der, TAGGED } from '../key-stores/der-reader.ts';

/** The attributes that RFC 2253 has names for. Java prints all others as numbers, with their value in hexadecimal. */
const KEYWORDS: ReadonlyMap<string, string> = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.6', 'C'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.9', 'STREET'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
]);

const UTF8_STRING = 0x0c;
const BMP_STRING = 0x1e;
/** PrintableString, T61String, IA5String and GeneralString. */
const ONE_BYTE_STRINGS = new Set([0x13, 0x14, 0x16, 0x1b]);

/** The subject of a certificate as Java's X500Principal.getName prints it: `CN=alice,OU=Billing,O=Example\, Inc.,C=DE`. */
export function subjectName(certificate: X509Certificate): string {
  const body = new Der(certificate.raw).child(0);
  // Certificates of version 1 lack the first field.
  return x500Name(body.child(body.child(0).tag === TAGGED ? 5 : 4));
}

export function x500Name(name: Der): string {
  return name.children
    .map((part) => part.children.map(attributeText).join('+'))
    .reverse()
    .join(',');
}

function attributeText(attribute: Der): string {
  const id = attribute.child(0).objectId();
  const value = attribute.child(1);
  const keyword = KEYWORDS.get(id);
  const text = keyword === undefined ? undefined : stringOf(value);
  return `${keyword ?? id}=${text === undefined ? `#${value.bytes.toString('hex')}` : escaped(text)}`;
}

function stringOf({ tag, content }: Der): string | undefined {
  if (tag === UTF8_STRING) return content.toString('utf8');
  if (tag === BMP_STRING && content.length % 2 === 0) return Buffer.from(content).swap16().toString('utf16le');
  return ONE_BYTE_STRINGS.has(tag) ? content.toString('latin1') : undefined;
}

function escaped(text: string): string {
  const characters = [...text];
  const isVisible = (character: string): boolean => character !== ' ' && character !== '\r';
  const [first, last] = [characters.findIndex(isVisible), characters.findLastIndex(isVisible)];
  return characters
    .map((character, i) => {
      if (character === '\0') return '\\00';
      return i < first || i > last || ',=+<>#;"\\'.includes(character) ? `\\${character}` : character;
    })
    .join('');
}
