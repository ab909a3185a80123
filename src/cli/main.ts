/** The entry of all commands. */
import type { CodeCacheWriter } from '../common/base/system/files/code-cache.ts';
import { COMMAND_LIST, isScriptName, loadCommand, resolveCommandName } from './commands.ts';
import { createContext, ioWith, type ProcessIo } from './framework/context.ts';
import { processIo, scheduleExit } from './framework/process-io.ts';
import { redactProcessTitle } from './framework/process-title.ts';
import type { Tool } from './framework/tool.ts';

/** The smaller bundles lack most commands, and so call this function of the whole one. */
export const nearestCommand: typeof COMMAND_LIST.nearest = (args, unknown, io) =>
  COMMAND_LIST.nearest(args, unknown, ioWith(io, { commands: COMMAND_LIST }));

async function dispatch(name: string, argv: readonly string[], io: ProcessIo): Promise<number> {
  const context = createContext(io, COMMAND_LIST);
  const toolName = isScriptName(name) ? await resolveCommandName(name) : undefined;
  if (toolName === undefined)
    return (await import('./program.ts')).runProgram(name === 'ottla' ? argv : [name, ...argv], context);
  const { runKafkaTool } = await import('./kafka/runner/run-tool.ts');
  return runKafkaTool((await loadCommand(toolName)) as Tool, argv, context);
}

/** Runs `ottla`, or one of Kafka's tools by its own name. Resolves to the exit code. Exported for tests. */
export async function runByName(name: string, argv: readonly string[], io: ProcessIo): Promise<number> {
  const exitCode = await dispatch(name, argv, io);
  if (exitCode === 1 && argv.some((arg) => arg.endsWith('.properties')))
    (await import('./instances/shipped-configs.ts')).suggestShippedConfig(argv, io);
  return exitCode;
}

/**
 * Runs the tool `name` with this process's streams. Resolves to the exit code when all output is written. The name may also be
 * `ottla`; its first argument is then the tool's name.
 */
export async function runTool(name: string, argv: readonly string[], codeCache: CodeCacheWriter): Promise<number> {
  redactProcessTitle();
  const io = ioWith(processIo(), { codeCache });
  codeCache.cover(io.terminal.stdout ? 'terminal' : 'pipe');
  for (const arg of argv) if (/^--?[a-z]/i.test(arg)) codeCache.cover(arg.replace(/=.*/s, ''));
  // Scripts send SIGQUIT to get a thread dump, after which the JVM goes on.
  if (name !== 'ottla')
    process.on('SIGQUIT', () => io.stderr.write('ottla: SIGQUIT ignored; there is no JVM thread dump\n'));
  // Node exits with 0 when the event loop is empty, even in the middle of a command.
  const onPrematureExit = (): void => {
    io.stderr.write('ottla: the command ended before its work was done. This is a bug in ottla\n');
    process.exitCode = 1;
  };
  process.once('beforeExit', onPrematureExit);
  let exitCode = await runByName(name, argv, io).finally(() => process.off('beforeExit', onPrematureExit));
  io.showStatus?.('');
  await io.stdout.drained();
  if (io.stdout.failure !== undefined) {
    io.stderr.write(`ottla: the output is incomplete, because it could not be written: ${io.stdout.failure.message}\n`);
    exitCode ||= 1;
  }
  await io.stderr.drained();
  scheduleExit(io, exitCode);
  return exitCode;
}
