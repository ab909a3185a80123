import { afterAll, beforeAll, beforeEach } from 'vitest';
import library from './library.js';

let test;
const before = (run, timeoutMs) =>
  beforeEach(({ task }) => {
    test = task;
    return run();
  }, timeoutMs);
// The teardown of fixtures and onTestFinished come after afterEach.
const after = (run, timeoutMs) => beforeEach(({ onTestFinished }) => void onTestFinished(run, timeoutMs));
const { suite } = library('library-test-file');
suite.restoreEachTest({ beforeAll, afterAll, beforeEach: before, afterEach: after, currentTest: () => test });
