import { describe, expect, test } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { FrameSplitter } from '../../../src/common/network/frame-splitter.ts';
import { seedOf } from '../../support/seeds.ts';

function framed(...bodies: Buffer[]): Buffer {
  return Buffer.concat(
    bodies.flatMap((body) => {
      const size = Buffer.alloc(4);
      size.writeInt32BE(body.length);
      return [size, body];
    }),
  );
}

// Goal: the frames are the same, however the network cuts the stream into chunks.
describe('frames from a byte stream', () => {
  test('chunks of any size give the same frames', () => {
    const random = seededRandom(seedOf(7));
    const bodies = Array.from({ length: 40 }, () => random.bytes(random.int(3) === 0 ? 0 : random.int(3000)));
    const stream = framed(...bodies);
    for (let round = 0; round < 50; round++) {
      const frames: Buffer[] = [];
      const splitter = new FrameSplitter(4000, (frame) => frames.push(frame));
      for (let at = 0; at < stream.length;) {
        const length = 1 + random.int(round < 10 ? 6 : 5000);
        splitter.push(stream.subarray(at, at + length));
        at += length;
      }
      expect(frames.length).toBe(bodies.length);
      expect(frames.every((frame, i) => frame.equals(bodies[i] ?? Buffer.alloc(0)))).toBe(true);
    }
  });

  test('a frame within one chunk is not copied', () => {
    const chunk = framed(Buffer.from('abc'), Buffer.from('defg'));
    const frames: Buffer[] = [];
    new FrameSplitter(100, (frame) => frames.push(frame)).push(chunk);
    expect(frames.map(String)).toEqual(['abc', 'defg']);
    expect(frames[1]?.buffer).toBe(chunk.buffer);
  });

  test('memory for a large frame grows with the received bytes, not with the announced size', () => {
    const body = seededRandom(3).bytes(70_000_000);
    const allocated: number[] = [];
    const frames: Buffer[] = [];
    const allocate = (sizeBytes: number): Buffer => {
      allocated.push(sizeBytes);
      return Buffer.allocUnsafeSlow(sizeBytes);
    };
    const splitter = new FrameSplitter(body.length, (frame) => frames.push(frame), allocate);
    const stream = framed(body);
    splitter.push(stream.subarray(0, 100));
    expect(allocated).toEqual([16_777_216]);
    for (let at = 100; at < stream.length; at += 9_999_999) splitter.push(stream.subarray(at, at + 9_999_999));
    expect(allocated).toEqual([16_777_216, 67_108_864, 70_000_000]);
    expect(frames.map((frame) => frame.equals(body))).toEqual([true]);
  });

  test.each([
    ['above the limit', '00000065'],
    ['below zero', 'ffffffff'],
    ['that is the start of a TLS record', '16030100'],
  ])('a size %s is rejected before the frame arrives', (_name, hex) => {
    const rejected = expect.objectContaining({ errorName: 'INVALID_REQUEST' });
    expect(() => new FrameSplitter(100, () => {}).push(Buffer.from(hex, 'hex'))).toThrow(rejected);
    const bytewise = new FrameSplitter(100, () => {});
    expect(() => {
      for (const byte of Buffer.from(hex, 'hex')) bytewise.push(Buffer.from([byte]));
    }).toThrow(rejected);
  });
});
