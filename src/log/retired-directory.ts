import { leftAlone, PARTITION_FILES, removeOwnFiles } from '../base/system/own-files.ts';
import { type DirectoryMark, retiredDirectoryName } from './log-files.ts';
import type { LogEnvironment } from './partition-log-types.ts';

/** Removes the directory of a deleted partition after `delayMs`. If this process ends before, the next start does it. */
export function removeLater(environment: LogEnvironment, directory: string, delayMs: number): void {
  const { clock, fileSystem, logger } = environment;
  const remove = (): void => {
    try {
      // A link may lead to a partition on another disk. Only the link is removed.
      if (fileSystem.isLink(directory)) {
        fileSystem.remove(directory);
        return;
      }
      const left = leftAlone(directory, removeOwnFiles(fileSystem, directory, PARTITION_FILES));
      if (left !== undefined) logger.warn(left);
    } catch (error) {
      logger.warn(`${directory} could not be removed: ${String(error)}`);
    }
  };
  clock.schedule(delayMs, remove, true);
}

/** A new path in a data directory for a folder that is not the current log of its partition. */
export function markedPath(
  { random }: LogEnvironment,
  dataDirectory: string,
  { topic, partition }: { readonly topic: string; readonly partition: number },
  mark: DirectoryMark,
): string {
  return `${dataDirectory}/${retiredDirectoryName(topic, partition, random.bytes(16).toString('hex'), mark)}`;
}
