/** Options for a wait of the library that must succeed. Its default of 4 s is too short for a busy machine. */
export const LONG_TIMEOUT = { timeoutMs: 60_000 } as const;

/** A timeout that no test outlasts. A wait with it ends only through the event that the test causes. */
export const NEVER_MS = 3_600_000;

const MIN_PAUSE_MS = 5;
/** Benchmarks take the time of their waits, so they always poll at the highest rate. */
const MAX_PAUSE_MS = process.env['VITEST'] === undefined ? MIN_PAUSE_MS : 200;

/** A probe that sends requests or runs a command would keep a core busy. So it runs less often, the longer the wait lasts. */
function pauseMs(probeMs: number, waitedMs: number): number {
  return Math.max(MIN_PAUSE_MS, Math.min(20 * probeMs, waitedMs / 5, MAX_PAUSE_MS));
}

/** Waits until `probe` returns something other than undefined or false; throws after `timeoutMs`. */
export async function until<T>(
  description: string,
  probe: () => T | undefined | false | Promise<T | undefined | false>,
  timeoutMs = 60_000,
): Promise<T> {
  const deadline = Date.now() + timeoutMs;
  const startMs = performance.now();
  for (;;) {
    const probeStartMs = performance.now();
    const value = await probe();
    if (value !== undefined && value !== false) return value;
    if (Date.now() > deadline) throw new Error(`timed out after ${timeoutMs} ms waiting until ${description}`);
    const nowMs = performance.now();
    await new Promise((resolve) => setTimeout(resolve, pauseMs(nowMs - probeStartMs, nowMs - startMs)));
  }
}

/** Waits until a condition holds. The error message contains the source text of the condition. */
export async function untilTrue(condition: () => boolean, timeoutMs = 60_000): Promise<void> {
  await until(String(condition), condition, timeoutMs);
}
