/** Goal: CI runs each job once, starts the longest steps first, and starts vitest no more often than it must. */
import { expect, test } from 'vitest';
import { readCosts, stepsOf } from '../../.ci/costs.mjs';
import { projectFiles } from '../support/project-files.ts';

test('a long file is a step of its own, and short files share one with those of their tier and disk', () => {
  const costs = new Map([
    ['test/foreign/a/long.test.ts', 300],
    ['test/processes/a.test.ts', 60],
    ['test/processes/b.test.ts', 50],
    ['test/processes/c.test.ts', 25],
    ['strict:test/processes/c.test.ts', 10],
    ['lint', 100],
  ]);
  expect(stepsOf([...costs.keys(), 'test/foreign/b/new.test.ts', 'crashes'], costs)).toEqual([
    ['test/foreign/a/long.test.ts'],
    ['lint'],
    ['test/processes/b.test.ts', 'test/processes/c.test.ts'],
    ['test/processes/a.test.ts'],
    ['strict:test/processes/c.test.ts'],
    ['crashes'],
    ['test/foreign/b/new.test.ts'],
  ]);
});

test('with the recorded costs, each test file is in exactly one step', () => {
  const files = projectFiles().filter((path) => /^test\/.*\.test\.ts$/.test(path));
  expect(readCosts().size).toBeGreaterThan(0);
  expect(stepsOf(files, readCosts()).flat().sort()).toEqual(files);
});
