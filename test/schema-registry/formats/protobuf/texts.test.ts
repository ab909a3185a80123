/** Goal: a Protobuf schema reads back as Confluent's registry prints it, and equivalent schemas are one when they are normalized. */

import { describe, expect, test } from 'vitest';
import { protobufFormat } from '../../../../src/schema-registry/formats/protobuf/index.ts';
import { InvalidSchemaError } from '../../../../src/schema-registry/types.ts';

const PROTO3 = 'syntax = "proto3";';

interface Printing {
  readonly name: string;
  readonly written: string;
  readonly canonical: readonly string[];
  /** Left out when it is the canonical text. */
  readonly normalized?: readonly string[];
}

const PRINTINGS: readonly Printing[] = [
  {
    name: 'one line, and comments',
    written: `${PROTO3} package shop; /* Orders. */ message Order { int32 id = 1; // The number.\n string customer = 2; }`,
    canonical: [PROTO3, 'package shop;', '', 'message Order {', '  int32 id = 1;', '  string customer = 2;', '}'],
  },
  {
    name: 'the sections of a message',
    written: `${PROTO3} message A { enum K { NO = 0; YES = 1; } message B { message C {} C c = 1; } oneof one { int32 x = 3; B b = 2; }
      K k = 7; map<string, B> bs = 5; option deprecated = true; reserved "old", "gone"; reserved 20, 9 to 11, 100 to max; }`,
    canonical: [
      PROTO3,
      '',
      'message A {',
      '  reserved "old", "gone";',
      '  reserved 20, 9 to 11, 100 to max;',
      '',
      '  option deprecated = true;',
      '',
      '  K k = 7;',
      '  map<string, B> bs = 5;',
      '',
      '  oneof one {',
      '    int32 x = 3;',
      '    B b = 2;',
      '  }',
      '',
      '  message B {',
      '    C c = 1;',
      '  ',
      '    message C {}',
      '  }',
      '  enum K {',
      '    NO = 0;',
      '    YES = 1;',
      '  }',
      '}',
    ],
    normalized: [
      PROTO3,
      '',
      'message A {',
      '  reserved 9 to 11;',
      '  reserved 20;',
      '  reserved 100 to max;',
      '  reserved "gone";',
      '  reserved "old";',
      '',
      '  option deprecated = true;',
      '',
      '  map<string, .A.B> bs = 5;',
      '  .A.K k = 7;',
      '',
      '  oneof one {',
      '    .A.B b = 2;',
      '    int32 x = 3;',
      '  }',
      '',
      '  message B {',
      '    .A.B.C c = 1;',
      '  ',
      '    message C {}',
      '  }',
      '  enum K {',
      '    NO = 0;',
      '    YES = 1;',
      '  }',
      '}',
    ],
  },
  {
    name: 'imports and options',
    written: `${PROTO3} import public "google/protobuf/any.proto"; import "google/type/money.proto"; import "confluent/meta.proto";
      option java_package = "x"; option (my.own) = 1; option cc_enable_arenas = true;
      message A { google.type.Money price = 1 [json_name = "cost", (confluent.field_meta) = { tags: "PII" params: [{key: "a" value: "b"}] }, deprecated = true]; }`,
    canonical: [
      PROTO3,
      '',
      'import "google/type/money.proto";',
      'import "confluent/meta.proto";',
      'import public "google/protobuf/any.proto";',
      '',
      'option java_package = "x";',
      'option (my.own) = 1;',
      'option cc_enable_arenas = true;',
      '',
      'message A {',
      '  google.type.Money price = 1 [',
      '    (confluent.field_meta) = {',
      '      tags: "PII",',
      '      params: [',
      '        {',
      '          key: "a",',
      '          value: "b"',
      '        }',
      '      ]',
      '    },',
      '    deprecated = true,',
      '    json_name = "cost"',
      '  ];',
      '}',
    ],
    normalized: [
      PROTO3,
      '',
      'import "confluent/meta.proto";',
      'import "google/type/money.proto";',
      'import public "google/protobuf/any.proto";',
      '',
      'option cc_enable_arenas = true;',
      'option java_package = "x";',
      'option (my.own) = 1;',
      '',
      'message A {',
      '  .google.type.Money price = 1 [',
      '    (confluent.field_meta) = {',
      '      params: {',
      '        key: "a",',
      '        value: "b"',
      '      },',
      '      tags: "PII"',
      '    },',
      '    deprecated = true,',
      '    json_name = "cost"',
      '  ];',
      '}',
    ],
  },
  {
    name: 'proto2 with groups and extensions',
    written: `syntax = "proto2"; package p; extend A { optional int32 more = 100; }
      message A { extensions 100 to 199; required int32 a = 1 [default = 5]; repeated group Part = 2 { optional string s = 1; } }`,
    canonical: [
      'syntax = "proto2";',
      'package p;',
      '',
      'message A {',
      '  required int32 a = 1 [default = 5];',
      '',
      '  repeated group Part = 2 {',
      '    optional string s = 1;',
      '  }',
      '',
      '  extensions 100 to 199;',
      '}',
      '',
      'extend A {',
      '  optional int32 more = 100;',
      '}',
    ],
    normalized: [
      'package p;',
      '',
      'message A {',
      '  required int32 a = 1 [default = 5];',
      '',
      '  repeated group Part = 2 {',
      '    optional string s = 1;',
      '  }',
      '',
      '  extensions 100 to 199;',
      '}',
      '',
      'extend .p.A {',
      '  optional int32 more = 100;',
      '}',
    ],
  },
  {
    name: 'services, and enums after messages',
    written: `${PROTO3} enum E { option allow_alias = true; B = 1; A = 0; C = 1 [deprecated = true]; } message M {}
      service S { rpc Put(stream M) returns (stream M) { option deprecated = true; } rpc Get(M) returns (M); }`,
    canonical: [
      PROTO3,
      '',
      'message M {}',
      'enum E {',
      '  option allow_alias = true;',
      '  B = 1;',
      '  A = 0;',
      '  C = 1 [deprecated = true];',
      '}',
      '',
      'service S {',
      '  rpc Put (stream M) returns (stream M) {',
      '    option deprecated = true;',
      '  };',
      '  rpc Get (M) returns (M);',
      '}',
    ],
    normalized: [
      PROTO3,
      '',
      'message M {}',
      'enum E {',
      '  option allow_alias = true;',
      '  A = 0;',
      '  B = 1;',
      '  C = 1 [deprecated = true];',
      '}',
      '',
      'service S {',
      '  rpc Put (stream .M) returns (stream .M) {',
      '    option deprecated = true;',
      '  };',
      '  rpc Get (.M) returns (.M);',
      '}',
    ],
  },
  {
    name: 'strings with escapes',
    written: `${PROTO3} option java_package = "a\\"b" 'c\\n\\303\\251' "\\xff";`,
    canonical: [PROTO3, '', 'option java_package = "a\\"bc\\n\\303\\251\\377";'],
  },
];

