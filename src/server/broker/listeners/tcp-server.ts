import { createServer, Socket, type SocketConstructorOpts } from 'node:net';
import type { Duplex } from 'node:stream';
import { trackSocket } from '../../../common/base/system/files/descriptors.ts';
import { bindServer, bindUnused } from '../../../common/base/system/listen.ts';
import { isNode } from '../../../common/base/system/runtime.ts';
import { receiveBuffer } from './frame-reader.ts';

/** Receives the bytes of a stream. */
export interface ByteReader {
  /** The buffer for the next bytes, never empty. Called once before each read. */
  nextReadBuffer(): Buffer;
  /** Handles `count` new bytes at the start of the last read buffer. Must not throw. */
  onBytesRead(count: number): void;
}

/** An accepted connection: a socket, or a simulated one. */
export interface AcceptedStream extends Duplex {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
  readonly localAddress?: string | undefined;
  readonly localPort?: number | undefined;
  setNoDelay(on: boolean): unknown;
  /** Ends the stream after all written data has been sent. */
  destroySoon(): void;
  /** Reads into the reader's buffers instead of emitting 'data' events; the first bytes go to the receiveBuffer. Optional. */
  readInto?(reader: ByteReader): void;
}

export interface ListeningServer {
  readonly port: number;
  /** Accepts no more connections; existing connections stay open. */
  close(): void;
}

export interface ListenOptions {
  readonly listenerName?: string;
  readonly host: string;
  /** The port to listen on; 0 takes a free one. */
  readonly port: number;
  /** True when this broker listens on the port already, on another address. */
  readonly isPortShared?: boolean;
  readonly backlog: number;
  readonly onStream: (stream: AcceptedStream) => void;
  /** Called when the server fails after it was bound; it may still continue to work. */
  readonly onError: (error: Error) => void;
}

/** Binds a port. Rejects with Node's system errors (`EADDRINUSE`, `EACCES`, …). */
export type ListenFunction = (options: ListenOptions) => Promise<ListeningServer>;

/** The options of a socket with an existing `handle`. Node.js itself creates the sockets of its servers this way. */
interface HandleOptions extends SocketConstructorOpts {
  readonly handle: object;
  readonly pauseOnCreate: boolean;
  readonly onread: {
    readonly buffer: () => Uint8Array;
    readonly callback: (count: number) => boolean;
  };
}

function moveField(name: string, from: object, to: object): void {
  Reflect.set(to, name, Reflect.get(from, name));
  Reflect.set(from, name, null);
}

/**
 * Creates a socket for the same connection that reads into our own buffers (`onread`); Node.js offers this to clients
 * only, so this uses private fields. Without it a busy broker needs half as much memory again. Undefined when Node's
 * internals differ from those of versions 20 to 26, and under Bun and Deno.
 */
export function directSocket(socket: Socket): (AcceptedStream & Socket) | undefined {
  const handle: unknown = Reflect.get(socket, '_handle');
  if (!isNode || typeof handle !== 'object' || handle === null || !('useUserBuffer' in handle)) return undefined;
  let reader: ByteReader | undefined;
  const onread: HandleOptions['onread'] = {
    buffer: () => reader?.nextReadBuffer() ?? receiveBuffer,
    callback: (count) => {
      reader?.onBytesRead(count);
      return true;
    },
  };
  const options: HandleOptions = { handle, onread, pauseOnCreate: true };
  const direct = new Socket(options);
  // The old socket must not close the connection, nor count for the server.
  Reflect.set(socket, '_handle', null);
  moveField('server', socket, direct);
  moveField('_server', socket, direct);
  return Object.assign(direct, {
    readInto: (newReader: ByteReader) => {
      reader = newReader;
    },
  });
}

export const tcpListen: ListenFunction = (options) => listen(options, false);

/** Plain TCP that does not keep the process alive. */
export const tcpListenInBackground: ListenFunction = (options) => listen(options, true);

async function listen(options: ListenOptions, isBackground: boolean): Promise<ListeningServer> {
  const { host, port, backlog, onStream, onError } = options;
  const server = createServer({ noDelay: true, pauseOnConnect: true }, (socket) => {
    trackSocket(socket);
    const stream = directSocket(socket) ?? socket;
    if (isBackground) stream.unref();
    onStream(stream);
  });
  if (isBackground) server.unref();
  const bind = (chosen: number) => bindServer(server, { host, port: chosen, backlog });
  const bound = await (options.isPortShared ? bind(port) : bindUnused({ host, port }, bind));
  server.on('error', onError);
  return bound;
}
