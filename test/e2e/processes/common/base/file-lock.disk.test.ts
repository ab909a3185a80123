/**
 * Goal: a file has one holder at a time, in this process or another, under any path. The lock of a dead process is free.
 * Where the system has no file locks, the text in the file decides, and in doubt the lock is rejected.
 */
import { execFileSync, spawn } from 'node:child_process';
import { existsSync, readFileSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import {
  FileInUseError,
  type FileLock,
  lockExistingFile,
  lockFile,
  lockHolder,
} from '../../../../../src/common/base/system/files/file-lock.ts';
import { identifyProcess, identifySelf } from '../../../../../src/common/base/system/processes/process-identity.ts';
import { createTempDir, removeTempDir } from '../../../../support/processes.ts';

const directories: string[] = [];
const locks: FileLock[] = [];
afterEach(() => {
  for (const lock of locks.splice(0)) lock.release();
  for (const directory of directories.splice(0)) removeTempDir(directory);
});

function newPath(): string {
  const directory = createTempDir();
  directories.push(directory);
  return join(directory, '.lock');
}

function lock(path: string, tryLock?: () => boolean): FileLock {
  const taken = lockFile(path, tryLock);
  locks.push(taken);
  return taken;
}

/** Fails as on a platform that the native module was not built for. */
const noLocks = (): boolean => {
  throw new Error('there are none');
};

describe('with file locks of the system', () => {
  test('a second lock in the same process is rejected until the first one is released', () => {
    const path = newPath();
    const first = lock(path);
    expect(first.unenforcedReason).toBeUndefined();
    expect(lockHolder(readFileSync(path, 'utf8'))).toMatchObject(identifySelf());
    expect(() => lock(path)).toThrowError(`in use by process ${process.pid}`);
    first.release();
    expect(existsSync(path)).toBe(false);
    lock(path);
  });

  test.each(['EAGAIN', 'EBUSY'])('a lock that the system rejects with %s is in use', (code) => {
    const path = newPath();
    const reject = (): boolean => {
      throw Object.assign(new Error(code), { code });
    };
    expect(() => lock(path, reject)).toThrowError(FileInUseError);
    expect(() => lockExistingFile(path, reject)).toThrowError(FileInUseError);
  });

  test('a symbolic link leads to the same lock', () => {
    const path = newPath();
    const link = newPath();
    symlinkSync(path, link);
    lock(path);
    expect(() => lock(link)).toThrowError(FileInUseError);
  });

  test('a copy of a lock file is free, although it names a live process', () => {
    const path = newPath();
    lock(path);
    const text = readFileSync(path);
    const copy = newPath();
    writeFileSync(copy, text);
    lock(copy);
  });

  test('a lock on a file that was removed meanwhile does not count, and the new file is locked', () => {
    const path = newPath();
    let isFirst = true;
    const removing = (): boolean => {
      if (isFirst) unlinkSync(path);
      isFirst = false;
      return true;
    };
    lock(path, removing);
    expect(lockHolder(readFileSync(path, 'utf8'))?.pid).toBe(process.pid);
  });
});

describe('without file locks of the system', () => {
  test('a file is in use while the process that it names is alive', async () => {
    const path = newPath();
    expect(lock(path, noLocks).unenforcedReason).toBe('there are none');
    expect(() => lock(path, noLocks)).toThrowError(`in use by process ${process.pid}`);
    // A process with working file locks must respect this file too.
    expect(() => lock(path)).toThrowError(`in use by process ${process.pid}`);

    const ended = spawn(process.execPath, ['--version']);
    await new Promise((resolve) => ended.once('close', resolve));
    const text = JSON.parse(readFileSync(path, 'utf8')) as object;
    const left = newPath();
    writeFileSync(left, JSON.stringify({ ...text, pid: ended.pid }));
    lock(left, noLocks);
  });

  test.runIf(process.platform === 'linux')('a zombie process holds no lock', async () => {
    // The shell becomes `sleep 60`, which never waits for the child process, so the child stays a zombie.
    const parent = spawn('sh', ['-c', 'sleep 0.3 & echo $!; exec sleep 60'], { stdio: ['ignore', 'pipe', 'ignore'] });
    try {
      const pid = Number(await new Promise((resolve) => parent.stdout.once('data', resolve)));
      const identity = identifyProcess(pid);
      const isZombie = () => execFileSync('ps', ['-o', 'stat=', '-p', String(pid)], { encoding: 'utf8' }).includes('Z');
      await expect.poll(isZombie).toBe(true);
      const path = newPath();
      lock(path, noLocks);
      const text = JSON.parse(readFileSync(path, 'utf8')) as object;
      const left = newPath();
      writeFileSync(left, JSON.stringify({ ...text, ...identity }));
      lock(left, noLocks);
    } finally {
      parent.kill('SIGKILL');
    }
  });

  test('a holder in another container or machine counts as alive, and the error says what to do', () => {
    const path = newPath();
    lock(path, noLocks);
    const text = JSON.parse(readFileSync(path, 'utf8')) as object;
    const other = newPath();
    writeFileSync(other, JSON.stringify({ ...text, pid: 1, host: 'box', boot: 'other', pidNamespace: 'pid:[1]' }));
    expect(() => lock(other, noLocks)).toThrowError(
      `in use by process 1 of another container or machine, box; if it has ended, remove ${other}`,
    );
    unlinkSync(other);
    lock(other, noLocks);
  });

  test('a lock from before a restart of the machine is free', () => {
    const path = newPath();
    lock(path, noLocks);
    const text = JSON.parse(readFileSync(path, 'utf8')) as object;
    const old = newPath();
    writeFileSync(old, JSON.stringify({ ...text, boot: 'an earlier one' }));
    lock(old, noLocks);
  });

  test('an empty or incomplete lock file is free', () => {
    for (const text of ['', '{"pid":', '4242 17\n']) {
      const path = newPath();
      writeFileSync(path, text);
      lock(path, noLocks);
    }
  });
});
