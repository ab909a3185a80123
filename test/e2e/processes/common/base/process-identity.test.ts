/** Goal: an identity proves its own process and no other, and an unknown answer is never a proof. */
import { createHash } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { systemClock } from '../../../../../src/common/base/clock.ts';
import { writeRuntimeState } from '../../../../../src/common/base/system/files/runtime-directory.ts';
import {
  findProcess,
  identifySelf,
  identityAt,
  isSameProcess,
} from '../../../../../src/common/base/system/processes/process-identity.ts';
import { formatMarker } from '../../../../../src/common/base/system/processes/process-marker.ts';
import { withLauncherLock } from '../../../../../src/local/cluster/processes/launcher-lock.ts';
import { createTempDir, removeTempDir } from '../../../../support/processes.ts';

const directory = createTempDir();
afterAll(() => removeTempDir(directory));
const { pid } = process;

test('a process proves itself; an identity without a start proves nothing and rules nothing out', () => {
  expect(isSameProcess(identifySelf())).toBe(true);
  expect(findProcess({ pid, startedAt: '' })?.isVerified).toBe(false);
});

test.each([0, -1, -pid, 1.5, 2 ** 32 + pid])('%d is the id of no process', (id) => {
  for (const startedAt of ['', identifySelf().startedAt]) expect(findProcess({ pid: id, startedAt })).toBeUndefined();
});

test('a process that started after the time of an identity is another one', () => {
  expect(findProcess(identityAt(pid, Date.now()))).toBeDefined();
  expect(isSameProcess(identityAt(pid, performance.timeOrigin - 3_600_000))).toBe(false);
});

test('a mark that is missing, or that nobody keeps open, belongs to no process', () => {
  const path = join(directory, `ottla-process-${crypto.randomUUID()}`);
  expect(findProcess({ pid, startedAt: formatMarker(pid, path) })).toBeUndefined();
  writeFileSync(path, '');
  expect(findProcess({ pid, startedAt: formatMarker(pid, path) })).toBeUndefined();
});

test('the lock of a launcher that is not proven to run does not hold up the next one', async () => {
  const name = createHash('sha256').update(directory).digest('hex').slice(0, 16);
  const path = writeRuntimeState(process.env, (directory) => join(directory, `${name}.lock`));
  writeFileSync(path, JSON.stringify({ pid, startedAt: '' }));
  let waits = 0;
  const isLocked = async (): Promise<boolean> => existsSync(path);
  expect(await withLauncherLock(directory, systemClock, () => ++waits > 1, isLocked)).toBe(true);
  expect(existsSync(path)).toBe(false);
});
