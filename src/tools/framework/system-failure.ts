import { TextError } from '../../base/text/decode.ts';

const SYSTEM_FAILURES: Readonly<Record<string, string>> = {
  EACCES: 'may not be read or written by this user',
  EISDIR: 'is a directory, not a file',
  ENOENT: 'does not exist',
  EEXIST: 'is not a directory',
  ENOTDIR: 'is not a directory',
  EPERM: 'may not be read or written by this user',
  EROFS: 'cannot be written to',
  ENOSPC: 'is on a disk that is full',
};

/** Formats a file system error as the path and its problem. */
export function systemFailure({ code = '', path, message }: NodeJS.ErrnoException): string {
  const what = SYSTEM_FAILURES[code];
  return what === undefined || path === undefined ? message : `${path} ${what}`;
}

/** Like {@link formatErrnoError} for any thrown value; undefined when it is not a file error. */
export function systemFailureOf(error: unknown): string | undefined {
  if (error instanceof TextError) {
    const code = (error.cause as NodeJS.ErrnoException | undefined)?.code ?? '';
    return code === 'ENOENT' || code === 'EACCES' ? `${error.source} ${SYSTEM_FAILURES[code]}` : error.message;
  }
  return error instanceof Error && 'code' in error && 'path' in error
    ? systemFailure(error as NodeJS.ErrnoException)
    : undefined;
}
