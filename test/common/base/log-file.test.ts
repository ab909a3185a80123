/** Goal: a log stays within its limit over any number of starts, and a reader gets each line once. */
import { appendFileSync, closeSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { LogReader, MAX_LOG_BYTES, openLog, rotateLogIfFull } from '../../../src/common/base/system/files/log-file.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';

const directory = createTempDir();
afterAll(() => removeTempDir(directory));

test('a start cuts the large log of an earlier release', () => {
  const path = join(directory, 'large.log');
  appendFileSync(path, Buffer.alloc(3 * MAX_LOG_BYTES, '\n'));
  closeSync(openLog(path));
  const sizes = readdirSync(directory).flatMap((name) =>
    name.startsWith('large') ? statSync(join(directory, name)).size : [],
  );
  expect(sizes).toEqual([0, 2 * MAX_LOG_BYTES]);
});

test('a reader loses no line and no character when the log is emptied', () => {
  const path = join(directory, 'small.log');
  const reader = new LogReader(path);
  const bytes = Buffer.from('first line\nsecond é\n');
  appendFileSync(path, bytes.subarray(0, -2));
  expect(reader.read()).toEqual(['first line']);
  appendFileSync(path, bytes.subarray(-2));
  rotateLogIfFull(path, 10);
  appendFileSync(path, 'third\n');
  expect([reader.read(), reader.read()]).toEqual([['second é', 'third'], []]);
  expect(new LogReader(path).read(2)).toEqual(['second é', 'third']);
});
