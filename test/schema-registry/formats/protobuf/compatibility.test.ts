/** Goal: two Protobuf schemas are compatible when Confluent's registry says so, and the reasons are its own. */

import { describe, expect, test } from 'vitest';
import { protobufFormat } from '../../../../src/schema-registry/formats/protobuf/index.ts';
import type { ReferencedSchema } from '../../../../src/schema-registry/types.ts';

function findProblems(reader: string, writer: string, syntax = 'proto3'): string[] {
  const parse = (text: string) => protobufFormat.parse(`syntax = "${syntax}"; ${text}`, []);
  return parse(reader).findReadIncompatibilities(parse(writer));
}

function summarize(problems: readonly string[]): string[] {
  return problems.map(
    (problem) => /^\{errorType:"(\w+)", description:".*'(#\/.*)'.*"\}$/.exec(problem)?.slice(1).join(' ') ?? problem,
  );
}

/** `now` reads what `old` wrote; `backward` are its problems, and `forward` those of readers that still have `old`. */
interface Change {
  readonly name: string;
  readonly old: string;
  readonly now: string;
  readonly backward?: readonly string[];
  readonly forward?: readonly string[];
  readonly syntax?: string;
}

const CHANGES: readonly Change[] = [
  { name: 'a field is added', old: 'message M { int32 a = 1; }', now: 'message M { int32 a = 1; string b = 2; }' },
  { name: 'a field has another name', old: 'message M { int32 a = 1; }', now: 'message M { int32 b = 1; }' },
  { name: 'a field becomes repeated', old: 'message M { int32 a = 1; }', now: 'message M { repeated int32 a = 1; }' },
  { name: 'a field becomes optional', old: 'message M { int32 a = 1; }', now: 'message M { optional int32 a = 1; }' },
  {
    name: 'two fields change their numbers',
    old: 'message M { int32 a = 1; string b = 2; }',
    now: 'message M { int32 a = 2; string b = 1; }',
    backward: ['FIELD_SCALAR_KIND_CHANGED #/M/1', 'FIELD_SCALAR_KIND_CHANGED #/M/2'],
    forward: ['FIELD_SCALAR_KIND_CHANGED #/M/1', 'FIELD_SCALAR_KIND_CHANGED #/M/2'],
  },
  {
    name: 'a message is removed',
    old: 'message M { int32 a = 1; message N {} } message O {}',
    now: 'message M { int32 a = 1; }',
    backward: ['MESSAGE_REMOVED #/M/N', 'MESSAGE_REMOVED #/O'],
  },
  {
    name: 'a message moves into another one',
    old: 'message A { B b = 1; } message B { string x = 1; }',
    now: 'message A { message B { string x = 1; } B b = 1; }',
    backward: ['FIELD_NAMED_TYPE_CHANGED #/A/1', 'MESSAGE_REMOVED #/B'],
    forward: ['FIELD_NAMED_TYPE_CHANGED #/A/1', 'MESSAGE_REMOVED #/A/B'],
  },
  {
    name: 'a number becomes a message',
    old: 'message M { int32 a = 1; } message N {}',
    now: 'message M { N a = 1; } message N {}',
    backward: ['FIELD_KIND_CHANGED #/M/1'],
    forward: ['FIELD_KIND_CHANGED #/M/1'],
  },
  {
    name: 'a number becomes an enum, and the enum changes',
    old: 'message M { int32 a = 1; E e = 2; } enum E { X = 0; Y = 1; }',
    now: 'message M { E a = 1; F e = 2; } enum E { X = 0; } enum F { Z = 0; }',
  },
  {
    name: 'a field of a nested message changes',
    old: 'message M { message N { int32 a = 1; } N n = 1; }',
    now: 'message M { message N { string a = 1; } N n = 1; }',
    backward: ['FIELD_SCALAR_KIND_CHANGED #/M/N/1'],
    forward: ['FIELD_SCALAR_KIND_CHANGED #/M/N/1'],
  },
  {
    name: 'the values of a map get wider',
    old: 'message M { map<string, int32> m = 1; }',
    now: 'message M { map<string, int64> m = 1; }',
  },
  {
    name: 'the keys of a map change',
    old: 'message M { map<string, int32> m = 1; }',
    now: 'message M { map<int32, int32> m = 1; }',
    backward: ['FIELD_SCALAR_KIND_CHANGED #/M/1'],
    forward: ['FIELD_SCALAR_KIND_CHANGED #/M/1'],
  },
  {
    name: 'a map is written out',
    old: 'message M { map<string, int32> m = 1; }',
    now: 'message M { repeated MEntry m = 1; message MEntry { option map_entry = true; string key = 1; int32 value = 2; } }',
  },
  {
    name: 'a map becomes a list of messages',
    old: 'message E { string key = 1; int32 value = 2; } message M { map<string, int32> m = 1; }',
    now: 'message E { string key = 1; int32 value = 2; } message M { repeated E m = 1; }',
    backward: ['FIELD_KIND_CHANGED #/M/1'],
    forward: ['FIELD_KIND_CHANGED #/M/1'],
  },
  {
    name: 'one field moves into a new oneof',
    old: 'message M { int32 a = 1; int32 b = 2; }',
    now: 'message M { oneof o { int32 a = 1; } int32 b = 2; }',
  },
  {
    name: 'two fields move into a new oneof',
    old: 'message M { int32 a = 1; int32 b = 2; }',
    now: 'message M { oneof o { int32 a = 1; int32 b = 2; } }',
    backward: ['MULTIPLE_FIELDS_MOVED_TO_ONEOF #/M/o'],
  },
  {
    name: 'a field moves into an existing oneof',
    old: 'message M { oneof o { int32 a = 1; } int32 b = 2; }',
    now: 'message M { oneof o { int32 a = 1; int32 b = 2; } }',
    backward: ['FIELD_MOVED_TO_EXISTING_ONEOF #/M/o'],
    forward: ['ONEOF_FIELD_REMOVED #/M/o/2'],
  },
  {
    name: 'a field of a oneof changes',
    old: 'message M { oneof o { int32 a = 5; } }',
    now: 'message M { oneof o { string a = 5; } }',
    backward: ['FIELD_SCALAR_KIND_CHANGED #/M/o/5'],
    forward: ['FIELD_SCALAR_KIND_CHANGED #/M/o/5'],
  },
  {
    name: 'the package changes',
    old: 'package a; message M { N n = 1; } message N {}',
    now: 'package b; message M { N n = 1; } message N {}',
    backward: ['PACKAGE_CHANGED #/'],
    forward: ['PACKAGE_CHANGED #/'],
  },
  {
    name: 'a required field is added',
    syntax: 'proto2',
    old: 'message M { optional int32 a = 1; }',
    now: 'message M { optional int32 a = 1; required int32 b = 2; }',
    backward: ['REQUIRED_FIELD_ADDED #/M/2'],
    forward: ['REQUIRED_FIELD_REMOVED #/M/2'],
  },
  {
    name: 'an optional number becomes repeated, a text becomes required',
    syntax: 'proto2',
    old: 'message M { optional int32 a = 1; optional string b = 2; }',
    now: 'message M { repeated int32 a = 1; required string b = 2; }',
    backward: ['FIELD_NUMERIC_LABEL_CHANGED #/M/1'],
    forward: ['FIELD_NUMERIC_LABEL_CHANGED #/M/1'],
  },
];

