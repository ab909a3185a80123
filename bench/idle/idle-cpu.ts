/** Measures what processes use while nobody asks them for anything. Linux only. */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** The length of one measurement of idle processes. */
export const IDLE_MS = 20_000;
const SETTLE_STEP_MS = 5000;
const MAX_SETTLE_MS = 300_000;

export interface IdleCost {
  readonly cpuSeconds: number;
  /** The bytes of files that the processes changed. The kernel counts whole pages. */
  readonly writtenBytes: number;
}

/** The nanoseconds that each thread of the processes has run. The times in /proc/PID/stat have steps of 10 ms. */
function threadTimes(pids: readonly number[]): Map<string, number> {
  const times = new Map<string, number>();
  for (const pid of pids) {
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      try {
        times.set(thread, Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'), 10));
      } catch {
        // The thread has ended since the directory was listed.
      }
    }
  }
  return times;
}

function writtenBytes(pids: readonly number[]): number {
  const bytesOf = (pid: number): number =>
    Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1] ?? 0);
  return pids.reduce((sum, pid) => sum + bytesOf(pid), 0);
}

/** The processor time that the threads of a process use during some work, in seconds. */
export async function cpuSecondsDuring(pid: number, work: () => Promise<unknown>): Promise<number> {
  const before = threadTimes([pid]);
  await work();
  return secondsSince(before, [pid]);
}

function secondsSince(before: ReadonlyMap<string, number>, pids: readonly number[]): number {
  let nanoseconds = 0;
  for (const [thread, time] of threadTimes(pids)) nanoseconds += time - (before.get(thread) ?? 0);
  return nanoseconds / 1e9;
}

/** Waits for `durationMs`, and returns what all threads of the processes have used together meanwhile. */
export async function idleCost(pids: readonly number[], durationMs = IDLE_MS): Promise<IdleCost> {
  const bytesBefore = writtenBytes(pids);
  const before = threadTimes(pids);
  await sleep(durationMs);
  return { cpuSeconds: secondsSince(before, pids), writtenBytes: writtenBytes(pids) - bytesBefore };
}

/** Waits for the end of earlier work: until the processes use less than one core, and their use has stopped falling. */
export async function untilQuiet(pids: readonly number[]): Promise<void> {
  let before = Number.POSITIVE_INFINITY;
  for (let waitedMs = 0; waitedMs < MAX_SETTLE_MS; waitedMs += SETTLE_STEP_MS) {
    const cores = ((await idleCost(pids, SETTLE_STEP_MS)).cpuSeconds * 1000) / SETTLE_STEP_MS;
    if (cores < 1 && cores > 0.8 * before) return;
    before = cores;
  }
  throw new Error(`the brokers still use ${before.toFixed(1)} cores after ${MAX_SETTLE_MS} ms`);
}
