/**
 * On Windows, Node can only find out whether a pid is in use. So each ottla process keeps a marker file open there: an
 * empty file with a random name in the user's temporary directory. Nobody else can open the file, and Windows removes
 * it when the process exits, for any reason.
 */

import { randomUUID } from 'node:crypto';
import { closeSync, constants, openSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** libuv's flags UV_FS_O_EXLOCK and UV_FS_O_TEMPORARY of Windows. Node passes them on, but has no names for them. */
const NOT_SHARED = 0x1000_0000;
const REMOVED_ON_CLOSE = 0x40;

/** The variable with the path of the marker that a process has inherited, already open, from its launcher. */
export const MARKER_VARIABLE = 'OTTLA_PROCESS_MARK';

/** Creates a marker. It lasts as long as its descriptor is open, in this process or in a child that inherited it. */
export function openMarker(): { readonly path: string; readonly descriptor: number } {
  const path = join(tmpdir(), `ottla-process-${randomUUID()}`);
  const { O_CREAT, O_EXCL, O_WRONLY } = constants;
  return { path, descriptor: openSync(path, O_CREAT | O_EXCL | O_WRONLY | NOT_SHARED | REMOVED_ON_CLOSE) };
}

/** Whether a process has this marker open; undefined when this user lacks the permission to check. */
export function isMarkerHeld(path: string): boolean | undefined {
  try {
    closeSync(openSync(path, 'r'));
    // The file was left by a power failure.
    return false;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'EBUSY' ? true : code === 'ENOENT' ? false : undefined;
  }
}

/** The `startedAt` of the process `pid` that holds a marker. */
export function formatMarker(pid: number, path: string): string {
  return `mark ${pid} ${path}`;
}

/** The inverse of {@link formatMarker}; undefined for any other text. */
export function parseMarker(text: string): { readonly pid: number; readonly path: string } | undefined {
  const [, pid, path] = /^mark (\d+) (.*ottla-process-[\da-f-]{36})$/s.exec(text) ?? [];
  return path === undefined ? undefined : { pid: Number(pid), path };
}

/** The `startedAt` of this process: the marker from its launcher, or a new one. Empty when no marker can be created. */
export function ownMarker(): string {
  const inherited = process.env[MARKER_VARIABLE];
  delete process.env[MARKER_VARIABLE];
  try {
    const path = inherited ?? openMarker().path;
    return isMarkerHeld(path) === true ? formatMarker(process.pid, path) : '';
  } catch {
    return '';
  }
}
