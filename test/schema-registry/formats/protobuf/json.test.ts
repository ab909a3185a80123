/** Goal: records show as JSON with every digit, and no payload can stop the broker. */

import { expect, test } from 'vitest';
import { protobufFormat } from '../../../../src/schema-registry/formats/protobuf/index.ts';

const SCHEMA = protobufFormat.parse(
  `syntax = "proto3";
package p.q;
import "google/protobuf/timestamp.proto";
import "google/protobuf/duration.proto";
import "google/protobuf/struct.proto";
import "google/protobuf/wrappers.proto";
import "google/protobuf/any.proto";
import "google/protobuf/field_mask.proto";
import "google/protobuf/empty.proto";
import "google/type/money.proto";
message First { string x = 1; }
message M {
  int64 order_id = 1; uint64 big = 2; sint32 neg = 3; fixed64 fx = 4; float f = 5; double d = 6; bool flag = 7; string s = 8;
  bytes raw = 9; E e = 10; repeated int32 nums = 11; map<string, int64> counts = 12; map<int32, M> kids = 13;
  google.protobuf.Timestamp at = 14; google.protobuf.Duration dur = 15; google.protobuf.Struct st = 16; google.protobuf.Value v = 17;
  google.protobuf.Int64Value w = 18; google.protobuf.Any any = 19; google.protobuf.FieldMask mask = 20; google.protobuf.Empty empty = 21;
  oneof c { string one = 22; int32 two = 23; } optional int32 opt = 24; repeated E es = 25; google.type.Money money = 26;
  string named = 27 [json_name = "custom"]; repeated float fs = 28; map<bool, string> bools = 29; google.protobuf.ListValue lv = 30;
  google.protobuf.NullValue nv = 31; google.protobuf.BytesValue bv = 32; Inner inner = 33;
  message Inner { int32 a = 1; message Deep { string z = 1; } }
}
enum E { ZERO = 0; ONE = 1; }`,
  [],
);

/** The bytes and their JSON come from Google's library for Python. The first bytes are the place of the type in the schema. */
const PAYLOADS: readonly { readonly name: string; readonly bytes: string; readonly json: string }[] = [
  { name: 'the first message of the schema', bytes: '000a0161', json: '{"x":"a"}' },
  { name: 'the first message, by its index', bytes: '02000a0162', json: '{"x":"b"}' },
  { name: 'a nested message', bytes: '060200000a0171', json: '{"z":"q"}' },
  { name: 'an empty message', bytes: '0202', json: '{}' },
  {
    name: 'numbers, texts, lists and maps',
    bytes:
      '020208818080808080801010ffffffffffffffffff0118092101000000000000002dcdcccc3d319a9999999999b93f38014204c3a9220a4a030001ff50015a0b01ffffffffffffffffff01620d0a095f5f70726f746f5f5f1001620c0a01611081808080808080106a0f08fdffffffffffffffff0112020801',
    json: '{"orderId":"9007199254740993","big":"18446744073709551615","neg":-5,"fx":"1","f":0.1,"d":0.1,"flag":true,"s":"é\\"\\n","raw":"AAH/","e":"ONE","nums":[1,-1],"counts":{"__proto__":"1","a":"9007199254740993"},"kids":{"-3":{"orderId":"1"}}}',
  },
  {
    name: 'types of Google, and members of oneofs',
    bytes:
      '0202720b08c0e381af0610959aef3a7a1608ffffffffffffffffff011080b6ca91feffffffff018201260a240a0161121f321d0a0911000000000000f03f0a0208000a0c2a0a0a080a016212031a01788a0109110000000000000c4092010b0880808080808080808001a201130a086f726465725f69640a07696e6e65722e61aa0100b20100c00100ca01020001d201090a034555521005180a',
    json: '{"at":"2024-02-29T12:00:00.123456789Z","dur":"-1.500s","st":{"a":[1,null,{"b":"x"}]},"v":3.5,"w":"-9223372036854775808","mask":"orderId,inner.a","empty":{},"one":"","opt":0,"es":["ZERO","ONE"],"money":{"currencyCode":"EUR","units":"5","nanos":10}}',
  },
  {
    name: 'infinity, an Any, and short floats',
    bytes:
      '02022d0000807f31000000000000f87f8a010208009a01250a1d747970652e676f6f676c65617069732e636f6d2f702e712e466972737412040a026869da01016ee20110cdcc8c3f9ec97f7fffe6db2e0000804bea01050801120174f201100a0911000000000000f03f0a031a01618202030a01018a02020801',
    json: '{"f":"Infinity","d":"NaN","v":null,"any":{"@type":"type.googleapis.com/p.q.First","x":"hi"},"custom":"n","fs":[1.1,3.4e+38,1e-10,16777216],"bools":{"true":"t"},"lv":[1,"a"],"bv":"AQ==","inner":{"a":1}}',
  },
  {
    name: 'the ends of time',
    bytes:
      '0202319c7500883ce4377e720b088092b8c398feffffff017a070880bcaece97099a01320a2c747970652e676f6f676c65617069732e636f6d2f676f6f676c652e70726f746f6275662e4475726174696f6e12020801b80105',
    json: '{"d":1e+300,"at":"0001-01-01T00:00:00Z","dur":"315576000000s","any":{"@type":"type.googleapis.com/google.protobuf.Duration","value":"1s"},"two":5}',
  },
  { name: 'negative zero', bytes: '02022df9021550310000000000000080', json: '{"f":10000000000,"d":-0.0}' },
  { name: 'an unknown value of an enum', bytes: '0202504d', json: '{"e":77}' },
  { name: 'an unknown field', bytes: '0202f23f0161', json: '{}' },
  { name: 'an Any of an unknown type', bytes: '02029a01070a03782f591200', json: '{"any":{"@type":"x/Y","value":""}}' },
];

