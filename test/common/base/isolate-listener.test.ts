/** Goal: a listener's failure does not reach its caller, and is logged once. */
import { expect, test, vi } from 'vitest';
import { isolateListener } from '../../../src/common/base/isolate-listener.ts';
import { silentLogger } from '../../../src/common/base/logger.ts';

test('a function that has failed still gets later events, and only its first failure is logged', () => {
  const error = vi.fn();
  const seen: number[] = [];
  const listener = isolateListener(
    { ...silentLogger, error },
    {
      onSum(a: number, b: number): void {
        if (a < 0) throw new RangeError(`${a}`);
        seen.push(a + b);
      },
    },
  );
  for (const a of [1, -1, -2, 2]) listener.onSum(a, 10);
  expect(seen).toEqual([11, 12]);
  expect(error.mock.calls).toEqual([[expect.stringContaining('onSum failed'), new RangeError('-1')]]);
});
