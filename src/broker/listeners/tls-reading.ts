/** Reads a TLS connection with few system calls, and without a buffer for each record. */
import { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { type ByteReader, readDirectly } from '../../network/direct-reading.ts';
import { MAX_READ_BYTES, receiveBuffer } from './frame-reader.ts';
import type { AcceptedStream } from './tcp-server.ts';

/** The size of a read between large requests. All requests of one read are kept, even when the connection pauses. */
const SMALL_READ_BYTES = 17 * 1024;
/**
 * The bytes of a read that may give no data: the ends of records, and one incomplete record. A peer with more sends tiny or empty
 * records, which take long. It gets only small reads from then on.
 */
const MAX_OVERHEAD_BYTES = 28 * 1024;

/** All connections share this buffer: Node.js has copied its bytes before the next read. */
let encrypted: Buffer | undefined;

/** Gives `secure` the method `readInto`, if the runtime allows it. `socket` is the connection below it. */
export function withDirectReading(secure: TLSSocket & AcceptedStream, socket: AcceptedStream): AcceptedStream {
  let reader: ByteReader | undefined;
  let target = receiveBuffer;
  let decryptedBytes = 0;
  let hasTinyRecords = false;
  const isDirect = readDirectly(secure, {
    target: () => {
      target = reader?.target() ?? receiveBuffer;
      return target;
    },
    received: (count) => {
      decryptedBytes += count;
      reader?.received(count);
    },
  });
  if (!isDirect) return secure;
  secure.readInto = (newReader) => {
    reader = newReader;
  };
  feedFromSocket(secure, socket, (readBytes) => {
    hasTinyRecords ||= readBytes - decryptedBytes > MAX_OVERHEAD_BYTES;
    decryptedBytes = 0;
    return target === receiveBuffer || hasTinyRecords ? SMALL_READ_BYTES : target.length;
  });
  return secure;
}

/**
 * Reads the encrypted bytes, and hands them to Node.js in the way in which it got the first ones. Node.js sizes its own buffers by
 * those first bytes, and would read 1 KB and 16 KB in turn.
 */
function feedFromSocket(secure: TLSSocket, socket: AcceptedStream, nextReadBytes: (readBytes: number) => number): void {
  const handle: { receive?: (bytes: Buffer) => void } = Reflect.get(secure, '_handle');
  if (socket.readInto === undefined || !(socket instanceof Socket) || handle.receive === undefined) return;
  encrypted ??= Buffer.allocUnsafeSlow(MAX_READ_BYTES);
  const buffer = encrypted;
  let readBytes = 0;
  const isFed = readDirectly(socket, {
    target: () => buffer.subarray(0, nextReadBytes(readBytes)),
    received: (count) => {
      readBytes = count;
      if (!secure.destroyed) handle.receive?.(buffer.subarray(0, count));
    },
  });
  if (!isFed) return;
  // The end of the connection now arrives below, too. The TLS socket closes both when it has written everything.
  socket.allowHalfOpen = true;
  socket.once('end', () => {
    secure.push(null);
    secure.read(0);
  });
}
