/**
 * Precedes the command that reproduces a failure in tests, the simulation and the crash test. The soak run collects
 * these lines.
 */

export const REPRO_PREFIX = 'To repeat it: ';

/** The command that runs test files with the same cases. It takes whole files, because their tests may share one generator. */
export function reproCommand(files: readonly string[], env: NodeJS.ProcessEnv): string {
  const variables = Object.keys(env).filter((name) => /^OTTLA_(?:FULL|[A-Z]+_SEEDS?)$/.test(name));
  return [...variables.map((name) => `${name}=${env[name]}`), 'npx vitest run', ...files].join(' ');
}
