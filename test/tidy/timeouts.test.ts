/** Goal: a test has the same timeout in a whole run as alone. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repository } from '../support/processes.ts';
import { projectFiles } from '../support/project-files.ts';

test('no file calls vi.setConfig, which works only for the first file of a shared worker', () => {
  const files = projectFiles().filter((path) => /^test\/.*\.ts$/.test(path));
  expect(files.filter((path) => /\bvi\.setConfig\(/.test(readFileSync(join(repository, path), 'utf8')))).toEqual([]);
});
