import { afterAll, beforeAll, beforeEach } from 'vitest';

/**
 * Like `beforeAll`, for a broker or other state that tests share. A failed test may have left that state changed, so the next
 * test gets a new one. A function that `setUp` returns is its teardown.
 */
export function sharedSetup(setUp: () => unknown): void {
  let result: unknown;
  let isSuspect = false;
  const tearDown = async (): Promise<void> => {
    const last = result;
    result = undefined;
    if (typeof last === 'function') await last();
  };
  const renew = async (): Promise<void> => {
    await tearDown();
    result = await setUp();
    isSuspect = false;
  };
  beforeAll(renew);
  beforeEach(async ({ onTestFailed }) => {
    if (isSuspect) await renew();
    onTestFailed(() => {
      isSuspect = true;
    });
  });
  afterAll(tearDown);
}
