/** The human-readable JSON form of logical types. */

import { scaledInteger } from '../../../common/base/text/decimal.ts';
import { JsonNumber, type LosslessJson } from '../../../common/base/text/json-values.ts';
import { parseInstant } from '../../../common/base/text/timestamps.ts';
import type { LogicalType } from './logical-types.ts';

/** Numbers with more bytes would take long to convert. */
export const MAX_DECIMAL_BYTES = 1_000;
/** Decimals with more digits after the point are written with an exponent. */
const MAX_PLAIN_SCALE = 100;

const DAY_MS = 86_400_000n;
/** The range of JavaScript's dates: 100 million days around 1970. */
const MAX_DATE_MS = 100_000_000n * DAY_MS;

/** The fractional-second digits of each time unit. */
const UNIT_DIGITS: Readonly<Record<string, number>> = { millis: 3, micros: 6, nanos: 9 };

/** The value as JSON text, or undefined when it has to be written like the underlying type, e.g. because it is out of range. */
export function printLogical(type: LogicalType, value: bigint | Buffer): string | undefined {
  if (typeof value === 'bigint') return printTime(type.name, value);
  switch (type.name) {
    case 'decimal':
      return value.length > 0 && value.length <= MAX_DECIMAL_BYTES
        ? printDecimal(signedInteger(value), type.scale)
        : undefined;
    case 'uuid':
      return `"${value.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')}"`;
    case 'duration': {
      const [months, days, millis] = [value.readUInt32LE(0), value.readUInt32LE(4), value.readUInt32LE(8)];
      return `"P${months}M${days}DT${printDecimal(BigInt(millis), 3)}S"`;
    }
    default:
      return undefined;
  }
}

function printTime(name: string, value: bigint): string | undefined {
  if (name === 'date') return printDate(value * DAY_MS)?.replace(/T.*/, '"');
  const digits = UNIT_DIGITS[name.slice(name.lastIndexOf('-') + 1)];
  if (digits === undefined) return undefined;
  const unitsPerMs = 10n ** BigInt(digits - 3);
  if (name.startsWith('time-') && (value < 0n || value >= DAY_MS * unitsPerMs)) return undefined;
  const unitsPerSecond = unitsPerMs * 1_000n;
  // The remainder is never negative, so that the fraction counts forwards before 1970, too.
  const fraction = ((value % unitsPerSecond) + unitsPerSecond) % unitsPerSecond;
  const date = printDate((value - fraction) / unitsPerMs);
  const text = date?.replace(
    /\.000Z"$/,
    `.${String(fraction).padStart(digits, '0')}${name.startsWith('timestamp-') ? 'Z' : ''}"`,
  );
  return name.startsWith('time-') ? text?.replace(/^".*T/, '"') : text;
}

function printDate(epochMs: bigint): string | undefined {
  if (epochMs < -MAX_DATE_MS || epochMs > MAX_DATE_MS) return undefined;
  return `"${new Date(Number(epochMs)).toISOString()}"`;
}

export function signedInteger(bytes: Buffer): bigint {
  return BigInt.asIntN(bytes.length * 8, BigInt(`0x${bytes.toString('hex')}`));
}

function printDecimal(unscaled: bigint, scale: number): string {
  if (scale === 0) return String(unscaled);
  if (scale > MAX_PLAIN_SCALE) return `${unscaled}E-${scale}`;
  const digits = String(unscaled < 0n ? -unscaled : unscaled).padStart(scale + 1, '0');
  return `${unscaled < 0n ? '-' : ''}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

const EXPECTED_FORMATS: readonly [RegExp, string][] = [
  [/^date$/, 'a date like "2024-02-29"'],
  [/^time-/, 'a time like "12:30:00.000"'],
  [/^timestamp-/, 'a time like "2024-02-29T12:30:00.000Z"'],
  [/^local-timestamp-/, 'a time like "2024-02-29T12:30:00.000"'],
  [/^uuid$/, 'a UUID'],
  [/^duration$/, 'a duration like "P1M2DT0.004S"'],
];

export function describeExpectedFormat({ name, scale }: LogicalType): string {
  if (name === 'decimal') return scale === 0 ? 'a whole number' : `a number with up to ${scale} digits after the point`;
  return EXPECTED_FORMATS.find(([pattern]) => pattern.test(name))?.[1] ?? 'a text';
}

/** False for a time of day that is not within a day. */
export function isInRange({ name }: LogicalType, value: bigint): boolean {
  return !name.startsWith('time-') || (value >= 0n && value < (name === 'time-millis' ? DAY_MS : DAY_MS * 1_000n));
}

export function isUuid(text: string): boolean {
  return /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i.test(text);
}

/** Reads a date or time; undefined when the value has another form. */
export function readTime({ name }: LogicalType, value: LosslessJson): bigint | undefined {
  if (typeof value !== 'string') return undefined;
  if (name === 'date') {
    const instant = parseInstant(`${value}T00:00:00Z`);
    return instant && (instant.seconds * 1_000n) / DAY_MS;
  }
  const digits = UNIT_DIGITS[name.slice(name.lastIndexOf('-') + 1)];
  const text = name.startsWith('time-') ? `1970-01-01T${value}Z` : name.startsWith('local-') ? `${value}Z` : value;
  const instant = parseInstant(text);
  if (digits === undefined || instant === undefined) return undefined;
  const nanosPerUnit = 10 ** (9 - digits);
  if (instant.nanos % nanosPerUnit !== 0) return undefined;
  return instant.seconds * 10n ** BigInt(digits) + BigInt(instant.nanos / nanosPerUnit);
}

/** Reads a logical type of bytes; undefined when the value has another form. Without a size the bytes are as few as possible. */
export function readLogicalBytes(
  { name, scale }: LogicalType,
  size: number | undefined,
  value: LosslessJson,
): Buffer | undefined {
  if (name === 'decimal') {
    const unscaled = value instanceof JsonNumber ? scaledInteger(value.text, scale) : undefined;
    return unscaled === undefined ? undefined : signedBytes(unscaled, size);
  }
  if (typeof value !== 'string') return undefined;
  if (name === 'uuid') {
    return isUuid(value) ? Buffer.from(value.replaceAll('-', ''), 'hex') : undefined;
  }
  if (name !== 'duration') return undefined;
  const [, months, days, seconds, fraction = ''] = /^P(\d+)M(\d+)DT(\d+)(?:\.(\d{1,3}))?S$/.exec(value) ?? [];
  if (seconds === undefined) return undefined;
  const numbers = [months, days, `${seconds}${fraction.padEnd(3, '0')}`].map(Number);
  if (numbers.some((number) => number > 0xffff_ffff)) return undefined;
  const bytes = Buffer.alloc(12);
  numbers.forEach((number, i) => void bytes.writeUInt32LE(number, 4 * i));
  return bytes;
}

function signedBytes(value: bigint, size: number | undefined): Buffer | undefined {
  const magnitude = value < 0n ? ~value : value;
  const neededBytes = magnitude === 0n ? 1 : (magnitude.toString(2).length >> 3) + 1;
  const length = size ?? neededBytes;
  if (neededBytes > Math.min(length, MAX_DECIMAL_BYTES)) return undefined;
  return Buffer.from(
    BigInt.asUintN(8 * length, value)
      .toString(16)
      .padStart(2 * length, '0'),
    'hex',
  );
}
