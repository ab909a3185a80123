/** Goal: the hooks of the option `restore` pass their timeout on, and name the missed records of a failed test. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { addRestoreHooks } from '../../src/testing/setups/each-test.ts';
import { registerOptions } from '../../src/testing/setups/suite.ts';
import type { SuiteHelpers } from '../../src/testing/suite-helpers.ts';

test('a failed test names skipped and deleted records, and the hooks outlast the timeout', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const restore = vi.fn(async () => ({ notes: [] }));
  const findings = ['records-skipped', 'group-working', 'records-deleted-unread'].map((rule) => ({
    rule,
    sentence: rule,
  }));
  const broker = { remember: async () => 'state', restore, doctor: async () => findings };
  const hooks: (() => Promise<void>)[] = [];
  const add = (run: () => Promise<void>, timeoutMs: number): void => {
    expect(timeoutMs).toBeGreaterThan(300_000);
    hooks.push(run);
  };
  const currentTest = () => ({ name: 'bills', result: { state: 'fail' } });
  const runner = { beforeAll: add, afterAll: add, beforeEach: add, afterEach: add, currentTest };
  addRestoreHooks(broker as unknown as SuiteHelpers, runner, 300_000);
  for (const hook of hooks) await hook();
  expect(restore).toHaveBeenLastCalledWith('state', { keepMembers: false, timeoutMs: 300_000 });
  expect(warn.mock.calls.map(([text]) => text)).toEqual([
    expect.stringContaining('in the test "bills": records-skipped'),
    expect.stringContaining('in the test "bills": records-deleted-unread'),
  ]);
});

test.each([-1, 1.5, '10s'])('restoreTimeoutMs %s is rejected', (restoreTimeoutMs) => {
  expect(() => registerOptions({ restoreTimeoutMs } as never)).toThrow('restoreTimeoutMs must be a whole number');
});
