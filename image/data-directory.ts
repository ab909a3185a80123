/** Chooses the data directory from the container's volumes, and checks that the container's user can write where it must. */
import { accessSync, constants, existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { systemErrorOf } from '../src/common/base/system/files/disk-error.ts';

const CONFLUENT = '/var/lib/kafka/data';
const BITNAMI = '/bitnami/kafka/data';
/** Apache's image uses the first with variables, and the second without any. */
const APACHE = ['/tmp/kafka-logs', '/tmp/kraft-combined-logs'];

interface Mount {
  /** The path within the mounted file system. */
  readonly root: string;
  readonly target: string;
  readonly type: string;
}

/** Reads the format of proc_pid_mountinfo(5). */
function mountsOf(mountInfo: string): Mount[] {
  return mountInfo.split('\n').flatMap((line) => {
    const fields = line.split(' ');
    const [, , , root = '', target] = fields.map((field) =>
      field.replaceAll(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(Number.parseInt(octal, 8))),
    );
    return target === undefined ? [] : { root, target, type: fields[fields.indexOf('-') + 1] ?? '' };
  });
}

const holdsData = (directory: string): boolean => existsSync(join(directory, 'meta.properties'));

export class Volumes {
  readonly #mounts: readonly Mount[];
  /** The data directories of the images. Earlier releases always used the first. */
  readonly #directories: readonly [string, ...string[]];
  readonly #variable: string;
  readonly #isAlone: boolean;

  /** @param isAlone false for a node of a cluster, which may share a volume at /tmp with the others */
  constructor(isBitnami: boolean, isAlone: boolean) {
    this.#isAlone = isAlone;
    this.#variable = isBitnami ? 'KAFKA_CFG_LOG_DIRS' : 'KAFKA_LOG_DIRS';
    const file = '/proc/self/mountinfo';
    this.#mounts = mountsOf(existsSync(file) ? readFileSync(file, 'utf8') : '');
    this.#directories = isBitnami ? [BITNAMI, CONFLUENT, ...APACHE] : [CONFLUENT, ...APACHE, BITNAMI];
  }

  /** Prefers a volume with data, then one at a data directory itself, then one at a parent directory. */
  dataDirectory(): string {
    const kept = this.#keptDirectories();
    const isMounted = (directory: string): boolean => this.#volumeOf(directory) === directory;
    return kept.find(holdsData) ?? kept.find(isMounted) ?? kept[0] ?? this.#directories[0];
  }

  /** Names the volumes of which a user would wrongly believe that the broker uses them. */
  warnings(used: readonly string[]): string[] {
    const directories = used.map((directory) => resolve(directory));
    const isKept = directories.some((directory) => this.#volumeOf(directory) !== undefined);
    return this.#keptDirectories().flatMap((other) => {
      if (directories.includes(other) || (isKept && !holdsData(other))) return [];
      if (!holdsData(other) && this.#volumeOf(other) === '/tmp') return [];
      const subject = holdsData(other) ? `the data in ${other}` : `the volume at ${this.#volumeOf(other)}`;
      return `${subject} is not used, because the data directory is ${directories.join(', ')}; to use it, set ${this.#variable}=${other}`;
    });
  }

  #keptDirectories(): string[] {
    return this.#directories.filter((directory) => {
      const volume = this.#volumeOf(directory);
      return volume === '/tmp' ? this.#isAlone && isForData(volume, directory) : volume !== undefined;
    });
  }

  /** The path of the user's volume or bind mount that holds a directory. */
  #volumeOf(directory: string): string | undefined {
    const mount = this.#mounts
      .filter(({ target }) => `${directory}/`.startsWith(`${target}/`))
      .sort((a, b) => a.target.length - b.target.length)
      .at(-1);
    return mount === undefined || (mount.type === 'tmpfs' && mount.root === '/') ? undefined : mount.target;
  }
}

/** A mount at /tmp often only brings scripts. A named volume there gets the image's empty data directories. */
function isForData(tmp: string, directory: string): boolean {
  if (holdsData(directory)) return true;
  if (existsSync(directory)) return accessErrorOf(directory) === undefined;
  // ottla keeps its compiled code there.
  return accessErrorOf(tmp) === undefined && readdirSync(tmp).every((name) => name.startsWith('ottla'));
}

function accessErrorOf(path: string): string | undefined {
  try {
    accessSync(path, constants.R_OK | constants.W_OK);
    return undefined;
  } catch (error) {
    const code = systemErrorOf(error)?.code ?? '';
    return ['EACCES', 'EPERM', 'EROFS'].includes(code) ? code : undefined;
  }
}

/** Throws an Error with a hint when the user cannot write in a directory, or cannot create it. */
export function checkWritable(what: string, directory: string): void {
  let existing = resolve(directory);
  while (!existsSync(existing)) existing = dirname(existing);
  // Another user may have left its lock and its partitions in a directory that is open to all.
  const inner = accessErrorOf(existing) === undefined && holdsData(directory) ? readdirSync(directory) : [];
  const paths = [existing, ...inner.filter((name) => /^\.lock$|-\d+$/.test(name)).map((name) => join(directory, name))];
  const errorCode = paths.map(accessErrorOf).find((code) => code !== undefined);
  if (errorCode === undefined) return;
  const [user, group] = [process.getuid?.(), process.getgid?.()];
  const hint =
    errorCode === 'EROFS'
      ? `it is read-only. Mount a writable volume there, as with --volume ${directory}`
      : `make that user the owner of the mounted directory (chown -R ${user}:${group} DIR on the host), or run the container as its owner (--user)`;
  const alternative =
    errorCode === 'EROFS' || directory.startsWith('/etc/')
      ? ''
      : `, or keep the data in a named volume at ${CONFLUENT}`;
  throw new Error(`${what} ${directory} is not writable for the user id ${user}: ${hint}${alternative}`);
}
