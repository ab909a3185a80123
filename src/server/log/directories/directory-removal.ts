import {
  PARTITION_FILES,
  remainingFilesMessage,
  removeOwnFiles,
} from '../../../common/base/system/files/safe-removal.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import type { LogEnvironment } from '../partition-log-types.ts';
import { LOG_SUFFIX, type LogDirSuffix, logDirNameWithSuffix } from '../segments/log-files.ts';
import { PartitionMetadataFile } from './partition-metadata.ts';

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
      const warning = remainingFilesMessage(directory, removeOwnFiles(fileSystem, directory, PARTITION_FILES));
      if (warning !== undefined) logger.warn(warning);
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
export function removeStaleDirectory(
  environment: LogEnvironment,
  dataDirectory: string,
  log: { readonly topic: string; readonly partition: number; readonly topicId: Uuid },
  isInUse: (topicId: Uuid) => boolean,
): void {
  const { fileSystem, filePool } = environment;
  const directory = `${dataDirectory}/${log.topic}-${log.partition}`;
  const { topicId } = PartitionMetadataFile.read(fileSystem, directory, true);
  if (topicId === undefined || topicId === log.topicId || isInUse(topicId)) return;
  const hasRecords = (name: string): boolean =>
    name.includes(LOG_SUFFIX) && fileSystem.fileSizeBytes(`${directory}/${name}`) > 0;
  if (fileSystem.list(directory).some(hasRecords)) return;
  const deletePath = suffixedLogDirPath(environment, dataDirectory, log, 'delete');
  filePool.closeAllUnder(directory);
  fileSystem.rename(directory, deletePath);
  removeLater(environment, deletePath, 0);
}

/** A unique path of the form `<topic>-<partition>.<id>-<suffix>` in a data directory. */
export function suffixedLogDirPath(
  { random }: LogEnvironment,
  dataDirectory: string,
  { topic, partition }: { readonly topic: string; readonly partition: number },
  suffix: LogDirSuffix,
): string {
  return `${dataDirectory}/${logDirNameWithSuffix(topic, partition, random.bytes(16).toString('hex'), suffix)}`;
}
