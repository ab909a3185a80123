/** Goal: the setups for vitest and jest raise only the timeouts that the user has not set. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { jestTimeoutMs, recordJestTimeout, vitestTimeouts } from '../../src/testing/setups/timeouts.ts';

test('vitest keeps a configured timeout, even its own default or none', () => {
  expect(vitestTimeouts({ testTimeout: 5000 })).toEqual({ testTimeout: 5000, hookTimeout: 30_000 });
  expect(vitestTimeouts({ hookTimeout: 0 })).toEqual({ testTimeout: 30_000, hookTimeout: 0 });
});

test('jest gets a timeout only when its config has none', () => {
  vi.stubEnv('OTTLA_SUITE_JEST_TIMEOUT', undefined);
  recordJestTimeout({});
  expect(jestTimeoutMs()).toBe(30_000);
  recordJestTimeout({ testTimeout: 5000 });
  expect(jestTimeoutMs()).toBeUndefined();
});

test("jest keeps the timeout that a preset's setup file has set", () => {
  vi.stubEnv('OTTLA_SUITE_JEST_TIMEOUT', 'default');
  vi.stubGlobal(Symbol.for('TEST_TIMEOUT_SYMBOL'), 60_000);
  onTestFinished(() => void vi.unstubAllGlobals());
  expect(jestTimeoutMs()).toBeUndefined();
});
