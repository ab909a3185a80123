/** Goal: converting a record to JSON and back keeps every byte, and an invalid line is rejected with the reason. */
import { describe, expect, test } from 'vitest';
import { type ConsumerRecordView, recordFromJson, recordToJson } from '../../src/client/record-json.ts';

const record = (parts: Partial<ConsumerRecordView> = {}): ConsumerRecordView => ({
  topic: 't',
  partition: 2,
  offset: 7,
  timestampMs: 1_700_000_000_123,
  timestampType: 'CreateTime',
  headers: [],
  key: null,
  value: Buffer.from('v'),
  ...parts,
});

describe('a round trip keeps', () => {
  test.each<[string, Partial<ConsumerRecordView>]>([
    ['a text', { key: Buffer.from('k') }],
    ['null and empty', { key: Buffer.alloc(0), value: null }],
    ['line ends, quotes and controls', { value: Buffer.from('a\r\n"b"\\\0\x1b[31m\u2028\ufeff\u{1f600}') }],
    ['bytes that are no UTF-8', { key: Buffer.from([0xff, 0]), value: Buffer.from([0xc3, 0x28, 0xa0]) }],
    ['a value that looks like base64', { value: Buffer.from('/w==') }],
    ['an int64 in JSON', { value: Buffer.from('{"id": 12345678901234567890 }') }],
    [
      'headers of the same name, and those without value',
      {
        headers: [
          { key: 'a', value: Buffer.from('1') },
          { key: 'a', value: Buffer.from([0xfe]) },
          { key: '', value: null },
          { key: 'aEncoding', value: Buffer.alloc(0) },
        ],
      },
    ],
    ['a missing timestamp', { timestampMs: undefined }],
  ])('%s', (_, parts) => {
    const line = recordToJson(record(parts));
    expect(line).not.toContain('\n');
    const { offset, timestampType, ...sent } = record(parts);
    expect(recordFromJson(line)).toMatchObject(sent);
  });
});

test('JSON written by hand is accepted: only a value, headers as an object, JSON as the value', () => {
  const read = recordFromJson('{"value": {"id": 1, "tags": ["a"]}, "headers": {"trace": "x", "n": null}}');
  expect(read.value?.toString()).toBe('{"id":1,"tags":["a"]}');
  expect(read.headers).toEqual([
    { key: 'trace', value: Buffer.from('x') },
    { key: 'n', value: null },
  ]);
  expect(read).toMatchObject({ topic: undefined, partition: undefined, timestampMs: undefined, key: null });
});

test('JSON as the value keeps its numbers, escapes and order', () => {
  const value = '{"b":1.10,"2":[202601180000000014,1e999,-0.0],"s":"\\u00e9 \\\\"}';
  expect(recordFromJson(`{"value": ${value.replaceAll(',', ' ,\n')}}`).value?.toString()).toBe(value);
  expect(() => recordFromJson(`{"value":${'['.repeat(20_000)}${']'.repeat(20_000)}}`)).toThrow('more than 500 levels');
});

test('an unknown field is reported', () => {
  const names: string[] = [];
  recordFromJson('{"value":"a","comment":"x","offset":7,"id":1}', (name) => names.push(name));
  expect(names).toEqual(['comment', 'id']);
});

test.each([
  ['{"value": ', /^it is not valid JSON: /],
  ['[1]', /^it is not a JSON object$/],
  ['{"id": 1}', /^it has no "value"$/],
  ['{"value": "a", "partition": -1}', /^"partition" must be a number from 0, received -1$/],
  ['{"value": "a", "timestamp": "now"}', /^"timestamp" must be a number of ms since 1970, received "now"$/],
  ['{"value": "a", "valueEncoding": "hex"}', /^"valueEncoding" must be "base64", received "hex"$/],
  ['{"value": "*", "valueEncoding": "base64"}', /^"value" is not valid base64/],
  ['{"Key": "k", "value": "a"}', /^the field "Key" is not known; did you mean "key"\?$/],
  ['{"value": "a", "header": {}}', /did you mean "headers"/],
  ['{"value": "a", "kye": "k"}', /did you mean "key"/],
  ['{"value": "a", "value_encoding": "base64"}', /did you mean "valueEncoding"/],
  ['{"value": "a", "timestampMs": 5}', /did you mean "timestamp"/],
  ['{"Value": "a"}', /did you mean "value"/],
  ['{"value": "a", "headers": [{"key": "h", "Value": "x"}]}', /did you mean "value"/],
  ['{"value": "a", "value": "b"}', /^it has the field "value" twice$/],
  ['{"value": "\\ud800"}', /half a surrogate pair/],
  ['{"value": "a", "headers": [1]}', /^a header must be/],
])('%s is rejected', (line, message) => {
  expect(() => recordFromJson(line)).toThrow(message);
});
