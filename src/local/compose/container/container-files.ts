/** The files of a container: its bind mounts, and above them those in memory. The methods take absolute container paths. */
import {
  appendFileSync,
  chmodSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  rmdirSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { isAbsolute, posix, sep } from 'node:path';
import { attempt } from '../../../common/base/errors.ts';
import { readUserFile } from '../../../common/base/text/decode.ts';
import { hostPathOf, innermostMount, isWithin, type VolumeMount } from '../document/mounts.ts';
import { MAX_BUFFER_BYTES } from '../script/call.ts';

export interface FileEntry {
  readonly kind: 'file' | 'directory' | 'link';
  /** The content in memory, or the target of a link. */
  readonly content?: Buffer;
  readonly host?: { readonly path: string; readonly size: number; readonly mode: number; readonly mtime: Date };
}

/** Throws to prevent a change in a mount. */
export type MountGuard = (change: { path: string; content: Buffer; isDestructive: boolean }) => void;

const MAX_LINKS = 40;
const EMPTY = Buffer.alloc(0);
const ERRORS = {
  ENOENT: 'no such file or directory',
  EISDIR: 'illegal operation on a directory',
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

export class ContainerFiles {
  readonly #mounts: readonly VolumeMount[];
  readonly #guard: MountGuard | undefined;
  /** Undefined stands for a removed file. */
  readonly #memory = new Map<string, FileEntry | undefined>([['/', { kind: 'directory' }]]);
  /** Mounted files that `>` has emptied only in memory so far, because the command may turn out to be missing. */
  readonly #truncated = new Set<string>();
  readonly #modes = new Map<string, number>();
  readonly #provided = new Set<string>();

  /** Without a guard, all changes stay in memory. */
  constructor(mounts: readonly VolumeMount[], guard?: MountGuard) {
    this.#guard = guard;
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

  /** Adds a file of the image, unless a mount hides it. */
  provide(path: string, entry: FileEntry): void {
    if (this.#memory.has(path) || this.#hostPath(path) !== undefined) return;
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
    return !this.#memory.has(real) && this.#hostPath(real) === undefined;
  }

  /** True for a directory in which the image or a volume may have more files. */
  isPartial(path: string): boolean {
    return this.isUnknown(path) || this.#provided.has(this.resolve(path));
  }

  /** True when a change of the path outlasts the script. */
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

  list(path: string): string[] {
    const real = this.resolve(path);
    const entry = this.#entry(real);
    if (entry?.kind !== 'directory') throw fileError('ENOENT', path);
    const inner = [...this.#memory.keys(), ...this.#mounts.map(({ target }) => target)]
      .filter((each) => each !== real && posix.dirname(each) === real)
      .map((each) => posix.basename(each));
    const names = new Set([...inner, ...(entry.host ? readdirSync(entry.host.path) : [])]);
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
    // A device or a socket has no entry, and must not be opened.
    if (before === undefined) writeFileSync(host, content, { flag: 'wx' });
    else (keepsOld ? appendFileSync : writeFileSync)(host, content);
    this.#forget(real);
  }

  /** Empties the mounted files to which nothing was written after `>`. */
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
  }

  /** A link in a mount would have another meaning on this machine, so there is none. */
  link(target: string, path: string): void {
    const real = this.resolve(path, false);
    if (this.#toChange(real, false) !== undefined) throw fileError('EPERM', path);
    this.#keep(real, { kind: 'link', content: Buffer.from(target) });
  }

  /** A file in memory is always executable. */
  setMode(path: string, mode: number): void {
    const host = this.#toChange(this.resolve(path), false);
    if (host !== undefined) chmodSync(host, mode & 0o777);
    else this.#modes.set(this.resolve(path), mode);
  }

  /** Removes a file, a link or an empty directory. */
  remove(path: string): void {
    const real = this.resolve(path, false);
    const isDirectory = this.#entry(real)?.kind === 'directory';
    if (isDirectory && this.list(real).length > 0) throw fileError('ENOTEMPTY', path);
    if (this.#mounts.some(({ target }) => isWithin(target, real))) throw fileError('EPERM', path);
    const host = this.#toChange(real, true);
    this.#forget(real);
    if (host === undefined) this.#memory.set(real, undefined);
    else (isDirectory ? rmdirSync : unlinkSync)(host);
  }

  #hostPath(real: string): string | undefined {
    return hostPathOf({ mounts: this.#mounts }, real);
  }

  /** The path on this machine that a change goes to; undefined when it stays in memory. */
  #toChange(path: string, isDestructive: boolean, content: Buffer = EMPTY): string | undefined {
    if (this.#guard === undefined) return undefined;
    if (innermostMount(this.#mounts, path)?.isReadOnly) throw fileError('EROFS', path);
    const host = this.#hostPath(path);
    if (host !== undefined) this.#guard({ path, content, isDestructive });
    return host;
  }

  #entry(real: string): FileEntry | undefined {
    if (this.#memory.has(real)) return this.#memory.get(real);
    const path = this.#hostPath(real);
    if (path === undefined) return undefined;
    // What replaces a link in memory must not lead through that link.
    const isHidden = !this.#mounts.some(({ target }) => target === real) && !this.#entry(posix.dirname(real))?.host;
    const stats = isHidden ? undefined : attempt(() => lstatSync(path));
    if (stats === undefined) return undefined;
    if (stats.isSymbolicLink()) return { kind: 'link', content: Buffer.from(readlinkSync(path).replaceAll(sep, '/')) };
    if (!stats.isFile() && !stats.isDirectory()) return undefined;
    return {
      kind: stats.isFile() ? 'file' : 'directory',
      host: { path, size: stats.size, mode: this.#modes.get(real) ?? stats.mode, mtime: stats.mtime },
    };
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
