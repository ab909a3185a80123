/** `cut` and `tr`. As GNU's do, they count bytes. */
import { Options } from './options.ts';
import { CLASSES } from './regex.ts';
import { CONTROL_ESCAPES, decode, eachInput, encode, fail, linesOf, type Tool } from './tool.ts';

export const cut: Tool = (args, io) => {
  const options = new Options(
    'cut',
    args,
    'f,fields= c,characters,b,bytes= d,delimiter= s,only-delimited complement output-delimiter= n',
  );
  const ranges = (options.get('f') ?? options.get('c') ?? '').split(/[, ]/).map((range) => {
    const [first = 0, last = first] = range
      .split('-')
      .map((end, i) => Number(end || (i ? Number.POSITIVE_INFINITY : 1)));
    return /^\d*(?:-\d*)?$/.test(range) && /\d/.test(range) && first > 0 && last >= first
      ? { first, last }
      : fail(`invalid list '${range}'`);
  });
  const delimiter = (options.get('d') ?? '\t') || '\0';
  if (encode(delimiter).length !== 1 || delimiter === '\n') options.reject(`-d '${delimiter}'`);
  if (options.has('c') && options.has('f', 'd', 's', 'output-delimiter')) options.reject(args.join(' '));
  const [isBytes, isComplement, isStrict] = [options.has('c'), options.has('complement'), options.has('s')];
  const separator = options.get('output-delimiter') ?? delimiter;
  const isSelected = (_: unknown, i: number): boolean =>
    ranges.some(({ first, last }) => i + 1 >= first && i < last) !== isComplement;
  const cutLine = (line: string): string => {
    if (isBytes) return `${decode(Buffer.from(encode(line).filter(isSelected)))}\n`;
    if (line.includes(delimiter)) return `${line.split(delimiter).filter(isSelected).join(separator)}\n`;
    return isStrict ? '' : `${line}\n`;
  };
  return Number(!eachInput(options.operands, io, (text) => io.print(linesOf(text).map(cutLine).join(''))));
};

const BYTES = Array.from({ length: 256 }, (_, byte) => byte);
const ITEM = /\[:(\w+):\]|\[=(.)=\]|\[(\\?.)\*(\d*)\]|(\\[0-7]{1,3}|\\?.)(?:-(\\[0-7]{1,3}|\\?.))?/gs;

function byteOf(text: string): number {
  const name = text.slice(1);
  return /^[0-7]/.test(name) ? Number(`0o${name}`) : (CONTROL_ESCAPES[name] ?? (name || text)).charCodeAt(0);
}

/** @param size to which `[x*]` fills the set */
function setOf(text: string, size = 0): number[] {
  const items = Array.from(
    encode(text).toString('latin1').matchAll(ITEM),
    ([, name, same, repeated, count, first = same ?? '', last = first]) => {
      if (repeated) return Number(count) ? Array<number>(Number(count)).fill(byteOf(repeated)) : byteOf(repeated);
      if (name === undefined)
        return byteOf(last) < byteOf(first)
          ? fail(`the range ${first}-${last} is reversed`)
          : BYTES.slice(byteOf(first), byteOf(last) + 1);
      const members = new RegExp(`[${CLASSES[name] ?? fail(`invalid character class '${name}'`)}]`, 'u');
      return BYTES.filter((byte) => byte < 0x80 && members.test(String.fromCharCode(byte)));
    },
  );
  return items.flatMap((item) =>
    Array.isArray(item) ? item : Array<number>(Math.max(0, size - items.flat().length + 1)).fill(item),
  );
}

export const tr: Tool = (args, io) => {
  const options = new Options('tr', args, 'c,C,complement d,delete s,squeeze-repeats t,truncate-set1', true);
  const [first = '', second] = options.operands;
  const [deletes, squeezes] = [options.has('d'), options.has('s')];
  const counts = deletes ? [squeezes ? 2 : 1] : squeezes ? [1, 2] : [2];
  if (!counts.includes(options.operands.length)) fail('missing or extra operand');
  const given = setOf(first);
  const from = options.has('c') ? BYTES.filter((byte) => !given.includes(byte)) : given;
  const to = second === undefined ? from : setOf(second, from.length);
  if (!deletes && second !== undefined) {
    const classes = second.match(/\[:\w+:\]/g) ?? [];
    if (classes.some((name) => !/upper|lower/.test(name) || !/\[:(?:upper|lower):\]/.test(first)))
      fail('misaligned or invalid class');
    if (to.length === 0 && from.length > 0 && !options.has('t')) fail('string2 must be non-empty');
    if (options.has('c') && first.includes('[:') && new Set(to).size > 1)
      fail('string2 must map all characters to one');
  }
  const mapping: (number | undefined)[] = [...BYTES];
  for (const [i, byte] of from.entries())
    if (deletes || i < to.length || !options.has('t')) mapping[byte] = deletes ? undefined : (to[i] ?? to.at(-1));
  const squeezed = new Set(squeezes ? to : []);
  const bytes = encode(io.read('-') ?? '');
  let length = 0;
  for (const byte of bytes) {
    const mapped = mapping[byte];
    if (mapped !== undefined && !(mapped === bytes[length - 1] && squeezed.has(mapped))) bytes[length++] = mapped;
  }
  io.print(decode(bytes.subarray(0, length)));
  return 0;
};
