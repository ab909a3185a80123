import { type CommandContext, SIGNAL_EXIT_CODES } from './context.ts';

/** The time that clients get to close after a signal or a user-specified timeout. */
export const CLOSE_TIMEOUT_MS = 1500;

/** Stops a tool when a signal arrives, and limits the time that its clients may still take. */
export class GracefulShutdown {
  /** The exit code to end with; undefined until a signal arrives. */
  exitCode: number | undefined;
  /** Removes the signal hook. */
  readonly release: () => void;

  /**
   * @param stop called on the signal; the tool must not start new work after it
   * @param forceClose called when the tool has not ended after {@link CLOSE_TIMEOUT_MS}; closes its clients at once
   */
  constructor(io: CommandContext, stop: () => void, forceClose: () => void) {
    this.release = io.onInterrupt((signal) => {
      this.exitCode = SIGNAL_EXIT_CODES[signal];
      io.clock.schedule(CLOSE_TIMEOUT_MS, forceClose, true);
      stop();
    });
  }
}
