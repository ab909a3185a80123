/** Goal: file locks work in a runtime that cannot load their native module. This file is the first to use them. */
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { lockFile } from '../../../src/common/base/system/files/file-lock.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';

test('under Deno the native module is not loaded, because it ends the process there', () => {
  Object.defineProperty(process.versions, 'deno', { value: '2.9.0', configurable: true });
  onTestFinished(() => void Reflect.deleteProperty(process.versions, 'deno'));
  const directory = createTempDir();
  onTestFinished(() => removeTempDir(directory));
  const path = join(directory, '.lock');
  const taken = lockFile(path);
  onTestFinished(() => taken.release());
  expect(taken.unenforcedReason).toBe('Deno cannot load the module for file locks');
  expect(() => lockFile(path)).toThrowError(`in use by process ${process.pid}`);
});
