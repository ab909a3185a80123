/** Goal: keys, headers and nulls are read from lines as by Kafka's LineMessageReader, with the same error texts. */
import { describe, expect, test } from 'vitest';
import { LineFormatError, LineMessageReader } from '../../../../src/cli/kafka/console-producer/line-message-reader.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { seedOf } from '../../../support/seeds.ts';

function reader(properties: Record<string, string>): LineMessageReader {
  return new LineMessageReader(new Map(Object.entries({ topic: 't', ...properties })));
}

function read(properties: Record<string, string>, line: string) {
  const { key, value, headers } = reader(properties).read(line);
  return {
    key: key?.toString() ?? null,
    value: value?.toString() ?? null,
    headers: headers.map((header) => [header.key, header.value === null ? null : Buffer.from(header.value).toString()]),
  };
}

const KEYS = { 'parse.key': 'true' };
const HEADERS = { 'parse.headers': 'true' };
const BOTH = { ...KEYS, ...HEADERS };

describe('records', () => {
  test.each([
    ['a plain value', {}, 'a\tb', null, 'a\tb', []],
    ['key and value', KEYS, 'k\tv', 'k', 'v', []],
    ['the value keeps later separators', KEYS, 'k\tv\tw', 'k', 'v\tw', []],
    ['an empty value is not null', KEYS, 'k\t', 'k', '', []],
    ['an empty key is not null', KEYS, '\tv', '', 'v', []],
    ['a separator of several characters', { ...KEYS, 'key.separator': '::' }, 'k::v', 'k', 'v', []],
    [
      'headers',
      HEADERS,
      'h1:v1,h2:v2\tv',
      null,
      'v',
      [
        ['h1', 'v1'],
        ['h2', 'v2'],
      ],
    ],
    ['a header value keeps later separators', HEADERS, 'h:a:b\tv', null, 'v', [['h', 'a:b']]],
    ['headers and key', BOTH, 'h:1\tk\tv', 'k', 'v', [['h', '1']]],
    ['empty headers at the end are dropped', HEADERS, 'a:1,,\tv', null, 'v', [['a', '1']]],
    [
      'the headers separator is a pattern',
      { ...HEADERS, 'headers.separator': '[;|]' },
      'a:1;b:2|c:3\tv',
      null,
      'v',
      [
        ['a', '1'],
        ['b', '2'],
        ['c', '3'],
      ],
    ],
    ['a null key', { ...KEYS, 'null.marker': 'N' }, 'N\tv', null, 'v', []],
    ['a null value', { ...KEYS, 'null.marker': 'N' }, 'k\tN', 'k', null, []],
    ['an empty marker makes empty values null', { 'null.marker': '' }, '', null, null, []],
    ['null headers and a null header value', { ...BOTH, 'null.marker': 'N' }, 'h:N\tN\tN', null, null, [['h', null]]],
    ['no headers at all', { ...HEADERS, 'null.marker': 'N' }, 'N\tv', null, 'v', []],
    ['ignored: no key', { ...KEYS, 'ignore.error': 'true' }, 'v', null, 'v', []],
    ['ignored: a header without separator', { ...HEADERS, 'ignore.error': 'true' }, 'h\tv', null, 'v', [['h', null]]],
    ['ignored: an empty headers part', { ...HEADERS, 'ignore.error': 'true' }, '\tv', null, 'v', [['', null]]],
    ['true in any case, with blanks', { 'parse.key': ' TRUE ' }, 'k\tv', 'k', 'v', []],
    ['anything else is false', { 'parse.key': 'yes' }, 'k\tv', null, 'k\tv', []],
  ] as const)('are parsed into key, value and headers: %s', (_, properties, line, key, value, headers) => {
    expect(read(properties, line)).toEqual({ key, value, headers });
  });
});

describe('errors', () => {
  test('contain the line number, which also counts skipped lines', () => {
    const lines = reader(KEYS);
    lines.read('a\tb');
    lines.skipLine();
    expect(() => lines.read('no key')).toThrow(
      new LineFormatError("No key separator found on line number 3: 'no key'"),
    );
  });

  test.each([
    [HEADERS, 'v', "No headers delimiter found on line number 1: 'v'"],
    [HEADERS, 'h\tv', "No header key separator found in pair 'h' on line number 1"],
    [
      { ...HEADERS, 'null.marker': 'N' },
      'N:1\tv',
      "Header keys should not be equal to the null marker 'N' as they can't be null",
    ],
  ])('name the mistake for %o and the line %s', (properties, line, message) => {
    expect(() => reader(properties).read(line)).toThrow(new LineFormatError(message));
  });

  test.each([
    [{ 'headers.separator': ':' }, 'headers.separator and headers.key.separator may not be equal'],
    [{ 'headers.delimiter': ',' }, 'headers.delimiter and headers.separator may not be equal'],
    [{ 'headers.delimiter': ':' }, 'headers.delimiter and headers.key.separator may not be equal'],
    [{ 'null.marker': '\t' }, 'null.marker and key.separator may not be equal'],
    [{ 'null.marker': ',' }, 'null.marker and headers.separator may not be equal'],
    [{ 'null.marker': ':' }, 'null.marker and headers.key.separator may not be equal'],
  ])('properties that contradict each other are rejected: %o', (properties, message) => {
    expect(() => reader(properties)).toThrow(new LineFormatError(message));
  });
});

test('the cutter finds the key and value that the reader finds, in generated lines', () => {
  const random = seededRandom(seedOf(1));
  const text = (most: number): string =>
    Array.from({ length: random.int(most + 1) }, () => ['a', '-', 'é', 'è'][random.int(4)]).join('');
  for (let index = 0; index < 2000; index++) {
    const [separator, marker, line] = [text(2), text(2), text(6)];
    const properties = new Map([['key.separator', separator]]);
    if (random.int(4) > 0) properties.set('parse.key', 'true');
    if (marker !== separator && random.int(2) > 0) properties.set('null.marker', marker);
    const lineReader = new LineMessageReader(properties);
    const { splitter } = lineReader;
    const source = Buffer.from(`.${line}${separator}`);
    const part = (start: number, length: number) => (length < 0 ? null : source.subarray(start, start + length));
    if (splitter?.split(source, 1, 1 + Buffer.byteLength(line))) {
      const found = {
        key: part(splitter.keyStart, splitter.keyLength),
        value: part(splitter.valueStart, splitter.valueLength),
      };
      expect({ ...found, headers: [] }).toEqual(lineReader.read(line));
    } else expect(() => lineReader.read(line)).toThrow('No key separator');
  }
});
