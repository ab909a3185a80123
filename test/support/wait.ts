/** Options for a wait of the library that must succeed. Its default of 4 s is too short for a busy machine. */
export const LONG_TIMEOUT = { timeoutMs: 60_000 } as const;

/** A timeout that no test outlasts. A wait with it ends only through the event that the test causes. */
export const NEVER_MS = 3_600_000;

/** Waits until `probe` returns something other than undefined or false; throws after `timeoutMs`. */
export async function until<T>(
  description: string,
  probe: () => T | undefined | false | Promise<T | undefined | false>,
  timeoutMs = 60_000,
): Promise<T> {
  const deadline = Date.now() + timeoutMs;
  for (;;) {
    const value = await probe();
    if (value !== undefined && value !== false) return value;
    if (Date.now() > deadline) throw new Error(`timed out after ${timeoutMs} ms waiting until ${description}`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

/** Waits until a condition holds. The error message contains the source text of the condition. */
export async function untilTrue(condition: () => boolean, timeoutMs = 60_000): Promise<void> {
  await until(String(condition), condition, timeoutMs);
}
