/** The entry of the library's bundle. The files in scripts/build/entries offer its parts as `ottla`, `ottla/jest` and `ottla/vitest`. */
export * as api from './index.ts';
export * as jest from './testing/setups/jest.ts';
export { jestRunnerPath } from './testing/setups/jest-runner.ts';
export * as suite from './testing/setups/suite.ts';
export { jestTimeoutMs, recordJestTimeout } from './testing/setups/timeouts.ts';
export * as vitest from './testing/setups/vitest.ts';
