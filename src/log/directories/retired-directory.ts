import { leftAlone, PARTITION_FILES, removeOwnFiles } from '../../base/system/files/safe-removal.ts';
import type { Uuid } from '../../base/uuid.ts';
import type { LogEnvironment } from '../partition-log-types.ts';
import { type DirectoryMark, LOG_SUFFIX, retiredDirectoryName } from '../segments/log-files.ts';
import { PartitionMetadata } from './partition-metadata.ts';

/** Removes the directory of a deleted partition after `delayMs`. If this process ends before, the next start does it. */
export function removeLater(environment: LogEnvironment, directory: string, delayMs: number): void {
  const { fileSystem, logger } = environment;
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
  scheduleRemoval(environment, delayMs, remove);
}

export function scheduleRemoval(environment: LogEnvironment, delayMs: number, remove: () => void): void {
  if (environment.scheduleRemoval === undefined) environment.clock.schedule(delayMs, remove, true);
  else environment.scheduleRemoval(delayMs, remove);
}

/**
 * Removes a directory left behind by the failed creation of an earlier topic with the same name. Such a directory has
 * no records, and `isInUse` is false for its topic id.
 */
export function removeLeftover(
  environment: LogEnvironment,
  dataDirectory: string,
  log: { readonly topic: string; readonly partition: number; readonly topicId: Uuid },
  isInUse: (topicId: Uuid) => boolean,
): void {
  const { fileSystem, filePool } = environment;
  const directory = `${dataDirectory}/${log.topic}-${log.partition}`;
  const { topicId } = PartitionMetadata.read(fileSystem, directory, true);
  if (topicId === undefined || topicId === log.topicId || isInUse(topicId)) return;
  const hasRecords = (name: string): boolean =>
    name.includes(LOG_SUFFIX) && fileSystem.fileSizeBytes(`${directory}/${name}`) > 0;
  if (fileSystem.list(directory).some(hasRecords)) return;
  const retired = markedPath(environment, dataDirectory, log, 'delete');
  filePool.closeBelow(directory);
  fileSystem.rename(directory, retired);
  removeLater(environment, retired, 0);
}

/** A unique path of the form `<topic>-<partition>.<id>-<suffix>` in a data directory. */
export function markedPath(
  { random }: LogEnvironment,
  dataDirectory: string,
  { topic, partition }: { readonly topic: string; readonly partition: number },
  mark: DirectoryMark,
): string {
  return `${dataDirectory}/${retiredDirectoryName(topic, partition, random.bytes(16).toString('hex'), mark)}`;
}
