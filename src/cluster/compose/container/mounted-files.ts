/** The host files that a container would see through its mounts. */
import { isAbsolute, posix } from 'node:path';
import type { FileSystem } from '../../../base/system/files/file-system.ts';
import { decodeText, readUserFile, TextError } from '../../../base/text/decode.ts';
import { decodeProperties, type Properties } from '../../../configs/properties.ts';
import { ClusterError } from '../../layout.ts';
import { pathHere } from '../document/mounts.ts';
import { MAX_FILE_BYTES } from '../document/reading.ts';
import type { ComposeService } from '../project/service.ts';

/** A security setting of a compose file that ottla cannot provide. The message is the reason. */
export class CannotHonour extends Error {}

/** Mounts of settings and secrets. Docker would mount an empty directory for a missing one. */
const SETTINGS_FILE = /\/(?:server\.properties|[^/]*jaas[^/]*\.conf(?:ig)?)$/;
const SETTINGS_DIRECTORY = /^(?:\/mnt\/shared\/config|(?:\/opt)?\/bitnami\/kafka\/conf(?:ig)?)$/;

/**
 * The methods take container paths. A file that is mounted but missing or unreadable throws ClusterError, which stops
 * the start. `label` names the file in the message.
 */
export class MountedFiles {
  readonly #service: ComposeService;
  readonly #fileSystem: FileSystem;

  constructor(service: ComposeService, fileSystem: FileSystem) {
    this.#service = service;
    this.#fileSystem = fileSystem;
  }

  /** Checks the mounts whose names show that they hold the settings of a broker. */
  checkSettings(): void {
    for (const { source, target } of this.#service.mounts.filter((mount) => isAbsolute(mount.source))) {
      if (SETTINGS_FILE.test(target)) this.expect('config file', target);
      else if (SETTINGS_DIRECTORY.test(target) && !this.#fileSystem.exists(source))
        throw this.failure(`its config directory ${source} does not exist`);
    }
  }

  /** Checks a file that the container needs, if it is mounted. A file that the command writes may be missing. */
  expect(what: string, path: string): void {
    const command = this.#service.command.join(' ');
    const before = command.split(path).slice(0, -1);
    const isWritten = before.some((text) => /(?:>|\btee(?: -a)?|\b(?:cp|mv) \S+) *["']?$/.test(text.slice(-300)));
    if (!isWritten && pathHere(this.#service, path) !== undefined) this.require(what, path);
  }

  /** True when a directory or file of this machine is mounted at this path, but the file is not there. */
  isMissing(path: string): boolean {
    return this.#find([path]) === undefined && pathHere(this.#service, path) !== undefined;
  }

  /** The text of the first of these files that is there. */
  read(what: string, ...paths: readonly string[]): string | undefined {
    return this.#decoded(what, paths, (bytes, name) => decodeText(bytes, { name, invalidUtf8: 'latin1' }));
  }

  /** The entries of a properties file, if it is there. */
  properties(path: string, warn: (text: string) => void): Properties | undefined {
    return this.#decoded('config file', [path], (bytes, name) => decodeProperties(bytes, name, { warn }));
  }

  /**
   * The text of a required file. Throws UnsupportedSecurityError when it is not on the host, such as one in a volume.
   */
  require(what: string, ...paths: readonly string[]): string {
    const text = this.read(what, ...paths);
    if (text === undefined) throw this.#notFound(what, paths);
    return text;
  }

  /** The path on this machine of the first of these files that is there. Throws like {@link require}. */
  locate(what: string, ...paths: readonly string[]): string {
    const found = this.#find(paths);
    if (found === undefined) throw this.#notFound(what, paths);
    if (found.content !== undefined)
      throw new CannotHonour(
        `its ${what} ${paths[0]} is inline content in the compose file, and ottla needs a file for it`,
      );
    this.#decoded(what, paths, (bytes) => bytes);
    return found.here;
  }

  /** The text of a script; undefined for a directory, a binary and a missing file. */
  script(path: string): string | undefined {
    try {
      return this.read('script', path)?.replaceAll('\r\n', '\n');
    } catch (error) {
      if (error instanceof ClusterError && !path.endsWith('.sh')) return undefined;
      throw error;
    }
  }

  failure(why: string, cause?: unknown): ClusterError {
    return new ClusterError(`${this.#service.name} cannot start: ${why}`, { cause });
  }

  #find(paths: readonly string[]): { here: string; content?: string } | undefined {
    for (const path of paths) {
      const { content } = this.#service.mounts.findLast(({ target }) => target === posix.normalize(path)) ?? {};
      if (content !== undefined) return { here: path, content };
      const here = pathHere(this.#service, path);
      if (here !== undefined && this.#fileSystem.exists(here)) return { here };
    }
    return undefined;
  }

  #notFound(what: string, paths: readonly string[]): Error {
    const expected = paths.map((path) => pathHere(this.#service, path)).find((path) => path !== undefined);
    return expected === undefined
      ? new CannotHonour(`its ${what} ${paths[0]} is not mounted from a host directory`)
      : this.failure(`its ${what} ${expected} does not exist; if a script or a container makes it, run that first`);
  }

  #decoded<T>(what: string, paths: readonly string[], decode: (bytes: Buffer, name: string) => T): T | undefined {
    const { here, content } = this.#find(paths) ?? {};
    if (here === undefined) return undefined;
    const options = { fileSystem: this.#fileSystem, maxBytes: MAX_FILE_BYTES };
    try {
      return decode(content === undefined ? readUserFile(here, options) : Buffer.from(content), here);
    } catch (error) {
      throw error instanceof TextError ? this.failure(`its ${what} ${error.message}`, error) : error;
    }
  }
}
