/** The host files that a container would see through its mounts. */
import { isAbsolute, posix } from 'node:path';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import { decodeText, readUserFile, TextError } from '../../../common/base/text/decode.ts';
import { decodeProperties, type Properties } from '../../../common/configs/properties.ts';
import { ClusterError } from '../../cluster/layout.ts';
import { hostPathOf } from '../document/mounts.ts';
import { MAX_FILE_BYTES } from '../document/parse-context.ts';
import type { ComposeService } from '../project/service.ts';

/** A security setting of a compose file that ottla cannot provide. The message is the reason. */
export class UnsupportedSecurityError extends Error {}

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
  checkConfigMounts(): void {
    for (const { source, target } of this.#service.mounts.filter((mount) => isAbsolute(mount.source))) {
      if (SETTINGS_FILE.test(target)) this.requireIfMounted('config file', target);
      else if (SETTINGS_DIRECTORY.test(target) && !this.#fileSystem.exists(source))
        throw this.startupError(`its config directory ${source} does not exist`);
    }
  }

  /** Checks a file that the container needs, if it is mounted. A file that the command writes may be missing. */
  requireIfMounted(label: string, path: string): void {
    const command = this.#service.command.join(' ');
    const before = command.split(path).slice(0, -1);
    const isWritten = before.some((text) => /(?:>|\btee(?: -a)?|\b(?:cp|mv) \S+) *["']?$/.test(text.slice(-300)));
    if (!isWritten && hostPathOf(this.#service, path) !== undefined) this.require(label, path);
  }

  /** The text of the first of these files that is there. */
  read(label: string, ...paths: readonly string[]): string | undefined {
    return this.#decoded(label, paths, (bytes, name) => decodeText(bytes, { name, invalidUtf8: 'latin1' }));
  }

  /** The entries of a properties file, if it is there. */
  properties(path: string, warn: (text: string) => void): Properties | undefined {
    return this.#decoded('config file', [path], (bytes, name) => decodeProperties(bytes, name, { warn }));
  }

  /**
   * The text of a required file. Throws UnsupportedSecurityError when it is not on the host, such as one in a volume.
   */
  require(label: string, ...paths: readonly string[]): string {
    const text = this.read(label, ...paths);
    if (text === undefined) throw this.#notFound(label, paths);
    return text;
  }

  /** The path on this machine of the first of these files that is there. Throws like {@link require}. */
  locate(label: string, ...paths: readonly string[]): string {
    const found = this.#find(paths);
    if (found === undefined) throw this.#notFound(label, paths);
    if (found.content !== undefined)
      throw new UnsupportedSecurityError(
        `its ${label} ${paths[0]} is inline content in the compose file, and ottla needs a file for it`,
      );
    this.#decoded(label, paths, (bytes) => bytes);
    return found.hostPath;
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

  startupError(reason: string, cause?: unknown): ClusterError {
    return new ClusterError(`${this.#service.name} cannot start: ${reason}`, { cause });
  }

  #find(paths: readonly string[]): { hostPath: string; content?: string } | undefined {
    for (const path of paths) {
      const { content } = this.#service.mounts.findLast(({ target }) => target === posix.normalize(path)) ?? {};
      if (content !== undefined) return { hostPath: path, content };
      const hostPath = hostPathOf(this.#service, path);
      if (hostPath !== undefined && this.#fileSystem.exists(hostPath)) return { hostPath };
    }
    return undefined;
  }

  #notFound(label: string, paths: readonly string[]): Error {
    const expected = paths.map((path) => hostPathOf(this.#service, path)).find((path) => path !== undefined);
    return expected === undefined
      ? new UnsupportedSecurityError(`its ${label} ${paths[0]} is not mounted from a host directory`)
      : this.startupError(
          `its ${label} ${expected} does not exist; if a script or a container makes it, run that first`,
        );
  }

  #decoded<T>(label: string, paths: readonly string[], decode: (bytes: Buffer, name: string) => T): T | undefined {
    const { hostPath, content } = this.#find(paths) ?? {};
    if (hostPath === undefined) return undefined;
    const options = { fileSystem: this.#fileSystem, maxBytes: MAX_FILE_BYTES };
    try {
      return decode(content === undefined ? readUserFile(hostPath, options) : Buffer.from(content), hostPath);
    } catch (error) {
      throw error instanceof TextError ? this.startupError(`its ${label} ${error.message}`, error) : error;
    }
  }
}
