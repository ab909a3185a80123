/** Goal: no test has a kafkajs client with the default connection timeout of one second, which fails on a busy machine. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repository } from '../support/processes.ts';
import { projectFiles } from '../support/project-files.ts';

/** The factory itself, and programs that stand for a user's code. */
const EXEMPT = /^test\/(?:support\/kafkajs\.ts|e2e\/(?:releases|scenarios\/applications)\/)/;
/** biome's noRestrictedImports would also reject imports of the type. */
const IMPORTS_CLASS = /^import (?!type )[^;]*(?<!type )\bKafka\b[^;]* from 'kafkajs'/m;

test('tests get their kafkajs clients from createKafka of test/support/kafkajs.ts', () => {
  const files = projectFiles().filter((path) => /^test\/.*\.ts$/.test(path) && !EXEMPT.test(path));
  expect(files.filter((path) => IMPORTS_CLASS.test(readFileSync(join(repository, path), 'utf8')))).toEqual([]);
});
