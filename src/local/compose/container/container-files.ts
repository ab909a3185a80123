/**
 * The files of a container: its bind mounts, the stored files of the container and its volumes, and above them those in
 * memory. The methods take absolute container paths.
 */
import {
  appendFileSync,
  chmodSync,
  closeSync,
  existsSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readlinkSync,
  readSync,
  realpathSync,
  rmdirSync,
  type Stats,
  symlinkSync,
  truncateSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, isAbsolute, join, posix, sep } from 'node:path';
import { attempt } from '../../../common/base/errors.ts';
import { readUserFile } from '../../../common/base/text/decode.ts';
import { hostPathOf, innermostMount, isWithin, type VolumeMount } from '../document/mounts.ts';
import type { ContainerStore } from './stored-files.ts';

/** The limit of a pipe, a variable, and a file that is read or kept in memory. */
export const MAX_BUFFER_BYTES = 64 * 1024 * 1024;

export interface FileEntry {
  readonly kind: 'file' | 'directory' | 'link';
  /** The content in memory, or the target of a link. */
  readonly content?: Buffer;
  readonly host?: { readonly path: string; readonly size: number; readonly mode: number; readonly mtime: Date };
  /** True when `host` is not in a bind mount. */
  readonly isStored?: boolean;
}

/** Throws to prevent a change in a bind mount, or the loss of a file that an earlier command has left in a volume. */
export type MountGuard = (change: { path: string; content: Buffer; isDestructive: boolean; isStored: boolean }) => void;

interface FileOptions {
  /** Without it, all changes stay in memory. */
  readonly guard?: MountGuard;
  /** Without it, the changes outside bind mounts stay in memory. */
  readonly store?: ContainerStore | undefined;
  /** Sees the error of a write past the limit of the store, which a program may swallow. */
  readonly onFull?: (error: Error) => void;
}

const MAX_LINKS = 40;
const CHUNK_BYTES = 1 << 20;
const EMPTY = Buffer.alloc(0);
const ERRORS = {
  ENOENT: 'no such file or directory',
  EISDIR: 'illegal operation on a directory',
  ENOTDIR: 'not a directory',
  ENOTEMPTY: 'directory not empty',
  EEXIST: 'file already exists',
  EROFS: 'read-only file system',
  EPERM: 'operation not permitted',
  ELOOP: 'too many levels of symbolic links',
  EFBIG: 'file too large',
};

export function fileError(code: keyof typeof ERRORS, path: string): Error {
  return Object.assign(new Error(`${code}: ${ERRORS[code]}, '${path}'`), { code });
}

const statsOf = (path: string): Stats | undefined => attempt(() => lstatSync(path, { throwIfNoEntry: false }));

export class ContainerFiles {
  readonly #mounts: readonly VolumeMount[];
  readonly #guard: MountGuard | undefined;
  readonly #store: ContainerStore | undefined;
  readonly #onFull: FileOptions['onFull'];
  /** Undefined stands for a removed file. */
  readonly #memory = new Map<string, FileEntry | undefined>([['/', { kind: 'directory' }]]);
  /** Files that `>` has emptied only in memory so far, because the command may turn out to be missing. */
  readonly #truncated = new Set<string>();
  readonly #modes = new Map<string, number>();
  readonly #provided = new Set<string>();
  readonly #created = new Set<string>();

