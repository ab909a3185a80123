/** Schemas of about 1 MB in many shapes. Each function gives a schema that is compatible with those of other variants. */

const MB = 1_000_000;

/** As many parts as fit into `length` characters. */
function parts(make: (i: number) => string, length = MB): string[] {
  const made: string[] = [];
  for (let size = 0; size < length; size += (made.at(-1)?.length ?? 0) + 1) made.push(make(made.length));
  return made;
}

const record = (name: string, fields: readonly string[], more = ''): string =>
  `{"type":"record","name":"${name}"${more},"fields":[${fields.join()}]}`;
const field = (name: string, type: string): string => `{"name":"${name}","type":${type}}`;
const avro = (variant: number, fields: readonly string[]): string => record('R', fields, `,"doc":"${variant}"`);
const json = (variant: number, keywords: string): string => `{"title":"${variant}",${keywords}}`;
const proto = (variant: number, body: string): string => `syntax="proto3";option go_package="${variant}";${body}`;
/** Protobuf keeps the numbers from 19,000 to 19,999 for itself. */
const numbered = (i: number): number => 20_000 + i;
const nested = (open: (level: number) => string, inner: string, close: string, depth: number): string =>
  `${Array.from({ length: depth }, (_, level) => open(level)).join('')}${inner}${close.repeat(depth)}`;
const properties = (length = MB): string =>
  `"properties":{${parts((i) => `"p${i}":{"type":"string"}`, length).join()}}`;

export const LARGE_SCHEMAS: readonly (readonly [type: string, shape: string, make: (variant: number) => string])[] = [
  [
    'AVRO',
    'fields',
    (v) =>
      avro(
        v,
        parts((i) => field(`f${i}`, '["null","int"]')),
      ),
  ],
  [
    'AVRO',
    'a union of records',
    (v) => avro(v, [field('u', `[${parts((i) => record(`E${i}`, [field('a', '"int"')])).join()}]`)]),
  ],
  [
    'AVRO',
    'symbols',
    (v) => avro(v, [field('e', `{"type":"enum","name":"E","symbols":[${parts((i) => `"S${i}"`).join()}]}`)]),
  ],
  [
    'AVRO',
    'deep records',
    (v) =>
      avro(v, [
        nested(
          (level) => `{"name":"n","type":{"type":"record","name":"N${level}","fields":[`,
          parts((i) => field(`f${i}`, '"int"')).join(),
          ']}}',
          150,
        ),
      ]),
  ],
  ['JSON', 'properties', (v) => json(v, `"type":"object",${properties()}`)],
  ['JSON', 'a choice of constants', (v) => json(v, `"oneOf":[${parts((i) => `{"const":${i}}`).join()}]`)],
  ['JSON', 'enum values', (v) => json(v, `"enum":[${parts((i) => `${i}.5`).join()}]`)],
  [
    'JSON',
    'references',
    (v) =>
      json(
        v,
        `"$id":"https://example.com/a","properties":{${parts((i) => `"p${i}":{"$id":"p${i}","$ref":"a#/properties/p${i >> 1}"}`).join()}}`,
      ),
  ],
  [
    'JSON',
    'deep choices',
    (v) =>
      json(
        v,
        `"not":${nested(() => '{"type":["object","object"],"additionalProperties":{"anyOf":[', `{${properties()}}`, ']}}', 100)}`,
      ),
  ],
  ['PROTOBUF', 'fields', (v) => proto(v, `message M{${parts((i) => `int32 f${i}=${numbered(i)};`).join('')}}`)],
  [
    'PROTOBUF',
    'messages',
    (v) => proto(v, `package a.b.c;${parts((i) => `message M${i}{M${i >> 1} m=1;map<string,M0> n=2;}`).join('')}`),
  ],
  [
    'PROTOBUF',
    'oneofs',
    (v) => proto(v, `message M{${parts((i) => `oneof o${i}{int32 f${i}=${numbered(i)};}`).join('')}}`),
  ],
  ['PROTOBUF', 'enum values', (v) => proto(v, `enum E{${parts((i) => `V${i}=${i};`).join('')}}`)],
  [
    'PROTOBUF',
    'options',
    (v) => proto(v, `message M{${parts((i) => `int32 f${i}=${numbered(i)}[deprecated=true];`).join('')}}`),
  ],
  [
    'PROTOBUF',
    'deep messages',
    (v) =>
      proto(
        v,
        nested(() => 'message M{', parts((i) => `int32 f${i}=${numbered(i)};`, MB / 3).join(''), '}', 29),
      ),
  ],
];
