/** Runs one of Kafka's tools: parses its command line, resolves its target cluster, and prints any error. */

import { type CommandContext, ioWith, type ToolOutput } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { errorJson } from '../../framework/render.ts';
import { withDiagnostics } from '../../framework/run-command.ts';
import { NEEDS_NO_TARGET, TargetError } from '../../targeting/words.ts';
import { warnOfOldSpellings } from '../old-spellings/translate.ts';
import { addedOptionsOf } from '../parsers/added-options.ts';
import { printFailure, uncaught } from './failures.ts';
import { printJson } from './json-output.ts';
import type { Tool, ToolRun } from './tool.ts';
import { resolveTarget } from './tool-target.ts';

function untilReadOnlyError(output: ToolOutput, run: ToolRun): ToolOutput {
  return {
    write: (data, onSent) => run.readOnlyError === undefined && output.write(data, onSent),
    drained: () => output.drained(),
    get needsDrain() {
      return output.needsDrain;
    },
    get closed() {
      return output.closed;
    },
    get failure() {
      return output.failure;
    },
  };
}

/** Runs `action`, and prints its error. OTTLA_DEBUG adds ottla's own stack. Resolves to the exit code. */
function runAndReport(
  tool: Tool,
  run: ToolRun,
  io: CommandContext,
  work: (io: CommandContext) => Promise<number>,
): Promise<number> {
  return withDiagnostics(io, async () => {
    try {
      if ((tool.connects ?? tool.takesTarget) === undefined && io.target.options !== undefined)
        throw new TargetError(NEEDS_NO_TARGET);
      const exitCode = await work(
        ioWith(io, { stdout: untilReadOnlyError(io.stdout, run), stderr: untilReadOnlyError(io.stderr, run) }),
      );
      return run.readOnlyError === undefined ? exitCode : printFailure(io, run.readOnlyError);
    } catch (error) {
      if (io.env['OTTLA_DEBUG'] !== undefined && error instanceof Error) io.stderr.write(`${error.stack}\n`);
      return printFailure(io, run.readOnlyError ?? (tool.failure ?? uncaught)(error));
    }
  });
}

/** Resolves to the exit code. With `--output json` stdout gets one document, even for a failure, and nothing prompts. */
export async function runKafkaTool(
  tool: Tool,
  argv: readonly string[],
  outer: CommandContext,
  hasOttlaSyntax = false,
): Promise<number> {
  // The outer tool is kafka-run-class.
  const run: ToolRun = { connects: tool.connects, hasOttlaSyntax, oldSpellings: new Map(outer.tool?.oldSpellings) };
  const io = ioWith(outer, { name: outer.calledAs, tool: run });
  if ('run' in tool) return runAndReport(tool, run, io, (inner) => tool.run(argv, inner));
  const line = tool.parse(argv, addedOptionsOf(tool, hasOttlaSyntax), io);
  if (line.added.some(({ name }) => name === 'watch') && !io.isWatching) {
    const { watch } = await import('../../framework/watch.ts');
    return runAndReport(tool, run, io, () => watch(outer, (screen) => runKafkaTool(tool, argv, screen, true)));
  }
  const format = line.options.findLast(({ name }) => name === 'output')?.value;
  if (tool.answersInJson === true && format === 'json' && !line.needsNoAction)
    run.json = { output: io.stdout, isPrinted: false };
  const terminal = { stdin: false, stdout: false, stderr: false };
  const shown = run.json === undefined ? io : ioWith(io, { stdout: io.stderr, terminal });
  const exitCode = await runAndReport(tool, run, shown, async (inner) => {
    const filledIn = await resolveTarget(tool, line, run, io);
    if (!line.isInvalid && !line.needsNoAction) warnOfOldSpellings(run.oldSpellings, io);
    return line.run(filledIn, inner);
  });
  if (run.json?.isPrinted === false) {
    const failure =
      run.readOnlyError ??
      run.failure ??
      (exitCode === 0 ? undefined : new CommandError('FAILED', `exit code ${exitCode}`));
    printJson(io, failure === undefined ? {} : errorJson(io, failure));
  }
  return exitCode;
}
