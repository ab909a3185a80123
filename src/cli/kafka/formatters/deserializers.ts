import { javaDouble, javaFloat } from '../../../common/base/java/numbers.ts';

/** Converts the bytes of a key, value or header to the printed form. Throws SerializationError. */
export type Deserializer = (bytes: Uint8Array) => string | Uint8Array;

/** An error for bytes that the deserializer cannot read, with the message of Kafka's SerializationException. */
export class SerializationError extends Error {}

const PACKAGE = 'org.apache.kafka.common.serialization.';

function fixedSize(name: string, size: number, read: (bytes: Buffer) => string): Deserializer {
  return (bytes) => {
    if (bytes.length !== size) throw new SerializationError(sizeMessage(name, size));
    return read(asBuffer(bytes));
  };
}

// The messages of Kafka's classes. DoubleDeserializer and FloatDeserializer do not name themselves.
function sizeMessage(name: string, size: number): string {
  if (name === 'DoubleDeserializer') return 'Size of data received by Deserializer is not 8';
  if (name === 'FloatDeserializer') return 'Size of data received by Deserializer is not 4';
  return `Size of data received by ${name} is not ${size}`;
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

function readUuid(bytes: Uint8Array): string {
  const text = asBuffer(bytes).toString('utf8');
  const parts = text.split('-');
  // Java's UUID.fromString also accepts short groups and fills them up with zeros.
  if (parts.length !== 5 || parts.some((part) => !/^[0-9a-fA-F]+$/.test(part))) {
    throw new SerializationError('Error parsing data into UUID');
  }
  const widths = [8, 4, 4, 4, 12];
  return parts
    .map((part, i) =>
      part
        .toLowerCase()
        .padStart(widths[i] ?? 0, '0')
        .slice(-(widths[i] ?? 0)),
    )
    .join('-');
}

function readBoolean(bytes: Uint8Array): string {
  if (bytes.length !== 1) throw new SerializationError('Size of data received by BooleanDeserializer is not 1');
  if (bytes[0] === 1) return 'true';
  if (bytes[0] === 0) return 'false';
  throw new SerializationError(`Unexpected byte received by BooleanDeserializer: ${((bytes[0] ?? 0) << 24) >> 24}`);
}

const DESERIALIZERS: Readonly<Record<string, Deserializer>> = {
  StringDeserializer: (bytes) => asBuffer(bytes).toString('utf8'),
  LongDeserializer: fixedSize('LongDeserializer', 8, (bytes) => String(bytes.readBigInt64BE(0))),
  IntegerDeserializer: fixedSize('IntegerDeserializer', 4, (bytes) => String(bytes.readInt32BE(0))),
  ShortDeserializer: fixedSize('ShortDeserializer', 2, (bytes) => String(bytes.readInt16BE(0))),
  DoubleDeserializer: fixedSize('DoubleDeserializer', 8, (bytes) => javaDouble(bytes.readDoubleBE(0))),
  FloatDeserializer: fixedSize('FloatDeserializer', 4, (bytes) => javaFloat(bytes.readFloatBE(0))),
  UUIDDeserializer: readUuid,
  BooleanDeserializer: readBoolean,
  // Java prints the identity of the array, which is useless. The bytes themselves are printed instead.
  ByteArrayDeserializer: (bytes) => bytes,
  BytesDeserializer: (bytes) =>
    asBuffer(bytes)
      .toString('latin1')
      .replace(/[^ -[\]-~]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`),
  ByteBufferDeserializer: ({ length }) => `java.nio.HeapByteBuffer[pos=0 lim=${length} cap=${length}]`,
  VoidDeserializer: () => {
    throw new SerializationError('Data should be null for a VoidDeserializer.');
  },
};

const STREAMS_PACKAGE = 'org.apache.kafka.streams.kstream.';
const TIME_BYTES = 8;
const MAX_LONG = 2n ** 63n - 1n;
/** The sizes of the items that Kafka's ListSerializer writes without a length. */
const ITEM_SIZES: Readonly<Record<string, number>> = { Short: 2, Integer: 4, Float: 4, Long: 8, Double: 8, UUID: 36 };

/** Looks up a setting of a deserializer. */
export type DeserializerConfigLookup = (name: string) => string | undefined;

/** An error for a deserializer that lacks a setting. */
export class DeserializerSettingError extends Error {}

/** Finds the deserializer for a Java class name; undefined when there is none. Throws DeserializerSettingError. */
export function findDeserializer(
  className: string,
  settings: DeserializerConfigLookup = () => undefined,
  isKey = false,
): Deserializer | undefined {
  if (className === `${STREAMS_PACKAGE}TimeWindowedDeserializer`) return windowed(settings, false);
  if (className === `${STREAMS_PACKAGE}SessionWindowedDeserializer`) return windowed(settings, true);
  if (!className.startsWith(PACKAGE)) return undefined;
  const name = className.slice(PACKAGE.length);
  if (name === 'ListDeserializer') return list(settings, `default.list.${isKey ? 'key' : 'value'}.serde.inner`);
  return Object.hasOwn(DESERIALIZERS, name) ? DESERIALIZERS[name] : undefined;
}

/** The deserializer that a setting names, by its own class or by that of its serde. */
function innerOf(
  settings: DeserializerConfigLookup,
  ...names: string[]
): { read: (bytes: Uint8Array) => string; type: string } {
  const className = names.map(settings).find((value) => value !== undefined) ?? '';
  const type =
    /^(?:Serdes[$.](\w+)Serde|(\w+)Deserializer)$/.exec(className.slice(PACKAGE.length))?.slice(1).join('') ?? '';
  const inner = className.startsWith(PACKAGE) ? findDeserializer(`${PACKAGE}${type}Deserializer`) : undefined;
  if (inner === undefined) throw new DeserializerSettingError(`${names[0]} must name one of Kafka's own classes`);
  return { read: (bytes) => Buffer.from(inner(bytes)).toString(), type };
}

/** A key of Kafka Streams: the inner key, then the start of its window. A session has its end before the start. */
function windowed(settings: DeserializerConfigLookup, isSession: boolean): Deserializer {
  const { read } = innerOf(settings, 'windowed.inner.deserializer.class', 'windowed.inner.class.serde');
  const size = isSession ? '0' : (settings('window.size.ms') ?? '');
  if (!/^\d+$/.test(size)) throw new DeserializerSettingError('window.size.ms must be a number');
  return (data) => {
    if (data.length === 0) return 'null';
    const bytes = asBuffer(data);
    const keyBytes = bytes.length - (isSession ? 2 : 1) * TIME_BYTES;
    if (keyBytes < 0) throw new SerializationError(`A windowed key cannot have only ${bytes.length} bytes`);
    const start = bytes.readBigInt64BE(bytes.length - TIME_BYTES);
    const end = isSession ? bytes.readBigInt64BE(keyBytes) : start + BigInt(size);
    return `[${read(bytes.subarray(0, keyBytes))}@${start}/${end > MAX_LONG ? MAX_LONG : end}]`;
  };
}

/**
 * ListSerializer's format: a strategy flag, the indexes of nulls if items have a fixed size, then the count and the
 * items.
 */
function list(settings: DeserializerConfigLookup, innerSetting: string): Deserializer {
  const { read, type } = innerOf(settings, innerSetting);
  return (data) => {
    const bytes = asBuffer(data);
    let at = 0;
    const take = (length: number): Buffer => {
      if (length < 0 || at + length > bytes.length)
        throw new SerializationError('End of the stream was reached prematurely');
      at += length;
      return bytes.subarray(at - length, at);
    };
    const int = (): number => take(4).readInt32BE();
    const flag = take(1).readInt8();
    if (flag !== 0 && flag !== 1) throw new SerializationError('Invalid serialization strategy flag value');
    const nulls = new Set<number>();
    for (let remaining = flag === 0 ? int() : 0; remaining > 0; remaining--) nulls.add(int());
    const items: string[] = [];
    for (const count = int(); items.length < count;) {
      const size = flag === 1 ? int() : nulls.has(items.length) ? -1 : (ITEM_SIZES[type] ?? -2);
      items.push(size === -1 ? 'null' : read(take(size)));
    }
    return `[${items.join(', ')}]`;
  };
}
