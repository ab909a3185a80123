/** Goal: the path of each test file tells the truth about what it needs. test/runner/one-process.ts also watches the in-process tests. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { filesOfTier } from '../runner/tiers.ts';
import { repository } from '../support/processes.ts';
import { projectFiles } from '../support/project-files.ts';

const FILES = projectFiles().filter((path) => /^test\/.*\.test\.ts$/.test(path));
const having = (pattern: RegExp): string[] =>
  FILES.filter((path) => pattern.test(readFileSync(join(repository, path), 'utf8')));

test('the lists of the tiers name only test files that they can defer', () => {
  const inProcess = FILES.filter((path) => !/^test\/e2e\/(?:processes|interop)\//.test(path));
  const others = FILES.filter(
    (path) => !inProcess.includes(path) && !/\/(?:smoke|strict-disk)\/|\.strict\./.test(path),
  );
  expect(filesOfTier('ci').filter((path) => !inProcess.includes(path))).toEqual([]);
  expect(filesOfTier('full').filter((path) => !others.includes(path))).toEqual([]);
});

test('no in-process test needs another program', () => {
  const needing = having(/\bisMissing\(/);
  expect(needing.length).toBeGreaterThan(0);
  expect(needing.filter((path) => !/^test\/e2e\/(?:processes|interop)\//.test(path))).toEqual([]);
});

test('only test/e2e/interop runs Apache Kafka or a browser', () => {
  const interop = having(/\b(?:apacheKafk[a]|KafkaNod[e]|runJav[a]|startBrowse[r])\b/);
  expect(interop.length).toBeGreaterThan(0);
  expect(interop.filter((path) => !/^test\/e2e\/interop\/\w+\//.test(path))).toEqual([]);
});

test("no test uses vitest's waits that give up after a second; `until` and `expect.poll` wait for a minute", () => {
  expect(having(/\bvi\.wait(?:For|Until)\(/)).toEqual([]);
});

test('the directories of test mirror those of src', () => {
  const mirrored = FILES.map((path) => /^test\/(?!e2e\/|runner\/|tidy\/)((?:[^/]+\/){1,2})/.exec(path)?.[1] ?? '');
  expect([...new Set(mirrored)].filter((directory) => !existsSync(join(repository, 'src', directory)))).toEqual([]);
});
