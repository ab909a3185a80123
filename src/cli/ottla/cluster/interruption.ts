import { withTimeout } from '../../../common/base/async/deadline.ts';
import type { CommandContext } from '../../framework/context.ts';

const POLL_INTERVAL_MS = 100;

export interface Interruption {
  /** Resolves at Ctrl-C. */
  readonly interrupted: Promise<undefined>;
  isInterrupted(): boolean;
  /** Waits between two polls, or until Ctrl-C. */
  sleep(): Promise<void>;
}

/**
 * Handles Ctrl-C while `action` runs. `waitReason` tells the user what the command is still waiting for after Ctrl-C.
 */
export function interruptible<T>(
  io: CommandContext,
  waitReason: string | undefined,
  action: (interruption: Interruption) => Promise<T>,
): Promise<T> {
  let isInterrupted = false;
  let release = (): void => {};
  const interrupted = new Promise<undefined>((resolve) => {
    release = io.onInterrupt(() => {
      isInterrupted = true;
      resolve(undefined);
    }, waitReason);
  });
  const sleep = (): Promise<void> => withTimeout(io.clock, POLL_INTERVAL_MS, interrupted);
  return (async () => action({ interrupted, isInterrupted: () => isInterrupted, sleep }))().finally(release);
}
