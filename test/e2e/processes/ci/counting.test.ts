/** Goal: a green CI means green. Each kind of failure makes the steps of `.ci/run` count it and end with 1. */
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { createTempDir, isMissing, removeTempDir, repository, run } from '../../../support/processes.ts';

const VITEST = 'tests sample 100 node_modules/.bin/vitest run --globals --pool threads';
const PASSING = "test('passes', () => expect(1).toBe(1));";

/** Runs steps with CI's own functions, in a project whose only test file has a passing test and the given code. */
async function runCi(code: string, steps: string): Promise<{ code: number | null; lines: string[] }> {
  const directory = createTempDir();
  try {
    symlinkSync(join(repository, 'node_modules'), join(directory, 'node_modules'));
    writeFileSync(join(directory, 'sample.test.js'), `${PASSING}\n${code}`);
    const script = `set -uo pipefail; source "$0"; ${steps}; finish sample.test.js`;
    const result = await run('bash', ['-c', script, join(repository, '.ci/steps.sh')], {
      cwd: directory,
      env: { CI: '1' },
      timeoutMs: 110_000,
    });
    return { code: result.code, lines: result.stdout.trim().split('\n') };
  } finally {
    removeTempDir(directory);
  }
}

async function expectFailure(code: string, steps: string, failure: string, last: string): Promise<void> {
  const { code: exitCode, lines } = await runCi(code, steps);
  expect(lines.slice(-2), lines.join('\n')).toEqual([`FAILED: ${failure}`, last]);
  expect(exitCode).toBe(1);
}

describe.skipIf(isMissing('bash', 'timeout'))('the counting of CI', () => {
  test('passes when every step and every test passes', async () => {
    const { code, lines } = await runCi('', `step other 10 true; ${VITEST} & ${VITEST}`);
    expect([code, lines.at(-1)]).toEqual([0, '2 passed, 0 failed']);
  });

  const throws = "() => { throw new Error('broken'); }";
  const second = "test('second', () => {})";
  test.each([
    ['a failed test', `test('second', ${throws})`, 'sample.test.js: second', '1 passed, 1 failed'],
    ['a file that does not load', 'missing()', 'sample.test.js', '0 passed, 1 failed'],
    ['a failed beforeAll', `beforeAll(${throws})`, 'sample ended with 1', '0 passed, 2 failed'],
    [
      'a nested beforeAll',
      `describe('a', () => { beforeAll(${throws}); ${second} })`,
      'sample ended with 1',
      '1 passed, 2 failed',
    ],
    ['a failed afterAll', `afterAll(${throws})`, 'sample.test.js', '1 passed, 1 failed'],
    [
      'an exception that nobody catches',
      `test('second', () => new Promise((done) => { setImmediate(${throws}); setImmediate(done); }))`,
      'sample ended with 1',
      '2 passed, 1 failed',
    ],
    [
      'a rejection that nobody handles',
      "test('second', () => new Promise((done) => { Promise.reject(new Error('broken')); setImmediate(done); }))",
      'sample ended with 1',
      '2 passed, 1 failed',
    ],
    [
      'a skipped test',
      "test.skipIf(true)('second', () => {})",
      'sample.test.js: second did not run',
      '1 passed, 1 failed',
    ],
    [
      'a test that skips itself',
      "test('second', ({ skip }) => skip())",
      'sample.test.js: second did not run',
      '1 passed, 1 failed',
    ],
    ['a test without a body', "test.todo('second')", 'sample.test.js: second did not run', '1 passed, 1 failed'],
    [
      'a second try',
      "let tries = 0; test('second', { retry: 1 }, () => expect(++tries).toBe(2))",
      'sample.test.js: second passed only at a later try',
      '1 passed, 1 failed',
    ],
  ])('fails for %s', (_what, code, failure, last) => expectFailure(code, VITEST, failure, last));

  test.each([
    ['a step that ends with 3', "step other 10 sh -c 'exit 3'", 'other ended with 3'],
    ['a step that fails in the background', '{ step other 10 false & }', 'other ended with 1'],
    ['a step that hangs', 'step other 1 sleep 100', 'other ended with its time limit'],
    ['a missing program', 'step other 10 ./missing', 'other ended with 127'],
    ['tests without a report', 'tests other 10 true', 'other ran no test'],
  ])('fails for %s', (_what, step, failure) => expectFailure('', `${step}; ${VITEST}`, failure, '1 passed, 1 failed'));

  test('fails for a test file that no step runs', () =>
    expectFailure('', 'step other 10 true', 'no step ran sample.test.js', '0 passed, 1 failed'));
});

describe.skipIf(isMissing('bash', 'timeout'))('the steps of CI', () => {
  test('each prints its output and its times', async () => {
    const { lines } = await runCi('', 'step other 10 echo done');
    expect(lines.slice(0, 3)).toEqual(['== other', 'done', expect.stringMatching(/^== other took \d+ s \(CPU: \d+ s/)]);
  });

  test('the end names the slowest files, and repeats the times of the steps', async () => {
    const { lines } = await runCi('', VITEST);
    expect(lines.slice(-4).join('\n')).toMatch(/^== the slowest .*\n +\d+ s {2}sample.test.js\n== sample took .*CPU/);
  });

  test('an unknown part is rejected before any work, with the names of all parts', async () => {
    const { code, stdout, stderr } = await run(join(repository, '.ci/run'), ['interop']);
    expect([code, stdout]).toEqual([2, '']);
    expect(stderr).toMatch(/the parts are: test in-process lint strict-disk processes .*\bkafka\b.*\n$/);
  });
});
