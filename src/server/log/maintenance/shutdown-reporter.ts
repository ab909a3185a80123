import { attempt } from '../../../common/base/errors.ts';
import {
  SHUTDOWN_PROGRESS_FILE,
  type ShutdownProgress,
} from '../../../common/base/system/processes/shutdown-progress.ts';
import type { DataDirectories } from '../directories/data-directories.ts';
import { overwriteFile } from '../directories/text-file.ts';
import type { LogEnvironment } from '../partition-log-types.ts';

/** The minimum time between two reports. A faster shutdown writes none. */
const INTERVAL_MS = 200;

/** Reports the progress of a shutdown, so that the process that waits for it does not kill this one. */
export class ShutdownReporter {
  flushedLogs = 0;
  totalLogs = 0;
  readonly #environment: LogEnvironment;
  readonly #directories: DataDirectories;
  #steps = 0;
  #reportedMs: number;

  /** @param environment has the unmonitored file system, because a failed report must not fail its directory */
  constructor(environment: LogEnvironment, directories: DataDirectories) {
    this.#environment = environment;
    this.#directories = directories;
    this.#reportedMs = environment.clock.monotonicMs();
  }

  /** Must be called when a disk operation has completed. */
  onStep(): void {
    const { clock, fileSystem } = this.#environment;
    this.#steps++;
    if (clock.monotonicMs() - this.#reportedMs < INTERVAL_MS) return;
    this.#reportedMs = clock.monotonicMs();
    const progress: ShutdownProgress = { steps: this.#steps, flushedLogs: this.flushedLogs, totalLogs: this.totalLogs };
    for (const { path, isClosed } of this.#directories.online) {
      if (!isClosed)
        attempt(() => overwriteFile(fileSystem, `${path}/${SHUTDOWN_PROGRESS_FILE}`, JSON.stringify(progress)));
    }
  }
}
