import type { FileSystem } from '../../../common/base/system/files/file-system.ts';

/**
 * Replaces a small file by a rename, without waiting for the disk. A killed process leaves the old file or the new one.
 * Only for files that recovery can rebuild from the log. Files that must survive a power failure need writeFileAtomically.
 */
export function replaceFile(fileSystem: FileSystem, path: string, text: string): void {
  const temporary = `${path}.tmp`;
  const bytes = Buffer.from(text);
  const handle = fileSystem.open(temporary, 'write');
  try {
    handle.truncate(0);
    handle.write([bytes], 0);
  } finally {
    handle.close();
  }
  fileSystem.rename(temporary, path);
}

/**
 * Overwrites a small file in place with one write. Replacing it by rename is much slower on ext4, which then starts
 * writeback.
 */
export function overwriteFile(fileSystem: FileSystem, path: string, text: string): void {
  const bytes = Buffer.from(text);
  const handle = fileSystem.open(path, 'write');
  try {
    handle.write([bytes], 0);
    if (handle.sizeBytes() > bytes.length) handle.truncate(bytes.length);
  } finally {
    handle.close();
  }
}

/**
 * Parses a text checkpoint of Kafka (version 0, number of rows, one row per line) into rows, split at spaces. Undefined
 * when the text is invalid. A file of 0 bytes has no rows.
 */
export function parseCheckpointRows(text: string, columns: number): string[][] | undefined {
  if (text.length === 0) return [];
  // Without a line break at the end the file was cut off, maybe within a number.
  if (!text.endsWith('\n')) return undefined;
  const lines = text.slice(0, -1).split('\n');
  const [version, count, ...rest] = lines;
  if (version !== '0' || Number(count) !== rest.length) return undefined;
  const rows = rest.map((line) => line.split(' '));
  return rows.every((row) => row.length === columns) ? rows : undefined;
}
