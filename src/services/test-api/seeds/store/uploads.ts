/** Records files uploaded over HTTP in chunks. The seed that references an upload consumes it. */
import { messageOf } from '../../../../common/base/errors.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { nodeFileSystem as disk } from '../../../../common/base/system/files/file-system.ts';
import { SEED_COPY_PREFIX } from '../../../../common/base/system/files/safe-removal.ts';
import { formatInput } from '../../options.ts';
import type { TestCluster } from '../../test-cluster.ts';
import { MAX_RECORD_FILES_BYTES, SIZE_LIMIT_MESSAGE } from '../parse/chunks.ts';
import type { DiskFile } from '../source.ts';
import { createPrivateFile } from './copies.ts';
import { seedFilePath } from './seed-store.ts';

const EXTENSION = '.upload';
/** An upload that has not grown for this long is abandoned. */
const ABANDONED_MS = 3_600_000;

function pathOf(target: TestCluster, id: string): string {
  if (/^[\w-]{1,64}$/.test(id)) return seedFilePath(target, SEED_COPY_PREFIX + id + EXTENSION);
  throw new KafkaError(
    'INVALID_REQUEST',
    `the id of an upload has 1 to 64 letters, digits, _ and -, received ${formatInput(id)}`,
  );
}

function removeAbandoned(target: TestCluster, nowMs: number): void {
  for (const name of disk.list(seedFilePath(target, ''))) {
    const path = name.startsWith(SEED_COPY_PREFIX) && name.endsWith(EXTENSION) ? seedFilePath(target, name) : undefined;
    if (path !== undefined && nowMs - (disk.modifiedMs(path) ?? nowMs) > ABANDONED_MS) disk.remove(path);
  }
}

/** Appends to an upload, and returns its new size. Position 0 restarts it. Throws KafkaError. */
export function appendUploadChunk(
  target: TestCluster,
  id: string,
  position: string,
  bytes: Buffer,
  nowMs: number,
): number {
  const path = pathOf(target, id);
  const sizeBytes = position !== '0' && disk.exists(path) ? disk.fileSizeBytes(path) : 0;
  if (position !== String(sizeBytes))
    throw new KafkaError(
      'INVALID_REQUEST',
      `position must be ${sizeBytes}, the size of the upload, received ${formatInput(position)}`,
    );
  if (sizeBytes + bytes.length > MAX_RECORD_FILES_BYTES) {
    disk.remove(path);
    throw new KafkaError('INVALID_REQUEST', SIZE_LIMIT_MESSAGE);
  }
  try {
    if (sizeBytes === 0) {
      removeAbandoned(target, nowMs);
      createPrivateFile(path);
    }
    const file = disk.open(path, 'write');
    try {
      return sizeBytes + file.write([bytes], sizeBytes);
    } finally {
      file.close();
    }
  } catch (error) {
    disk.remove(path);
    throw new KafkaError('KAFKA_STORAGE_ERROR', `the upload cannot be stored: ${messageOf(error)}`);
  }
}

/** Runs an action with uploads, given as file name to upload id. Removes those that the action did not consume. */
export async function withUploads<T>(
  target: TestCluster,
  ids: Readonly<Record<string, string>>,
  action: (files: Record<string, DiskFile>) => Promise<T>,
): Promise<T> {
  const files = Object.entries(ids).map(([name, id]) => [name, { path: pathOf(target, id), isUpload: true }] as const);
  try {
    const [missing] = files.find(([, { path }]) => !disk.exists(path)) ?? [];
    if (missing !== undefined)
      throw new KafkaError(
        'INVALID_REQUEST',
        `there is no upload ${ids[missing]} for ${formatInput(missing)}; a seed uses it up`,
      );
    return await action(Object.fromEntries(files));
  } finally {
    for (const [, { path }] of files) disk.remove(path);
  }
}
