import { connect, type OnReadOpts } from 'node:net';
import type { Duplex } from 'node:stream';
import { TRY_ALL_ADDRESSES } from './addresses.ts';

/**
 * Opens a stream to a node. Writing is allowed at once, also before the connection is established. Errors are events of
 * the stream. The bytes may go to `receive` instead of `data` events; their memory is reused when `receive` returns.
 */
export type Connector = (host: string, port: number, receive?: (chunk: Buffer) => void) => Duplex;

/**
 * Load balancers drop a connection after a few idle minutes, and the OS sends its first keepalive probe only after two
 * hours.
 */
export const KEEP_ALIVE = { keepAlive: true, keepAliveInitialDelay: 30_000 } as const;

const RECEIVE_BYTES = 256 * 1024;

/** The socket option with which all reads use the same buffer. */
export function sharedReadBuffer(receive: (chunk: Buffer) => void): { onread: OnReadOpts } {
  const buffer = Buffer.allocUnsafeSlow(RECEIVE_BYTES);
  const callback = (sizeBytes: number): boolean => {
    receive(buffer.subarray(0, sizeBytes));
    return true;
  };
  return { onread: { buffer, callback } };
}

/** Plain TCP. */
export const tcpConnector: Connector = (host, port, receive) =>
  connect({
    host,
    port,
    ...TRY_ALL_ADDRESSES,
    noDelay: true,
    ...KEEP_ALIVE,
    ...(receive && sharedReadBuffer(receive)),
  });
