/** The values of awk, and their conversions. */
import { reject } from '../../../bash/rejected-forms.ts';
import { CONVERSION, conversionOf, formatFloat, formatInteger, fractionOf, padded } from '../format.ts';
import { byteCharacter, CONTROL_ESCAPES, fail } from '../tool.ts';

/** Text from outside the program, which compares as a number if it looks like one. */
interface Input {
  readonly text: string;
}

/** A variable that was never set is undefined. */
export type Value = number | string | Input | undefined;
export type Table = Map<string, Value>;

export interface Variable {
  value?: Value;
  table?: Table;
  /** True after a use as a scalar, also without a value. */
  isScalar?: boolean;
  /** The caller's variable, which becomes an array if this parameter does. */
  readonly argument?: Variable;
}

const NUMBER = /^\s*[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?\s*/i;

export const fatal = (message: string): never => fail(`fatal: ${message}`, 2);

export function tableOf(variable: Variable): Table {
  if (variable.value !== undefined || variable.isScalar) fatal('attempt to use a scalar as an array');
  variable.table ??= variable.argument ? tableOf(variable.argument) : new Map();
  return variable.table;
}

export function asScalar(variable: Variable, name: string): Variable {
  if (variable.table) fatal(`attempt to use array ${name} in a scalar context`);
  for (let each: Variable | undefined = variable; each && !each.table; each = each.argument) each.isScalar = true;
  return variable;
}

export function numberOf(value: Value): number {
  if (typeof value === 'number') return value;
  return Number(NUMBER.exec(typeof value === 'object' ? value.text : (value ?? ''))?.[0] ?? 0);
}

/** @param format for a number that is no integer */
export function textOf(value: Value, format: Value = '%.6g'): string {
  if (typeof value !== 'number') return typeof value === 'object' ? value.text : (value ?? '');
  return Number.isInteger(value) ? String(BigInt(value)) : sprintf(textOf(format), [value]);
}

export const isNumeric = (value: Value): boolean =>
  typeof value === 'object' ? NUMBER.exec(value.text)?.[0] === value.text : typeof value !== 'string';

export const isTrue = (value: Value): boolean => (isNumeric(value) ? numberOf(value) !== 0 : textOf(value) !== '');

export const unescaped = (text: string): string =>
  text.replaceAll(/\\([0-7]{1,3}|x[\da-fA-F]{1,2}|.)/gs, (_, name: string) =>
    /^(?:[0-7]|x.)/.test(name)
      ? byteCharacter(Number(name.startsWith('x') ? `0${name}` : `0o${name}`))
      : (CONTROL_ESCAPES[name] ?? name.replace('\n', '')),
  );

const CONVERSIONS = new RegExp(CONVERSION, 'gs');

export function sprintf(format: string, values: readonly Value[], numberFormat?: Value): string {
  let used = 0;
  const next = (): Value =>
    used < values.length ? values[used++] : fatal('not enough arguments to satisfy format string');
  return format.replaceAll(CONVERSIONS, (whole, ...groups: string[]) => {
    const conversion = conversionOf(groups, () => Math.trunc(numberOf(next())));
    const { type, precision } = conversion;
    if (type === '%') return type;
    if (!/^[cdiouxXeEfFgGs]$/.test(type)) return /[a$(]/i.test(type) ? reject('format', whole) : whole;
    const value = next();
    if (type === 's') return padded([...textOf(value, numberFormat)].slice(0, precision).join(''), conversion);
    const number = numberOf(value);
    if (type === 'c' && !isNumeric(value)) return padded([...textOf(value)][0] ?? '\0', conversion);
    if (type === 'c')
      return padded(
        number >= 0 && number < 0xd800 ? String.fromCharCode(number) : reject('format', `%c of ${number}`),
        conversion,
      );
    if (!Number.isFinite(number))
      return Number.isNaN(number) ? reject('format', 'nan') : padded(number < 0 ? '-inf' : '+inf', conversion);
    if (/[efg]/i.test(type)) return formatFloat(fractionOf(number), conversion, Object.is(number, -0));
    return /[di]/.test(type) || Math.abs(number) < 2 ** 64
      ? formatInteger(BigInt(Math.trunc(number)), conversion)
      : formatFloat(fractionOf(number), { ...conversion, type: 'g' });
  });
}
