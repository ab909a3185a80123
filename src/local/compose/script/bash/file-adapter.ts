/** Gives the files of a container the interface that just-bash expects. */
import { posix } from 'node:path';
import { type ContainerFiles, type FileEntry, fileError, MAX_BUFFER_BYTES } from '../../container/container-files.ts';
import { isWithin } from '../../document/mounts.ts';
import type { InterpreterFiles } from './interpreter.ts';

/** Reads and writes pass the script's run, which has the devices and the placeholders. */
export interface FileAccess {
  read(path: string): Buffer;
  write(path: string, content: Buffer, isAppending: boolean): Promise<void>;
  onMissing(path: string): void;
  onList(path: string): void;
}

type ByteString = Awaited<ReturnType<NonNullable<InterpreterFiles['readFileBytes']>>>;
type Encoding = Parameters<InterpreterFiles['readFile']>[1];

const encodingOf = (options: Encoding): BufferEncoding =>
  (typeof options === 'string' ? options : options?.encoding) ?? 'utf8';
const bytesOf = (content: string | Uint8Array, options: Encoding): Buffer =>
  typeof content === 'string' ? Buffer.from(content, encodingOf(options)) : Buffer.from(content);

export function interpreterFiles(files: ContainerFiles, access: FileAccess): InterpreterFiles {
  const entryOf = (path: string, followsLast = true): FileEntry => {
    const entry = files.find(path, followsLast);
    if (entry !== undefined) return entry;
    access.onMissing(path);
    throw fileError('ENOENT', path);
  };
  const stat = async (path: string, followsLast: boolean) => {
    const { kind, content, host } = entryOf(path, followsLast);
    const { size = content?.length ?? 0, mode = 0o755, mtime = new Date(0) } = host ?? {};
    const identity = files.resolve(path, followsLast);
    return {
      isFile: kind === 'file',
      isDirectory: kind === 'directory',
      isSymbolicLink: kind === 'link',
      size,
      mode,
      mtime,
      identity,
    };
  };
  const remove = (path: string, withContent = false): void => {
    if (entryOf(path, false).kind === 'directory' && withContent)
      for (const name of files.list(path)) remove(posix.join(path, name), true);
    files.remove(path);
  };
  const copyLargeFile = (from: string, to: string): void => {
    const write = files.writer(to, false);
    for (const chunk of files.chunks(from)) write(chunk);
  };
  const copy = async (from: string, to: string, followsLast: boolean): Promise<void> => {
    const { kind, content, host } = entryOf(from, followsLast);
    if (isWithin(files.resolve(to), files.resolve(from))) throw fileError('EPERM', to);
    // Two mounts may show the same file.
    if (host && host.path === files.find(to)?.host?.path) throw fileError('EPERM', to);
    if (kind === 'file') {
      const isNew = files.find(to) === undefined;
      if (host && host.size > MAX_BUFFER_BYTES) copyLargeFile(from, to);
      else await access.write(to, files.read(from), false);
      return isNew && host ? files.setMode(to, host.mode) : undefined;
    }
    if (kind === 'link') return files.link(String(content), to);
    files.makeDirectory(to);
    for (const name of files.list(from)) await copy(posix.join(from, name), posix.join(to, name), false);
  };
  const checkNew = (path: string): void => {
    if (files.find(path, false)) throw fileError('EEXIST', path);
  };
  return {
    readFile: async (path, options) => access.read(path).toString(encodingOf(options)),
    // Without this, just-bash builds the string byte by byte, in 35 times the memory.
    readFileBytes: async (path) => access.read(path).toString('latin1') as string & ByteString,
    readFileBuffer: async (path) => access.read(path),
    writeFile: (path, content, options) => access.write(path, bytesOf(content, options), false),
    appendFile: (path, content, options) => access.write(path, bytesOf(content, options), true),
    exists: async (path) => files.find(path) !== undefined,
    stat: (path) => stat(path, true),
    lstat: (path) => stat(path, false),
    async readdir(path) {
      access.onList(path);
      return files.list(path);
    },
    async mkdir(path, options) {
      if (!options?.recursive) checkNew(path);
      files.makeDirectory(path);
    },
    async createExclusive(path, { directory }) {
      checkNew(path);
      if (directory) files.makeDirectory(path);
      else files.write(path, Buffer.alloc(0));
    },
    async rm(path, options) {
      if (!options?.force || files.find(path, false)) remove(path, options?.recursive);
    },
    cp: (from, to) => copy(from, to, true),
    async mv(from, to) {
      if (files.find(to, false)?.kind === 'directory' && files.list(to).length > 0) throw fileError('ENOTEMPTY', to);
      await copy(from, to, false);
      remove(from, true);
    },
    chmod: async (path, mode) => entryOf(path) && files.setMode(path, mode),
    symlink: async (target, path) => files.link(target, path),
    link: (_from, to) => Promise.reject(fileError('EPERM', to)),
    async readlink(path) {
      const { kind, content } = entryOf(path, false);
      if (kind !== 'link') throw fileError('EPERM', path);
      return String(content);
    },
    realpath: async (path) => entryOf(path) && files.resolve(path),
    utimes: async () => {},
    resolvePath: (base, path) => path && posix.resolve('/', base, path),
    getAllPaths: () => [],
  };
}
