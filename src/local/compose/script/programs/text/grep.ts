import { posix } from 'node:path';
import { Options } from './options.ts';
import { type Dialect, Regex } from './regex.ts';
import { eachInput, encode, fail, type Io, linesOf, readFile, type Tool } from './tool.ts';

const OPTIONS = `E,extended-regexp F,fixed-strings G,basic-regexp P,perl-regexp e,regexp= f,file= i,ignore-case v,invert-match
  w,word-regexp x,line-regexp c,count l,files-with-matches L,files-without-match m,max-count= o,only-matching q,quiet,silent
  s,no-messages b,byte-offset H,with-filename h,no-filename n,line-number A,after-context= B,before-context= C,context= a,text
  r,R,recursive include= exclude= exclude-dir= line-buffered color,colour? no-group-separator`;
const SYNTAX: Readonly<Record<string, Dialect['syntax']>> = { E: 'extended', F: 'fixed', P: 'perl' };

function filesBelow(path: string, options: Options, io: Io): string[] {
  const isNamedBy = (option: string): boolean =>
    options.all(option).some((glob) => {
      const pattern = glob.replaceAll(/[.*?]/g, (sign) => ({ '*': '.*', '?': '.' })[sign] ?? '\\.');
      return new Regex(pattern, { syntax: 'basic', extent: 'line' }).test(posix.basename(path));
    });
  const names = options.has('r') ? io.list(path || '.') : undefined;
  if (names === undefined)
    return isNamedBy('exclude') || (options.has('include') && !isNamedBy('include')) ? [] : [path];
  const prefix = path.replace(/[^/]$/, '$&/');
  return isNamedBy('exclude-dir') ? [] : names.flatMap((name) => filesBelow(prefix + name, options, io));
}

/** The start and text of each part of a line that `-o` prints. */
function* partsOf(line: string, regexes: readonly Regex[]): Generator<[number, string]> {
  for (let from = 0; from < line.length;) {
    const [match] = regexes
      .map((regex) => regex.exec(line, from))
      .filter((each) => each !== undefined)
      .map((each) => ({ start: each.indices?.groups?.['start']?.[0] ?? each.index, end: each.index + each[0].length }))
      .sort((one, other) => one.start - other.start || other.end - one.end);
    if (match === undefined) return;
    if (match.end > match.start) yield [match.start, line.slice(match.start, match.end)];
    from = match.end > from ? match.end : from + ((line.codePointAt(from) ?? 0) > 0xffff ? 2 : 1);
  }
}

export const grep: Tool = (args, io) => {
  const withContext = args.map((arg, i) =>
    /^-\d+$/.test(arg) && !/^-[-efm]$/.test(args[i - 1] ?? '') ? `-C${arg.slice(1)}` : arg,
  );
  const options = new Options(io.name, withContext, OPTIONS);
  if (options.get('color') === 'always') options.reject('--color=always');
  const { operands } = options;
  const patterns = [
    ...(options.has('e', 'f') ? options.all('e') : [operands.shift() ?? fail('it needs a pattern', 2)]).flatMap(
      (each) => each.split('\n'),
    ),
    ...options.all('f').flatMap((file) => linesOf(readFile(file, io, 2))),
  ];
  const dialect: Dialect = {
    syntax: SYNTAX[options.last('E', 'F', 'G', 'P') ?? io.name.charAt(0).toUpperCase()] ?? 'basic',
    ignoresCase: options.has('i'),
    extent: options.has('x') ? 'line' : options.has('w') ? 'word' : undefined,
  };
  // A list of names, as in `grep -vxFf keep`, may have thousands of lines.
  const isList = dialect.syntax === 'fixed' && dialect.extent === 'line' && !options.has('i', 'o');
  const wholeLines = new Set(isList ? patterns : []);
  const regexes = isList ? [] : patterns.map((pattern) => new Regex(pattern, dialect));
  const matches = (line = ''): boolean => wholeLines.has(line) || regexes.some((regex) => regex.test(line));
  const [isInverted, isOnlyMatching, listing] = [options.has('v'), options.has('o'), options.last('l', 'L')];
  const partRegexes = isOnlyMatching ? patterns.map((each) => new Regex(each, { ...dialect, findsParts: true })) : [];
  const limit = options.count('m') ?? Number.POSITIVE_INFINITY;
  const findsNothing =
    limit === 0 ||
    (isInverted ? patterns.join() === '' && patterns.length > 0 && !dialect.extent : patterns.length === 0);
  if (findsNothing && listing !== 'L') return 1;
  const [before = 0, after = 0] = ['B', 'A'].map((name) => options.count(name) ?? options.count('C'));
  const files = (operands.length > 0 ? operands : [options.has('r') ? '' : '-']).flatMap((path) =>
    filesBelow(path, options, io),
  );
  if (files.length === 0) return 1;
  const hasNames =
    (options.last('h', 'H') ?? (operands.length > 1 || files[0] !== (operands[0] ?? '-') ? 'H' : 'h')) === 'H';
  const isSeparated = options.has('A', 'B', 'C') && !options.has('no-group-separator');
  const [hasNumbers, hasOffsets] = [options.has('n'), options.has('b')];
  let isFound = false;

  const search = (text: string, file: string): void => {
    const name = file === '-' ? '(standard input)' : file;
    const lines = linesOf(text);
    const selected = new Set<number>();
    for (let i = 0; i < lines.length && selected.size < limit; i++)
      if (matches(lines[i]) !== isInverted) selected.add(i);
    let isApart = isFound;
    isFound ||= selected.size > 0;
    const isBinary = selected.size > 0 && text.includes('\0') && !options.has('a');
    if (options.has('q')) return;
    if (listing) io.print(selected.size > 0 === (listing === 'l') ? `${name}\n` : '');
    else if (options.has('c')) io.print(`${hasNames ? `${name}:` : ''}${selected.size}\n`);
    else if (isBinary) io.printError(`grep: ${name}: binary file matches\n`);
    if (options.has('l', 'L', 'c') || isBinary) return;
    const shown = new Uint8Array(lines.length);
    for (const i of selected) shown.fill(1, Math.max(0, i - before), i + after + 1);
    let offset = 0;
    for (const [i, line] of lines.entries()) {
      if (shown[i]) {
        if (isSeparated && isApart && !shown[i - 1]) io.print('--\n');
        isApart = true;
        const parts = !isOnlyMatching
          ? [[0, line] as const]
          : selected.has(i) === isInverted
            ? []
            : partsOf(line, partRegexes);
        for (const [start, part] of parts) {
          const labels = [
            hasNames && name,
            hasNumbers && i + 1,
            hasOffsets && offset + encode(line.slice(0, start)).length,
            part,
          ];
          io.print(`${labels.filter((label) => label !== false).join(selected.has(i) ? ':' : '-')}\n`);
        }
      }
      if (hasOffsets) offset += encode(line).length + 1;
    }
  };
  const isComplete = eachInput(files, options.has('s') ? { ...io, printError: () => {} } : io, search);
  return isComplete || (isFound && options.has('q')) ? Number(!isFound) : 2;
};
