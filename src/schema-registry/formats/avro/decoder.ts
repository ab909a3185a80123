import { javaDouble, javaFloat } from '../../../common/base/java/numbers.ts';
import { printDouble, printString } from '../../../common/base/text/json-values.ts';
import { ByteInput } from './input.ts';
import { logicalTypeOf } from './logical-types.ts';
import { printLogical } from './logical-values.ts';
import type { AvroType } from './types.ts';

const MAX_DEPTH = 500;
const BOOLEANS = ['false', 'true'];
/** Names of fields are repeated for each record, so the text can be much larger than the payload. */
const MAX_TEXT_LENGTH = 16 * 1024 * 1024;

/**
 * Decodes a payload to JSON text. Union values are written without their type name, bytes with one character per byte
 * as in Avro's JSON encoding, and logical types in human-readable form. Throws Error when the payload does not match
 * the schema.
 */
export function decodeToJson(type: AvroType, payload: Buffer): string {
  return new Decoder(payload, 'plain').decode(type);
}

/** Like {@link decodeToJson}, but each union value is `[branchIndex,value]`. */
export function decodeWithBranches(type: AvroType, payload: Buffer): string {
  return new Decoder(payload, 'indexes').decode(type);
}

/**
 * The JSON encoding of Avro's specification, as Java writes it: the value of a union names its type, and logical types have no effect.
 * Confluent's tools leave out the name for a union at the top.
 */
export function decodeToAvroJson(type: AvroType, payload: Buffer): string {
  // Jackson escapes each half of a surrogate pair.
  return new Decoder(payload, 'avro')
    .decode(type)
    .replace(/[\ud800-\udfff]/g, (half) => printString(half).slice(1, -1));
}

type Style = 'plain' | 'indexes' | 'avro';

class Decoder {
  readonly #input: ByteInput;
  readonly #style: Style;
  #text = '';
  #depth = 0;
  /** Bounds the number of decoded values: some take no bytes, and an array can declare any number of them. */
  #valuesLeft: number;

  constructor(payload: Buffer, style: Style) {
    this.#input = new ByteInput(payload);
    this.#style = style;
    this.#valuesLeft = 2 * payload.length + 10_000;
  }

  decode(type: AvroType): string {
    this.#value(type);
    const { remaining } = this.#input;
    if (remaining > 0)
      throw new Error(`The payload does not fit the schema: it goes on after the value (bytes left: ${remaining})`);
    return this.#text;
  }

  #value(type: AvroType): void {
    this.#valuesLeft--;
    if (this.#valuesLeft < 0) throw new Error('The payload claims to have more values than its bytes can hold');
    if (this.#text.length > MAX_TEXT_LENGTH)
      throw new Error(`The payload has more than ${MAX_TEXT_LENGTH} characters as JSON`);
    if (this.#depth > MAX_DEPTH) throw new Error(`The payload is nested more than ${MAX_DEPTH} levels deep`);
    this.#depth++;
    switch (type.kind) {
      case 'array':
        this.#blocks('[', ']', () => this.#value(type.items));
        break;
      case 'map':
        this.#blocks('{', '}', () => {
          this.#text += `${printString(this.#input.string())}:`;
          this.#value(type.values);
        });
        break;
      case 'record':
        this.#text += '{';
        type.fields.forEach((field, index) => {
          this.#text += `${index === 0 ? '' : ','}${printString(field.name)}:`;
          this.#value(field.type);
        });
        this.#text += '}';
        break;
      case 'union': {
        const branch = this.#input.readIndexed(type.branches, 'types in the union');
        const isNamed = this.#style === 'avro' && branch.kind !== 'null' && this.#depth > 1;
        if (isNamed) this.#text += `{${printString('fullName' in branch ? branch.fullName : branch.kind)}:`;
        else if (this.#style === 'indexes') this.#text += `[${type.branches.indexOf(branch)},`;
        this.#value(branch);
        if (isNamed) this.#text += '}';
        else if (this.#style === 'indexes') this.#text += ']';
        break;
      }
      default:
        this.#text += this.#scalar(type);
    }
    this.#depth--;
  }

  #scalar(type: Exclude<AvroType, { kind: 'array' | 'map' | 'record' | 'union' }>): string {
    const isAvro = this.#style === 'avro';
    const logicalType = !isAvro && type.properties.size > 0 ? logicalTypeOf(type) : undefined;
    switch (type.kind) {
      case 'null':
        return 'null';
      case 'boolean':
        return this.#input.readIndexed(BOOLEANS, 'booleans', this.#input.byte());
      case 'int':
      case 'long': {
        const value = type.kind === 'int' ? BigInt(this.#input.int()) : this.#input.long();
        return (logicalType && printLogical(logicalType, value)) ?? String(value);
      }
      case 'float': {
        const value = this.#input.take(4).readFloatLE();
        return isAvro && Number.isFinite(value) ? javaFloat(value) : printFloat(value);
      }
      case 'double': {
        const value = this.#input.take(8).readDoubleLE();
        return isAvro && Number.isFinite(value) ? javaDouble(value) : printDouble(value);
      }
      case 'enum':
        return printString(this.#input.readIndexed(type.symbols, 'symbols in the enum'));
      case 'string':
        return printString(this.#input.string());
      case 'bytes':
      case 'fixed': {
        const value = this.#input.take(type.kind === 'fixed' ? type.size : this.#input.length());
        return (logicalType && printLogical(logicalType, value)) ?? printString(value.toString('latin1'));
      }
    }
  }

  #blocks(open: string, close: string, readItem: () => void): void {
    this.#text += open;
    this.#input.blocks((index) => {
      if (index > 0) this.#text += ',';
      readItem();
    });
    this.#text += close;
  }
}

/** Writes the fewest digits that still identify the 32-bit number. */
export function printFloat(value: number): string {
  for (let precision = 1; precision < 9 && value !== 0; precision++) {
    const rounded = Number(value.toPrecision(precision));
    if (Math.fround(rounded) === value) return printDouble(rounded);
  }
  return printDouble(value);
}
