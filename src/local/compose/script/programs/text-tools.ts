/** Runs grep, sed and the other programs of just-bash, and keeps an unknown input or option from yielding a wrong value. */
import { posix } from 'node:path';
import { attempt } from '../../../../common/base/errors.ts';
import { systemRandom } from '../../../../common/base/random.ts';
import { withKnownEscapes } from '../bash/patterns.ts';
import { type Call, isBuffered, MAX_BUFFER_BYTES, type Result, SUCCESS, shellQuote, withInput } from '../call.ts';
import { ScriptError } from '../host.ts';
import { IMAGE_VARIABLES } from '../image.ts';
import type { Program, ScriptRun } from '../script-run.ts';

/** These read stdin unless they are given a file. */
const FILTER =
  /^(?:z?cat|head|tail|wc|[ef]?grep|rg|sed|awk|sort|uniq|cut|paste|tr|tee|rev|nl|fold|(?:un)?expand|strings|column|jq|base64|\w+sum|tac|od|g(?:un)?zip)$/;
/** Their output is no value, so a failure is just a failure. */
const FILE_TOOL = /^(?:mkdir|rmdir|touch|rm|cp|mv|ln|chmod)$/;
const COSMETIC_OPTION = /^--(?:line-buffered|unbuffered|colou?r(?:=\w+)?)$/;

/** just-bash ignores the suffix of `sed -i.bak`. */
function writeBackups({ args, cwd }: Call, { host: { files } }: ScriptRun): void {
  const suffix = args.map((arg) => /^(?:-[Enr]*i|--in-place=)(.+)/.exec(arg)?.[1]).find(Boolean);
  for (const path of suffix ? args.map((arg) => posix.resolve(cwd, arg)) : [])
    if (attempt(() => files.find(path))?.kind === 'file') files.write(path + suffix, files.read(path));
}

/** Runs the interpreter's program, which only a call under its plain name can reach. */
function inShell(call: Call): Promise<Result> {
  return call.shell(call, [call.name, ...call.args].map(shellQuote).join(' '), []);
}

/** Spells options as just-bash knows them. */
function knownArgs({ name, args }: Call, { host }: ScriptRun): readonly string[] {
  if (name === 'date') {
    const nanos = String((Math.floor(host.clock.nowMs()) % 1000) * 1e6).padStart(9, '0');
    return args.flatMap((arg) =>
      /^(?:-I|--iso-8601=)s/.test(arg)
        ? ['-u', '+%FT%T+00:00']
        : arg.replaceAll(/%(\d?)N/g, (_, digits) => nanos.slice(0, digits || 9)),
    );
  }
  if (name === 'tr')
    return args.map((arg) =>
      arg.replaceAll(/\\([0-7]{1,3})/g, (_, octal) => String.fromCharCode(Number.parseInt(octal, 8))),
    );
  if (!FILTER.test(name)) return args;
  const known = args.filter((arg) => !COSMETIC_OPTION.test(arg)).map((arg) => (arg === '/dev/stdin' ? '-' : arg));
  if (/^(?:e?grep|sed)$/.test(name)) return withKnownEscapes(name, known);
  if (name !== 'paste') return known;
  return known.some((arg, i) => /^(?:-$|[^-])/.test(arg) && !/^-s?d$/.test(known[i - 1] ?? ''))
    ? known
    : [...known, '-'];
}

function readsStdin({ name, args }: Call, hasReadFile: boolean): boolean {
  if (name === 'jq' && args.some((arg) => /^(?:-[a-z]*n[a-z]*|--null-input)$/.test(arg))) return false;
  if (name === 'awk' && args.some((arg) => /^\s*BEGIN\s*\{(?:[^{}]|\{(?:[^{}]|\{[^{}]*\})*\})*\}\s*$/.test(arg)))
    return false;
  return FILTER.test(name) && (!hasReadFile || name === 'tee' || args.includes('-'));
}

/** just-bash lacks `seq -f`. */
async function formattedSeq(call: Call, run: ScriptRun, original: NonNullable<Call['original']>): Promise<Result> {
  const [, format = '', ...range] = call.args;
  const [, before, zero, width, after] = /^([^%]*)%(0?)(\d*)(?:g|\.0?f)([^%]*)$/s.exec(format) ?? [];
  if (before === undefined) return run.missing(call, `seq -f ${format}`);
  const result = await original(range);
  return {
    ...result,
    stdout: String(result.stdout).replaceAll(/.+/g, (n) => before + n.padStart(Number(width), zero || ' ') + after),
  };
}

