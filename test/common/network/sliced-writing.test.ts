/** Goal: a TLS socket never gets more than a slice at once, and its bytes and errors stay the same. */
import { Writable } from 'node:stream';
import { expect, test } from 'vitest';
import { SLICE_BYTES, writeInSlices } from '../../../src/common/network/sliced-writing.ts';

/** Writes the chunks together, to a socket that fails at its write number `failingWrite`. */
async function written(chunks: readonly Buffer[], failingWrite = 0) {
  const slices: Buffer[] = [];
  const socket = new Writable({
    writev(parts, done) {
      const count = slices.push(Buffer.concat(parts.map(({ chunk }) => chunk)));
      queueMicrotask(() => done(count === failingWrite ? new Error('reset') : null));
    },
  });
  writeInSlices(socket.on('error', () => {}));
  socket.cork();
  for (const chunk of chunks) socket.write(chunk);
  const closed = new Promise((resolve) => socket.once('close', resolve));
  const error = await new Promise((resolve) => socket.end(resolve));
  await closed;
  return { slices, error };
}

test.each([
  [[5]],
  [[100, 4 * SLICE_BYTES + 5, 3]],
  [[SLICE_BYTES]],
  [[SLICE_BYTES, 1]],
  [[100, SLICE_BYTES, SLICE_BYTES, 0, 3, SLICE_BYTES - 103]],
])('chunks of %j bytes arrive in full slices', async (sizes) => {
  const chunks = sizes.map((size, i) => Buffer.alloc(size, `chunk ${i}`));
  const { slices } = await written(chunks);
  const all = Buffer.concat(chunks);
  expect(Buffer.concat(slices).equals(all)).toBe(true);
  expect(slices).toHaveLength(Math.ceil(all.length / SLICE_BYTES));
  expect(Math.max(...slices.map(({ length }) => length))).toBeLessThanOrEqual(SLICE_BYTES);
});

test('an error ends the write', async () => {
  const { slices, error } = await written([Buffer.alloc(5 * SLICE_BYTES)], 2);
  expect([slices.length, error]).toEqual([2, new Error('reset')]);
});