describe('a schema is printed as by Confluent', () => {
  test.each(PRINTINGS)('$name', ({ written, canonical, normalized }) => {
    const schema = protobufFormat.parse(written, []);
    expect(schema.canonicalText.split('\n')).toEqual([...canonical, '']);
    expect(schema.normalizedText.split('\n')).toEqual([...(normalized ?? canonical), '']);
    expect(schema.formatted('unheard of')).toBe(schema.canonicalText);
  });

  test.each(PRINTINGS)('$name: the printed texts are the same schema again', ({ written }) => {
    const schema = protobufFormat.parse(written, []);
    expect(protobufFormat.parse(schema.canonicalText, []).canonicalText).toBe(schema.canonicalText);
    expect(protobufFormat.parse(schema.normalizedText, []).normalizedText).toBe(schema.normalizedText);
  });
});

const REJECTIONS: readonly { readonly text: string; readonly message: string }[] = [
  { text: `${PROTO3}\nmessage {`, message: 'line 2, column 9: expected the name of a message, found "{"' },
  {
    text: `${PROTO3}\nmessage A {\n  string a = 1`,
    message: 'line 3, column 15: expected ";", found the end of the text',
  },
  { text: `${PROTO3} message A { required string a = 1; }`, message: 'proto3 has no "required" fields' },
  { text: 'message A { string a = 1; }', message: 'a field of proto2 needs "optional", "required" or "repeated"' },
  { text: `${PROTO3} message A { Missing a = 1; }`, message: 'Could not resolve type: Missing' },
  { text: `${PROTO3} import "b.proto"; message A { b.B b = 1; }`, message: 'Could not resolve type: b.B' },
  { text: `${PROTO3} message A { string a = 1; string b = 1; }`, message: 'A uses the number 1 for "a" and "b"' },
  { text: `${PROTO3} message A { string a = 1; int32 a = 2; }`, message: 'A has two fields "a"' },
  { text: `${PROTO3} message A {} enum A { X = 0; }`, message: '"A" is declared twice' },
  { text: `${PROTO3} message A { string a = 0; }`, message: 'field numbers go from 1 to 536870911' },
  {
    text: `${PROTO3} message A { string a = 19500; }`,
    message: 'Protobuf keeps the field numbers 19000 to 19999 for itself',
  },
  { text: `${PROTO3} message A { map<double, string> a = 1; }`, message: 'The keys of a map cannot be "double"' },
  { text: `${PROTO3} enum E { A = 0; B = 0; }`, message: 'without allow_alias' },
  { text: 'syntax = "proto4";', message: 'unknown syntax "proto4"' },
  { text: 'message A { /* no end', message: 'the comment has no end' },
  { text: 'option a = "no end', message: 'the string has no end' },
  { text: 'nonsense', message: 'neither .proto text nor a FileDescriptorProto in base64' },
  { text: `${'message A {'.repeat(40_000)}`, message: 'messages can be nested in 30 levels' },
  { text: `option (a) = ${'{ a: '.repeat(40_000)}`, message: 'the value of an option has more than 32 levels' },
  { text: `message ${'A'.repeat(40_000)} {}`, message: 'the name has more than 500 characters' },
  { text: `${PROTO3} enum E { Z = 0; M = 2147483648; }`, message: 'more than 32 bits' },
  { text: `${PROTO3} enum E { Z = 0; M = -2147483649; }`, message: 'more than 32 bits' },
  { text: 'edition = "2023"; import option "a.proto";', message: 'needs edition 2024' },
  { text: 'edition = "2024"; message A { local int32 a = 1; }', message: 'after "local"' },
  {
    text: `option (a) = ${'{ a: '.repeat(30)}[${'1,'.repeat(40_000)}1]${'}'.repeat(30)};`,
    message: 'characters as it is stored',
  },
];

