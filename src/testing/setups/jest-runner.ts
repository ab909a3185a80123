import { realpathSync } from 'node:fs';
import { createRequire } from 'node:module';

/**
 * Finds the default runner of the Jest that runs this process. Returns undefined when it cannot be resolved from the
 * entry script.
 */
export function jestRunnerPath(): string | undefined {
  try {
    const core = createRequire(realpathSync(process.argv[1] ?? '')).resolve('@jest/core');
    return createRequire(core).resolve('jest-runner');
  } catch {
    return undefined;
  }
}
