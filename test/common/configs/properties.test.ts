/** Goal: .properties files are read as Java reads them. */
import { expect, test } from 'vitest';
import { decodeProperties, parseKeyValues, parseProperties } from '../../../src/common/configs/properties.ts';

test.each([
  ['a=b', { a: 'b' }],
  ['a : b', { a: 'b' }],
  ['a b c', { a: 'b c' }],
  ['  # comment\n! another\n\na=1', { a: '1' }],
  ['a=1\\\n   2\nb=3', { a: '12', b: '3' }],
  ['a\\ b=c\\=d', { 'a b': 'c=d' }],
  ['a=\\u00e9\\tx\\\\', { a: 'é\tx\\' }],
  ['a', { a: '' }],
  ['a=1\r\na=2', { a: '2' }],
  ['a= x = y ', { a: 'x = y ' }],
])('%j is parsed as %j', (text, expected) => {
  expect(Object.fromEntries(parseProperties(text))).toEqual(expected);
});

test('key=value options split at the first equals sign, and later ones win', () => {
  expect(Object.fromEntries(parseKeyValues(['a=b=c', 'd', 'e=', 'a=x']))).toEqual({ a: 'x', d: '', e: '' });
});

function decoded(content: string | Buffer) {
  const warnings: string[] = [];
  const properties = decodeProperties(Buffer.from(content), 'f', { warn: (text) => warnings.push(text) });
  return [Object.fromEntries(properties), ...warnings];
}

test.each([
  ['Latin-1', Buffer.from('a=ä', 'latin1'), { a: 'ä' }],
  ['UTF-8 in a comment', '\ufeff# ä\na=b', { a: 'b' }],
  ['lines that only look empty', '\u00a0\n\u200b# note\na=b', { a: 'b' }],
])('a file with %s is read without a warning', (_, content, expected) => {
  expect(decoded(content)).toEqual([expected]);
});

test.each([
  ['a=é', { a: 'é' }, 'f has UTF-8 in a. Apache Kafka reads this file as ISO 8859-1, and so é as Ã©; write \\u00e9'],
  ['password=é', { password: 'é' }, 'and so for example ä as Ã¤; write \\u00e4'],
  [Buffer.concat([Buffer.from('#ä\n', 'latin1'), Buffer.from('a=ä')]), { a: 'ä' }, 'has UTF-8 in a'],
  ['\ufeffa=b', { a: 'b' }, 'has a byte order mark, so Apache Kafka would not find a'],
  ['a=b\n\ufeffc=d', { a: 'b', c: 'd' }, 'would not find c'],
  [Buffer.from('\ufeffa=b\r\n', 'utf16le'), { a: 'b' }, 'is in UTF-16, which Apache Kafka cannot read'],
])('a file that Kafka would misread is read, with a warning: %#', (content, expected, warning) => {
  expect(decoded(content)).toEqual([expected, expect.stringContaining(warning)]);
});

test.each([
  ['a=b\nlisteners\u00a0=x', 'f has a no-break space (U+00A0) in the name in line 2'],
  ['\u200blisteners=x', 'an invisible character (U+200B)'],
  ['listeners\uff1dx', '(U+FF1D)'],
  ['# end\ufefflisteners=x', 'a byte order mark inside line 1'],
  ['\nlog.dirs=C:\\users', 'a malformed \\uxxxx encoding in line 2'],
  ['{\\rtf1\\ansi', 'is rich text'],
])('%j is rejected', (text, message) => {
  expect(() => decoded(text)).toThrow(message);
});
