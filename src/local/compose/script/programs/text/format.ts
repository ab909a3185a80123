/** The conversions of C's printf, which the shell, awk and seq share. */

export interface Conversion {
  readonly flags: string;
  readonly width: number;
  readonly precision: number | undefined;
  readonly type: string;
}

/** An exact value. C rounds that, and a tie to the even digit. */
export type Fraction = readonly [numerator: bigint, denominator: bigint];

/** Its groups are the arguments of {@link conversionOf}. */
export const CONVERSION = /%([-+ #0']*)(\*|[1-9]\d*)?(?:\.(\*|\d*))?[hlLjz]*(\([^)]*\)T|.|$)/s;

/** @param nextNumber takes the argument of a `*` */
export function conversionOf(
  [flags = '', width = '0', precision, type = '']: readonly (string | undefined)[],
  nextNumber: () => number,
): Conversion {
  const columns = width === '*' ? nextNumber() : Number(width);
  const digits = precision === '*' ? nextNumber() : Number(precision ?? -1);
  return {
    flags: columns < 0 ? `-${flags}` : flags,
    width: Math.abs(columns),
    precision: digits < 0 ? undefined : digits,
    type,
  };
}

export function padded(text: string, { flags, width }: Conversion, length = [...text].length): string {
  const blanks = ' '.repeat(Math.max(0, width - length));
  return flags.includes('-') ? text + blanks : blanks + text;
}

function signed(prefix: string, digits: string, conversion: Conversion, allowsZeros = true): string {
  const { flags, width } = conversion;
  const hasZeros = allowsZeros && flags.includes('0') && !flags.includes('-');
  return padded(prefix + digits.padStart(hasZeros ? width - prefix.length : 0, '0'), conversion);
}

const signOf = (value: bigint, { flags }: Conversion): string =>
  value < 0n ? '-' : (['+', ' '].find((flag) => flags.includes(flag)) ?? '');
const magnitudeOf = (value: bigint): bigint => (value < 0n ? -value : value);

export function formatInteger(value: bigint, conversion: Conversion): string {
  const { flags, precision, type } = conversion;
  const isSigned = /[di]/.test(type);
  const radix = type === 'o' ? 8 : /x/i.test(type) ? 16 : 10;
  const magnitude = isSigned ? magnitudeOf(value) : BigInt.asUintN(64, value);
  const digits = precision === 0 && value === 0n ? '' : magnitude.toString(radix).padStart(precision ?? 0, '0');
  const base = flags.includes('#') && value !== 0n ? { 8: '0', 10: '', 16: '0x' }[radix] : '';
  const text = signed(isSigned ? signOf(value, conversion) : base, digits, conversion, precision === undefined);
  return type === 'X' ? text.toUpperCase() : text;
}

/** Multiplies by a power of the base, and rounds. */
function scaled([numerator, denominator]: Fraction, exponent: number, base = 10n): bigint {
  const factor = base ** BigInt(Math.abs(exponent));
  const [top, bottom] = exponent < 0 ? [numerator, denominator * factor] : [numerator * factor, denominator];
  const [quotient, twiceRest] = [top / bottom, (top % bottom) * 2n];
  return twiceRest > bottom || (twiceRest === bottom && quotient % 2n === 1n) ? quotient + 1n : quotient;
}

/** The exponent of the first digit, once the value is rounded to that many digits. */
function exponentOf(value: Fraction, digits: number, base = 10): number {
  let exponent = value[0].toString(base).length - value[1].toString(base).length - 1;
  while (scaled(value, digits - 1 - exponent, BigInt(base)).toString(base).length > digits) exponent++;
  return value[0] === 0n ? 0 : exponent;
}

export function fractionOf(value: number): Fraction {
  let [numerator, denominator] = [value, 1n];
  while (!Number.isInteger(numerator)) [numerator, denominator] = [numerator * 2, denominator * 2n];
  return [BigInt(numerator), denominator];
}

/** A decimal number as a `long double`, in which the shell and seq calculate. */
export function longDoubleOf(text: string): Fraction {
  const [, whole = '', decimals = '', power = '0'] =
    /(\d*)(?:\.(\d*))?(?:e(.+))?$/iy.exec(text.replace(/^[-+]/, '')) ?? [];
  const shift = Number(power) - decimals.length;
  const exact: Fraction = [
    BigInt(whole + decimals) * 10n ** BigInt(Math.max(0, shift)),
    10n ** BigInt(Math.max(0, -shift)),
  ];
  const bits = 63 - exponentOf(exact, 64, 2);
  const mantissa = scaled(exact, bits, 2n) * (text.startsWith('-') ? -1n : 1n);
  return bits < 0 ? [mantissa << BigInt(-bits), 1n] : [mantissa, 1n << BigInt(bits)];
}

export function formatFloat([numerator, denominator]: Fraction, conversion: Conversion, isMinusZero = false): string {
  const { flags, precision = 6, type } = conversion;
  const value: Fraction = [magnitudeOf(numerator), denominator];
  const isGeneral = /g/i.test(type);
  const significant = isGeneral ? precision || 1 : precision + 1;
  const exponent = exponentOf(value, significant);
  const isScientific = /e/i.test(type) || (isGeneral && (exponent < -4 || exponent >= significant));
  const decimals = isScientific ? significant - 1 : isGeneral ? significant - 1 - exponent : precision;
  const digits = String(scaled(value, decimals - (isScientific ? exponent : 0))).padStart(decimals + 1, '0');
  const point = digits.length - decimals;
  const tail = isGeneral && !flags.includes('#') ? digits.slice(point).replace(/(?<!0)0+$/, '') : digits.slice(point);
  const power = isScientific ? `e${exponent < 0 ? '-' : '+'}${String(Math.abs(exponent)).padStart(2, '0')}` : '';
  const text = digits.slice(0, point) + (tail || flags.includes('#') ? '.' : '') + tail + power;
  return signed(
    isMinusZero ? '-' : signOf(numerator, conversion),
    /[EG]/.test(type) ? text.toUpperCase() : text,
    conversion,
  );
}
