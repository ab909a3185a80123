/** What the tests do differently on other systems than Linux. */

/** Windows has no sh, no file modes, and no signals that a process can handle. Tests of these are skipped there. */
export const IS_WINDOWS = process.platform === 'win32';

/** The environment variables that give a process its own temporary directory. */
export function tempDirEnv(dir: string): { TMPDIR: string; TEMP: string } {
  return { TMPDIR: dir, TEMP: dir };
}

/** The variables that give a process a data home and a temporary directory of its own, and so its own local instances. */
export function isolatedInstancesEnv(
  directory: string,
): Record<'TMPDIR' | 'TEMP' | 'XDG_DATA_HOME' | 'LOCALAPPDATA', string> {
  return { ...tempDirEnv(directory), XDG_DATA_HOME: directory, LOCALAPPDATA: directory };
}

/** Normalizes the path separators in a string to `/`. */
export function withSlashes(text: string): string {
  return IS_WINDOWS ? text.replaceAll('\\', '/') : text;
}
