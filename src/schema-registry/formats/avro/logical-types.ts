import { JsonNumber } from '../../../common/base/text/json-values.ts';
import type { AvroType, Primitive } from './types.ts';

export interface LogicalType {
  readonly name: string;
  /** The number of digits after the point; 0 for all types but decimal. */
  readonly scale: number;
  /** The maximum number of digits of a decimal. */
  readonly precision?: number;
}

const UNDERLYING_TYPES: Readonly<Record<string, Primitive>> = {
  date: 'int',
  'time-millis': 'int',
  'time-micros': 'long',
  'timestamp-millis': 'long',
  'timestamp-micros': 'long',
  'timestamp-nanos': 'long',
  'local-timestamp-millis': 'long',
  'local-timestamp-micros': 'long',
  'local-timestamp-nanos': 'long',
  'big-decimal': 'bytes',
};

const MAX_INT = 2 ** 31 - 1;

/** The logical type of a type. Invalid ones are ignored, as the specification says. */
export function logicalTypeOf(type: AvroType): LogicalType | undefined {
  const name = 'properties' in type ? type.properties.get('logicalType') : undefined;
  if (typeof name !== 'string') return undefined;
  if (name === 'decimal') return decimalOf(type);
  const isValid =
    name === 'uuid'
      ? type.kind === 'string' || (type.kind === 'fixed' && type.size === 16)
      : name === 'duration'
        ? type.kind === 'fixed' && type.size === 12
        : Object.hasOwn(UNDERLYING_TYPES, name) && UNDERLYING_TYPES[name] === type.kind;
  return isValid ? { name, scale: 0 } : undefined;
}

function decimalOf(type: AvroType): LogicalType | undefined {
  if (type.kind !== 'bytes' && type.kind !== 'fixed') return undefined;
  const precision = integerOf(type.properties.get('precision'));
  const scale = type.properties.has('scale') ? integerOf(type.properties.get('scale')) : 0;
  if (precision === undefined || scale === undefined) return undefined;
  const maxPrecision = type.kind === 'fixed' ? Math.floor(Math.log10(2) * (8 * type.size - 1)) : MAX_INT;
  const isValid = precision > 0 && precision <= maxPrecision && scale >= 0 && scale <= precision;
  return isValid ? { name: 'decimal', scale, precision } : undefined;
}

function integerOf(value: unknown): number | undefined {
  const number = value instanceof JsonNumber && /^-?\d+$/.test(value.text) ? Number(value.text) : Number.NaN;
  return Math.abs(number) <= MAX_INT ? number : undefined;
}
