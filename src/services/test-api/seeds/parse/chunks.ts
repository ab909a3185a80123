/** Reads a records file in chunks. */
import { sleep, systemClock } from '../../../../common/base/clock.ts';
import { nodeFileSystem } from '../../../../common/base/system/files/file-system.ts';

export const MAX_RECORD_FILES_BYTES = 1024 ** 3;
export const SIZE_LIMIT_MESSAGE =
  'the files of records of a seed can have at most 1 GiB together; send more with ottla produce --input json';

/** A file on the disk, or the text of one that came through a pipe or in a request. */
export type RecordsFileContent = { readonly path: string } | { readonly text: string };

/**
 * Each chunk is a new buffer. Yields to the event loop between chunks, so that an in-process broker stays responsive.
 */
export async function* chunksOf(content: RecordsFileContent, chunkBytes: number): AsyncGenerator<Buffer, void> {
  const bytes = 'text' in content ? Buffer.from(content.text) : undefined;
  const file = 'path' in content ? nodeFileSystem.open(content.path, 'read') : undefined;
  try {
    for (let position = 0; ; position += chunkBytes) {
      const buffer = bytes?.subarray(position, position + chunkBytes) ?? Buffer.allocUnsafe(chunkBytes);
      const chunk = file === undefined ? buffer : buffer.subarray(0, file.read(buffer, 0, chunkBytes, position));
      if (chunk.length > 0) yield chunk;
      if (chunk.length < chunkBytes) return;
      await sleep(systemClock, 0);
    }
  } finally {
    file?.close();
  }
}
