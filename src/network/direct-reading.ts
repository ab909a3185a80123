import type { Socket } from 'node:net';

/** Receives the bytes of a stream. */
export interface ByteReader {
  /** The buffer for the next bytes, never empty. Called once before each read. */
  target(): Buffer;
  /** Handles `count` new bytes at the start of the last target. Must not throw. */
  received(count: number): void;
}

/** The private fields in which a socket keeps its option `onread`. */
const ONREAD_FIELDS = ['kBuffer', 'kBufferGen', 'kBufferCb'];

/**
 * Makes a TLS socket decrypt into the reader's buffers, instead of allocating a buffer for each record of 16 KB. Node.js
 * has `onread` for this, but ignores the option when TLS is put on an existing socket. Returns false and changes nothing when
 * Node's internals differ from those of versions 20 to 24; the bytes then arrive as 'data' events.
 */
export function readDirectly(socket: Socket, reader: ByteReader): boolean {
  const symbols = Object.getOwnPropertySymbols(socket);
  const [buffer, nextBuffer, callback] = ONREAD_FIELDS.map((name) => symbols.find((s) => s.description === name));
  const handle: unknown = Reflect.get(socket, '_handle');
  if (buffer === undefined || nextBuffer === undefined || callback === undefined) return false;
  if (typeof handle !== 'object' || handle === null || !('useUserBuffer' in handle)) return false;
  if (typeof handle.useUserBuffer !== 'function') return false;
  const first = reader.target();
  Reflect.set(socket, buffer, first);
  Reflect.set(socket, nextBuffer, () => reader.target());
  Reflect.set(socket, callback, (count: number) => {
    reader.received(count);
    return true;
  });
  handle.useUserBuffer(first);
  return true;
}
