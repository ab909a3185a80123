import { canonicalNumber, scaledInteger } from '../../../common/base/text/decimal.ts';
import { JsonNumber, type LosslessJson } from '../../../common/base/text/json-values.ts';
import { WELL_FORMED_STRING } from '../mismatch.ts';
import { printFloat } from './decoder.ts';
import { type LogicalType, logicalTypeOf } from './logical-types.ts';
import {
  describeExpectedFormat,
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

export const NO_MATCH = 0;
/** The value is valid but does not round-trip: a number loses digits, or a field gets its default. */
export const INEXACT_MATCH = 1;
export const EXACT_MATCH = 2;

/**
 * The JSON encoding of a value. `default`: a field's default, which is not checked against logical types. `avro`: the
 * JSON encoding of Avro's specification, where a string holds the bytes of a decimal. `any`: either that, or plain JSON
 * with unwrapped unions and readable logical types. `unchecked`: `avro` as Java reads it, where a logical type accepts
 * any value of its underlying type.
 */
export type JsonEncoding = 'default' | 'avro' | 'unchecked' | 'any';

/** Readable text is not interpreted as the raw bytes of a decimal: "12.34" is not meant as five bytes. */
const HUMAN_READABLE_TEXT = /^[\x20-\x7e]*$|^[\u00a3\u00a5][\d .,]+$|^[\d .,]+[\u00a3\u00a5]$/;
const SPECIAL_NUMBERS = ['NaN', 'Infinity', '-Infinity'];

/** Returns the match score. On a mismatch it writes nothing, and returns a description of the expected value. */
export function writeScalar(
  output: ByteOutput,
  type: ScalarType,
  value: LosslessJson,
  encoding: JsonEncoding,
): number | string {
  const logicalType = encoding !== 'default' && type.properties.size > 0 ? logicalTypeOf(type) : undefined;
  if (logicalType && encoding === 'unchecked' && writeScalar(output, type, value, 'default') === EXACT_MATCH)
    return EXACT_MATCH;
  switch (type.kind) {
    case 'null':
      return value === null ? EXACT_MATCH : 'null';
    case 'boolean':
      if (typeof value !== 'boolean') return 'true or false';
      output.byte(value ? 1 : 0);
      return EXACT_MATCH;
    case 'int':
    case 'long':
      return writeInteger(output, type.kind === 'int' ? 32 : 64, logicalType, value);
    case 'float':
    case 'double':
      return writeFloatingPoint(output, type.kind, value);
    case 'enum': {
      const index = typeof value === 'string' ? type.symbols.indexOf(value) : -1;
      if (index < 0) return `one of ${type.symbols.join(', ')}`;
      output.long(BigInt(index));
      return EXACT_MATCH;
    }
    case 'string':
      if (typeof value !== 'string') return 'a string';
      if (!value.isWellFormed()) return WELL_FORMED_STRING;
      if (logicalType && !isUuid(value)) return describeExpectedFormat(logicalType);
      output.text(value);
      return EXACT_MATCH;
    case 'bytes':
    case 'fixed':
      return writeBytes(output, type.kind === 'fixed' ? type.size : undefined, logicalType, value, encoding);
  }
}

function writeInteger(
  output: ByteOutput,
  bits: number,
  logicalType: LogicalType | undefined,
  value: LosslessJson,
): number | string {
  const time = logicalType && readTime(logicalType, value);
  if (time === undefined && !(value instanceof JsonNumber))
    return logicalType ? describeExpectedFormat(logicalType) : 'a number';
  const number = time ?? (value instanceof JsonNumber ? scaledInteger(value.text) : undefined);
  if (number === undefined || BigInt.asIntN(bits, number) !== number) {
    const limit = 2n ** BigInt(bits - 1);
    return `a whole number from ${-limit} to ${limit - 1n}`;
  }
  if (logicalType && !isInRange(logicalType, number)) return describeExpectedFormat(logicalType);
  output.long(number);
  // Dates and times are shown as numbers only when they are out of range.
  return logicalType && time === undefined ? INEXACT_MATCH : EXACT_MATCH;
}

function writeFloatingPoint(output: ByteOutput, kind: 'float' | 'double', value: LosslessJson): number | string {
  // The default of a field is a number, also when it is one of the special ones.
  const text = value instanceof JsonNumber ? value.text : typeof value === 'string' ? value : '';
  const isSpecial = SPECIAL_NUMBERS.includes(text);
  if (!isSpecial && !(value instanceof JsonNumber)) return 'a number';
  const number = kind === 'float' ? Math.fround(Number(text)) : Number(text);
  if (!isSpecial && !Number.isFinite(number)) return `a number that fits in a ${kind}`;
  output[kind](number);
  const printed = kind === 'float' ? printFloat(number) : String(number);
  return isSpecial || canonicalNumber(text) === canonicalNumber(printed) ? EXACT_MATCH : INEXACT_MATCH;
}

function writeBytes(
  output: ByteOutput,
  size: number | undefined,
  logicalType: LogicalType | undefined,
  value: LosslessJson,
  encoding: JsonEncoding,
): number | string {
  const logical = logicalType?.name === 'big-decimal' ? undefined : logicalType;
  const logicalBytes = logical && readLogicalBytes(logical, size, value);
  const bytes = logicalBytes ?? latin1(value);
  if (logical) {
    if (bytes === undefined || bytes.length === 0 || bytes.length !== (size ?? bytes.length))
      return describeExpectedFormat(logical);
    if (logicalBytes === undefined && encoding === 'any' && HUMAN_READABLE_TEXT.test(String(value)))
      return describeExpectedFormat(logical);
    if (!isWithinPrecision(logical, bytes)) {
      const { precision = 0, scale } = logical;
      return `a number with up to ${precision - scale} digits before the point (precision ${precision}, scale ${scale})`;
    }
  }
  if (bytes === undefined) return 'a string with one character up to U+00FF for each byte';
  if (size !== undefined && bytes.length !== size) return `a string with ${size} characters`;
  if (size === undefined) output.lengthPrefixed(bytes);
  else output.raw(bytes);
  return logical && logicalBytes === undefined ? INEXACT_MATCH : EXACT_MATCH;
}

function isWithinPrecision({ precision }: LogicalType, bytes: Buffer): boolean {
  if (precision === undefined) return true;
  if (bytes.length > MAX_DECIMAL_BYTES) return (bytes.length - 1) * 8 * Math.log10(2) < precision;
  return String(signedInteger(bytes)).replace('-', '').length <= precision;
}

function latin1(value: LosslessJson): Buffer | undefined {
  if (typeof value !== 'string') return undefined;
  const bytes = Buffer.from(value, 'latin1');
  return bytes.toString('latin1') === value ? bytes : undefined;
}
