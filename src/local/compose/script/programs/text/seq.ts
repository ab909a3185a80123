import { MAX_ROUNDS, reject } from '../../bash/rejected-forms.ts';
import { CONVERSION, conversionOf, formatFloat } from './format.ts';
import { Options } from './options.ts';
import { fail, type Tool } from './tool.ts';

const decimalsOf = (text: string): number => text.split('.')[1]?.length ?? 0;

export const seq: Tool = (args, io) => {
  // A negative number is no option.
  const end = args.findIndex(
    (arg, i) => /^(?:-[\d.]|[^-])/.test(arg) && !/^-(?:w?[fs]|-format|-separator)$/.test(args[i - 1] ?? ''),
  );
  const options = new Options('seq', args.slice(0, end), 'f,format= s,separator= w,equal-width');
  const numbers =
    end < 0
      ? fail('missing operand')
      : args
          .slice(end)
          .map((arg) => arg.trimStart().replace(/^(\d+)e(\d)$/, (_, digits, power) => digits + '0'.repeat(power)));
  if (numbers.length > 3 || numbers.some((number) => !/^[-+]?(?:\d+(?:\.\d+)?|\.\d+)$/.test(number)))
    options.reject(args.join(' '));
  const [first = '', step = '', last = ''] =
    numbers.length === 3 ? numbers : [numbers.at(-2) ?? '1', '1', numbers.at(-1)];
  const scale = Math.max(...numbers.map(decimalsOf));
  const [from = 0n, by = 0n, to = 0n] = [first, step, last].map((text) =>
    BigInt(text.replace('.', '') + '0'.repeat(scale - decimalsOf(text))),
  );
  if (by === 0n) fail("invalid Zero increment value: '0'");
  const count = (to - from) * by < 0n ? 0 : Number((to - from) / by) + 1;
  if (count > MAX_ROUNDS) reject('limit', '1,000,000 numbers of seq');
  const decimals = Math.max(decimalsOf(first), decimalsOf(step));
  const wholeWidth = Math.max(...[first, last].map((text) => text.replace('+', '').split('.', 1).join().length || 1));
  const width = options.has('w') ? wholeWidth + (decimals && decimals + 1) : '';
  const format = options.get('f') ?? `%0${width}.${decimals}f`;
  const [before, ...rest] = format.split(CONVERSION);
  const conversion = conversionOf(rest, () => reject('format', format));
  if (rest.length !== 5 || !/^[efg]$/i.test(conversion.type) || (options.has('f') && options.has('w')))
    reject('format', format);
  const texts = Array.from({ length: count }, (_, i) => {
    const value = from + BigInt(i) * by;
    return scale === 0 && format === '%0.0f'
      ? value
      : before + formatFloat([value, 10n ** BigInt(scale)], conversion) + rest[4];
  });
  if (count > 0) io.print(`${texts.join(options.get('s') ?? '\n')}\n`);
  return 0;
};
