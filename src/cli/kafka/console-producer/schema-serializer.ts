import { messageOf } from '../../../common/base/errors.ts';
import { TextError, TextStreamDecoder } from '../../../common/base/text/decode.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import { idPrefix } from '../../../schema-registry/serde/record-decoder.ts';
import type { KeyOrValue } from '../../../schema-registry/serde/wire-format.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { warn } from '../../framework/warnings.ts';
import { warnOfIgnoredReaderProperties } from '../console/ignored-properties.ts';
import type { ConsoleSchemaFormat } from '../console/schema-formats.ts';
import { autoRegisters, booleanProperty, registryError, registryOpener } from '../console/schema-registry.ts';
import { LineFormatError } from './line-message-reader.ts';
import type { LineSerializer } from './line-producer.ts';
import { type WriterSchema, writerSchema } from './writer-schema.ts';

const KEY_SERIALIZER = /^org\.apache\.kafka\.common\.serialization\.(String|Short|Integer|Long)Serializer$/;
const REPLACEMENT = Buffer.from('\uFFFD');
const INTEGER_BYTES: Readonly<Record<string, number>> = { Short: 2, Integer: 4, Long: 8 };

interface FieldEncoder {
  /** Throws when the text does not match the schema or type. */
  encode(text: Buffer): Buffer | null;
  /** The magic byte and schema id. As in Confluent's tools, the schema is registered only by the first valid line. */
  prefix?(): Promise<Buffer>;
}

/** Undefined when the keys have a schema. */
function plainKeyEncoder(properties: Properties): FieldEncoder | undefined {
  const className = properties.get('key.serializer')?.trim();
  if (!booleanProperty(properties, 'parse.key')) return { encode: (text) => text };
  if (className === undefined || className.startsWith('io.confluent.kafka.serializers.')) return undefined;
  const type = KEY_SERIALIZER.exec(className)?.[1];
  if (type === undefined)
    throw usageError(
      'key.serializer must be org.apache.kafka.common.serialization.StringSerializer, or that of Short, Integer or Long',
    );
  const sizeBytes = INTEGER_BYTES[type];
  return { encode: (text) => (sizeBytes === undefined ? text : integerBytes(text.toString(), sizeBytes)) };
}

function integerBytes(text: string, sizeBytes: number): Buffer {
  if (!/^[+-]?\d+$/.test(text) || BigInt.asIntN(8 * sizeBytes, BigInt(text)) !== BigInt(text))
    throw new Error(`an integer of ${8 * sizeBytes} bits is needed, received ${JSON.stringify(text)}`);
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(BigInt(text));
  return bytes.subarray(-sizeBytes);
}

function schemaEncoder(
  part: KeyOrValue,
  { parsed, declared, message, id }: WriterSchema,
  properties: Properties,
): FieldEncoder {
  const options = {
    declared,
    message,
    skipsValidation: !booleanProperty(properties, 'json.fail.invalid.schema', true),
  };
  const { shapes } = parsed;
  const isTextKey = part === 'key' && shapes.size === 1 && shapes.has('string');
  let prefix: Promise<Buffer> | undefined;
  return {
    encode(bytes) {
      const text = bytes.toString();
      return parsed.fromConsoleJson(
        isTextKey && !/^\s*(?:["{]|null\s*$)/.test(text) ? JSON.stringify(text) : text,
        options,
      );
    },
    prefix: () =>
      (prefix ??= id().then(idPrefix, (error: unknown) => {
        throw registryError(`${autoRegisters(properties) ? 'registering' : 'retrieving'} the ${part} schema`, error);
      })),
  };
}

function warnOfOtherRecordType(part: KeyOrValue, { parsed, declared }: WriterSchema, io: CommandContext): void {
  const [given, written] = [declared?.recordName, parsed.recordName];
  if (parsed.type === 'AVRO' && given !== undefined && written !== undefined && given !== written)
    warn(io, safeLine(`the ${part} schema is ${given}, but ${part}s are written as the registered ${written}`));
}

function encodeField(part: KeyOrValue, encoder: FieldEncoder, text: Buffer | null, lineNumber: number): Buffer | null {
  try {
    return text && encoder.encode(text);
  } catch (error) {
    throw new LineFormatError(safeLine(`Error serializing the ${part} on line ${lineNumber}: ${messageOf(error)}`));
  }
}

async function withPrefix({ prefix }: FieldEncoder, payload: Buffer | null): Promise<Buffer | null> {
  return payload && prefix ? Buffer.concat([await prefix(), payload]) : payload;
}

/** @param mayHaveNul true when a separator or marker has a NUL */
async function* utf8Chunks(input: AsyncIterable<Buffer | string>, mayHaveNul: boolean): AsyncIterable<Buffer> {
  const decoder = new TextStreamDecoder({ mayHaveNul });
  try {
    for await (const chunk of input) yield decoder.push(typeof chunk === 'string' ? Buffer.from(chunk) : chunk);
    yield decoder.end();
  } catch (error) {
    throw error instanceof TextError ? new LineFormatError(error.message) : error;
  }
}

/** Reads the schemas before the first line. The caller closes the serializer. */
export async function openSerializer(
  format: ConsoleSchemaFormat,
  properties: Properties,
  io: CommandContext,
): Promise<LineSerializer> {
  const schemalessKeyEncoder = plainKeyEncoder(properties);
  const hasSchema = [...properties.keys()].some((name) => /^(?:key|value)\.schema(?:\.id|\.file)?$/.test(name));
  const registry = await registryOpener(properties, hasSchema && autoRegisters(properties) ? 'change' : 'read', io)();
  warnOfIgnoredReaderProperties(properties, format, io);
  const close = (): void => registry.source.close();
  const encoderOf = async (part: KeyOrValue): Promise<FieldEncoder> => {
    try {
      const schema = await writerSchema(part, format, properties, registry, io.cwd);
      warnOfOtherRecordType(part, schema, io);
      return schemaEncoder(part, schema, properties);
    } catch (error) {
      close();
      throw error instanceof CommandError || error instanceof TextError
        ? error
        : registryError(`retrieving the ${part} schema`, error);
    }
  };
  const valueEncoder = await encoderOf('value');
  const keyEncoder = schemalessKeyEncoder ?? (await encoderOf('key'));
  let hasWarnedOfEncoding = false;
  return {
    close,
    decode: (input) =>
      utf8Chunks(
        input,
        [...properties.values()].some((text) => text.includes('\0')),
      ),
    async serialize(record, lineNumber) {
      if (!hasWarnedOfEncoding && (record.value?.includes(REPLACEMENT) || record.key?.includes(REPLACEMENT))) {
        hasWarnedOfEncoding = true;
        warn(io, `line ${lineNumber} has U+FFFD, which replaces invalid bytes; check that the input is UTF-8`);
      }
      const key = encodeField('key', keyEncoder, record.key, lineNumber);
      const value = encodeField('value', valueEncoder, record.value, lineNumber);
      return {
        key: await withPrefix(keyEncoder, key),
        value: await withPrefix(valueEncoder, value),
        headers: record.headers,
      };
    },
  };
}