test.each(CHANGES)(
  'exactly the incompatibilities of each direction are found: $name',
  ({ old, now, backward = [], forward = [], syntax }) => {
    expect(summarize(findProblems(now, old, syntax))).toEqual(backward);
    expect(summarize(findProblems(old, now, syntax))).toEqual(forward);
  },
);

/** Types in one row read each other's values. */
const INTERCHANGEABLE_TYPES = [
  ['int32', 'int64', 'uint32', 'uint64', 'bool'],
  ['sint32', 'sint64'],
  ['fixed32', 'sfixed32'],
  ['fixed64', 'sfixed64'],
  ['string', 'bytes'],
  ['float'],
  ['double'],
];

describe('scalar types', () => {
  const types = INTERCHANGEABLE_TYPES.flatMap((row, group) => row.map((type) => ({ type, group })));
  test.each(types)('$type reads the types of its own group', ({ type, group }) => {
    const readable = types.filter(
      (other) => findProblems(`message M { ${type} a = 1; }`, `message M { ${other.type} a = 1; }`).length === 0,
    );
    expect(readable.map((other) => other.type)).toEqual(INTERCHANGEABLE_TYPES[group]);
  });
});

test('the description is that of Confluent', () => {
  expect(findProblems('message M { string a = 1; }', 'message M { int32 a = 1; }')).toEqual([
    `{errorType:"FIELD_SCALAR_KIND_CHANGED", description:"The kind of a SCALAR field at path '#/M/1' in the new schema does not match its kind in the old schema"}`,
  ]);
});

test('the description names the reader the old schema when the new one writes', () => {
  const parse = (field: string) => protobufFormat.parse(`syntax = "proto3"; message M { ${field} }`, []);
  expect(parse('string a = 1;').findReadIncompatibilities(parse('int32 a = 1;'), 'old')).toEqual([
    `{errorType:"FIELD_SCALAR_KIND_CHANGED", description:"The kind of a SCALAR field at path '#/M/1' in the old schema does not match its kind in the new schema"}`,
  ]);
});

test('a change in an imported message is found where it is used', () => {
  const parse = (field: string) => {
    const reference: ReferencedSchema = {
      name: 'money.proto',
      text: `syntax = "proto3"; package m; message Money { ${field} }`,
    };
    return protobufFormat.parse(
      'syntax = "proto3"; import "money.proto"; message Order { int32 id = 1; m.Money price = 2; }',
      [reference],
    );
  };
  expect(summarize(parse('string units = 1;').findReadIncompatibilities(parse('int64 units = 1;')))).toEqual([
    'FIELD_SCALAR_KIND_CHANGED #/Order/2/1',
  ]);
  expect(parse('int32 units = 1;').findReadIncompatibilities(parse('int64 units = 1;'))).toEqual([]);
});
