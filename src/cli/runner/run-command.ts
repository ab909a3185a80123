/** Runs the action of a parsed command, and prints its result or its error. */
import { onInvalidSettings } from '../../common/network/errors.ts';
import { type CommandContext, ioWith, SIGNAL_EXIT_CODES } from '../framework/context.ts';
import { usageError } from '../framework/error.ts';
import { printError, printResult } from '../framework/render.ts';
import { printDeferredHints } from '../framework/warnings.ts';
import type { CommandParser, GeneralOptions } from './parser.ts';
import { withNearestCommand } from './suggestions.ts';

const FRAMEWORK_OPTIONS = /^(?:output|json)$/;
const TARGET_OPTIONS = /^(?:bootstrapServer|profile|commandConfig|commandProperty|connectTo)$/;

/** The merged options of a command and its parents. The innermost value wins, and arrays are concatenated. */
function optionsOf(command: CommandParser): Record<string, unknown> {
  const options: Record<string, unknown> = {};
  for (const owner of command.chain.slice(1))
    for (const [name, value] of Object.entries(owner.opts())) {
      const isWatch = name === 'watch' && owner.declaration?.watch !== undefined;
      if (isWatch || FRAMEWORK_OPTIONS.test(name) || (command.connects && TARGET_OPTIONS.test(name))) continue;
      const outer = options[name];
      if (outer === undefined || owner.getOptionValueSource(name) !== 'default')
        options[name] = Array.isArray(outer) ? outer.concat(value) : value;
    }
  return options;
}

export function contextFor(command: CommandParser, io: CommandContext): CommandContext {
  const { json: jsonStyle = 'lines', writes = false, isDestructive: deletes = false } = command.declaration ?? {};
  const options = optionsOf(command);
  const isDestructive =
    options['dryRun'] !== true && (typeof deletes === 'boolean' ? deletes : deletes(command.args, options as never));
  const output = command.outputFormat;
  // Stdout must contain only the JSON document, so prompts and progress bars are disabled.
  const isPlain = output === 'json' && jsonStyle === 'document';
  const terminal = isPlain ? { ...io.terminal, stdin: false, stdout: false, stderr: false } : io.terminal;
  const name = command.chain[1]?.path ?? command.path;
  return ioWith(io, { name, output, jsonStyle, writes, isDestructive, terminal });
}

/** Prints any thrown value as an error; OTTLA_DEBUG adds its stack. Returns the exit code. */
export async function reportError(io: CommandContext, error: unknown): Promise<number> {
  if (io.env['OTTLA_DEBUG'] !== undefined && error instanceof Error) io.stderr.write(`${error.stack}\n`);
  const classified = await (await import('../framework/classify-error.ts')).classifyError(error);
  return printError(io, await withNearestCommand(classified, io));
}

/**
 * Runs `action`, then prints its deferred hints, the origins of invalid settings, and a warning about unreachable
 * advertised addresses.
 */
export async function withDiagnostics(io: CommandContext, action: () => Promise<number>): Promise<number> {
  const invalidSettings = new Set<string>();
  const stopListening = onInvalidSettings((names) => {
    for (const name of names) invalidSettings.add(name);
  });
  const exitCode = await action().finally(stopListening);
  printDeferredHints(io);
  if (invalidSettings.size > 0)
    (await import('../targeting/settings/origins.ts')).printOrigins([...invalidSettings], io);
  if (exitCode < SIGNAL_EXIT_CODES.SIGHUP) await io.target.resolved?.guard.reachability?.probeUnused();
  return exitCode;
}

/** Resolves to the exit code. */
export async function runAction(command: CommandParser, io: CommandContext): Promise<number> {
  io.codeCache?.cover(command.path);
  const runOnce = (context: CommandContext): Promise<number> =>
    withDiagnostics(context, async () => {
      try {
        return await printResult(
          context,
          (await command.declaration?.run?.(command.args, optionsOf(command) as never, context)) ?? {},
        );
      } catch (error) {
        return reportError(context, error);
      }
    });
  const isWatched = command.chain.some((owner) => owner.declaration?.watch && owner.opts<GeneralOptions>().watch);
  if (!isWatched) return runOnce(contextFor(command, io));
  if (command.declaration?.watch === undefined)
    throw usageError('--watch would repeat this change every second', 'Leave it out.');
  return (await import('./watch.ts')).watch(io, (screen) => runOnce(contextFor(command, screen)));
}
