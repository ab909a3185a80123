import { asError } from '../../../common/base/errors.ts';

export type SyncCallback = (error: Error | undefined) => void;

/** Work that waits for the disk without blocking the event loop. It calls `done` at once or later, and does not throw. */
export type SyncStep = (done: SyncCallback) => void;

/** Runs the steps in their order, until one fails or `isCancelled` is true. */
export function runSyncSteps(steps: SyncStep[], isCancelled: () => boolean, done: SyncCallback): void {
  const next: SyncCallback = (error) => {
    const step = steps.shift();
    if (error !== undefined || step === undefined || isCancelled()) done(error);
    else step(next);
  };
  next(undefined);
}

/** Turns a function that may throw into a step. */
export function immediateStep(run: () => void): SyncStep {
  return (done) => {
    try {
      run();
    } catch (error) {
      return done(asError(error));
    }
    done(undefined);
  };
}
