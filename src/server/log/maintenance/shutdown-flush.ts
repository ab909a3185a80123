import type { Logger } from '../../../common/base/logger.ts';
import type { DataDirectory } from '../directories/data-directory.ts';
import type { PartitionLog } from '../partition-log.ts';

/** Far more than libuv has threads, so that no thread waits for the event loop. */
const MAX_CONCURRENT_SYNCS = 64;

/**
 * The slow part of a clean shutdown: writes the indexes of all logs, then flushes many logs concurrently, so that the
 * file system needs few journal commits.
 */
export async function flushForShutdown(directory: DataDirectory, logger: Logger): Promise<void> {
  // A second sync would succeed, although the first one has lost data. So the directory must not be closed cleanly.
  const fail = (error: unknown): void => {
    if (!directory.hasFailed) logger.error(`Error while closing ${directory.path}; it will be recovered`, error);
    directory.hasFailed = true;
  };
  let waiting: PartitionLog[] = [];
  try {
    if (!directory.hasFailed) waiting = [...directory.logs.values()].filter((log) => log.sealForShutdown());
  } catch (error) {
    fail(error);
  }
  const worker = async (): Promise<void> => {
    while (waiting.length > 0 && !directory.hasFailed) {
      const error = await new Promise<Error | undefined>((done) => waiting.pop()?.flushForShutdown(done));
      if (error !== undefined) fail(error);
    }
  };
  await Promise.all(Array.from({ length: Math.min(MAX_CONCURRENT_SYNCS, waiting.length) }, worker));
}
