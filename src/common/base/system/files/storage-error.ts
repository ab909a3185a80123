import { messageOf } from '../../errors.ts';
import { KafkaError } from '../../kafka-error.ts';
import { systemErrorOf } from './disk-error.ts';

/** Converts an error of a data directory to a KafkaError with a clear message. */
export function storageError(directory: string, error: unknown): KafkaError {
  if (error instanceof KafkaError) return error;
  const code = systemErrorOf(error)?.code ?? '';
  const reason =
    code === 'EACCES' || code === 'EPERM' || code === 'EROFS'
      ? 'is not writable'
      : code === 'ENOSPC' || code === 'EDQUOT'
        ? 'is on a disk that is full'
        : code === 'ENOTDIR' || code === 'EEXIST'
          ? 'is not a directory'
          : `cannot be used: ${messageOf(error)}`;
  return new KafkaError('KAFKA_STORAGE_ERROR', `the data directory ${directory} ${reason}`, { cause: error });
}

/** Ends a sentence about data directories with another cluster id. */
export function deleteDataAdvice(directories: readonly string[]): string {
  return `delete ${directories.join(' and ')}, which deletes all data there, and any other files`;
}
