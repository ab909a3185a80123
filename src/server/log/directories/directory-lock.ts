/**
 * Locks a data directory. Nothing is opened before the lock, because recovery would truncate what a running broker
 * writes.
 */
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Logger } from '../../../common/base/logger.ts';
import { FileInUseError, type FileLock } from '../../../common/base/system/files/file-lock.ts';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';

const LOCK_FILE = '.lock';
const META_PROPERTIES_FILE = 'meta.properties';

/** Locks a data directory with the lock that Apache Kafka uses. Throws KAFKA_STORAGE_ERROR when it is in use. */
export function lockDirectory(fileSystem: FileSystem, directory: string, logger: Logger): FileLock {
  const path = `${directory}/${LOCK_FILE}`;
  const lock = acquireLock(directory, () => fileSystem.lock(path));
  if (lock.unenforcedReason !== undefined) {
    // Node appends the require stack to a module-not-found message.
    const [cause] = lock.unenforcedReason.split('\n');
    logger.warn(
      `${path} is locked against other ottla processes only, not against Apache Kafka: file locks do not work (${cause})`,
    );
  }
  try {
    const metaLock = lockMetaProperties(fileSystem, directory);
    const release = (): void => {
      metaLock?.release();
      lock.release();
    };
    return { unenforcedReason: lock.unenforcedReason, release };
  } catch (error) {
    lock.release();
    throw error;
  }
}

// Users delete `.lock` even while its broker is running, so meta.properties is locked too. If that file is read-only,
// the first lock has to suffice.
function lockMetaProperties(fileSystem: FileSystem, directory: string): FileLock | undefined {
  const path = `${directory}/${META_PROPERTIES_FILE}`;
  if (!fileSystem.exists(path)) return undefined;
  try {
    return acquireLock(
      directory,
      () => fileSystem.lockExisting(path),
      `its ${LOCK_FILE} was removed, but it still runs`,
    );
  } catch (error) {
    if (error instanceof KafkaError) throw error;
    return undefined;
  }
}

function acquireLock(directory: string, lock: () => FileLock, holder?: string): FileLock {
  try {
    return lock();
  } catch (error) {
    if (!(error instanceof FileInUseError)) throw error;
    const lockHolder = error.holder ?? holder;
    throw new KafkaError(
      'KAFKA_STORAGE_ERROR',
      `Failed to acquire lock on file ${LOCK_FILE} in ${directory}. A Kafka instance in another process or thread is using this directory${lockHolder === undefined ? '' : ` (${lockHolder})`}.`,
      { cause: error },
    );
  }
}
