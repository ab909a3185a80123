/** Goal: zstd data has the same meaning on every version of Node, although the decoders of some versions are faulty. */
import { expect, test, vi } from 'vitest';

/** A frame with one raw block of one byte. */
const frameOf = (letter: string): Buffer =>
  Buffer.concat([Buffer.from('28b52ffd2001090000', 'hex'), Buffer.from(letter)]);
const FRAME_BYTES = frameOf('a').length;

/** Imitates Node's decoder for such frames. */
function decoder({ readsAllFrames = true, rejectsCutFrames = true }) {
  return vi.fn((data: Buffer) => {
    if (rejectsCutFrames && data.length % FRAME_BYTES !== 0) throw new Error('unexpected end of file');
    const letters = Buffer.from(data.filter((_, i) => (i + 1) % FRAME_BYTES === 0));
    return readsAllFrames ? letters : letters.subarray(0, 1);
  });
}

test.each([{}, { readsAllFrames: false }, { rejectsCutFrames: false }])(
  'all frames are read and a cut one is rejected, with a decoder in Node that has the faults %j',
  async (faults) => {
    const zstdDecompressSync = decoder(faults);
    vi.resetModules();
    vi.doMock('node:zlib', () => ({ default: { zstdDecompressSync, zstdCompressSync: vi.fn(), constants: {} } }));
    const { decompressZstd } = await import('../../../src/common/records/zstd.ts');
    const frames = Buffer.concat([...'xyz'].map(frameOf));
    expect(decompressZstd(frames, 100).toString()).toBe('xyz');
    expect(() => decompressZstd(frames.subarray(0, -1), 100)).toThrow(/unexpected end|Failed to decompress/);
    expect(zstdDecompressSync.mock.calls.some(([data]) => data === frames)).toBe(Object.keys(faults).length === 0);
  },
);