  constructor(mounts: readonly VolumeMount[], { guard, store, onFull }: FileOptions = {}) {
    this.#guard = guard;
    this.#store = store;
    this.#onFull = onFull;
    this.#mounts = mounts.map((mount) => ({
      ...mount,
      target: posix.resolve('/', mount.target),
      source: (isAbsolute(mount.source) && attempt(() => realpathSync(mount.source))) || mount.source,
    }));
    for (const { target, source, content } of this.#mounts) {
      if (content !== undefined) this.#keep(target, { kind: 'file', content: Buffer.from(content) });
      else this.provide(isAbsolute(source) ? posix.dirname(target) : target, { kind: 'directory' });
    }
  }

  /** Adds a file of the image, unless a mount or a stored file hides it. */
  provide(path: string, entry: FileEntry): void {
    if (this.#memory.has(path) || this.#hostPath(path) !== undefined) return;
    if (this.#storedStats(path)?.isDirectory() === false) return;
    this.#keep(path, entry);
    this.#provided.add(path);
  }

  /** Follows links as the container would, so that their targets are container paths and never leave the mounts. */
  resolve(path: string, followsLast = true): string {
    if (path === '') throw fileError('ENOENT', path);
    const names = path.split('/');
    let current = '/';
    for (let links = 0, name = names.shift(); name !== undefined; name = names.shift()) {
      if (name.includes(sep)) throw fileError('ENOENT', path);
      const next = posix.join(current, name);
      const entry = followsLast || names.length > 0 ? this.#entry(next) : undefined;
      if (entry?.kind !== 'link') current = next;
      else if (++links > MAX_LINKS) throw fileError('ELOOP', path);
      else {
        names.unshift(...String(entry.content).split('/'));
        if (names[0] === '') current = '/';
      }
    }
    return current;
  }

  find(path: string, followsLast = true): FileEntry | undefined {
    return path === '' ? undefined : this.#entry(this.resolve(path, followsLast));
  }

  /** True when a path, as it is written, passes through a mount. */
  isMounted(path: string): boolean {
    const names = path.split('/');
    return names.some((_, i) => this.#hostPath(posix.normalize(names.slice(0, i + 1).join('/'))) !== undefined);
  }

  /** True for a path that ottla lacks, but the image or a volume may have. */
  isUnknown(path: string): boolean {
    const real = this.resolve(path);
    return !this.#memory.has(real) && this.#hostPath(real) === undefined && this.#storedStats(real) === undefined;
  }

  /** True for a directory in which the image or a volume may have more files. */
  isPartial(path: string): boolean {
    return this.isUnknown(path) || (this.#provided.has(this.resolve(path)) && !this.isInFilledVolume(path));
  }

  /** True in a tmpfs, and in a volume in which scripts have stored files. The listing of these counts as complete. */
  isInFilledVolume(path: string): boolean {
    const { target = '', isTmpfs = false } = innermostMount(this.#mounts, this.resolve(path)) ?? {};
    return isTmpfs || (target !== '' && this.#storedStats(target) !== undefined && this.list(target).length > 0);
  }

  /** True when a change of the path goes to a bind mount. */
  isPersistent(path: string): boolean {
    return this.#guard !== undefined && this.#hostPath(this.resolve(path, false)) !== undefined;
  }

  read(path: string): Buffer {
    const entry = this.find(path);
    if (entry?.kind !== 'file') throw fileError(entry ? 'EISDIR' : 'ENOENT', path);
    return entry.host
      ? readUserFile(entry.host.path, { name: path, maxBytes: MAX_BUFFER_BYTES })
      : (entry.content ?? EMPTY);
  }

  /** Reads a file of any size. */
  *chunks(path: string): Generator<Buffer> {
    const entry = this.find(path);
    if (entry?.kind !== 'file' || entry.host === undefined) return yield this.read(path);
    const fd = openSync(entry.host.path, 'r');
    try {
      for (let left = entry.host.size; left > 0;) {
        const chunk = Buffer.allocUnsafe(Math.min(left, CHUNK_BYTES));
        const count = readSync(fd, chunk);
        if (count === 0) return;
        left -= count;
        yield chunk.subarray(0, count);
      }
    } finally {
      closeSync(fd);
    }
  }

  list(path: string): string[] {
    const real = this.resolve(path);
    const entry = this.#entry(real);
    if (entry?.kind !== 'directory') throw fileError('ENOENT', path);
    const inner = [...this.#memory.keys(), ...this.#mounts.map(({ target }) => target)]
      .filter((each) => each !== real && posix.dirname(each) === real)
      .map((each) => posix.basename(each));
    const host = entry.host?.path ?? (this.#storedStats(real) && this.#storedPath(real));
    const names = new Set([...inner, ...(host ? readdirSync(host) : [])]);
    return [...names].filter((name) => this.#entry(posix.join(real, name))).sort();
  }

  write(path: string, content: Buffer, isAppending = false): void {
    const real = this.resolve(path);
    const before = this.#entry(real);
    if (before?.kind === 'directory') throw fileError('EISDIR', path);
    const keepsOld = isAppending && !this.#truncated.has(real);
    const isDestructive = !keepsOld && before !== undefined && before.host?.size !== 0;
    const host = this.#toChange(real, isDestructive, content);
    if (host === undefined || (isDestructive && content.length === 0)) {
      const all = keepsOld && before ? Buffer.concat([this.read(real), content]) : content;
      if (all.length > MAX_BUFFER_BYTES) throw fileError('EFBIG', path);
      if (host !== undefined) this.#truncated.add(real);
      this.#keep(real, { kind: 'file', content: all });
      return;
    }
    this.#reserve(real, content.length - (keepsOld ? 0 : (this.#storedStats(real)?.size ?? 0)));
    // A device or a socket has no entry, and must not be opened.
    if (before === undefined) writeFileSync(host, content, { flag: 'wx' });
    else (keepsOld ? appendFileSync : writeFileSync)(host, content);
    if (before === undefined) this.#created.add(real);
    this.#forget(real);
  }

  /** Opens a file as `>` or `>>` does. When a part does not fit, a stored file loses the earlier parts too. */
  writer(path: string, isAppending: boolean): (part: Buffer) => void {
    this.write(path, EMPTY, isAppending);
    const start = this.find(path)?.host?.size ?? 0;
    return (part) => {
      try {
        this.write(path, part, true);
      } catch (error) {
        const { host, isStored } = this.find(path) ?? {};
        if (host && isStored) start > 0 ? truncateSync(host.path, start) : unlinkSync(host.path);
        throw error;
      }
    };
  }

  /** Empties the files to which nothing was written after `>`. */
  finish(): void {
    for (const path of this.#truncated) {
      const host = this.#toChange(path, true);
      if (host !== undefined) writeFileSync(host, EMPTY);
      this.#forget(path);
    }
  }

  makeDirectory(path: string): void {
    const real = this.resolve(path);
    if (this.#entry(real)?.kind === 'directory') return;
    const host = this.#toChange(real, false);
    if (host === undefined) this.#keep(real, { kind: 'directory' });
    else mkdirSync(host, { recursive: true });
    if (host !== undefined) this.#forget(real);
  }

  /** A link in a bind mount would have another meaning on this machine, so there is none. */
  link(target: string, path: string): void {
    const real = this.resolve(path, false);
    if (this.isPersistent(real)) throw fileError('EPERM', path);
    const host = this.#toChange(real, false);
    if (host === undefined) this.#keep(real, { kind: 'link', content: Buffer.from(target) });
    else symlinkSync(target, host);
    if (host !== undefined) this.#forget(real);
  }

  /** A file in memory is always executable. A stored one stays readable and removable. */
  setMode(path: string, mode: number): void {
    const real = this.resolve(path);
    const host = this.#toChange(real, false);
    const stored = this.#storedStats(real);
    if (stored === undefined && host !== undefined && this.isPersistent(real)) chmodSync(host, mode & 0o777);
    else this.#modes.set(real, mode);
    if (stored && host) chmodSync(host, (mode & 0o777) | (stored.isDirectory() ? 0o700 : 0o600));
  }

  /** Removes a file, a link or an empty directory. */
  remove(path: string): void {
    const real = this.resolve(path, false);
    const isDirectory = this.#entry(real)?.kind === 'directory';
    if (isDirectory && this.list(real).length > 0) throw fileError('ENOTEMPTY', path);
    if (this.#mounts.some(({ target }) => isWithin(target, real))) throw fileError('EPERM', path);
    const host = this.#toChange(real, true);
    if (host !== undefined && statsOf(host)) (isDirectory ? rmdirSync : unlinkSync)(host);
    this.#forget(real);
    if (!this.isPersistent(real)) this.#memory.set(real, undefined);
  }

  #hostPath(real: string): string | undefined {
    return hostPathOf({ mounts: this.#mounts }, real);
  }

  #rootOf(real: string): { directory: string; target: string } | undefined {
    const mount = innermostMount(this.#mounts, real);
    const isStored = mount ? !isAbsolute(mount.source) && mount.content === undefined : !isWithin(real, '/dev');
    return isStored ? this.#store?.rootOf(mount) : undefined;
  }

  #storedPath(real: string): string | undefined {
    const root = this.#rootOf(real);
    return root && join(root.directory, real.slice(root.target.length));
  }

  /** Looks at each directory on the way, because this machine must not follow a stored link. */
  #storedStats(real: string): Stats | undefined {
    const root = this.#rootOf(real);
    if (root === undefined) return undefined;
    let path = root.directory;
    let stats = statsOf(path);
    for (const name of real.slice(root.target.length).split('/').filter(Boolean)) {
      path = join(path, name);
      stats = stats?.isDirectory() ? statsOf(path) : undefined;
    }
    return stats;
  }

  /** The image may have any directory, so a write creates those above it. */
  #makeStoredParents(real: string, root: { directory: string; target: string }): void {
    if (statsOf(root.directory) === undefined) this.#store?.project.create();
    let path = root.directory;
    for (const name of real.slice(root.target.length).split('/').filter(Boolean)) {
      const stats = statsOf(path);
      if (stats === undefined) mkdirSync(path, { recursive: true });
      else if (!stats.isDirectory()) throw fileError('ENOTDIR', real);
      path = join(path, name);
    }
    for (let parent = posix.dirname(real); parent !== '/'; parent = posix.dirname(parent))
      if (this.#memory.get(parent) === undefined) this.#memory.delete(parent);
  }

  /** Throws beyond the limit of the stored files, and removes the empty file that `>` has created. */
  #reserve(real: string, bytes: number): void {
    const path = this.#storedPath(real);
    const { project } = this.#store ?? {};
    if (path === undefined || project === undefined || project.reserve(bytes)) return;
    if (this.#created.has(real) && this.#storedStats(real)?.size === 0) unlinkSync(path);
    const limit = `the containers and volumes of a project hold at most ${project.maxBytes / 2 ** 20} MiB`;
    const error = new Error(`no space left for ${real}: ${limit}; use a bind mount`);
    this.#onFull?.(error);
    throw error;
  }

  /** The path on this machine that a change goes to; undefined when it stays in memory. */
  #toChange(path: string, isDestructive: boolean, content: Buffer = EMPTY): string | undefined {
    if (this.#guard === undefined) return undefined;
    const mount = innermostMount(this.#mounts, path);
    if (mount?.isReadOnly) throw fileError('EROFS', path);
    const root = this.#rootOf(path);
    if (root !== undefined) {
      if (mount?.source && isDestructive && !this.#created.has(path))
        this.#guard({ path, content, isDestructive, isStored: true });
      this.#makeStoredParents(path, root);
      return this.#storedPath(path);
    }
    const host = this.#hostPath(path);
    if (host === undefined) return undefined;
    this.#guard({ path, content, isDestructive, isStored: false });
    // Docker creates the missing directory of a bind mount.
    if (dirname(host) === mount?.source && !existsSync(mount.source)) mkdirSync(mount.source, { recursive: true });
    return host;
  }

  #entry(real: string): FileEntry | undefined {
    if (this.#memory.has(real)) return this.#memory.get(real);
    const mounted = this.#hostPath(real);
    const path = mounted ?? this.#storedPath(real);
    if (path === undefined) return undefined;
    const stats = mounted === undefined ? this.#storedStats(real) : this.#isHidden(real) ? undefined : statsOf(path);
    if (stats === undefined) return undefined;
    if (stats.isSymbolicLink()) return { kind: 'link', content: Buffer.from(readlinkSync(path).replaceAll(sep, '/')) };
    if (!stats.isFile() && !stats.isDirectory()) return undefined;
    return {
      kind: stats.isFile() ? 'file' : 'directory',
      host: { path, size: stats.size, mode: this.#modes.get(real) ?? stats.mode, mtime: stats.mtime },
      isStored: mounted === undefined,
    };
  }

  /** What replaces a link in memory must not lead through that link. */
  #isHidden(real: string): boolean {
    return !this.#mounts.some(({ target }) => target === real) && !this.#entry(posix.dirname(real))?.host;
  }

  #keep(real: string, entry: FileEntry): void {
    const parent = posix.dirname(real);
    if (this.#entry(parent) === undefined) this.#keep(parent, { kind: 'directory' });
    this.#memory.set(real, entry);
  }

  #forget(real: string): void {
    this.#truncated.delete(real);
    this.#memory.delete(real);
  }
}
