import type { Logger } from '../../../common/base/logger.ts';
import type { DataDirectories } from '../directories/data-directories.ts';
import type { CleanShutdown, DataDirectory } from '../directories/data-directory.ts';
import type { PartitionLog } from '../partition-log.ts';
import type { ShutdownReporter } from './shutdown-reporter.ts';

/** More than libuv has threads, so that none waits for the event loop. With many more, progress would come in bursts. */
const MAX_CONCURRENT_SYNCS = 16;

/**
 * The slow part of a clean shutdown: writes the indexes of all logs, then flushes many logs concurrently, so that the
 * file system needs few journal commits.
 */
export async function flushForShutdown(
  directory: DataDirectory,
  logger: Logger,
  reporter: ShutdownReporter,
): Promise<void> {
  // A second sync would succeed, although the first one has lost data. So the directory must not be closed cleanly.
  const fail = (error: unknown): void => {
    if (!directory.hasFailed) logger.error(`Error while closing ${directory.path}; it will be recovered`, error);
    directory.hasFailed = true;
  };
  const waiting: PartitionLog[] = [];
  try {
    for (const log of directory.hasFailed ? [] : directory.logs.values()) {
      if (log.sealForShutdown()) waiting.push(log);
      reporter.onStep();
    }
  } catch (error) {
    fail(error);
  }
  reporter.totalLogs += waiting.length;
  const worker = async (): Promise<void> => {
    while (waiting.length > 0 && !directory.hasFailed) {
      const error = await new Promise<Error | undefined>((done) => waiting.pop()?.flushForShutdown(done));
      if (error !== undefined) fail(error);
      else reporter.flushedLogs++;
      reporter.onStep();
    }
  };
  await Promise.all(Array.from({ length: Math.min(MAX_CONCURRENT_SYNCS, waiting.length) }, worker));
}

/** Closes all logs, and then their directories, which can hold no more reports after that. */
export function closeDirectories(
  directories: DataDirectories,
  shutdown: CleanShutdown,
  reporter: ShutdownReporter | undefined,
): void {
  const forEachOpen = (close: (directory: DataDirectory) => void): void => {
    for (const directory of directories.online) {
      try {
        if (!directory.isClosed) close(directory);
      } catch (error) {
        directories.environment.logger.error(`Error while closing ${directory.path}; it will be recovered`, error);
        directory.closeUncleanly();
      }
    }
  };
  forEachOpen((directory) => {
    for (const log of directory.logs.values()) {
      log.close(!directory.hasFailed);
      reporter?.onStep();
    }
  });
  forEachOpen((directory) => {
    // A directory that waits for its rename holds a log that was not closed cleanly.
    if (directory.hasFailed || directories.renames.hasPendingIn(directory.path)) directory.closeUncleanly();
    else directory.closeCleanly(shutdown);
  });
}
