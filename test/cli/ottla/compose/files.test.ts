/** Goal: `ottla compose` picks the same files as `docker compose`. */
import { writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { composeFiles } from '../../../../src/cli/ottla/compose/files.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';

let directory: string;
beforeEach(() => {
  directory = createTempDir();
});
afterEach(() => removeTempDir(directory));

/** The file names that are picked, relative to the directory. */
const found = (given: readonly string[], env: Record<string, string> = {}) =>
  composeFiles(given, directory, env).map((path) => path.slice(directory.length + 1));
const write = (...names: string[]) => {
  for (const name of names) writeFileSync(join(directory, name), '');
};

test('by default, the first of the usual file names is used, together with its override file', () => {
  expect(() => found([])).toThrow(/there is no compose\.yaml, .* or above/);
  expect(() => found([])).toThrow(expect.objectContaining({ details: { hint: 'Name the file with -f.' } }));
  write('docker-compose.yml', 'compose.yml');
  expect(found([])).toEqual(['compose.yml']);
  write('docker-compose.override.yaml');
  expect(found([])).toEqual(['compose.yml', 'docker-compose.override.yaml']);
  write('compose.override.yml');
  expect(found([])).toEqual(['compose.yml', 'compose.override.yml']);
});

test('-f replaces all default files', () => {
  write('compose.yml', 'compose.override.yml');
  expect(found(['b.yml', 'a.yml'], { COMPOSE_FILE: 'c.yml' })).toEqual(['b.yml', 'a.yml']);
});

test('COMPOSE_FILE names the files, in the environment or in .env', () => {
  write('compose.yml');
  expect(found([], { COMPOSE_FILE: `b.yml${delimiter}a.yml` })).toEqual(['b.yml', 'a.yml']);
  expect(found([], { COMPOSE_FILE: 'b.yml,a.yml', COMPOSE_PATH_SEPARATOR: ',' })).toEqual(['b.yml', 'a.yml']);
  writeFileSync(join(directory, '.env'), 'COMPOSE_FILE=d.yml\n');
  expect(found([])).toEqual(['d.yml']);
  expect(found([], { COMPOSE_FILE: '' })).toEqual(['compose.yml']);
});
