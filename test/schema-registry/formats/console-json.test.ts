/** Goal: the JSON of the console tools selects types, resolves versions and applies formats as Confluent's does. */
import { expect, test } from 'vitest';
import { avroFormat } from '../../../src/schema-registry/formats/avro/index.ts';
import { jsonSchemaFormat } from '../../../src/schema-registry/formats/json-schema/index.ts';
import { protobufFormat } from '../../../src/schema-registry/formats/protobuf/index.ts';

const avro = (type: unknown) => avroFormat.parse(JSON.stringify(type), []);
const proto = (text: string) => protobufFormat.parse(text, []);
const field = (name: string, type: unknown, more = {}) => ({ name, type, ...more });
const record = (name: string, ...fields: object[]) => ({ type: 'record', name, fields });
const array = (items: unknown) => ({ type: 'array', items });
const map = (values: unknown) => ({ type: 'map', values });
const symbols = (text: string, more = {}) => ({ type: 'enum', name: 'E', symbols: [...text], ...more });
const fixed = (size: number) => ({ type: 'fixed', name: 'F', size });
const event = (name: string, type: unknown = 'int') => record(name, field('n', type));
const [PAID, REFUNDED] = [event('Paid'), event('Refunded')];
const EVENTS = [PAID, REFUNDED];

const encode = (registered: unknown, declared: unknown, line: string) =>
  avro(registered)
    .fromConsoleJson(line, { declared: avro(declared) })
    ?.toString('hex');

test.each<[string, unknown, unknown, string, string]>([
  ['a worse fit', [event('P', 'double'), event('R', 'float')], event('R', 'float'), '{"n":1234567.89}', '023fb49649'],
  ['a namespace', [event('a.E'), event('b.E')], event('b.E'), '{"n":3}', '0206'],
  ['an alias', [PAID, { ...event('New'), aliases: ['Refunded'] }], REFUNDED, '{"n":3}', '0206'],
  ['a smaller union', EVENTS, ['null', REFUNDED], '{"n":3}', '0206'],
  ['a field that is named like a type', [event('n'), REFUNDED], REFUNDED, '{"n":3}', '0206'],
  [
    'a nested union',
    event('O', array(map(EVENTS))),
    event('O', array(map(REFUNDED))),
    '{"n":[{"":{"n":3}}]}',
    '02020002060000',
  ],
  ['an enum', ['string', symbols('AB')], symbols('AB'), '"B"', '0202'],
  ['a recursive type', [PAID, event('L', ['null', 'L'])], event('L', ['null', 'L']), '{"n":{"n":null}}', '020200'],
])('the declared Avro type is written: %s', (_name, registered, declared, line, hex) => {
  expect(encode(registered, declared, line)).toBe(hex);
});

test('a declared record is written as another only when the line names that', () => {
  expect(() => encode(EVENTS, event('Lost'), '{"n":3}')).toThrow(
    'Lost is not in the registered union of Paid, Refunded',
  );
  expect(() => encode([event('Paid', 'double'), REFUNDED], REFUNDED, '{"n":1.5}')).toThrow(/^n: /);
  expect(encode(EVENTS, REFUNDED, '{"Paid":{"n":3}}')).toBe('0006');
});

const resolve = (writer: unknown, reader: unknown, line: string) =>
  avro(reader).toConsoleJson(avro(writer).fromJson(line), {}, avro(writer));

test.each<[string, string, unknown, unknown]>([
  [
    '{"a":true,"gone":[{"n":1}],"c":"x"}',
    '{"d":"x","b":{"int":7},"a":true}',
    record('R', field('a', 'boolean'), field('gone', array(['null', PAID])), field('c', 'string')),
    record(
      'R',
      field('d', 'string', { aliases: ['c'] }),
      field('b', ['int', 'null'], { default: 7 }),
      field('a', 'boolean'),
    ),
  ],
  ['[1,null]', '[{"long":1},null]', array(['null', 'int']), array(['string', 'long', 'null'])],
  ['{"a":1,"b":2}', '{"a":1.0,"b":2.0}', map('long'), map('float')],
  ['0.1', '0.10000000149011612', 'float', 'double'],
  ['0.1', '0.1', ['null', 'double'], 'double'],
  ['9007199254740993', '9007199254740993', 'long', ['double', 'long']],
  ['"Ã©"', '"é"', 'bytes', 'string'],
  ['"ab"', '"ab"', fixed(2), ['null', fixed(2)]],
  ['["A","B"]', '["C","B"]', array(symbols('AB')), array(symbols('BC', { default: 'C' }))],
  ['[{"n":1}]', '[{"Refunded":{"n":1}}]', array(REFUNDED), array(EVENTS)],
])('another Avro version reads %s as %s', (line, expected, writer, reader) => {
  expect(resolve(writer, reader, line)).toBe(expected);
});

