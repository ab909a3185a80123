import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, expect, test } from 'vitest';
import { BufferPool } from '../../../../src/common/base/buffer-pool.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { FrameReader, isBorrowed, receiveBuffer } from '../../../../src/server/broker/listeners/frame-reader.ts';
import { type AcceptedStream, type ByteReader, tcpListen } from '../../../../src/server/broker/listeners/tcp-server.ts';
import { seedOf } from '../../../support/seeds.ts';

function framed(bodies: readonly Buffer[]): Buffer {
  return Buffer.concat(
    bodies.flatMap((body) => {
      const size = Buffer.alloc(4);
      size.writeInt32BE(body.length);
      return [size, body];
    }),
  );
}

function receive(reader: ByteReader, stream: Buffer, nextLength: () => number): void {
  for (let at = 0; at < stream.length;) {
    const target = reader.nextReadBuffer();
    const count = stream.copy(target, 0, at, Math.min(stream.length, at + Math.min(target.length, nextLength())));
    reader.onBytesRead(count);
    at += count;
  }
}

test.each([
  ['a four-letter command', Buffer.from('ruok')],
  [
    'a ConnectRequest',
    framed([Buffer.from(`${'00'.repeat(12)}00007530${'00'.repeat(8)}00000010${'00'.repeat(17)}`, 'hex')]),
  ],
])("%s is recognized as ZooKeeper's protocol", (_, bytes) => {
  const reader = new FrameReader(1000, new BufferPool(), () => {});
  expect(() => receive(reader, bytes, () => bytes.length)).toThrow('uses the ZooKeeper protocol');
});

// Goal: the frames are the same however the stream is split, and reused memory never changes a frame that is in use.
describe('frames that are received into shared memory', () => {
  test('any split of the stream gives the same frames', () => {
    const random = seededRandom(seedOf(11));
    const bodies = Array.from({ length: 40 }, () => random.bytes(random.int(3) === 0 ? 0 : random.int(150_000)));
    const stream = framed(bodies);
    const pool = new BufferPool();
    for (const longest of [7000, 100_000, 1_000_000]) {
      const frames: Buffer[] = [];
      const reader = new FrameReader(200_000, pool, (frame) => {
        frames.push(Buffer.from(frame));
        if (!isBorrowed(frame)) pool.release(frame);
      });
      receive(reader, stream, () => 1 + random.int(longest));
      expect(frames.length).toBe(bodies.length);
      expect(frames.every((frame, i) => frame.equals(bodies[i] ?? Buffer.alloc(0)))).toBe(true);
    }
  });

  test('a small frame is borrowed memory, a frame from several reads is not', () => {
    const borrowed: boolean[] = [];
    const reader = new FrameReader(1000, new BufferPool(), (frame) => borrowed.push(isBorrowed(frame)));
    const stream = framed([Buffer.alloc(10), Buffer.alloc(20)]);
    receive(reader, stream, () => 20);
    expect(borrowed).toEqual([true, false]);
  });

  test('most of a large frame is read directly into its own buffer', () => {
    let frame: Buffer | undefined;
    const reader = new FrameReader(1_000_000, new BufferPool(), (whole) => {
      frame = whole;
    });
    const body = seededRandom(3).bytes(500_000);
    const first = framed([body]).copy(reader.nextReadBuffer());
    reader.onBytesRead(first);
    const { buffer } = reader.nextReadBuffer();
    expect(buffer).not.toBe(receiveBuffer.buffer);
    receive(reader, body.subarray(first - 4), () => Number.POSITIVE_INFINITY);
    expect(frame?.equals(body)).toBe(true);
    expect(frame?.buffer).toBe(buffer);
  });

  test('the buffer of a large frame grows with the received bytes, and is released when the rest never arrives', () => {
    const pool = new BufferPool(Number.POSITIVE_INFINITY);
    const reader = new FrameReader(100_000_000, pool, () => {});
    const body = Buffer.alloc(99_000_000);
    const stream = framed([body]);
    receive(reader, stream.subarray(0, 1000), () => 1000);
    expect(reader.nextReadBuffer().buffer.byteLength).toBeLessThan(100_000);
    receive(reader, stream.subarray(1000, 1_000_000), () => 60_000);
    expect(reader.partialBytes).toBe(1_000_000 - 4);
    expect(reader.nextReadBuffer().buffer.byteLength).toBeLessThan(65_000_000);
    reader.close();
    expect(reader.partialBytes).toBe(0);
    expect(reader.nextReadBuffer()).toBe(receiveBuffer);
  });

  test.each([
    ['above the limit', '00000065'],
    ['negative', 'ffffffff'],
  ])('a size %s is rejected before the frame arrives, also when the size arrives byte by byte', (_name, hex) => {
    for (const length of [4, 1]) {
      const reader = new FrameReader(100, new BufferPool(), () => {});
      expect(() => receive(reader, Buffer.from(hex, 'hex'), () => length)).toThrow(
        expect.objectContaining({ errorName: 'INVALID_REQUEST' }),
      );
    }
  });
});

// Goal: this version of Node still has the internals that sockets with shared buffers need. Without them ottla is slower.
test('a TCP connection reads into the given buffer, can be paused, and reports its end', async () => {
  let accepted: AcceptedStream | undefined;
  const server = await tcpListen({
    host: '127.0.0.1',
    port: 0,
    backlog: 5,
    onStream: (stream) => {
      accepted = stream;
    },
    onError: () => {},
  });
  const client = connect(server.port, '127.0.0.1');
  client.write('before anybody reads');
  await expect.poll(() => accepted).toBeDefined();
  const stream = accepted;
  if (stream?.readInto === undefined) throw new Error('the sockets of this version of Node are not direct');
  const received: string[] = [];
  stream.readInto({
    nextReadBuffer: () => receiveBuffer,
    onBytesRead: (count) => received.push(receiveBuffer.toString('latin1', 0, count)),
  });
  stream.resume();
  await expect.poll(() => received.join('')).toBe('before anybody reads');
  stream.pause();
  client.write('while paused');
  const [echo] = await Promise.all([once(client, 'data'), stream.write('an answer')]);
  expect(String(echo[0])).toBe('an answer');
  expect(received.join('')).toBe('before anybody reads');
  stream.resume();
  await expect.poll(() => received.join('')).toBe('before anybody readswhile paused');
  client.end();
  await once(stream, 'close');
  server.close();
});