test.each(REJECTIONS)('rejected: $message', ({ text, message }) => {
  expect(() => protobufFormat.parse(text, []).validate?.('default')).toThrow(InvalidSchemaError);
  expect(() => protobufFormat.parse(text, []).validate?.('default')).toThrow(message);
});

test.each(['2024', '2026'])(
  'edition %s keeps visibility and imports of options, also through a descriptor',
  (edition) => {
    const text = `edition = "${edition}";

import option "google/protobuf/descriptor.proto";

local message A {
  export enum E {
    Z = 0;
    LOWEST = -2147483648;
  }
}
`;
    const parsed = protobufFormat.parse(text, []);
    expect(parsed.canonicalText).toBe(text);
    expect(parsed.normalizedText).toContain('local message A {\n  export enum E {');
    expect(protobufFormat.parse(parsed.formatted('serialized'), []).canonicalText).toBe(text);
  },
);

test.each([
  'package shop-eu.orders; message M { M next-one = 1; }',
  'option (a) = [1, 2,];',
  'option (a) = { b.c: 1.5f, d: some.Value };',
])("%s is accepted, as by the parser of Confluent's registry, and its stored forms are read again", (text) => {
  const parsed = protobufFormat.parse(`${PROTO3} ${text}`, []);
  expect(protobufFormat.parse(parsed.canonicalText, []).canonicalText).toBe(parsed.canonicalText);
  expect(protobufFormat.parse(parsed.normalizedText, []).normalizedText).toBe(parsed.normalizedText);
});
