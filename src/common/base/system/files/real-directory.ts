import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { attempt } from '../../errors.ts';

/**
 * The canonical path of a directory: absolute, without symlinks, and in the letter case on disk. The directory need not
 * exist. Only the native call corrects the case on macOS and Windows; it fails on some virtual drives of Windows.
 */
export function realDirectory(path: string): string {
  const real = existsSync(path)
    ? (attempt(() => realpathSync.native(path)) ?? attempt(() => realpathSync(path)))
    : undefined;
  return real ?? (dirname(path) === path ? path : join(realDirectory(dirname(path)), basename(path)));
}
