/** Goal: a rename or removal outlasts a virus scanner that holds a file for a moment, but never blocks the process for long. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { BusyFileRetrier } from '../../../src/common/base/system/files/busy-file-retrier.ts';
import { nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';

function scanner() {
  const time = { nowMs: 0 };
  const files = new BusyFileRetrier(
    () => time.nowMs,
    (pauseMs) => {
      time.nowMs += pauseMs;
    },
  );
  const change = (code: string, heldMs: number): void => {
    const untilMs = time.nowMs + heldMs;
    files.retry(() => {
      if (time.nowMs < untilMs) throw Object.assign(new Error(code), { code });
    });
  };
  return { time, change };
}

test.each(['EPERM', 'EBUSY'])('%s is tried again until the file is free', (code) => {
  const { time, change } = scanner();
  change(code, 20);
  expect(time.nowMs).toBe(31);
});

test('the disk tries each kind of rename and removal again', () => {
  const directory = createTempDir();
  onTestFinished(() => {
    vi.restoreAllMocks();
    syncBuiltinESMExports();
    removeTempDir(directory);
  });
  const [from, to] = [join(directory, 'from'), join(directory, 'to')];
  const changes = [
    ['renameSync', () => nodeFileSystem.writeFileAtomically(from, 'text')],
    ['renameSync', () => nodeFileSystem.rename(from, to)],
    ['unlinkSync', () => nodeFileSystem.remove(to)],
    ['rmdirSync', () => nodeFileSystem.removeDirectory(directory)],
  ] as const;
  for (const [call, change] of changes) {
    const spy = vi.spyOn(fs, call).mockImplementationOnce(() => {
      throw Object.assign(new Error('held'), { code: 'EPERM' });
    });
    syncBuiltinESMExports();
    change();
    expect(spy).toHaveBeenCalledTimes(2);
    spy.mockRestore();
  }
  expect(fs.existsSync(directory)).toBe(false);
});

test('other errors are thrown at once', () => {
  const { time, change } = scanner();
  expect(() => change('EIO', 20)).toThrowError('EIO');
  expect(time.nowMs).toBe(0);
});

test('many held files together pause the process for a quarter of a second, and later ones get new attempts', () => {
  const { time, change } = scanner();
  for (let i = 0; i < 1000; i++) expect(() => change('EPERM', 60_000)).toThrowError('EPERM');
  expect(time.nowMs).toBe(250);
  time.nowMs = 2000;
  change('EPERM', 100);
});
