import { isAbsolute, parse } from 'node:path';
import { attempt } from '../../errors.ts';

/** Stands for a deleted directory whose path is unknown. Nothing can be read or created below it. */
const DELETED = '/dev/null/deleted-working-directory';

let originalCwd: string | undefined;

/** The directory against which relative paths resolve. It may have been deleted, in which case `process.cwd()` throws. */
export function workingDirectory(): string {
  const { PWD = '' } = process.env;
  return originalCwd ?? attempt(() => process.cwd()) ?? (isAbsolute(PWD) ? PWD : DELETED);
}

/** Moves a daemon to the root directory, so that its caller's directory can be unmounted, or deleted on Windows. */
export function releaseWorkingDirectory(): void {
  originalCwd = workingDirectory();
  attempt(() => process.chdir(parse(workingDirectory()).root));
}
