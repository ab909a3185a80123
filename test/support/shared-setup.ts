import { afterAll, beforeEach } from 'vitest';

/**
 * Sets up a broker or other state that tests share, before the first of them. A failed test may have left that state changed, so
 * the next test gets a new one. A function that `setUp` returns is its teardown.
 */
export function sharedSetup(setUp: () => Promise<unknown>): void {
  let current: Promise<unknown> | undefined;
  const tearDown = async (): Promise<void> => {
    const result = await current?.catch(() => undefined);
    current = undefined;
    if (typeof result === 'function') await result();
  };
  beforeEach(async ({ task, onTestFailed }) => {
    // The neighbors of a concurrent test may still be running.
    if (!task.concurrent) onTestFailed(tearDown);
    current ??= setUp();
    await current;
  });
  afterAll(tearDown);
}
