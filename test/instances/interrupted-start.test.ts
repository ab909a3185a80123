/** Goal: a start that gets a signal ends with that signal's exit code, however its work has ended. */
import { expect, test } from 'vitest';
import { type ShutdownSignal, SIGNAL_EXIT_CODES } from '../../src/cli/framework/context.ts';
import { cancellable } from '../../src/instances/lifecycle/cancellable.ts';
import { DataHome } from './data-home.ts';

const SIGNALS = Object.entries(SIGNAL_EXIT_CODES) as [ShutdownSignal, number][];

test.for(SIGNALS)(
  '%s beats the result of a start, also when it is delivered after that',
  async ([signal, exitCode]) => {
    const onInterrupt = (run: (signal: ShutdownSignal) => void) => {
      const pending = setImmediate(run, signal);
      return () => clearImmediate(pending);
    };
    const context = { ...new DataHome().context(), onInterrupt };
    const undone: string[] = [];
    const undo = async (result: string) => undone.push(result);
    for (const start of [async () => 'started', () => Promise.reject(new Error('the node has exited'))])
      await expect(cancellable(context, { start, undo })).rejects.toMatchObject({ details: { exitCode } });
    expect(undone).toEqual(['started']);
  },
);
