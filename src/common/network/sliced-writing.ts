import type { Writable } from 'node:stream';

/** Smaller slices cost more CPU time (measured), because each takes an event loop iteration. */
export const SLICE_BYTES = 256 * 1024;

interface Chunk {
  readonly chunk: Buffer;
  readonly encoding: BufferEncoding;
}

/**
 * Makes a TLS socket encrypt large writes in slices. Node.js joins the chunks of a write, encrypts all at once, and keeps that
 * memory until the connection closes. No limit would count it, and a fetch can have 50 MB. Only buffers may be written.
 */
export function writeInSlices(socket: Writable): void {
  const writeAll = socket._writev?.bind(socket);
  if (writeAll === undefined) return;
  const write = (chunks: Chunk[], done: (error?: Error | null) => void): void => {
    const slice: Chunk[] = [];
    let remainingBytes = SLICE_BYTES;
    for (const { chunk, encoding } of chunks) {
      if (chunk.length > remainingBytes) {
        const rest = [{ chunk: chunk.subarray(remainingBytes), encoding }, ...chunks.slice(slice.length + 1)];
        if (remainingBytes > 0) slice.push({ chunk: chunk.subarray(0, remainingBytes), encoding });
        writeAll(slice, (error) => (error ? done(error) : write(rest, done)));
        return;
      }
      slice.push({ chunk, encoding });
      remainingBytes -= chunk.length;
    }
    writeAll(slice, done);
  };
  socket._writev = write;
  socket._write = (chunk: Buffer, encoding, done) => write([{ chunk, encoding }], done);
}
