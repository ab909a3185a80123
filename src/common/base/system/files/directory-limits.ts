import { systemErrorOf } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';

/** The longest name that common disks allow. Longer names are never used, so data can be copied to any of them. */
export const MAX_NAME_LENGTH = 255;
/** More characters than any path below a data directory has. */
const MAX_PROBED_PATH_LENGTH = 400;
/** Windows takes these names for devices, whatever follows the period. `con-0` and `console.x` are ordinary names. */
const DEVICE = /^(?:con|prn|aux|nul|com\d|lpt\d)(?=\.|$)/i;
const DEVICE_PROBE = 'nul.ottla-probe';

/**
 * The file system's restrictions on the names in one directory. They are probed on first use, because the OS does not
 * determine them: a Mac can have a case-sensitive file system, and Linux can mount a case-insensitive one.
 */
export class DirectoryLimits {
  readonly path: string;
  readonly #fileSystem: FileSystem;
  readonly #knownFile: string;
  #ignoresCase: boolean | undefined;
  #rejectsDeviceNames: boolean | undefined;
  #maxNameLength: number | undefined;
  #maxPathLength: number | undefined;

  /** @param knownFile the name of a file in the directory, in lower case */
  constructor(fileSystem: FileSystem, path: string, knownFile: string) {
    this.#fileSystem = fileSystem;
    this.path = path;
    this.#knownFile = knownFile;
  }

  /** True when names that differ only in letter case lead to the same file. */
  get ignoresCase(): boolean {
    const exists = (name: string): boolean => this.#fileSystem.exists(`${this.path}/${name}`);
    // The probe is inconclusive while the file is missing.
    if (this.#ignoresCase === undefined && exists(this.#knownFile))
      this.#ignoresCase = exists(this.#knownFile.toUpperCase());
    return this.#ignoresCase === true;
  }

  /** The existing entry that `name` matches in a different letter case; undefined when there is none. */
  caseVariantOf(name: string): string | undefined {
    if (!this.#fileSystem.exists(`${this.path}/${name}`)) return undefined;
    const names = this.#fileSystem.list(this.path);
    return names.includes(name) ? undefined : names.find((other) => other.toLowerCase() === name.toLowerCase());
  }

  /** The device that `name` stands for here; undefined when it is an ordinary name. */
  deviceOf(name: string): string | undefined {
    const device = DEVICE.exec(name)?.[0];
    if (device === undefined) return undefined;
    // On Windows Node can make such a directory, but most other programs can neither open nor remove it.
    this.#rejectsDeviceNames ??= process.platform === 'win32' || this.#probeDeviceName();
    return this.#rejectsDeviceNames === true ? device.toUpperCase() : undefined;
  }

  // Probes with a file, because Apache Kafka does not start with an unknown directory in a log dir. Undefined =
  // inconclusive.
  #probeDeviceName(): boolean | undefined {
    const path = `${this.path}/${DEVICE_PROBE}`;
    try {
      this.#fileSystem.open(path, 'write').close();
      if (!this.#fileSystem.list(this.path).includes(DEVICE_PROBE)) return true;
      this.#fileSystem.remove(path);
      return false;
    } catch (error) {
      return ['EINVAL', 'ENOENT', 'EACCES', 'EPERM'].includes(systemErrorOf(error)?.code ?? '') ? true : undefined;
    }
  }

  get maxNameLength(): number {
    this.#maxNameLength ??= this.#probeMaxLength(MAX_NAME_LENGTH, (length) => 'x'.repeat(length));
    return this.#maxNameLength;
  }

  /** The greatest length of a path below this directory, without the directory's own path. */
  get maxPathLength(): number {
    this.#maxPathLength ??= this.#probeMaxLength(
      MAX_PROBED_PATH_LENGTH,
      (length) => `${''.padEnd(length - 1, 'xxxxxxx/')}x`,
    );
    return this.#maxPathLength;
  }

  // Looking for a path that is too long fails in another way than looking for a missing one. So nothing is written.
  #probeMaxLength(limit: number, pathOf: (length: number) => string): number {
    let low = 0;
    let high = limit;
    for (let length = limit; low < high; length = (low + high + 1) >>> 1) {
      if (this.#isTooLong(pathOf(length))) high = length - 1;
      else low = length;
    }
    return low;
  }

  #isTooLong(path: string): boolean {
    try {
      this.#fileSystem.fileSizeBytes(`${this.path}/${path}`);
      return false;
    } catch (error) {
      return systemErrorOf(error)?.code === 'ENAMETOOLONG';
    }
  }
}
