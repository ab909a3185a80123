import { constants } from 'node:os';
import { sleep } from '../../common/base/clock.ts';
import type { LifecycleContext } from '../context.ts';
import { InstanceError } from '../error.ts';

/** The reason why a command still runs after Ctrl-C. */
export const SHUTDOWN_WAIT_REASON = 'the nodes to stop cleanly';

interface CancellableStart<T> {
  start(isCancelled: () => boolean): Promise<T>;
  onInterrupt?(): void;
  /** Stops what a start has left running although it was interrupted. */
  undo?(result: T): Promise<unknown>;
  readonly waitsFor?: string;
  readonly message?: string;
}

/** Runs a start. After a signal it throws InstanceError with that signal's exit code, however the start has ended. */
export async function cancellable<T>(
  context: LifecycleContext,
  { start, onInterrupt, undo, waitsFor = SHUTDOWN_WAIT_REASON, message = 'interrupted' }: CancellableStart<T>,
): Promise<T> {
  let signal: NodeJS.Signals | undefined;
  const unhook = context.onInterrupt((received) => {
    signal = received;
    onInterrupt?.();
  }, waitsFor);
  try {
    const starting = start(() => signal !== undefined);
    const [result] = await Promise.allSettled([starting]);
    // A signal during synchronous work is lost with the hook, unless the event loop polls once more.
    await sleep(context.clock, 0);
    await sleep(context.clock, 0);
    if (signal === undefined) return await starting;
    if (result.status === 'fulfilled') await undo?.(result.value);
    throw new InstanceError('CANCELLED', message, { exitCode: 128 + constants.signals[signal] });
  } finally {
    unhook();
  }
}