/** `head -c COUNT /dev/zero`, with which scripts make large records. No other command can read an endless device. */
function deviceBytes(call: Call, run: ScriptRun): Result {
  const [, count, unit = ''] = /^-c ?(\d+)([KM]?) \S+$/i.exec(call.args.join(' ')) ?? [];
  const size = Number(count) * 1024 ** ' KM'.indexOf(unit.toUpperCase());
  if (!(size <= MAX_BUFFER_BYTES)) return run.missing(call, `head ${call.args.join(' ')}`, 1);
  return {
    code: 0,
    stdout: call.args.includes('/dev/zero') ? Buffer.alloc(size) : systemRandom.bytes(size),
  };
}

/** The image has more variables and files than these tools can list. */
function reportImageListing({ name, args }: Call, { host: { files, gaps } }: ScriptRun): void {
  if (name === 'awk' && args.some((arg) => arg.includes('ENVIRON'))) gaps.add(IMAGE_VARIABLES, 'assumed');
  if (name !== 'find' && name !== 'ls') return;
  for (const path of args.filter((arg) => /^\/(?!tmp\b)/.test(arg) && !files.isMounted(arg)))
    if (files.find(path)?.kind === 'directory' && !files.isInFilledVolume(path))
      gaps.add(`the files in ${path}`, 'assumed');
}

export const textTool: Program = async (call, run) => {
  const { name, original, routes } = call;
  const { gaps, isInit } = run.host;
  if (original === undefined) return inShell(call);
  if (name === 'echo') return isInit && !isBuffered(routes.stdout) ? SUCCESS : original(call.args);
  if (name === 'head' && /^\/dev\/(?:zero|u?random)$/.test(call.args.at(-1) ?? '')) return deviceBytes(call, run);
  if (name === 'tail' && call.args.some((arg) => /^(?:-\w*[fF]|--follow)/.test(arg))) {
    if (isInit) return routes.stdout === 'pipe' ? run.missing(call, 'the output of tail -f') : SUCCESS;
    throw new ScriptError('tail -f would never end; run it outside, and pipe it into ottla compose exec -T');
  }
  if (name === 'rm' && call.args.some((arg) => /(?:^|\/)\.\.?\/*$|^\/+$/.test(arg)))
    return { code: 1, stderr: "rm: refusing to remove '.', '..' or '/'\n" };
  // With -f, just-bash would remove the file before it fails.
  if (name === 'ln' && run.host.files.isPersistent(posix.resolve(call.cwd, call.args.at(-1) ?? '')))
    return { code: 1, stderr: 'ln: ottla creates no link in a mount\n' };
  reportImageListing(call, run);
  if (name === 'sed') writeBackups(call, run);
  const touched: ScriptRun['touched'] = {};
  run.touched = touched;
  const result = await (name === 'seq' && call.args[0] === '-f'
    ? formattedSeq(call, run, original)
    : original(knownArgs(call, run)));
  const hasInput = readsStdin(call, touched.hasRead === true);
  // The run without input has shown that it needs some.
  if (hasInput && routes.stdin === 'stdin' && !result.stderr) return inShell(withInput(call, await run.input(call)));
  const placeholder =
    touched.placeholder ?? gaps.addFrom(call.args.join()) ?? (hasInput ? gaps.addFrom(call.stdin) : undefined);
  if (placeholder !== undefined) {
    // An init script that searches a tool's output finds nothing unknown, and so goes on to create it.
    const isQuiet = routes.stdout === 'null' || call.args.some((arg) => /^-\w*q|^--quiet/.test(arg));
    const isSearch = name.endsWith('grep') && isQuiet && call.stdin.includes(`\t${placeholder}`);
    const keepsPlaceholder =
      /^(?:cat|tee|printf)$/.test(name) && isBuffered(routes.stdout) && result.stdout?.includes(placeholder);
    const usual = isSearch || keepsPlaceholder ? result : run.unknown(call, placeholder, 1);
    return name.endsWith('grep') ? run.guess(`grep ${gaps.readable(placeholder)}`, usual) : usual;
  }
  if (name === 'which' && result.code !== 0) {
    gaps.add(call.args.join(' '), 'assumed');
    return run.guess(`which ${call.args.join(' ')}`, result, true);
  }
  if (result.code === 0 || !result.stderr) return result;
  if (touched.unknownPath !== undefined && (isInit || !FILE_TOOL.test(name)))
    return run.missing(call, touched.unknownPath, result.code);
  if (FILE_TOOL.test(name) || /no such file/i.test(result.stderr)) return result;
  // The program of the image may well understand these arguments.
  return run.missing(call, `this use of ${name} (${result.stderr.split('\n', 1)[0]})`, result.code);
};