test.each(PAYLOADS)('$name is decoded to JSON', ({ bytes, json }) => {
  expect(SCHEMA.toJson(Buffer.from(bytes, 'hex'))).toBe(json);
});

/** These payloads have parts that JSON does not show. */
const NOT_THE_SAME = ['an Any of an unknown type', 'the first message, by its index', 'an unknown field'];

test.each(PAYLOADS)('$name can be encoded again', ({ name, bytes, json }) => {
  const payload = Buffer.from(bytes, 'hex');
  const encoded = SCHEMA.fromJson(json, payload);
  expect(SCHEMA.toJson(encoded)).toBe(json);
  if (!NOT_THE_SAME.includes(name)) expect(encoded.toString('hex')).toBe(bytes);
});

test('groups and extensions of proto2 survive a round trip', () => {
  const schema = protobufFormat.parse(
    `syntax = "proto2"; package p; message A { extensions 100 to 199; repeated group Part = 2 { optional string s = 1; } }
     extend A { optional int32 more = 100; }`,
    [],
  );
  const payload = Buffer.from('00130a016114' + 'a00605', 'hex');
  expect(schema.toJson(payload)).toBe('{"part":[{"s":"a"}],"[p.more]":5}');
  expect(schema.fromJson(schema.toJson(payload))).toEqual(payload);
});

test('the entries of a map count among nested messages or not, depending on the client', () => {
  const schema = protobufFormat.parse(
    `syntax = "proto3"; message A { repeated MEntry m = 1; message MEntry { option map_entry = true; string key = 1; Item value = 2; }
     message Item { int32 count = 1; } }`,
    [],
  );
  expect(schema.toJson(Buffer.from('0400020805', 'hex'))).toBe('{"count":5}');
  expect(schema.toJson(Buffer.from('0400000805', 'hex'))).toBe('{"count":5}');
});

function nest(levels: number): Buffer {
  let message = Buffer.alloc(0);
  for (let level = 0; level < levels; level++) {
    const length = [];
    for (let rest = message.length; ; rest >>= 7) {
      length.push(rest > 127 ? (rest & 127) | 128 : rest);
      if (rest <= 127) break;
    }
    message = Buffer.concat([Buffer.from([0x0a, ...length]), message]);
  }
  return Buffer.concat([Buffer.from([0]), message]);
}

const HOSTILE: readonly { readonly problem: string; readonly payload: Buffer }[] = [
  { problem: 'The payload ends within its message indexes', payload: Buffer.alloc(0) },
  { problem: 'The payload has 100 message indexes', payload: Buffer.from([200, 1]) },
  { problem: 'The payload has -1 message indexes', payload: Buffer.from([1]) },
  { problem: 'The schema has no message with the indexes [20]', payload: Buffer.from([2, 40]) },
  {
    problem: 'A field has 2147483647 bytes, but the message ends before',
    payload: Buffer.from([0, 0x0a, 255, 255, 255, 255, 7]),
  },
  { problem: 'The message has more than 100 levels', payload: nest(5000) },
  {
    problem: 'The message has more than 100 levels',
    payload: Buffer.concat([Buffer.from([0]), Buffer.alloc(100_000, 0x13)]),
  },
  {
    problem: 'A number in the message has more than 64 bits',
    payload: Buffer.concat([Buffer.from([0, 0x10]), Buffer.alloc(20, 255)]),
  },
  { problem: '"A.a" has another type in the message than in the schema', payload: Buffer.from([0, 0x08, 1]) },
];

test.each(HOSTILE)('rejected: $problem', ({ problem, payload }) => {
  const schema = protobufFormat.parse('syntax = "proto3"; message A { A a = 1; }', []);
  expect(() => schema.toJson(payload)).toThrow(problem);
});
