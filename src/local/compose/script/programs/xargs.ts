/** GNU's xargs. That of just-bash loses the variables and streams of its commands. */
import { type Result, withCommand, withInput } from '../call.ts';
import { placeholderIn } from '../gaps.ts';
import type { Program } from './script-run.ts';
import { Options } from './text/options.ts';
import { CONTROL_ESCAPES, linesOf } from './text/tool.ts';

const OPTIONS =
  'I= i,replace? n,max-args= L,max-lines= P,max-procs= d,delimiter= 0,null r,no-run-if-empty t,verbose a,arg-file= E=';
const WORD = /(?:\\[\s\S]|'[^'\n]*'|"[^"\n]*"|[^ \t\n\\'"])+|[\n'"]/g;
const WHOLE_LINE = /(?![ \t])(?:\\[\s\S]|'[^'\n]*'|"[^"\n]*"|[^\n\\'"])+|[\n'"]/g;

/** The words of each line, up to a quote that is not closed. A line that ends in a blank goes on, past empty lines. */
function wordsIn(
  text: string,
  pattern: RegExp,
  lastWord: string | undefined,
): { lines: string[][]; isBroken: boolean } {
  const lines: string[][] = [[]];
  let isBroken = false;
  for (const { 0: token, index } of text.matchAll(pattern)) {
    const word = token.replaceAll(/\\([\s\S])|'([^']*)'|"([^"]*)"/g, '$1$2$3');
    isBroken = token === "'" || token === '"' || (token !== '\n' && /['"]/.test(text.charAt(index + token.length)));
    if (isBroken || word === lastWord) break;
    if (token !== '\n') lines.at(-1)?.push(word);
    else if (pattern === WHOLE_LINE || !/[ \t\n]/.test(text.charAt(index - 1))) lines.push([]);
  }
  return { lines: lines.filter((line) => line.length > 0), isBroken };
}

function chunksOf<T>(items: readonly T[], size: number): T[][] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, i) => items.slice(i * size, (i + 1) * size));
}

export const xargs: Program = async (call, run) => {
  const options = new Options('xargs', call.args, OPTIONS, true);
  const command = options.operands.length > 0 ? options.operands : ['echo'];
  // The last of these options wins, but `-n 1` does not undo `-I`.
  const mode = options.given.reduce(
    (last, [name, value]) => (!/[IinL]/.test(name) || (/i/i.test(last) && name + value === 'n1') ? last : name),
    '',
  );
  const placeholder = /i/i.test(mode) ? options.get(mode) || '{}' : undefined;
  const size =
    mode === '' || placeholder ? Number.MAX_SAFE_INTEGER : options.count(mode) || options.reject(`-${mode} 0`);
  const delimiter = options.has('0')
    ? '\0'
    : options.get('d')?.replace(/^\\(.)$/, (_, name) => (name === '0' ? '\0' : (CONTROL_ESCAPES[name] ?? name)));
  if (delimiter !== undefined && delimiter.length !== 1) options.reject(`-d ${delimiter}`);
  const file = options.get('a');
  const piped = { ...call, routes: { ...call.routes, stdout: 'pipe' } } as const;
  const source: Result = file
    ? await run.dispatch(withCommand(piped, ['cat', file]))
    : { code: 0, stdout: await run.input(call) };
  if (source.code !== 0) return { code: 1, stderr: source.stderr ?? '' };
  const text = String(source.stdout);
  // A letter or digit would cut an unknown value into known ones.
  const unknown = /\w/.test(delimiter ?? '') ? placeholderIn(text) : undefined;
  const { lines, isBroken } = delimiter
    ? { lines: linesOf(unknown ?? text, unknown ? '\n' : delimiter).map((item) => [item]), isBroken: false }
    : wordsIn(text, placeholder ? WHOLE_LINE : WORD, options.get('E'));
  const chunks = mode === 'L' ? chunksOf(lines, size).map((chunk) => chunk.flat()) : chunksOf(lines.flat(), size);
  if (chunks.length === 0 && !options.has('r') && !isBroken) chunks.push([]);
  const commands = placeholder
    ? lines.map(([line = '']) => command.map((word, i) => (i === 0 ? word : word.replaceAll(placeholder, () => line))))
    : chunks.map((chunk) => [...command, ...chunk]);
  const total = { code: 0, stdout: '', stderr: '' };
  for (const words of commands) {
    const { code, stdout = '', stderr = '' } = await run.dispatch(withInput(withCommand(call, words), Buffer.alloc(0)));
    total.stdout += stdout;
    total.stderr += stderr;
    if (code === 255) return { ...total, code: 124 };
    if (code !== 0) total.code = 123;
  }
  return isBroken ? { ...total, code: 1, stderr: `${total.stderr}xargs: unmatched quote\n` } : total;
};
