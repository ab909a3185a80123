import { safeText } from '../../common/base/text/escape.ts';
import { hintText, type Message, mapMessage } from '../../common/base/text/hint.ts';
import type { LifecycleContext } from '../../instances/context.ts';
import type { CommandContext } from '../framework/context.ts';
import { deferHint, warn } from '../framework/warnings.ts';
import { showStopProgress } from './stop-progress.ts';
/** Formats a node's log message. Continuation lines are indented, so that none looks like a new entry. */
export function messageLine(message: Message, prefix = 'ottla:'): Message {
  return hintText`${prefix} ${mapMessage(message, (text) => safeText(text).replaceAll(/\n(?=\S)/g, '\n  '))}`;
}

/** Adapts a command's context for the code that starts and stops instances. */
export function createLifecycleContext(io: CommandContext, prefix = 'ottla'): LifecycleContext {
  const { env, cwd, clock, random } = io;
  const report = (message: Message): void => io.stderr.write(hintText`${messageLine(message, `${prefix}:`)}\n`);
  return {
    env,
    cwd,
    clock,
    random,
    stopListener: showStopProgress(io),
    report,
    warn: (message) => warn(io, message),
    reportWithError(messages) {
      // At a terminal they follow the error, because a person reads that first.
      for (const message of messages) io.terminal.stderr ? deferHint(io, messageLine(message)) : report(message);
    },
    resolveOptions: async (flags, directory) =>
      (await import('./start-values.ts')).resolveStartOptions(flags, io, directory),
    onInterrupt: (run, waitsFor) => io.onInterrupt(run, waitsFor),
  };
}
