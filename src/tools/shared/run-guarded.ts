import { isTextError } from '../../base/text/decode.ts';
import { javaTrace, reasonOf } from './java/errors.ts';
import { asksForJson, runForJson } from './json-answer.ts';
import { runInProcess, sayFailure, type Tool, type ToolIo } from './tool.ts';

async function runToEnd(tool: Tool, argv: readonly string[], io: ToolIo): Promise<number> {
  try {
    return await runInProcess(tool, argv, io);
  } catch (error) {
    // Only Kafka's tools imitate the JVM for a file that cannot be read.
    if (io.terminal.stderr || (isTextError(error) && !tool.name.startsWith('kafka-'))) sayFailure(io, reasonOf(error));
    else io.stderr.write(`Exception in thread "main" ${javaTrace(error)}\n`);
    if (io.env['OTTLA_DEBUG'] !== undefined && error instanceof Error) io.stderr.write(`${error.stack}\n`);
    return 1;
  }
}

/**
 * Runs a tool and always returns an exit code. An error that escapes from a Kafka tool is printed like the JVM prints it;
 * OTTLA_DEBUG adds ottla's own stack. With `--output json` stdout holds JSON, even for a failure.
 * @param isCalledByOurName true for `ottla topics`, false for `kafka-topics`. With ottla's name the address is optional, even in
 * scripts.
 */
export async function runGuarded(
  tool: Tool,
  argv: readonly string[],
  io: ToolIo,
  isCalledByOurName = false,
): Promise<number> {
  // The outer tool that runs this one already handles errors and JSON.
  if (io.document !== undefined) return runToEnd(tool, argv, io);
  const { withAddress } = await import('./options/address-option.ts');
  const complete = await withAddress(tool, argv, io, isCalledByOurName);
  if (tool.answersInJson !== true || !asksForJson(argv)) return runToEnd(tool, complete, io);
  return runForJson(io, (inner) => runToEnd(tool, complete, inner));
}
