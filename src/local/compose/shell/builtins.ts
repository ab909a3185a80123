/** Emulates the commands whose output scripts use to build lists of topics. */
import { expandEscapes, UNKNOWN } from './words.ts';

/** Returns the output of a command; `input` is the text that it would read. */
type Builtin = (args: readonly string[], input: () => string) => string;

const MAX_NUMBERS = 10_000;

const echo: Builtin = (args) => {
  const isOption = (word: string | undefined): boolean => /^-[neE]+$/.test(word ?? '');
  const options = isOption(args[0]) ? (args[0] ?? '') : '';
  const text = args.slice(options === '' ? 0 : 1).join(' ');
  return `${options.includes('e') ? expandEscapes(text) : text}${options.includes('n') ? '' : '\n'}`;
};

const printf: Builtin = ([format = '', ...values]) => {
  const template = expandEscapes(format);
  let text = '';
  do {
    text += template.replaceAll(
      /%(?:%|-?(0?)(\d*)[sd])/g,
      (specifier, zero: string | undefined, width: string | undefined) =>
        specifier === '%%' ? '%' : (values.shift() ?? '').padStart(Number(width ?? 0), zero || ' '),
    );
  } while (values.length > 0 && /%-?\d*[sd]/.test(template));
  return text;
};

const seq: Builtin = (args) => {
  const numbers = args.map(Number);
  if (numbers.length === 0 || !numbers.every(Number.isInteger)) return UNKNOWN;
  const last = numbers.at(-1) ?? 0;
  const first = numbers.length > 1 ? (numbers[0] ?? 1) : 1;
  const step = numbers.length > 2 ? (numbers[1] ?? 1) : 1;
  const count = Math.min(MAX_NUMBERS, Math.floor((last - first) / step) + 1);
  return Array.from({ length: Math.max(0, count) }, (_, i) => `${first + i * step}\n`).join('');
};

/** The characters of a set for `tr`, such as `a-z,` or `[:upper:]`. */
function charactersOf(set: string): string {
  const ranges = set.replaceAll('[:upper:]', 'A-Z').replaceAll('[:lower:]', 'a-z').replaceAll('[:space:]', ' \\n\\t');
  return expandEscapes(ranges).replaceAll(/([a-zA-Z0-9])-([a-zA-Z0-9])/g, (_, from: string, to: string) =>
    Array.from({ length: Math.max(0, to.charCodeAt(0) - from.charCodeAt(0) + 1) }, (__, i) =>
      String.fromCharCode(from.charCodeAt(0) + i),
    ).join(''),
  );
}

const tr: Builtin = (args, input) => {
  const [from = '', to = ''] = args.filter((arg) => !/^-[a-z]+$/.test(arg)).map(charactersOf);
  const isDeleting = args.includes('-d');
  const translate = (character: string): string => {
    const index = from.indexOf(character);
    return index < 0 ? character : isDeleting ? '' : to.charAt(Math.min(index, to.length - 1));
  };
  return [...input()].map(translate).join('');
};

const cut: Builtin = (args, input) => {
  const optionValue = (option: string): string | undefined => {
    const index = args.findIndex((arg) => arg.startsWith(option));
    return args[index]?.slice(option.length) || args[index + 1];
  };
  const delimiter = args.some((arg) => arg.startsWith('-d')) ? (optionValue('-d') ?? '') : '\t';
  const ranges = [...(optionValue('-f') ?? '').matchAll(/(\d*)(-?)(\d*)/g)].filter(([text]) => text !== '');
  if (ranges.length === 0) return UNKNOWN;
  const isSelected = (field: number): boolean =>
    ranges.some(([, from, dash, to]) =>
      dash === '' ? field === Number(from) : field >= Number(from || 1) && field <= Number(to || field),
    );
  const lines = input().replace(/\n$/, '').split('\n');
  return lines
    .map((line) => (line.includes(delimiter) ? line.split(delimiter).filter((_, i) => isSelected(i + 1)) : [line]))
    .map((fields) => `${fields.join(delimiter)}\n`)
    .join('');
};

export const BUILTINS: ReadonlyMap<string, Builtin> = new Map(Object.entries({ echo, printf, seq, tr, cut }));
