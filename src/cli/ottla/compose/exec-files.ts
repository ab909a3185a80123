/** Gives a tool of `ottla compose exec` the files that its arguments name in the container. */
import { mkdtempSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { isAbsolute, join, posix, resolve } from 'node:path';
import { attempt } from '../../../common/base/errors.ts';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { OWNER_ONLY } from '../../../common/base/system/files/safe-removal.ts';
import type { ContainerFiles, FileEntry } from '../../../local/compose/container/container-files.ts';
import { placeholderIn } from '../../../local/compose/script/gaps.ts';
import { CommandError } from '../../framework/error.ts';

export const CONFIG_OPTION = /^--?(?:command-config|(?:producer|consumer)[.-]config)$/;
const FILE_OPTION = /^--?(?:(?:[\w-]+-)?files?|(?:admin|reader|formatter)[.-]config)$/;
const FILE_PROPERTY = /(?:schema\.file|\.location)=$/;

interface FileScope {
  readonly files: ContainerFiles;
  /** The working directory in the container; undefined when relative paths mean this machine. */
  readonly cwd: string | undefined;
  /** Where the tool looks next: the directory in which the scripts of the image start. */
  readonly otherCwd?: string;
  /** Where the tool looks on this machine for a file that the container lacks. */
  readonly hostCwd: string;
  /** Set for a tool in a script. Of this machine, it gets only a file whose path the user has typed. */
  readonly script?: {
    readonly commandLine: string;
    readonly onHostFile: (path: string) => void;
    /** Sees the content of each file outside the bind mounts. */
    readonly onCopy: (content: Buffer) => void;
  };
}

export class ToolFiles {
  readonly #scope: FileScope;
  #directory: string | undefined;

  constructor(scope: FileScope) {
    this.#scope = scope;
  }

  /** The tool's working directory on this machine. */
  get cwd(): string {
    return this.#scope.script ? this.#temporaryDirectory() : this.#scope.hostCwd;
  }

  /** The path on this machine. `isStore` is true for a keystore or truststore in a client config, which counts as typed. */
  find(path: string, isStore = false): string | undefined {
    const { hostCwd, script } = this.#scope;
    if (this.isOnHost(path, isStore)) {
      script?.onHostFile(path);
      return resolve(hostCwd, path);
    }
    const entry = this.#entryOf(path);
    if (entry?.kind !== 'file') return entry?.host?.path;
    if (entry.isStored || !entry.host) this.#checkKnown(path);
    return entry.host?.path ?? this.write(posix.basename(path), entry.content ?? '');
  }

  /** True for a file that the tool gets from outside the container. */
  isOnHost(path: string, isStore = false): boolean {
    const { files, cwd, hostCwd, script } = this.#scope;
    const entry = this.#entryOf(path);
    if (!nodeFileSystem.exists(resolve(hostCwd, path))) return false;
    // The interactive shell writes `> /tmp/FILE` to this machine, and the later write counts.
    if (cwd === undefined && entry?.isStored)
      return (nodeFileSystem.modifiedMs(resolve(hostCwd, path)) ?? 0) > Number(entry.host?.mtime);
    if (entry?.host || entry?.kind === 'file') return false;
    if (script === undefined) return true;
    const isTyped = isStore || script.commandLine.includes(path);
    const mayLeaveMount = files.isMounted(path.startsWith('..') ? `${cwd}/${path}` : path);
    return isTyped && !mayLeaveMount;
  }

  #containerPathOf(path: string): string | undefined {
    const { files, cwd } = this.#scope;
    if (cwd === undefined && !path.startsWith('/')) return undefined;
    const paths = [cwd ?? '/', this.#scope.otherCwd ?? cwd ?? '/'].map((start) => posix.resolve(start, path));
    return paths.find((each) => attempt(() => files.find(each)));
  }

  #entryOf(path: string): FileEntry | undefined {
    return this.#scope.files.find(this.#containerPathOf(path) ?? '');
  }

  #checkKnown(path: string): void {
    const { files, script } = this.#scope;
    for (const chunk of files.chunks(this.#containerPathOf(path) ?? '')) {
      script?.onCopy(chunk);
      if (placeholderIn(chunk.toString('latin1')))
        throw new CommandError('FILE_ERROR', `${path} has a value that ottla cannot provide`);
    }
  }

  /** Throws CommandError for a file that a script cannot reach. */
  translate(path: string, isStore = false): string {
    const { hostCwd, script } = this.#scope;
    const found = path === '/dev/stdin' || path === '-' ? path : this.find(path, isStore);
    if (script === undefined) return found === undefined || found === resolve(hostCwd, path) ? path : found;
    if (found !== undefined) return found;
    throw new CommandError('FILE_ERROR', `${path} is neither mounted nor written by a script`, {
      hint: `Mount it in the service. A broker's own files are in its data directory on this machine.`,
    });
  }

  /** Translates all files but the client config, which `credentialsOf` takes. */
  translateArgs(args: readonly string[]): string[] {
    const configIndex = args.findIndex((arg) => CONFIG_OPTION.test(arg));
    return args.map((arg, i) => {
      if (configIndex >= 0 && i === configIndex + 1) return arg;
      const [, start = '', value = ''] = /^((?:[\w.-]+=){0,2})(.*)$/s.exec(arg) ?? [];
      const option = start.slice(0, -1) || (args[i - 1] ?? '');
      if (option === '--files')
        return (
          start +
          value
            .split(',')
            .map((path) => this.translate(path))
            .join()
        );
      const isFile =
        (FILE_OPTION.test(option) && !value.startsWith('-')) || FILE_PROPERTY.test(start) || this.#isFile(value);
      return isFile && value !== '' ? start + this.translate(value) : arg;
    });
  }

  write(name: string, content: Buffer | string): string {
    const directory = this.#temporaryDirectory();
    const path = join(directory, `${readdirSync(directory).length}-${name}`);
    nodeFileSystem.writeFileAtomically(path, content, OWNER_ONLY);
    return path;
  }

  remove(): void {
    if (this.#directory === undefined) return;
    for (const name of readdirSync(this.#directory)) nodeFileSystem.remove(join(this.#directory, name));
    nodeFileSystem.removeDirectory(this.#directory);
  }

  /** Options may be abbreviated, so every path of a file counts. */
  #isFile(value: string): boolean {
    if (
      /\.properties$|[\\/]/.test(value) &&
      this.isOnHost(value) &&
      !nodeFileSystem.isDirectory(resolve(this.#scope.hostCwd, value))
    )
      return true;
    if (!isAbsolute(value) && !/\.\.[\\/]/.test(value)) return false;
    const onHost = resolve(this.cwd, value);
    return (
      attempt(() => this.#scope.files.find(value))?.kind === 'file' ||
      (nodeFileSystem.exists(onHost) && !nodeFileSystem.isDirectory(onHost))
    );
  }

  #temporaryDirectory(): string {
    this.#directory ??= mkdtempSync(join(tmpdir(), 'ottla-exec-'));
    return this.#directory;
  }
}
