import { readFileSync, realpathSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { isAbsolute } from 'node:path';

/**
 * A process. `startedAt` distinguishes it from a later process with the same id; its format depends on the system, so it
 * can only be compared.
 */
export interface ProcessIdentity {
  readonly pid: number;
  readonly startedAt: string;
}

/** The start time of the process `pid`; undefined when there is no such process. A zombie does not count. */
function startOf(pid: number): string | undefined {
  if (process.platform === 'linux') return startFromProc(pid);
  if (process.platform === 'win32') return isRunning(pid) ? '' : undefined;
  return outputOfPs('lstart=', pid);
}

/** One column of `ps` for a process; undefined when there is no such process. */
function outputOfPs(column: string, pid: number): string | undefined {
  try {
    // The module is loaded only when it is needed, because this takes 2 ms.
    const { execFileSync } = createRequire(import.meta.url)(
      'node:child_process',
    ) as typeof import('node:child_process');
    const text = execFileSync('ps', ['-ww', '-o', column, '-p', String(pid)], { encoding: 'utf8' }).trim();
    return text === '' ? undefined : text;
  } catch {
    return undefined;
  }
}

function startFromProc(pid: number): string | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    // The name in parentheses may contain anything; the fields behind it are separated by single spaces.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    // The first thread may have ended while other threads still hold the process's files and locks.
    const hasEnded = fields[0] === 'Z' && Number(fields[17]) <= 1;
    return hasEnded ? undefined : fields[19];
  } catch {
    return undefined;
  }
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

/** The identity of a running process; undefined when there is no such process. */
export function identifyProcess(pid: number): ProcessIdentity | undefined {
  const startedAt = startOf(pid);
  return startedAt === undefined ? undefined : { pid, startedAt };
}

/**
 * Tells whether a process was started with this file as an argument, under any name; undefined when the system does not
 * tell.
 */
export function wasStartedWith(pid: number, path: string): boolean | undefined {
  try {
    if (process.platform === 'darwin') return outputOfPs('command=', pid)?.includes(realpathSync(path));
    const { ino, dev } = statSync(path);
    const isIt = (argument: string): boolean => {
      const found = isAbsolute(argument) ? statSync(argument, { throwIfNoEntry: false }) : undefined;
      return found?.ino === ino && found.dev === dev;
    };
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0').some(isIt);
  } catch {
    return undefined;
  }
}

/**
 * Tells whether a process writes its standard output to this file, under any name; undefined when the system does not
 * tell. A moved file is still the same file, a copy is not.
 */
export function printsTo(pid: number, path: string): boolean | undefined {
  try {
    const { ino, dev } = statSync(path);
    const output = statSync(`/proc/${pid}/fd/1`);
    return output.ino === ino && output.dev === dev;
  } catch {
    return undefined;
  }
}

/** This process. `startedAt` is empty on systems where only another program could find it out. */
export function identifySelf(): ProcessIdentity {
  const startedAt = process.platform === 'linux' ? startFromProc(process.pid) : undefined;
  return { pid: process.pid, startedAt: startedAt ?? '' };
}

/** True when the identified process still runs. An identity without `startedAt` is compared by process id only. */
export function isSameProcess(identity: ProcessIdentity): boolean {
  if (identity.startedAt === '') return isRunning(identity.pid);
  return startOf(identity.pid) === identity.startedAt;
}
