/** What the tests do differently on other systems than Linux. */

/** Windows has no sh, no file modes, and no signals that a process can handle. Tests of these are skipped there. */
export const IS_WINDOWS = process.platform === 'win32';

/** The variables that give a process a temporary folder of its own. */
export function withTemporaryFolder(folder: string): { TMPDIR: string; TEMP: string } {
  return { TMPDIR: folder, TEMP: folder };
}

/** A path, or a text with paths, with `/` between the names on every system. */
export function withSlashes(text: string): string {
  return IS_WINDOWS ? text.replaceAll('\\', '/') : text;
}
