/** The builtins `printf` and `echo` of bash. */
import { reject } from '../../bash/rejected-forms.ts';
import { formatDate } from './date-format.ts';
import {
  CONVERSION,
  type Conversion,
  conversionOf,
  formatFloat,
  formatInteger,
  longDoubleOf,
  padded,
} from './format.ts';
import { byteCharacter, CONTROL_ESCAPES, decode, encode, fail, type Tool } from './tool.ts';

const CODE = String.raw`x[\da-fA-F]{1,2}|u[\da-fA-F]{1,4}|U[\da-fA-F]{1,8}|[abeEfnrtv\\]`;
const ESCAPES = {
  format: new RegExp(String.raw`\\([0-7]{1,3}|["'?]|${CODE})`, 'g'),
  argument: new RegExp(String.raw`\\(0?[0-7]{1,3}|c[^]*|${CODE})`, 'g'),
  echo: new RegExp(String.raw`\\(0[0-7]{0,3}|c[^]*|${CODE})`, 'g'),
};
const INTEGER = /^\s*([-+]?)(0x[\da-f]+|0[0-7]*|\d+)/i;
const DECIMAL = /^\s*[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d{1,3})?/i;

/** `\c` ends all output. */
function unescaped(text: string, place: keyof typeof ESCAPES): { text: string; isLast: boolean } {
  let isLast = false;
  const result = text.replaceAll(ESCAPES[place], (_, name: string) => {
    isLast = name.startsWith('c');
    if (/^[\dx]/.test(name)) return byteCharacter(Number(name.startsWith('x') ? `0${name}` : `0o${name}`) % 256);
    if (/^u/i.test(name)) return String.fromCodePoint(Math.min(0x10ffff, Number(`0x${name.slice(1)}`)));
    return isLast ? '' : /e/i.test(name) ? '\x1b' : (CONTROL_ESCAPES[name] ?? name);
  });
  return { text: result, isLast };
}

function quoted(text: string): string {
  if (!/\p{Cc}/u.test(text)) return text.replaceAll(/[ !"$&'()*,;<>?[\\\]^`{|}]|^[#~]/g, '\\$&') || "''";
  const nameOf = (character: string): string =>
    Object.keys(CONTROL_ESCAPES).find((name) => CONTROL_ESCAPES[name] === character) ??
    (character === '\x1b'
      ? 'E'
      : character < ' ' || character > '~'
        ? character.charCodeAt(0).toString(8).padStart(3, '0')
        : character);
  return `$'${text.replaceAll(/[\p{Cc}'\\]/gu, (character) => `\\${nameOf(character)}`)}'`;
}

/** bash counts bytes. */
function formatText(text: string, conversion: Conversion): string {
  if (conversion.width === 0 && conversion.precision === undefined) return text;
  const bytes = encode(text).subarray(0, conversion.precision);
  return padded(decode(bytes), conversion, bytes.length);
}

export const printf: Tool = (args, io) => {
  if (/^-(?!-$)./.test(args[0] ?? '--')) fail(`${args[0]}: invalid option`, 2);
  const [format = fail('usage: printf [-v var] format [arguments]', 2), ...values] = args.slice(
    args[0] === '--' ? 1 : 0,
  );
  let [used, code] = [0, 0];
  const nextNumber = (syntax: RegExp): string => {
    const text = values[used++] || '0';
    if (/^['"]/.test(text)) return String(text.codePointAt(1) ?? 0);
    const number = syntax.exec(text)?.[0] ?? '0';
    if (number !== text) io.printError(`bash: printf: ${text}: invalid number\n`);
    if (number !== text) code = 1;
    return number.trim();
  };
  const nextInteger = (limit = 2n ** 63n): bigint => {
    const [, sign, digits = ''] = INTEGER.exec(nextNumber(INTEGER)) ?? [];
    const value = BigInt(digits.replace(/^0(?=\d)/, '0o'));
    return sign === '-' ? -(value < limit ? value : limit) : value < limit ? value : limit - 1n;
  };
  const convert = (conversion: Conversion): string => {
    const { type } = conversion;
    if (type === '%') return conversion.width ? reject('format', '% with a width') : type;
    if (/^[diouxX]$/.test(type))
      return formatInteger(nextInteger(/[di]/.test(type) ? undefined : 2n ** 64n), conversion);
    if (/^[efg]$/i.test(type)) {
      if (/^[-+]?(?:inf|nan)/i.test(values[used] ?? '')) reject('format', `%${type} of ${values[used]}`);
      return formatFloat(
        longDoubleOf(/^0x/i.test(values[used] ?? '') ? String(nextInteger()) : nextNumber(DECIMAL)),
        conversion,
      );
    }
    if (type.endsWith(')T')) {
      const seconds = used < values.length ? Number(nextInteger()) : -1;
      return formatText(
        formatDate(
          type.slice(1, -2).replaceAll(/%[:N%]/g, (each) => (each === '%%' ? each : `%${each}`)),
          seconds === -1 ? io.nowMs : seconds * 1000,
          io.env['TZ'],
        ),
        conversion,
      );
    }
    const text = values[used++] ?? '';
    if (type === 'c') return formatText(text || '\0', { ...conversion, precision: 1 });
    return formatText(type === 's' ? text : type === 'q' ? quoted(text) : reject('format', `%${type}`), conversion);
  };
  const parts = format.split(CONVERSION);
  do {
    for (let i = 0; i < parts.length; i += 5) {
      io.print(unescaped(parts[i] ?? '', 'format').text);
      if (i + 1 === parts.length) break;
      const conversion = conversionOf(parts.slice(i + 1, i + 5), () => Number(nextInteger()));
      const argument = conversion.type === 'b' ? unescaped(values[used++] ?? '', 'argument') : undefined;
      io.print(argument ? formatText(argument.text, conversion) : convert(conversion));
      if (argument?.isLast) return code;
    }
  } while (used > 0 && used < values.length);
  return code;
};

export const echo: Tool = (args, io) => {
  const start = [...args, ''].findIndex((arg) => !/^-[neE]+$/.test(arg));
  const [flags, line] = [args.slice(0, start).join(''), args.slice(start).join(' ')];
  const { text, isLast } =
    flags.lastIndexOf('e') > flags.lastIndexOf('E') ? unescaped(line, 'echo') : { text: line, isLast: false };
  io.print(isLast || flags.includes('n') ? text : `${text}\n`);
  return 0;
};
