/** Goal: the logs of all brokers in a process keep no more files open than the process can spare. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Descriptors } from '../../../src/common/base/system/files/descriptors.ts';
import { type FileSystem, nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { FilePool, PooledFile } from '../../../src/server/log/segments/file-pool.ts';
import { temporaryDirectory } from './harness.ts';

/** A process that may open `limit` files, of which `state.others` are taken by sockets. */
function limitedProcess(limit: number, code = 'EMFILE') {
  const directory = temporaryDirectory();
  const state = { open: 0, others: 0, peak: 0, limitReads: 0 };
  const descriptors = new Descriptors(() => {
    state.limitReads++;
    return limit;
  });
  const fileSystem: FileSystem = {
    ...nodeFileSystem,
    descriptors,
    open: (path, mode) =>
      descriptors.use(() => {
        if (state.open + state.others >= limit) throw Object.assign(new Error(code), { code });
        const handle = nodeFileSystem.open(path, mode);
        state.peak = Math.max(state.peak, ++state.open);
        const close = handle.close.bind(handle);
        handle.close = () => {
          state.open--;
          close();
        };
        return handle;
      }),
  };
  let count = 0;
  const files = (length: number, pool = new FilePool(fileSystem)): PooledFile[] =>
    Array.from({ length }, () => new PooledFile(pool, join(directory, String(count++))));
  return { state, fileSystem, directory, files };
}

test('all pools together take half of the limit, which is not looked up for a few files', () => {
  const { state, files } = limitedProcess(100);
  for (const file of files(20)) file.handle();
  expect(state.limitReads).toBe(0);
  for (const file of [...files(80), ...files(80)]) file.handle();
  expect(state).toMatchObject({ peak: 51, limitReads: 1 });
});

test.each(['EMFILE', 'ENFILE'])('after %s fewer files stay open, and later more again', (code) => {
  const { state, fileSystem, directory, files } = limitedProcess(100, code);
  const all = files(40);
  for (const [i, file] of all.entries()) file.handle().write([Buffer.of(i)], 0);
  state.others = 60;
  // A file outside the pool, such as a checkpoint, gets room too.
  fileSystem.open(join(directory, 'checkpoint'), 'write').close();
  expect(state.open).toBe(20);
  state.others = 88;
  const byte = Buffer.alloc(1);
  for (const [i, file] of all.entries()) expect([file.handle().read(byte, 0, 1, 0), byte[0]]).toEqual([1, i]);
  expect(state.open).toBeLessThanOrEqual(12);
  state.others = 0;
  for (let round = 0; round < 100; round++) for (const file of all) file.handle();
  expect(state.open).toBe(40);
});

test('the error is thrown when no file is left to close', () => {
  const { state, files } = limitedProcess(100);
  for (const file of files(10)) file.handle();
  state.others = 100;
  expect(() => files(1)[0]?.handle()).toThrowError('EMFILE');
});

test('more files can be synced at once than may be open', async () => {
  const { state, files } = limitedProcess(80);
  const errors = await Promise.all(files(90).map((file) => new Promise((done) => file.syncInBackground(done))));
  expect(errors.filter(Boolean)).toEqual([]);
  expect(state.peak).toBeLessThanOrEqual(41);
});
