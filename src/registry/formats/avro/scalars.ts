import { canonicalNumber, scaledInteger } from '../../../base/text/decimal.ts';
import { type Json, JsonNumber } from '../../../base/text/json-values.ts';
import { WHOLE_CHARACTERS } from '../mismatch.ts';
import { printFloat } from './decoder.ts';
import { type LogicalType, logicalTypeOf } from './logical-types.ts';
import {
  describeForm,
  isInRange,
  isUuid,
  MAX_DECIMAL_BYTES,
  readLogicalBytes,
  readTime,
  signedInteger,
} from './logical-values.ts';
import type { ByteOutput } from './output.ts';
import type { AvroType } from './types.ts';

export type ScalarType = Exclude<AvroType, { kind: 'array' | 'map' | 'record' | 'union' }>;

export const NONE = 0;
/** The value is valid but does not round-trip: a number loses digits, or a field gets its default. */
export const ROUGH = 1;
export const EXACT = 2;

/**
 * The form of a value. `default` is the default of a field, which is not checked against logical types. `avro` is known to be in the
 * JSON encoding of Avro's specification, where a string holds the bytes of a decimal. `any` can be in that form or in ottla's.
 * `unchecked` is `avro` as Java reads it: any value of the underlying type fits a logical type.
 */
export type Form = 'default' | 'avro' | 'unchecked' | 'any';

/** A string that a person could have typed is not taken for the bytes of a decimal: "12.34" is not meant as five bytes. */
const TYPED_TEXT = /^[\x20-\x7e]*$|^[\u00a3\u00a5][\d .,]+$|^[\d .,]+[\u00a3\u00a5]$/;
const SPECIAL_NUMBERS = ['NaN', 'Infinity', '-Infinity'];

/** Returns the match score. On a mismatch it writes nothing, and returns a description of the expected value. */
export function writeScalar(output: ByteOutput, type: ScalarType, value: Json, form: Form): number | string {
  const logicalType = form !== 'default' && type.properties.size > 0 ? logicalTypeOf(type) : undefined;
  if (logicalType && form === 'unchecked' && writeScalar(output, type, value, 'default') === EXACT) return EXACT;
  switch (type.kind) {
    case 'null':
      return value === null ? EXACT : 'null';
    case 'boolean':
      if (typeof value !== 'boolean') return 'true or false';
      output.byte(value ? 1 : 0);
      return EXACT;
    case 'int':
    case 'long':
      return writeInteger(output, type.kind === 'int' ? 32 : 64, logicalType, value);
    case 'float':
    case 'double':
      return writeFloating(output, type.kind, value);
    case 'enum': {
      const index = typeof value === 'string' ? type.symbols.indexOf(value) : -1;
      if (index < 0) return `one of ${type.symbols.join(', ')}`;
      output.long(BigInt(index));
      return EXACT;
    }
    case 'string':
      if (typeof value !== 'string') return 'a string';
      if (!value.isWellFormed()) return WHOLE_CHARACTERS;
      if (logicalType && !isUuid(value)) return describeForm(logicalType);
      output.text(value);
      return EXACT;
    case 'bytes':
    case 'fixed':
      return writeBytes(output, type.kind === 'fixed' ? type.size : undefined, logicalType, value, form);
  }
}

function writeInteger(
  output: ByteOutput,
  bits: number,
  logicalType: LogicalType | undefined,
  value: Json,
): number | string {
  const time = logicalType && readTime(logicalType, value);
  if (time === undefined && !(value instanceof JsonNumber)) return logicalType ? describeForm(logicalType) : 'a number';
  const number = time ?? (value instanceof JsonNumber ? scaledInteger(value.text) : undefined);
  if (number === undefined || BigInt.asIntN(bits, number) !== number) {
    const limit = 2n ** BigInt(bits - 1);
    return `a whole number from ${-limit} to ${limit - 1n}`;
  }
  if (logicalType && !isInRange(logicalType, number)) return describeForm(logicalType);
  output.long(number);
  // Dates and times are shown as numbers only when they are out of range.
  return logicalType && time === undefined ? ROUGH : EXACT;
}

function writeFloating(output: ByteOutput, kind: 'float' | 'double', value: Json): number | string {
  // The default of a field is a number, also when it is one of the special ones.
  const text = value instanceof JsonNumber ? value.text : typeof value === 'string' ? value : '';
  const isSpecial = SPECIAL_NUMBERS.includes(text);
  if (!isSpecial && !(value instanceof JsonNumber)) return 'a number';
  const number = kind === 'float' ? Math.fround(Number(text)) : Number(text);
  if (!isSpecial && !Number.isFinite(number)) return `a number that fits in a ${kind}`;
  output[kind](number);
  const shown = kind === 'float' ? printFloat(number) : String(number);
  return isSpecial || canonicalNumber(text) === canonicalNumber(shown) ? EXACT : ROUGH;
}

function writeBytes(
  output: ByteOutput,
  size: number | undefined,
  logicalType: LogicalType | undefined,
  value: Json,
  form: Form,
): number | string {
  const logical = logicalType?.name === 'big-decimal' ? undefined : logicalType;
  const read = logical && readLogicalBytes(logical, size, value);
  const bytes = read ?? latin1(value);
  if (logical) {
    if (bytes === undefined || bytes.length === 0 || bytes.length !== (size ?? bytes.length))
      return describeForm(logical);
    if (read === undefined && form === 'any' && TYPED_TEXT.test(String(value))) return describeForm(logical);
    if (!isWithinPrecision(logical, bytes)) {
      const { precision = 0, scale } = logical;
      return `a number with up to ${precision - scale} digits before the point (precision ${precision}, scale ${scale})`;
    }
  }
  if (bytes === undefined) return 'a string with one character up to U+00FF for each byte';
  if (size !== undefined && bytes.length !== size) return `a string with ${size} characters`;
  if (size === undefined) output.sized(bytes);
  else output.raw(bytes);
  return logical && read === undefined ? ROUGH : EXACT;
}

function isWithinPrecision({ precision }: LogicalType, bytes: Buffer): boolean {
  if (precision === undefined) return true;
  if (bytes.length > MAX_DECIMAL_BYTES) return (bytes.length - 1) * 8 * Math.log10(2) < precision;
  return String(signedInteger(bytes)).replace('-', '').length <= precision;
}

function latin1(value: Json): Buffer | undefined {
  if (typeof value !== 'string') return undefined;
  const bytes = Buffer.from(value, 'latin1');
  return bytes.toString('latin1') === value ? bytes : undefined;
}
