import { withTimeout } from '../../../common/base/async/deadline.ts';
import type { CommandContext } from '../../framework/context.ts';

const POLL_MS = 100;

interface Interruption {
  /** Resolves at Ctrl-C. */
  readonly requested: Promise<undefined>;
  isRequested(): boolean;
  /** Waits between two polls, or until Ctrl-C. */
  pause(): Promise<void>;
}

/**
 * Handles Ctrl-C while `action` runs. `waitReason` tells the user what the command is still waiting for after Ctrl-C.
 */
export function interruptible<T>(
  io: CommandContext,
  waitsFor: string | undefined,
  work: (interruption: Interruption) => Promise<T>,
): Promise<T> {
  let isRequested = false;
  let release = (): void => {};
  const requested = new Promise<undefined>((resolve) => {
    release = io.onInterrupt(() => {
      isRequested = true;
      resolve(undefined);
    }, waitsFor);
  });
  const pause = (): Promise<void> => withTimeout(io.clock, POLL_MS, requested);
  return (async () => work({ requested, isRequested: () => isRequested, pause }))().finally(release);
}
