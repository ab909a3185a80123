import { TextError } from '../../common/base/text/decode.ts';

const ERRNO_DESCRIPTIONS: Readonly<Record<string, string>> = {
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
export function formatErrnoError({ code = '', path, message }: NodeJS.ErrnoException): string {
  const description = ERRNO_DESCRIPTIONS[code];
  return description === undefined || path === undefined ? message : `${path} ${description}`;
}

/** Like {@link formatErrnoError} for any thrown value; undefined when it is not a file error. */
export function fileErrorMessage(error: unknown): string | undefined {
  if (error instanceof TextError) {
    const code = (error.cause as NodeJS.ErrnoException | undefined)?.code ?? '';
    return code === 'ENOENT' || code === 'EACCES' ? `${error.source} ${ERRNO_DESCRIPTIONS[code]}` : error.message;
  }
  return error instanceof Error && 'code' in error && 'path' in error
    ? formatErrnoError(error as NodeJS.ErrnoException)
    : undefined;
}
