/** Runs the text tools, ottla's own and those of just-bash, and keeps an unknown input or option from yielding a wrong value. */
import { posix } from 'node:path';
import { systemRandom } from '../../../../common/base/random.ts';
import { MAX_BUFFER_BYTES } from '../../container/container-files.ts';
import { Rejection } from '../bash/rejected-forms.ts';
import { type Call, isBuffered, type Result, SUCCESS, shellQuote, withInput } from '../call.ts';
import { placeholderIn } from '../gaps.ts';
import { ScriptError } from '../host.ts';
import { IMAGE_VARIABLES } from '../image.ts';
import { OWN_TOOLS } from './own-tools.ts';
import { runTool } from './run-tool.ts';
import type { Program, ScriptRun } from './script-run.ts';
import type { Tool } from './text/tool.ts';

/** These programs of just-bash read stdin unless they are given a file. */
const FILTER = /^(?:z?cat|rg|tee|nl|fold|(?:un)?expand|strings|column|base64|\w+sum|od|g(?:un)?zip)$/;
/** Their output is no value, so a failure is just a failure. */
const FILE_TOOL = /^(?:mkdir|rmdir|touch|rm|cp|mv|ln|chmod)$/;
const COSMETIC_OPTION = /^--(?:line-buffered|unbuffered|colou?r(?:=\w+)?)$/;

/** Runs the interpreter's program, which only a call under its plain name can reach. */
function inShell(call: Call): Promise<Result> {
  return call.shell(call, [call.name, ...call.args].map(shellQuote).join(' '), []);
}

/** Spells options as just-bash knows them. */
function knownArgs({ name, args }: Call): readonly string[] {
  if (!FILTER.test(name)) return args;
  return args.filter((arg) => !COSMETIC_OPTION.test(arg)).map((arg) => (arg === '/dev/stdin' ? '-' : arg));
}

function readsStdin({ name, args }: Call, hasReadFile: boolean): boolean {
  const hasFile = hasReadFile || args.some((arg) => /^\/dev\/fd\/[1-9]/.test(arg));
  return FILTER.test(name) && (!hasFile || name === 'tee' || args.includes('-'));
}

async function runOwn(tool: Tool, call: Call, run: ScriptRun): Promise<Result> {
  const [option, variable = '', ...args] = call.args;
  if (call.name === 'printf' && option === '-v') {
    const result = await runOwn(tool, { ...call, args }, run);
    const [text = ''] = String(result.stdout).split('\0');
    await call.original?.([option, variable, '%s', placeholderIn(text) ? text : (placeholderIn(args.join()) ?? text)]);
    return { ...result, stdout: '' };
  }
  return runTool(tool, call, run).catch((error: unknown) => {
    // An unknown value may be what has made an option invalid.
    if (error instanceof Rejection && placeholderIn(call.args.join())) return { code: 1 };
    throw error;
  });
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
  const tool = await OWN_TOOLS[name]?.();
  if (tool && name === 'echo') return isInit && !isBuffered(routes.stdout) ? SUCCESS : runTool(tool, call, run);
  if (!tool && !original) return inShell(call);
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
  if (name === 'base64' && call.args.filter((arg) => !/^(?:-.+|\d+)$/.test(arg)).length > 1)
    return { code: 1, stderr: 'base64: extra operand\n' };
  reportImageListing(call, run);
  const touched: ScriptRun['touched'] = {};
  run.touched = touched;
  const result = await (tool ? runOwn(tool, call, run) : (original?.(knownArgs(call)) ?? SUCCESS));
  const hasInput = readsStdin(call, touched.hasRead === true);
  // The run without input has shown that it needs some.
  if (hasInput && routes.stdin === 'stdin' && !result.stderr) return inShell(withInput(call, await run.input(call)));
  const rest = hasInput && !result.stderr ? run.inputs.take(call) : undefined;
  if (rest && rest.length < call.stdin.length) return inShell(withInput(call, rest));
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
  if (tool || FILE_TOOL.test(name) || /no such file/i.test(result.stderr)) return result;
  // The program of the image may well understand these arguments.
  return run.missing(call, `this use of ${name} (${result.stderr.split('\n', 1)[0]})`, result.code);
};
