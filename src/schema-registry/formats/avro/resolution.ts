/** Avro's schema resolution: converts a payload from the writer's schema to a reader's. */
import { matchingBranch } from './branches.ts';
import { findWriterField, isPromotion } from './compatibility.ts';
import { decodeToJson } from './decoder.ts';
import { encodeDefault } from './encoder.ts';
import { ByteInput } from './input.ts';
import { ByteOutput } from './output.ts';
import { type AvroField, type AvroType, type EnumType, type RecordType, typeNameOf } from './types.ts';

/** A default is repeated for each item, so the result can be much larger than the payload. */
const MAX_RESOLVED_BYTES = 16 * 1024 * 1024;

/** Throws Error when the payload is malformed, or the reader cannot read this value. */
export function resolvePayload(reader: AvroType, writer: AvroType, payload: Buffer): Buffer {
  // The decoder bounds the depth and the number of values.
  decodeToJson(writer, payload);
  const resolver = new Resolver(payload);
  resolver.convert(reader, writer);
  return resolver.output.finish();
}

class Resolver {
  readonly output = new ByteOutput();
  readonly #input: ByteInput;

  constructor(payload: Buffer) {
    this.#input = new ByteInput(payload);
  }

  convert(reader: AvroType, writer: AvroType): void {
    const [input, output] = [this.#input, this.output];
    if (output.length > MAX_RESOLVED_BYTES) throw new Error('The value is too large with the defaults of the schema');
    if (writer.kind === 'union') this.convert(reader, input.readIndexed(writer.branches, 'types in the union'));
    else if (reader.kind === 'union') {
      const branch = matchingBranch(reader.branches, writer);
      if (branch === undefined) throw new Error(`the union has no type ${typeNameOf(writer)}`);
      output.long(BigInt(reader.branches.indexOf(branch)));
      this.convert(branch, writer);
    } else if (reader.kind === 'record' && writer.kind === 'record') this.#record(reader, writer);
    else if (reader.kind === 'enum' && writer.kind === 'enum') this.#enum(reader, writer);
    else if (reader.kind === 'array' && writer.kind === 'array') this.#items(reader.items, writer.items, false);
    else if (reader.kind === 'map' && writer.kind === 'map') this.#items(reader.values, writer.values, true);
    else if (reader.kind === 'fixed' && writer.kind === 'fixed') {
      if (reader.size !== writer.size) throw new Error(`the size of ${reader.fullName} is not ${writer.size}`);
      output.raw(input.take(writer.size));
    } else if (reader.kind === writer.kind || isPromotion(reader, writer)) this.#primitive(reader, writer);
    else throw new Error(`${typeNameOf(writer)} cannot be read as ${typeNameOf(reader)}`);
  }

  #primitive({ kind }: AvroType, writer: AvroType): void {
    const [input, output] = [this.#input, this.output];
    if (kind === 'boolean') output.byte(input.byte());
    else if (kind === 'int' || kind === 'long') output.long(input.long());
    else if (kind === 'string' || kind === 'bytes') output.lengthPrefixed(input.take(input.length()));
    else if (kind === 'float') output.float(this.#number(writer));
    else if (kind === 'double') output.double(this.#number(writer));
  }

  #number({ kind }: AvroType): number {
    if (kind === 'float') return this.#input.take(4).readFloatLE();
    return kind === 'double' ? this.#input.take(8).readDoubleLE() : Number(this.#input.long());
  }

  #enum(reader: EnumType, writer: EnumType): void {
    const symbol = this.#input.readIndexed(writer.symbols, 'symbols in the enum');
    const resolved = reader.symbols.includes(symbol) ? symbol : reader.default;
    if (resolved === undefined) throw new Error(`the enum ${reader.fullName} has no symbol ${symbol}`);
    this.output.long(BigInt(reader.symbols.indexOf(resolved)));
  }

  /** Each item becomes a block of its own. */
  #items(reader: AvroType, writer: AvroType, hasKeys: boolean): void {
    this.#input.blocks(() => {
      this.output.long(1n);
      if (hasKeys) this.output.text(this.#input.string());
      this.convert(reader, writer);
    });
    this.output.long(0n);
  }

  #record(reader: RecordType, writer: RecordType): void {
    const writerFields = new Map(writer.fields.map((field) => [field.name, field]));
    const readerFields = new Map(reader.fields.map((field) => [findWriterField(field, writerFields), field]));
    const values = new Map<AvroField, Buffer>();
    for (const writerField of writer.fields) {
      const field = readerFields.get(writerField) ?? writerField;
      const start = this.output.length;
      this.convert(field.type, writerField.type);
      values.set(field, this.output.finish(start));
      this.output.length = start;
    }
    for (const field of reader.fields) this.output.raw(values.get(field) ?? encodeDefault(field));
  }
}
