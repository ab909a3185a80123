/** `head`, `tail`, `tac`, `paste`, `uniq` and `wc`. */
import { Options } from './options.ts';
import { CONTROL_ESCAPES, decode, eachInput, encode, linesOf, readFile, type Tool } from './tool.ts';

export const headOrTail: Tool = (args, io) => {
  const isHead = io.name === 'head';
  const isOldCount = (isHead ? /^-\d+$/ : /^[-+]\d+$/).test(args[0] ?? '');
  const spelled = isOldCount ? args.with(0, `-n${args[0]?.replace('-', '')}`) : args;
  const options = new Options(io.name, spelled, 'n,lines= c,bytes= q,quiet,silent v,verbose');
  if (isOldCount && !isHead && options.operands.length > 1) options.reject(args.join(' '));
  const unit = options.last('n', 'c') ?? 'n';
  const given = options.get(unit) ?? '10';
  const [, sign, digits, suffix = ''] =
    /^([-+]?)(\d+)([kKM]?)$/.exec(given.trim()) ?? options.reject(`-${unit} ${given}`);
  const count = Number(digits) * 1024 ** ' KM'.indexOf(suffix.toUpperCase());
  const rangeIn = (length: number): [number, number] => {
    if (isHead) return [0, sign === '-' ? Math.max(0, length - count) : count];
    return [Math.max(0, sign === '+' ? count - 1 : length - count), length];
  };
  if (!isHead && count === 0 && sign !== '+') return 0;
  const hasNames = (options.last('q', 'v') ?? (options.operands.length > 1 ? 'v' : 'q')) === 'v';
  let gap = '';
  const isComplete = eachInput(options.operands, io, (text, file) => {
    if (hasNames) io.print(`${gap}==> ${file === '-' ? 'standard input' : file} <==\n`);
    gap = '\n';
    const all = unit === 'c' ? encode(text) : (text.match(/[^\n]*\n|[^\n]+/gy) ?? []);
    io.print(
      Buffer.isBuffer(all) ? decode(all.subarray(...rangeIn(all.length))) : all.slice(...rangeIn(all.length)).join(''),
    );
  });
  return Number(!isComplete);
};

export const uniq: Tool = (args, io) => {
  const options = new Options(
    'uniq',
    args,
    'c,count d,repeated D u,unique i,ignore-case f,skip-fields= s,skip-chars= w,check-chars=',
  );
  const [file = '-', ...others] = options.operands;
  if (others.length > 0 || (options.has('D') && options.has('c', 'u'))) options.reject(args.join(' '));
  const fields = new RegExp(`^(?:[ \\t]*[^ \\t]*){${options.count('f') ?? 0}}`);
  const [skipped, width, ignoresCase] = [options.count('s'), options.count('w'), options.has('i')];
  const runs: { key: string; lines: string[] }[] = [];
  for (const line of linesOf(readFile(file, io, 1))) {
    const text = encode(line.replace(fields, '')).subarray(skipped).toString('latin1', 0, width);
    const key = ignoresCase ? text.toLowerCase() : text;
    if (runs.at(-1)?.key !== key) runs.push({ key, lines: [] });
    runs.at(-1)?.lines.push(line);
  }
  for (const { lines } of runs) {
    if (lines.length > 1 ? options.has('u') : options.has('d', 'D')) continue;
    const count = options.has('c') ? `${String(lines.length).padStart(7)} ` : '';
    io.print(`${count}${options.has('D') ? lines.join('\n') : lines[0]}\n`);
  }
  return 0;
};

const widthOf = (line: string): number =>
  line.split('\t').reduce((width, part, i) => (i > 0 ? width + 8 - (width % 8) : 0) + [...part].length, 0);

const COUNTERS: Readonly<Record<string, (text: string) => number>> = {
  l: (text) => text.split('\n').length - 1,
  w: (text) => text.match(/[^ \t-\r]+/g)?.length ?? 0,
  m: (text) => [...text].length,
  c: (text) => encode(text).length,
  L: (text) => linesOf(text).reduce((width, line) => Math.max(width, widthOf(line)), 0),
};

export const wc: Tool = (args, io) => {
  const options = new Options('wc', args, 'l,lines w,words m,chars c,bytes L,max-line-length');
  const { operands, given } = options;
  const counters = Object.entries(COUNTERS).filter(([name]) =>
    given.length > 0 ? options.has(name) : 'lwc'.includes(name),
  );
  const rows: { counts: number[]; name: string }[] = [];
  let [size, minWidth] = [0, 1];
  const isComplete = eachInput(operands, io, (text, name) => {
    rows.push({ counts: counters.map(([, count]) => count(text)), name });
    if (name !== '-') size += Buffer.byteLength(text);
    else if (io.inputFileSize === undefined) minWidth = 7;
    else size += io.inputFileSize;
  });
  const total = counters.map(([name], i) =>
    rows.reduce((sum, { counts: { [i]: count = 0 } }) => (name === 'L' ? Math.max(sum, count) : sum + count), 0),
  );
  if (operands.length > 1) rows.push({ counts: total, name: 'total' });
  const width = counters.length === 1 && operands.length < 2 ? 1 : Math.max(minWidth, String(size).length);
  for (const { counts, name } of rows)
    io.print(
      `${counts.map((count) => String(count).padStart(width)).join(' ')}${operands.length > 0 ? ` ${name}` : ''}\n`,
    );
  return Number(!isComplete);
};

export const paste: Tool = (args, io) => {
  const options = new Options('paste', args, 's,serial d,delimiters=');
  const delimiters = (options.get('d') ?? '\t').match(/\\?./gsu) ?? [''];
  const delimiterAt = (i: number): string =>
    (delimiters[i % delimiters.length] ?? '').replace(/^\\(.)/s, (_, name) =>
      name === '0' ? '' : (CONTROL_ESCAPES[name] ?? name),
    );
  const printRow = (cells: readonly string[]): void =>
    io.print(`${cells.map((cell, i) => (i > 0 ? delimiterAt(i - 1) : '') + cell).join('')}\n`);
  if (options.has('s')) return Number(!eachInput(options.operands, io, (text) => printRow(linesOf(text))));
  const files = options.operands.length > 0 ? options.operands : ['-'];
  // Several `-` take turns at stdin.
  const input = files.includes('-') ? linesOf(readFile('-', io, 1)).reverse() : [];
  const columns = files.map((file) => (file === '-' ? input : linesOf(readFile(file, io, 1)).reverse()));
  while (columns.some((lines) => lines.length > 0)) printRow(columns.map((lines) => lines.pop() ?? ''));
  return 0;
};

export const tac: Tool = (args, io) => {
  const reversed = (text: string): string => (text.match(/[^\n]*\n|[^\n]+/gy) ?? []).reverse().join('');
  return Number(!eachInput(new Options('tac', args, '').operands, io, (text) => io.print(reversed(text))));
};

/** For `rev`, `-` is the name of a file. */
export const rev: Tool = (args, io) => {
  const files = new Options('rev', args, '').operands.map((file) => (file === '-' ? './-' : file));
  const reversed = (line: string): string => [...line].reverse().join('');
  return Number(!eachInput(files, io, (text) => io.print(text.replaceAll(/[^\n]+/g, reversed))));
};
