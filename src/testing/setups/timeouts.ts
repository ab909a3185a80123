/**
 * Raises the default timeouts of vitest and jest. Their 5 s include a test's earlier work, so they would end the test before a
 * failed wait can explain itself. A timeout that the user has set stays.
 */

const TEST_TIMEOUT_MS = 30_000;
const JEST_TIMEOUT_ENV = 'OTTLA_SUITE_JEST_TIMEOUT';
/** The global in which `jest.setTimeout` keeps its value; there is no getter. */
const JEST_TIMEOUT_GLOBAL = Symbol.for('TEST_TIMEOUT_SYMBOL');

export interface RunnerTimeouts {
  readonly testTimeout?: number;
  readonly hookTimeout?: number;
}

export function vitestTimeouts({
  testTimeout = TEST_TIMEOUT_MS,
  hookTimeout = TEST_TIMEOUT_MS,
}: RunnerTimeouts): RunnerTimeouts {
  return { testTimeout, hookTimeout };
}

/** Runs in jest's global setup, which unlike `ottla()` sees the timeout of a preset, of the root and of the command line. */
export function recordJestTimeout({ testTimeout }: RunnerTimeouts = {}): void {
  process.env[JEST_TIMEOUT_ENV] = testTimeout === undefined ? 'default' : 'configured';
}

/** The timeout for the next test file; undefined when the user has set one. A preset's setup files run before ottla's. */
export function jestTimeoutMs(): number | undefined {
  return process.env[JEST_TIMEOUT_ENV] === 'default' && !(JEST_TIMEOUT_GLOBAL in globalThis)
    ? TEST_TIMEOUT_MS
    : undefined;
}
