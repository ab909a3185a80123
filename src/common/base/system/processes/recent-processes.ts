import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { attempt } from '../../errors.ts';
import { startTicksOf } from './proc-files.ts';

export interface RecentProcess {
  readonly pid: number;
  /** Where only `ps` provides it, an argument with a space is split. */
  readonly argv: readonly string[];
}

/** Linux counts in hundredths of a second in /proc, on all platforms (USER_HZ). */
const TICK_MS = 10;

function fromProc(ownTicks: number, maxAgeMs: number): RecentProcess[] {
  const fromTicks = ownTicks + (process.uptime() * 1000 - maxAgeMs) / TICK_MS;
  return readdirSync('/proc')
    .map(Number)
    .filter((pid) => pid > 0 && Number(startTicksOf(pid)) >= fromTicks)
    .map((pid) => ({ pid, argv: attempt(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')) ?? [] }));
}

function fromPs(maxAgeMs: number): RecentProcess[] {
  const args = ['-A', '-ww', '-o', 'pid=', '-o', 'etime=', '-o', 'command='];
  const text = execFileSync('ps', args, { encoding: 'utf8', maxBuffer: 2 ** 26, stdio: ['ignore', 'pipe', 'ignore'] });
  return text.split('\n').flatMap((line) => {
    const [pid, age = '', ...argv] = line.trim().split(/ +/);
    const [, minutes, seconds] = /^(\d+):(\d+)$/.exec(age) ?? [];
    return (Number(minutes) * 60 + Number(seconds)) * 1000 <= maxAgeMs ? { pid: Number(pid), argv } : [];
  });
}

/** The processes that have started in the last `maxAgeMs`, which is below an hour. Undefined where they cannot be listed quickly. */
export function recentProcesses(maxAgeMs: number): RecentProcess[] | undefined {
  if (process.platform === 'win32') return undefined;
  const ownTicks = startTicksOf(process.pid);
  return attempt(() => (ownTicks === undefined ? fromPs(maxAgeMs) : fromProc(Number(ownTicks), maxAgeMs)));
}
