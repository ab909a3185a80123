/** The programs that connect a Kafka tool to the files of its redirections. bash/streamed-files.ts puts them into a script. */
import { posix } from 'node:path';
import { attempt, messageOf } from '../../../../common/base/errors.ts';
import { CAN_STREAM, STREAM, WRAPPER } from '../bash/prelude.ts';
import { type Call, withCommand } from '../call.ts';
import { placeholderIn } from '../gaps.ts';
import { ScriptError } from '../host.ts';
import { PROGRAM_FILE } from '../image.ts';
import { isInDistribution, toolNameOf } from '../tools.ts';
import type { Program } from './script-run.ts';

const WRAPPER_ARGUMENT = /^(?:[-\d]|\w+=|(?:SIG)?(?:INT|TERM|KILL)$)/;

/** Reads `OPERATOR FILE … -- COMMAND`. Undefined when a file has expanded to several words, or to none. */
function parse({ args, cwd }: Call) {
  const files: { operator: string; path: string; written: string }[] = [];
  let i = 0;
  for (; /^(?:<|&?>>?)$/.test(args[i] ?? ''); i += 2)
    files.push({ operator: args[i] ?? '', path: posix.resolve(cwd, args[i + 1] ?? ''), written: args[i + 1] ?? '' });
  const input = files.find(({ operator }) => operator === '<');
  const output = files.find(({ operator }) => operator !== '<');
  return args[i] === '--' ? { files, input, output, words: args.slice(i + 1) } : undefined;
}

/** Succeeds for a Kafka tool with regular files. All else, including the errors, is left to the interpreter. */
const canStream: Program = (call, run) => {
  const { files } = run.host;
  const { files: redirected = [], words = [] } = parse(call) ?? {};
  const program = words.find((each, i) => !WRAPPER.test(each) && !(i > 0 && WRAPPER_ARGUMENT.test(each))) ?? '';
  const path = toolNameOf(program) && run.pathOf(call, program, false);
  const isTool =
    toolNameOf(program) !== undefined &&
    (path === undefined || files.find(path) === PROGRAM_FILE || isInDistribution(files, path));
  const areRegular = redirected.every(({ operator, path, written }) => {
    const kind = attempt(() => files.find(path)?.kind ?? 'none');
    // `?` stands for the output of a command.
    const isSpecial = /^\/dev\//.test(path) || /^[-?]/.test(written) || placeholderIn(path) !== undefined;
    return !isSpecial && (kind === 'file' || (kind === 'none' && operator !== '<'));
  });
  return { code: isTool && areRegular && !call.variables.get('SHELLOPTS')?.includes('noclobber') ? 0 : 1 };
};

/** As in the interpreter, a redirection that cannot write ends the script. */
function orFail<T>(write: () => T): T {
  try {
    return write();
  } catch (cause) {
    throw new ScriptError(messageOf(cause), { cause });
  }
}

const stream: Program = async (call, run) => {
  const { input, output, words } = parse(call) ?? {};
  if (words === undefined) return { code: 1, stderr: 'bash: ambiguous redirect\n' };
  const write = output && orFail(() => run.host.files.writer(output.path, output.operator.endsWith('>>')));
  const stdout = write && ((part: Buffer) => orFail(() => write(part)));
  const stderr = output?.operator.startsWith('&') ? stdout : undefined;
  const result = await run.dispatch({
    ...withCommand(call, words),
    routes: {
      ...call.routes,
      ...(input && { stdin: 'file' }),
      ...(stdout && { stdout: 'file' }),
      ...(stderr && { stderr: 'file' }),
    },
    streams: { stdin: input?.path, stdout, stderr },
  });
  // A wrapper may have output of its own.
  if (result.stdout?.length) stdout?.(Buffer.from(result.stdout));
  if (result.stderr) stderr?.(Buffer.from(result.stderr));
  return { ...result, ...(stdout && { stdout: '' }), ...(stderr && { stderr: '' }) };
};

export const STREAMING = { [CAN_STREAM]: canStream, [STREAM]: stream };
