/** An error of the operating system, such as `ENOSPC` or `EIO`. */
export interface SystemError extends Error {
  readonly code: string;
}

// Node's own errors report programming errors and have codes like ERR_OUT_OF_RANGE. Node has no name for some system
// errors, for example for a corrupt file system.
const SYSTEM_CODE = /^(?:E[A-Z0-9]+|Unknown system error .*)$/;

/** Finds the operating system's error in `error` or its causes; undefined when there is none. */
export function systemErrorOf(error: unknown): SystemError | undefined {
  if (!(error instanceof Error)) return undefined;
  if ('code' in error && typeof error.code === 'string' && SYSTEM_CODE.test(error.code)) return error as SystemError;
  return systemErrorOf(error.cause);
}

/** True when the disk, or the user's quota on it, is full. */
export function isDiskFull(error: unknown): boolean {
  return ['ENOSPC', 'EDQUOT'].includes(systemErrorOf(error)?.code ?? '');
}
