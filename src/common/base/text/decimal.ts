/** Exact numbers from JSON text. */

/** Longer numbers would take long to convert. */
const MAX_DIGITS = 2_500;
const NUMBER = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d{1,12}))?$/;

const SHORT_INTEGER = /^-?\d{1,20}$/;

/** The number is `digits` × 10^`exponent`. The digits have no zeros at their ends; zero has none at all. */
interface Decimal {
  readonly sign: string;
  readonly digits: string;
  readonly exponent: number;
}

function decimalOf(text: string): Decimal | undefined {
  const match = NUMBER.exec(text);
  if (match === null) return undefined;
  const [, sign = '', integerPart = '', fraction = '', exponent = '0'] = match;
  const all = integerPart + fraction;
  let end = all.length;
  while (all[end - 1] === '0') end--;
  if (end === 0) return { sign: '', digits: '', exponent: 0 };
  const digits = all.slice(all.search(/[1-9]/), end);
  return { sign, digits, exponent: Number(exponent) - fraction.length + all.length - end };
}

export function isNumber(text: string): boolean {
  return NUMBER.test(text);
}

/** The number × 10^`scale`; undefined when that is not an integer, or a very long one. */
export function scaledInteger(text: string, scale = 0): bigint | undefined {
  if (scale === 0 && SHORT_INTEGER.test(text)) return BigInt(text);
  const decimal = decimalOf(text);
  if (decimal === undefined) return undefined;
  const { sign, digits, exponent } = decimal;
  if (digits === '') return 0n;
  const zeros = exponent + scale;
  if (zeros < 0 || digits.length + zeros > MAX_DIGITS) return undefined;
  const value = BigInt(digits + '0'.repeat(zeros));
  return sign === '' ? value : -value;
}

/** The same text for the same number, e.g. for 1.50 and 15e-1. */
export function canonicalNumber(text: string): string {
  const decimal = decimalOf(text);
  return decimal === undefined ? text : `${decimal.sign}${decimal.digits}e${decimal.exponent}`;
}

/** True when the number has no fraction, whatever its size. */
export function isIntegerText(text: string): boolean {
  return (decimalOf(text)?.exponent ?? -1) >= 0;
}

/** True when a number is a whole multiple of a positive one. Undefined when they have too many digits to tell. */
export function isMultiple(text: string, factorText: string): boolean | undefined {
  const [number, factor] = [decimalOf(text), decimalOf(factorText)];
  if (!number || !factor || number.digits.length + factor.digits.length > MAX_DIGITS) return undefined;
  if (number.digits === '') return true;
  if (factor.digits === '' || number.exponent < factor.exponent) return false;
  // Zeros add only twos and fives, and a factor has fewer than four of these for each of its digits.
  const zeros = Math.min(number.exponent - factor.exponent, 4 * factor.digits.length);
  return BigInt(number.digits + '0'.repeat(zeros)) % BigInt(factor.digits) === 0n;
}

/** Compares two numbers exactly, whatever their size; undefined when one of the texts is no number. */
export function compareNumbers(left: string, right: string): number | undefined {
  const [a, b] = [decimalOf(left), decimalOf(right)];
  if (a === undefined || b === undefined) return undefined;
  const signOf = ({ sign, digits }: Decimal): number => (digits === '' ? 0 : sign === '' ? 1 : -1);
  if (signOf(a) !== signOf(b)) return signOf(a) - signOf(b);
  const magnitudes = a.exponent + a.digits.length - (b.exponent + b.digits.length);
  if (magnitudes !== 0) return signOf(a) * magnitudes;
  return a.digits === b.digits ? 0 : a.digits < b.digits ? -signOf(a) : signOf(a);
}
