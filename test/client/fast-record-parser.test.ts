/** Goal: a line that the shortcut matches gives the record of the general reader, which has no error and no remark for it. */
import { isUtf8 } from 'node:buffer';
import { expect, test } from 'vitest';
import { FastRecordParser } from '../../src/client/fast-record-parser.ts';
import { recordFromJson } from '../../src/client/record-json.ts';
import { type Random, seededRandom } from '../../src/common/base/random.ts';
import { RecordInput } from '../../src/common/base/text/lines/input.ts';
import { seedsOf } from '../support/seeds.ts';

const TEXTS = [
  '',
  'tea',
  'é😀',
  '\\"\\\\\\/\\b\\f\\n\\r\\t',
  '\\\\',
  '// , } /*',
  '\x7f\ufffd',
  '\\u00e9\\ud83d\\ude00',
];
const WRONG_TEXTS = ['\\ud83d', '\\q', '\\u12', '\t', '\\', '"'];
const OTHERS = [
  'null',
  '0',
  '-1',
  '01',
  '1.50',
  '1e3',
  '9007199254740993',
  'true',
  '[]',
  '{"a": [1, "}"]}',
  '{"a":1,}',
  '[/**/]',
];
const DEEP = `${'['.repeat(502)}${']'.repeat(502)}`;
const NOISE = Buffer.from('"\\{}[],: \t\r/n0\0\xff\xc3\xa0', 'latin1');

function lineOf(random: Random): Buffer {
  const pick = <T>(list: readonly T[]): T => list[random.int(list.length)] as T;
  const rarely = (): boolean => random.int(25) === 0;
  const blank = pick(['', '', ' ']);
  const text = (): string => `"${pick(TEXTS)}${rarely() ? pick(WRONG_TEXTS) : pick(TEXTS)}"`;
  const content = (): string => (random.int(5) === 0 ? pick(rarely() ? [DEEP] : OTHERS) : text());
  const header = (): string => `{"key":${blank}${text()},${blank}"value":${blank}${content()}}`;
  const fields: [string, () => string][] = [
    ['topic', () => pick(['"orders"', '"order"', '"é"'])],
    ['partition', () => String(random.int(12))],
    ['offset', () => String(random.int(1e9))],
    ['timestamp', () => String(random.int(2e12))],
    ['timestampType', () => '"CreateTime"'],
    ['headers', () => `[${Array.from({ length: random.int(3) }, header).join(`,${blank}`)}]`],
    ['key', content],
    ['value', content],
  ];
  const chosen = fields.filter(([name]) => (name === 'value' ? !rarely() : random.int(3) > 0));
  if (rarely()) chosen.push(pick([...fields, ['valueEncoding', () => '"base64"'], ['Key', text], ['note', text]]));
  if (random.int(4) === 0) chosen.push(...chosen.splice(0, random.int(chosen.length + 1)).reverse());
  const members = chosen.map(([name, make]) => `"${name}":${blank}${rarely() ? content() : make()}`);
  const line = Buffer.from(`{${members.join(`,${blank}`)}}${rarely() ? pick([' ', ',', '{}', '//']) : ''}`);
  if (random.int(4) > 0) return line;
  const at = random.int(line.length);
  const noise = Buffer.from(Array.from({ length: random.int(2) }, () => pick([...NOISE])));
  return Buffer.concat([line.subarray(0, at), noise, line.subarray(rarely() ? line.length : at + random.int(2))]);
}

/** Reads a line like `ottla produce --input json` does without the shortcut. */
function generalRecords(line: Buffer): unknown[] {
  const records: unknown[] = [];
  const settings = { encoding: 'binary', inputFormat: 'records', maxBytes: 1e6, onNotUtf8: undefined } as const;
  const input = new RecordInput(settings, (entry) => {
    const { keyEncodingInfo, valueEncodingInfo, ...record } = recordFromJson(entry.toString(), (name) =>
      records.push(name),
    );
    records.push(isUtf8(entry) ? record : 'not UTF-8');
  });
  input.push(Buffer.from(line));
  input.end();
  return records;
}

test.each(seedsOf(1, 3))('the fast parser agrees with the general one on generated lines, seed %i', (seed) => {
  const random = seededRandom(seed);
  const usual = new FastRecordParser();
  const part = (start: number, length: number) => (length < 0 ? null : usual.bytes.subarray(start, start + length));
  const count = 3000;
  let matched = 0;
  for (let index = 0; index < count; index++) {
    const line = lineOf(random);
    // The bytes behind a line must not complete it.
    const source = Buffer.concat([Buffer.from('\n'), line, Buffer.from(['"}', '}', 'n"}', '0}'][index % 4] ?? '')]);
    if (!usual.match(source, 1, 1 + line.length)) continue;
    matched++;
    const record = {
      topic: usual.topic,
      partition: usual.partition < 0 ? undefined : usual.partition,
      timestampMs: usual.timestampMs < 0 ? undefined : usual.timestampMs,
      headers: usual.headers,
      key: part(usual.keyStart, usual.keyLength),
      value: part(usual.valueStart, usual.valueLength),
    };
    expect([record], line.toString()).toEqual(generalRecords(line));
  }
  expect(matched / count).toBeGreaterThan(0.3);
  expect(matched / count).toBeLessThan(0.8);
});
