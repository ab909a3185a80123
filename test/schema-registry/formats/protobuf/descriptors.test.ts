/** Goal: clients that exchange FileDescriptorProtos in base64 and clients that exchange text work with the same schemas. */

import { expect, test } from 'vitest';
import { protobufFormat } from '../../../../src/schema-registry/formats/protobuf/index.ts';

/** Written by protoc, and so sent by the clients for Python: fields with `json_name`, a map with its entries, a proto3 optional. */
const DESCRIPTOR =
  'CgtvcmRlci5wcm90bxIEc2hvcBofZ29vZ2xlL3Byb3RvYnVmL3RpbWVzdGFtcC5wcm90byKfAwoFT3JkZXISGQoIb3JkZXJfaWQYASABKANSB29yZGVySWQSFwoEbm90ZRgCIAEoCUgBUgRub3RliAEBEiwKBWl0ZW1zGAMgAygLMhYuc2hvcC5PcmRlci5JdGVtc0VudHJ5UgVpdGVtcxIUCgRjYXJkGAQgASgJSABSBGNhcmQSFAoEY2FzaBgFIAEoCEgAUgRjYXNoEjcKCXBsYWNlZF9hdBgGIAEoCzIaLmdvb2dsZS5wcm90b2J1Zi5UaW1lc3RhbXBSCHBsYWNlZEF0Ei4KBnN0YXR1cxgHIAEoDjISLnNob3AuT3JkZXIuU3RhdHVzQgIYAVIGc3RhdHVzGkoKCkl0ZW1zRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSJgoFdmFsdWUYAiABKAsyEC5zaG9wLk9yZGVyLkl0ZW1SBXZhbHVlOgI4ARocCgRJdGVtEhQKBWNvdW50GAEgASgFUgVjb3VudCIbCgZTdGF0dXMSBwoDTkVXEAASCAoEUEFJRBABQgkKB3BheW1lbnRCBwoFX25vdGVKBAgJEAxCCgoIY29tLnNob3BiBnByb3RvMw==';
const PRINTED = `syntax = "proto3";
package shop;

import "google/protobuf/timestamp.proto";

option java_package = "com.shop";

message Order {
  reserved 9 to 11;

  int64 order_id = 1 [json_name = "orderId"];
  optional string note = 2 [json_name = "note"];
  repeated .shop.Order.ItemsEntry items = 3 [json_name = "items"];
  .google.protobuf.Timestamp placed_at = 6 [json_name = "placedAt"];
  .shop.Order.Status status = 7 [
    deprecated = true,
    json_name = "status"
  ];

  oneof payment {
    string card = 4 [json_name = "card"];
    bool cash = 5 [json_name = "cash"];
  }

  message ItemsEntry {
    option map_entry = true;
  
    string key = 1 [json_name = "key"];
    .shop.Order.Item value = 2 [json_name = "value"];
  }
  message Item {
    int32 count = 1 [json_name = "count"];
  }
  enum Status {
    NEW = 0;
    PAID = 1;
  }
}
`;
const WRITTEN = `syntax = "proto3";
package shop;
import "google/protobuf/timestamp.proto";
option java_package = "com.shop";
message Order {
  int64 order_id = 1;
  optional string note = 2;
  map<string, Item> items = 3;
  oneof payment { string card = 4; bool cash = 5; }
  google.protobuf.Timestamp placed_at = 6;
  Status status = 7 [deprecated = true];
  message Item { int32 count = 1; }
  enum Status { NEW = 0; PAID = 1; }
  reserved 9 to 11;
}
`;

test('a descriptor is printed as by Confluent', () => {
  expect(protobufFormat.parse(DESCRIPTOR, []).canonicalText).toBe(PRINTED);
});

test('a descriptor and the text that it comes from are the same normalized schema', () => {
  const fromText = protobufFormat.parse(WRITTEN, []);
  const fromDescriptor = protobufFormat.parse(DESCRIPTOR, []);
  expect(fromDescriptor.normalizedText).toBe(fromText.normalizedText);
  expect(fromDescriptor.findReadIncompatibilities(fromText)).toEqual([]);
});

test('text comes back as a descriptor, and the descriptor as the same schema', () => {
  const schema = protobufFormat.parse(WRITTEN, []);
  const serialized = schema.formatted('serialized');
  // Read with Python's protobuf: equal to what protoc writes, apart from the name of the file and from `json_name`.
  expect(serialized).toBe(
    'CgdkZWZhdWx0EgRzaG9wGh9nb29nbGUvcHJvdG9idWYvdGltZXN0YW1wLnByb3RvItgCCgVPcmRlchIQCghvcmRlcl9pZBgBIAEoAxIRCgRub3RlGAIgASgJiAEBSAESJQoFaXRlbXMYAyADKAsyFi5zaG9wLk9yZGVyLkl0ZW1zRW50cnkSLQoJcGxhY2VkX2F0GAYgASgLMhouZ29vZ2xlLnByb3RvYnVmLlRpbWVzdGFtcBImCgZzdGF0dXMYByABKA4yEi5zaG9wLk9yZGVyLlN0YXR1c0ICGAESDgoEY2FyZBgEIAEoCUgAEg4KBGNhc2gYBSABKAhIABoVCgRJdGVtEg0KBWNvdW50GAEgASgFGj4KCkl0ZW1zRW50cnkSCwoDa2V5GAEgASgJEh8KBXZhbHVlGAIgASgLMhAuc2hvcC5PcmRlci5JdGVtOgI4ASIbCgZTdGF0dXMSBwoDTkVXEAASCAoEUEFJRBABQgkKB3BheW1lbnRCBwoFX25vdGVKBAgJEAxCCgoIY29tLnNob3BiBnByb3RvMw==',
  );
  expect(protobufFormat.parse(serialized, []).normalizedText).toBe(schema.normalizedText);
});

test('types of references are found under the path of the import', () => {
  const reference = { name: 'dep.proto', text: 'syntax = "proto3"; package dep; message Addr { string city = 1; }' };
  const text = 'syntax = "proto3"; package app; import "dep.proto"; message Person { dep.Addr home = 1; }';
  const serialized = protobufFormat.parse(text, [reference]).formatted('serialized');
  const printed = protobufFormat.parse(serialized, [reference]).canonicalText;
  expect(printed).toBe(
    'syntax = "proto3";\npackage app;\n\nimport "dep.proto";\n\nmessage Person {\n  .dep.Addr home = 1;\n}\n',
  );
  expect(() => protobufFormat.parse(serialized, [])).toThrow('Could not resolve type: .dep.Addr');
  // The referenced schema can be a descriptor itself.
  const binaryReference = { name: 'dep.proto', text: protobufFormat.parse(reference.text, []).formatted('serialized') };
  expect(protobufFormat.parse(serialized, [binaryReference]).canonicalText).toBe(printed);
});

test('custom options survive the way through a descriptor', () => {
  const text = `syntax = "proto3";
package own;

import "google/protobuf/descriptor.proto";
import "confluent/meta.proto";

message Rule {
  repeated int32 sizes = 1;
  bytes mark = 2;
}
message Order {
  string id = 1 [
    (own.rule) = {
      sizes: [
        1,
        -2
      ],
      mark: "\\377"
    },
    (confluent.field_meta) = {
      tags: [
        "PII"
      ]
    }
  ];
}

extend .google.protobuf.FieldOptions {
  optional .own.Rule rule = 1000;
}
`;
  expect(protobufFormat.parse(protobufFormat.parse(text, []).formatted('serialized'), []).canonicalText).toBe(text);
});
