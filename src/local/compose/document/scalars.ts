/**
 * The meaning of a scalar without quotes. Docker reads it with Go's YAML library, and a container gets the value as Go prints it:
 * `0123` is 83, `1_000` is 1000 and `1e8` is `1e+08`.
 */

export type PlainScalar = string | number | boolean | null;

const INTEGER = /^([-+]?)(0x[\da-f]+|0o?[0-7]+|0b[01]+|[1-9]\d*|0)$/i;
const FLOAT = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:e[-+]?\d+)?$/i;
const TIMESTAMP = /^(\d{4})-(\d\d?)-(\d\d?)(?:([Tt]| +)(\d\d?):(\d\d?):(\d\d?)(?:[.,](\d+))?(Z|[-+]\d\d:\d\d)?)?$/;
/** Longer scalars are not numbers to Docker in practice, and would be slow to convert. */
const MAX_NUMBER_LENGTH = 400;

/** A number stays a string when JavaScript would print it differently from Go. */
export function plainScalar(text: string): PlainScalar {
  if (/^(?:~|null|Null|NULL|)$/.test(text)) return null;
  if (/^(?:true|True|TRUE)$/.test(text)) return true;
  if (/^(?:false|False|FALSE)$/.test(text)) return false;
  if (!/^(?:[-+\d]|\.\d)/.test(text) || text.length > MAX_NUMBER_LENGTH) return text;
  const digits = text.replaceAll('_', '');
  const number = integerText(digits) ?? floatText(digits);
  if (number === undefined) return timestampText(text) ?? text;
  return String(Number(number)) === number ? Number(number) : number;
}

function integerText(text: string): string | undefined {
  const [, sign, digits] = INTEGER.exec(text) ?? [];
  if (digits === undefined || text === '-0') return undefined;
  const size = BigInt(digits.replace(/^0(?=\d)/, '0o'));
  const value = sign === '-' ? -size : size;
  const fits = value >= -(2n ** 63n) && value < 2n ** (sign === '' ? 64n : 63n);
  return fits ? String(value) : undefined;
}

function floatText(text: string): string | undefined {
  const value = Number(text);
  if (!FLOAT.test(text) || !Number.isFinite(value)) return undefined;
  if (Object.is(value, -0)) return '-0';
  const [digits, exponent = ''] = value.toExponential().split('e');
  const isShort = Number(exponent) >= -4 && Number(exponent) < 6;
  return isShort ? String(value) : `${digits}e${exponent[0]}${exponent.slice(1).padStart(2, '0')}`;
}

function timestampText(text: string): string | undefined {
  const match = TIMESTAMP.exec(text);
  if (match === null) return undefined;
  const [, year, month, day, separator = ' ', hour, minute, second, fraction = '', zone] = match;
  // A time after a T needs a zone, and a time after a space has none.
  if (separator.startsWith(' ') !== (zone === undefined)) return undefined;
  const pad2 = (part = '0'): string => part.padStart(2, '0');
  const [date, time] = [`${year}-${pad2(month)}-${pad2(day)}`, `${pad2(hour)}:${pad2(minute)}:${pad2(second)}`];
  if (new Date(`${date}T${time}Z`).toJSON()?.slice(0, 19) !== `${date}T${time}`) return undefined;
  const offset = zone === undefined || /^(?:Z|.00:00)$/.test(zone) ? undefined : zone.replace(':', '');
  const part = `.${fraction.slice(0, 9)}`.replace(/\.?(?<!0)0*$/, '');
  return `${date} ${time}${part} ${offset ?? '+0000'} ${offset ?? 'UTC'}`;
}