test.each<[string, string, unknown, unknown]>([
  ['long cannot be read as int', '1', 'long', 'int'],
  ['the field n has no default', '{}', record('Paid'), PAID],
  ['the union has no type Paid', '{"n":1}', PAID, [REFUNDED]],
  ['the union has no type c.E', '{"n":1}', event('c.E'), [event('a.E'), event('b.E')]],
  ['the enum E has no symbol A', '"A"', symbols('A'), symbols('B')],
  ['the size of F is not 1', '"a"', fixed(1), fixed(2)],
])('Avro resolution fails because %s', (message, line, writer, reader) => {
  expect(() => resolve(writer, reader, line)).toThrow(message);
});

test('Avro resolution rejects a payload that does not fit its own schema', () => {
  expect(() => avro('long').toConsoleJson(Buffer.from([2, 2]), {}, avro('int'))).toThrow('bytes left: 1');
});

test('another Protobuf version finds a message by name, and its fields by number', () => {
  const writer = proto('syntax = "proto3"; message M { int32 a = 1; int32 gone = 2; }');
  const reader = proto('syntax = "proto3"; message First {} message M { int64 b = 1; bool c = 3; }');
  expect(reader.toConsoleJson(writer.fromJson('{"a":1,"gone":2}'), {}, writer)).toBe('{"b":"1","c":false}');
});

const EMPTY_MESSAGE = Buffer.from([0]);

test.each([
  ['string', '"é\\n"', '"é\\n"'],
  ['bytes', '"\\377"', '"/w=="'],
  ['bool', 'true', 'true'],
  ['sint32', '-0x10', '-16'],
  ['int32', '010', '8'],
  ['uint64', '18446744073709551615', '"18446744073709551615"'],
  ['float', '0.1', '0.1'],
  ['double', '2', '2.0'],
  ['double', '-inf', '"-Infinity"'],
  ['double', 'nan', '"NaN"'],
  ['E', 'B', '"B"'],
  ['E', '', '"A"'],
  ['int64', '', '"0"'],
])('only the console tools print an unset proto2 %s with the default "%s"', (type, literal, json) => {
  const option = literal && `[default = ${literal}]`;
  const schema = proto(`syntax = "proto2"; message M { optional ${type} f = 1 ${option}; } enum E { A = 3; B = 4; }`);
  expect(schema.toConsoleJson(EMPTY_MESSAGE, {})).toBe(`{"f":${json}}`);
  expect([schema.toJson(EMPTY_MESSAGE), schema.toJsonWithDefaults?.(EMPTY_MESSAGE)]).toEqual(['{}', '{}']);
});

test.each([
  'syntax = "proto3"; message M { optional int32 a = 1; }',
  'syntax = "proto2"; message M { optional M m = 1; oneof o { int32 a = 2 [default = 1]; } }',
  'syntax = "proto2"; message M { extensions 5 to 9; } extend M { optional int32 e = 5; }',
])('no default is printed for %s', (text) => {
  expect(proto(text).toConsoleJson(EMPTY_MESSAGE, {})).toBe('{}');
});

test.each([
  ['email', [4, 6, 7, undefined]],
  ['json-pointer', [6, 7, undefined]],
  ['uri-reference', [6, 7, undefined]],
  ['date', [7, undefined]],
  ['time', [7, undefined]],
  ['uuid', []],
])('the format %s is checked in the drafts %j', (format, drafts: (number | undefined)[]) => {
  for (const draft of [4, 6, 7, undefined]) {
    const $schema = draft && `http://json-schema.org/draft-0${draft}/schema#`;
    const print = () =>
      jsonSchemaFormat.parse(JSON.stringify({ $schema, format }), []).toConsoleJson(Buffer.from('"a b"'), {});
    if (drafts.includes(draft)) expect(print).toThrow(`format ${format}`);
    else expect(print()).toBe('"a b"');
  }
});
