/** Goal: the setups for vitest and jest raise only the timeouts that the user has not set. */
import { expect, test, vi } from 'vitest';
import { raiseJestTimeout, recordJestTimeout, vitestTimeouts } from '../../src/testing/setups/timeouts.ts';

test('vitest keeps a configured timeout, even its own default or none', () => {
  expect(vitestTimeouts({ testTimeout: 5000 })).toEqual({ testTimeout: 5000, hookTimeout: 30_000 });
  expect(vitestTimeouts({ hookTimeout: 0 })).toEqual({ testTimeout: 30_000, hookTimeout: 0 });
});

test.each([
  [{}, [[30_000]]],
  [{ testTimeout: 5000 }, []],
])('with the config %j, the calls of jest.setTimeout are %j', (config, calls) => {
  vi.stubEnv('OTTLA_SUITE_JEST_TIMEOUT', 'default');
  const jest = { setTimeout: vi.fn() };
  recordJestTimeout(config);
  raiseJestTimeout(jest);
  expect(jest.setTimeout.mock.calls).toEqual(calls);
});
