/** Runs one of Kafka's tools: parses its command line, resolves its target cluster, and prints any error. */

import { type CommandContext, ioWith, type ToolOutput } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { errorJson } from '../../framework/render.ts';
import type { Tool, ToolRun } from '../../framework/tool.ts';
import { withDiagnostics } from '../../runner/run-command.ts';
import { NEEDS_NO_TARGET, TargetError } from '../../targeting/target-options.ts';
import { warnOfLegacyUsages } from '../legacy-options/translate.ts';
import { printFailure, uncaughtException } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import { extensionOptionsOf } from '../parsers/extension-options.ts';
import { resolveTarget } from './tool-target.ts';

function muteAfterReadOnlyError(output: ToolOutput, run: ToolRun): ToolOutput {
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
  action: (io: CommandContext) => Promise<number>,
): Promise<number> {
  return withDiagnostics(io, async () => {
    try {
      if ((tool.connects ?? tool.takesTarget) === undefined && io.target.options !== undefined)
        throw new TargetError(NEEDS_NO_TARGET);
      const exitCode = await action(
        ioWith(io, { stdout: muteAfterReadOnlyError(io.stdout, run), stderr: muteAfterReadOnlyError(io.stderr, run) }),
      );
      return run.readOnlyError === undefined ? exitCode : printFailure(io, run.readOnlyError);
    } catch (error) {
      if (io.env['OTTLA_DEBUG'] !== undefined && error instanceof Error) io.stderr.write(`${error.stack}\n`);
      return printFailure(io, run.readOnlyError ?? (tool.mapError ?? uncaughtException)(error));
    }
  });
}

/** Resolves to the exit code. With `--output json` stdout gets one document, even for a failure, and nothing prompts. */
export async function runKafkaTool(
  tool: Tool,
  argv: readonly string[],
  outerIo: CommandContext,
  hasOttlaSyntax = false,
): Promise<number> {
  // The outer tool is kafka-run-class.
  const run: ToolRun = { connects: tool.connects, hasOttlaSyntax, legacyUsages: new Map(outerIo.tool?.legacyUsages) };
  const io = ioWith(outerIo, { name: outerIo.calledAs, tool: run });
  if ('run' in tool) return runAndReport(tool, run, io, (innerIo) => tool.run(argv, innerIo));
  const line = tool.parse(argv, extensionOptionsOf(tool, hasOttlaSyntax), io);
  if (line.extensions.some(({ name }) => name === 'watch') && !io.isWatching) {
    const { watch } = await import('../../runner/watch.ts');
    return runAndReport(tool, run, io, () => watch(outerIo, (screen) => runKafkaTool(tool, argv, screen, true)));
  }
  const format = line.options.findLast(({ name }) => name === 'output')?.value;
  if (tool.supportsJsonOutput === true && format === 'json' && !line.isHelpOrVersion)
    run.json = { output: io.stdout, isPrinted: false };
  const terminal = { stdin: false, stdout: false, stderr: false };
  const toolIo = run.json === undefined ? io : ioWith(io, { stdout: io.stderr, terminal });
  const exitCode = await runAndReport(tool, run, toolIo, async (innerIo) => {
    const injectedOptions = await resolveTarget(tool, line, run, io);
    if (!line.isInvalid && !line.isHelpOrVersion) warnOfLegacyUsages(run.legacyUsages, io);
    return line.run(injectedOptions, innerIo);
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
