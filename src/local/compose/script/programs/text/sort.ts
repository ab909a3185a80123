/** GNU's sort, in the locale C.UTF-8. */
import { MONTHS } from './date-format.ts';
import { Options } from './options.ts';
import { compare, encode, fail, linesOf, readFile, type Tool } from './tool.ts';

const OPTIONS = `b,ignore-leading-blanks d,dictionary-order f,ignore-case g,general-numeric-sort h,human-numeric-sort M,month-sort
  n,numeric-sort r,reverse V,version-sort c,check C k,key= o,output= s,stable t,field-separator= u,unique`;
const KEY = /^([1-9]\d*)(?:\.([1-9]\d*))?([bdfghMnrV]*)(?:,([1-9]\d*)(?:\.(\d+))?([bdfghMnrV]*))?$/;

/** Compared item by item. A missing item counts as 0. */
type Rank = readonly (string | number | bigint)[];

function numberRank(text: string, hasUnit: boolean): Rank {
  const [, sign = '', whole = '', decimals = '', unit = ''] =
    /^[ \t]*(-?)(\d*)(?:\.(\d*))?([kKMGTPE]?)/.exec(text) ?? [];
  const fraction = Number(`${sign}0.${decimals}`);
  const integer = BigInt(`${sign}0${whole}`);
  return [
    hasUnit && (integer || fraction) ? Number(`${sign}1`) * ' KMGTPE'.indexOf(unit.toUpperCase()) : 0,
    integer,
    fraction,
  ];
}

/** Letters come before other characters, and `~` before the end. */
function versionRank(text: string): Rank {
  const weightOf = (character: string): number =>
    character === '~' ? -1 : character.charCodeAt(0) + (/[a-z]/i.test(character) ? 0 : 256);
  return [...text.matchAll(/(\D+|^)(\d*)/g)].flatMap(([, letters = '', digits = '']) => [
    ...Array.from(letters, weightOf),
    0,
    BigInt(digits),
  ]);
}

function ranksOf(key: string, flags: string): Rank[] {
  const kept = flags.includes('d') ? key.replaceAll(/[^A-Za-z\d \t]/g, '') : key;
  const text = flags.includes('f') ? kept.replaceAll(/[a-z]+/g, (letters) => letters.toUpperCase()) : kept;
  if (/[nh]/.test(flags)) return [numberRank(text, flags.includes('h'))];
  if (flags.includes('g')) return [Number.isNaN(Number.parseFloat(text)) ? [0] : [1, Number.parseFloat(text)]];
  if (flags.includes('M'))
    return [
      [MONTHS.findIndex((name) => text.trimStart().slice(0, 3).toUpperCase() === name.slice(0, 3).toUpperCase())],
    ];
  if (!flags.includes('V')) return [[text]];
  // Suffixes such as `.tar.gz` count last.
  const stem = text.replace(/(?:\.[A-Za-z~][A-Za-z\d~]*){1,99}$/, '');
  return [[text === '' ? 0 : text.startsWith('.') ? 1 : 2], versionRank(stem), versionRank(text)];
}

function compareRanks(one: readonly Rank[], other: readonly Rank[]): number {
  for (const [i, rank] of one.entries())
    for (let j = 0; j < Math.max(rank.length, other[i]?.length ?? 0); j++) {
      const order = compare(rank[j] ?? 0, other[i]?.[j] ?? 0);
      if (order !== 0) return order;
    }
  return 0;
}

/** Where a field begins and ends. Without a separator, it includes the blanks before it. */
function fieldOf(line: string, number: number, separator: string | undefined, skipsBlanks: boolean): [number, number] {
  const fields = separator ? line.split(separator) : line.split(/(?<=[^ \t])(?=[ \t])/);
  const start = fields.slice(0, number - 1).reduce((sum, field) => sum + field.length + (separator ? 1 : 0), 0);
  const blanks = skipsBlanks ? line.slice(start).search(/[^ \t]|$/) : 0;
  return [start + blanks, start + (fields[number - 1]?.length ?? 0)];
}

export const sort: Tool = (args, io) => {
  const options = new Options(
    'sort',
    args.map((arg) => arg.replace(/^--check=(?:quiet|silent)$/, '-C')),
    OPTIONS,
  );
  const separator = options.get('t');
  if (separator !== undefined && encode(separator).length !== 1) options.reject(`-t '${separator}'`);
  if (options.has('c', 'C') && options.operands.length > 1) fail('extra operand not allowed with -c', 2);
  const common = [...'bdfghMnrV'].filter((flag) => options.has(flag)).join('');
  const keys = (options.has('k') ? options.all('k') : ['1']).map((key) => {
    const [, first, from = 1, startFlags = '', last, to = 0, endFlags = ''] =
      KEY.exec(key) ?? options.reject(`-k ${key}`);
    const [atStart, atEnd] = startFlags + endFlags ? [startFlags, endFlags] : [common, common];
    const flags = atStart + atEnd;
    if (new Set(flags.replaceAll('d', 'V').match(/[ghMnV]/g)).size > 1) fail(`options '-${flags}' are incompatible`, 2);
    const textIn = (line: string): string => {
      const [start] = key === '1' && !common ? [0] : fieldOf(line, Number(first), separator, atStart.includes('b'));
      const end = last === undefined ? undefined : fieldOf(line, Number(last), separator, atEnd.includes('b'));
      return line.slice(start + Number(from) - 1, end && (Number(to) ? end[0] + Number(to) : end[1]));
    };
    return { sign: flags.includes('r') ? -1 : 1, ranksIn: (line: string) => ranksOf(textIn(line), flags) };
  });
  const rows = (options.operands.length > 0 ? options.operands : ['-'])
    .flatMap((file) => linesOf(readFile(file, io, 2)))
    .map((line) => ({ line, bytes: encode(line).toString('latin1') }))
    .map((row) => ({ ...row, ranks: keys.map(({ ranksIn }) => ranksIn(row.bytes)) }));
  const [isUnique, lastResort] = [options.has('u'), options.has('s', 'u') ? 0 : options.has('r') ? -1 : 1];
  type Row = (typeof rows)[number];
  const order = (one: Row, other: Row): number =>
    keys.reduce((found, { sign }, i) => found || sign * compareRanks(one.ranks[i] ?? [], other.ranks[i] ?? []), 0) ||
    lastResort * compare(one.bytes, other.bytes);
  const orderAt = (row: Row, i: number): number => (i === 0 ? -1 : order(rows[i - 1] ?? row, row));
  if (options.has('c', 'C')) {
    const isSorted = rows.every((row, i) => orderAt(row, i) < (isUnique ? 0 : 1));
    return isSorted ? 0 : options.has('C') ? 1 : fail('disorder');
  }
  const text = rows
    .sort(order)
    .map((row, i) => (isUnique && orderAt(row, i) === 0 ? '' : `${row.line}\n`))
    .join('');
  const output = options.get('o');
  if (output === undefined) io.print(text);
  else io.write(output, text);
  return 0;
};
