const PACKAGE = 'io.confluent.kafka.formatter.';

/**
 * Schema formats by their names in the tools. `classPrefix` plus `Reader` or `Formatter` is the name of Confluent's
 * class.
 */
export const FORMATS = {
  avro: { type: 'AVRO', title: 'Avro', file: 'order.avsc', classPrefix: `${PACKAGE}AvroMessage` },
  protobuf: {
    type: 'PROTOBUF',
    title: 'Protobuf',
    file: 'order.proto',
    classPrefix: `${PACKAGE}protobuf.ProtobufMessage`,
  },
  'json-schema': {
    type: 'JSON',
    title: 'JSON Schema',
    file: 'order.json',
    classPrefix: `${PACKAGE}json.JsonSchemaMessage`,
  },
} as const;

export type ConsoleSchemaFormat = (typeof FORMATS)[keyof typeof FORMATS];

export function formatOfClass(
  className: string | undefined,
  role: 'Reader' | 'Formatter',
): ConsoleSchemaFormat | undefined {
  return Object.values(FORMATS).find(({ classPrefix }) => className === classPrefix + role);
}
