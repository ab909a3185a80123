/** Runs before each test file. */
import { setImmediate } from 'node:timers';
import { afterAll, afterEach } from 'vitest';

// The next file runs in the same process, and must not inherit variables.
const variables = { ...process.env };
afterAll(() => {
  for (const name of Object.keys(process.env)) if (!(name in variables)) delete process.env[name];
  Object.assign(process.env, variables);
});

// Synchronous tests never let the event loop turn. After a minute of them, vitest takes its own messages for lost.
afterEach(() => new Promise<void>((resolve) => setImmediate(resolve)));
