/** Deletes data directories by an allowlist of the files that ottla creates, so that a user's files in them survive. */
import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../errors.ts';
import { isDiskFull } from './disk-error.ts';
import type { FileLock } from './file-lock.ts';
import type { FileSystem } from './file-system.ts';
import { type KnownTopics, ownPartitionFilter } from './own-partitions.ts';

/**
 * Returns a predicate for names whose pattern alone does not show that they are ottla's. It is called before anything
 * is removed.
 */
type OwnershipCheck = (fileSystem: FileSystem, directory: string, topics?: KnownTopics) => (name: string) => boolean;

/** Name patterns of the files that ottla creates in a directory, in the order of removal. `inside` lists a subdirectory's files. */
export type FilePatterns = readonly (readonly [
  name: RegExp,
  inside?: FilePatterns | undefined,
  check?: OwnershipCheck,
])[];

/** The files in a partition's directory; the metadata log has such a directory too. */
export const PARTITION_FILES: FilePatterns = [
  [/^\d{20}(-\d{10})?\.(log|index|timeindex|txnindex|snapshot|checkpoint)(\.(cleaned|swap|deleted|part|tmp))*$/],
  [/^(leader-epoch-checkpoint|partition\.metadata|ottla-incomplete|quorum-state(\.copy)?)((\.next)?\.tmp)?$/],
];

/** The mode of a file that holds a secret. */
export const OWNER_ONLY = 0o600;

/** The files of `--user` and `--tls`, in a data directory or in the directory of a cluster. */
export const SECURITY_FILE_NAMES = {
  ca: 'ottla-ca.pem',
  caKey: 'ottla-ca-key.pem',
  keyStore: 'ottla-server.pem',
  state: 'ottla-security.json',
  server: 'ottla-security.properties',
  client: 'client.properties',
  kcat: 'kcat.conf',
} as const;

const SECURITY_FILES: FilePatterns = [
  [/^ottla-((ca|ca-key|server)\.pem|security\.(json|properties))(\.tmp)?$/],
  [/^(client\.properties|kcat\.conf)(\.tmp)?$/],
];

/** The file in which a broker or cluster records its seeds, the initial data of `--seed`. */
export const SEEDS_FILE_NAME = 'ottla-seeds.json';
/** The name prefix of the files with the contents of seeds. */
export const SEED_COPY_PREFIX = 'ottla-seed-';
/**
 * The name prefix of the test API's snapshot files. They are not in a subdirectory, because Kafka rejects one in a log
 * dir.
 */
export const SNAPSHOT_FILE_PREFIX = 'ottla-state-';
export const TEST_API_FILES: FilePatterns = [
  [/^ottla-(seeds|state-\w+)\.json(\.tmp)?$/],
  [/^ottla-seed-([0-9a-f]{64}\.(json|records|held)(\.tmp)?|[\w-]+\.upload)$/],
];

/**
 * The files that have the same names for a broker and for a cluster. In a directory that both use, they stay for the other one.
 * @param otherIdentityFile the file with the other one's cluster id
 */
export function commonFiles(otherIdentityFile: 'cluster.json' | 'meta.properties'): FilePatterns {
  const check: OwnershipCheck = (fileSystem, directory) => {
    const path = join(directory, otherIdentityFile);
    const isShared =
      fileSystem.exists(path) && /cluster\.?id/i.test(attempt(() => `${fileSystem.readFile(path)}`) ?? '');
    return () => !isShared;
  };
  return [...SECURITY_FILES, ...TEST_API_FILES].map(([name]) => [name, undefined, check]);
}

/** The file in which brokers pass their cluster-wide properties to a controller that replaces ZooKeeper. */
export const BROKER_SETTINGS_FILE_NAME = 'ottla-brokers.properties';

/** The header of ottla's files that have a common name. A file of that name without it is the user's. */
export const GENERATED_FILE_HEADER = '# Written by ottla';

export function isUserFile(fileSystem: FileSystem, path: string): boolean {
  if (!/(^|[\\/])(client\.properties|kcat\.conf)$/.test(path) || !fileSystem.exists(path)) return false;
  return fileSystem.isDirectory(path) || !fileSystem.readFile(path).toString().startsWith(GENERATED_FILE_HEADER);
}

/**
 * The files in an entry of `log.dirs`. Each goes before those that show it to be ottla's, so that an interrupted removal can be
 * repeated.
 */
const FILES_EXCEPT_LOCK: FilePatterns = [
  [/^(?!__cluster_metadata-0$).+-\d+(\.[0-9a-f]{32}-(delete|stray|future))?$/, PARTITION_FILES, ownPartitionFilter],
  [/^(recovery-point|log-start|replication|cleaner|lost)-offset-checkpoint((\.next)?\.tmp)?$/],
  [/^__cluster_metadata-0$/, PARTITION_FILES],
  [/^(data-loss-checkpoint|ottla-(damage|rejected-writes)\.json)(\.tmp)?$/],
  ...commonFiles('cluster.json'),
  [/^ottla-brokers\.properties(\.tmp)?$/],
  [/^\.shutdown-progress$/],
  [/^(bootstrap\.checkpoint|\.kafka_cleanshutdown(\.tmp)?|\.room|\.reserve|nul\.ottla-probe)$/],
  [/^meta\.properties(\.tmp)?$/],
];

export const DATA_DIR_FILES: FilePatterns = [...FILES_EXCEPT_LOCK, [/^\.lock$/]];

/** True when a directory has files with the names that a broker writes. */
export function hasDataDirFiles(fileSystem: FileSystem, directory: string): boolean {
  const names = attempt(() => fileSystem.list(directory)) ?? [];
  return names.some((name) => FILES_EXCEPT_LOCK.some(([pattern]) => pattern.test(name)));
}

/** Finder, Explorer and Dolphin leave view settings and thumbnails in a directory that somebody has looked at. */
const FILE_MANAGER_FILE = /^(?:(?:\._)?\.DS_Store|(?:eh)?Thumbs\.db|desktop\.ini|\.directory)$/i;

function isFileManagerFile(fileSystem: FileSystem, directory: string, name: string): boolean {
  return FILE_MANAGER_FILE.test(name) && !fileSystem.isDirectory(join(directory, name));
}

/** True when a directory with a partition's name is a partition: it has a partition's file, or is still empty. */
export function isPartitionDirectory(fileSystem: FileSystem, directory: string): boolean {
  if (fileSystem.exists(join(directory, 'partition.metadata'))) return true;
  if (!fileSystem.isDirectory(directory)) return false;
  const names = fileSystem.list(directory).filter((name) => !isFileManagerFile(fileSystem, directory, name));
  return names.length === 0 || names.some((name) => PARTITION_FILES.some(([pattern]) => pattern.test(name)));
}

/**
 * Removes ottla's own files from a directory, and then the directory if it is empty. All other files stay, because people may
 * keep other data in the same place. So do links, since ottla creates none. Returns the remaining paths, relative to the directory.
 */
export function removeOwnFiles(fileSystem: FileSystem, directory: string, patterns: FilePatterns): string[] {
  if (!fileSystem.isDirectory(directory)) return [];
  const remaining = removeOwnFilesIn(fileSystem, directory, patterns);
  if (remaining.length === 0) fileSystem.removeDirectory(directory);
  return remaining;
}

function removeOwnFilesIn(
  fileSystem: FileSystem,
  directory: string,
  patterns: FilePatterns,
  heldLock?: string,
  topics?: KnownTopics,
): string[] {
  const names = fileSystem.list(directory).filter((name) => name !== heldLock);
  const others = new Set(names.filter((name) => !isFileManagerFile(fileSystem, directory, name)));
  const fileManagerFiles = names.filter((name) => !others.has(name));
  const remaining: string[] = [];
  const checks = patterns.map(([, , check]) => check?.(fileSystem, directory, topics));
  for (const [i, [pattern, inside]] of patterns.entries()) {
    for (const name of [...others].filter((entry) => pattern.test(entry))) {
      const path = join(directory, name);
      if (fileSystem.isLink(path) || fileSystem.isDirectory(path) !== (inside !== undefined)) continue;
      if (isUserFile(fileSystem, path) || checks[i]?.(name) === false) continue;
      others.delete(name);
      if (inside === undefined) fileSystem.remove(path);
      else remaining.push(...removeOwnFiles(fileSystem, path, inside).map((other) => join(name, other)));
    }
  }
  remaining.push(...others);
  // A directory that stays keeps its view settings.
  if (remaining.length === 0) for (const name of fileManagerFiles) fileSystem.remove(join(directory, name));
  return remaining.sort();
}

/** On a full disk, the lock file cannot name its holder, or cannot even be created. Then no broker can start there either. */
function lockForRemoval(fileSystem: FileSystem, path: string): Pick<FileLock, 'release'> {
  try {
    return fileSystem.lock(path);
  } catch (error) {
    if (!isDiskFull(error)) throw error;
    const lock = fileSystem.exists(path) ? fileSystem.lockExisting(path) : undefined;
    return {
      release() {
        if (lock !== undefined) fileSystem.remove(path);
        lock?.release();
      },
    };
  }
}

/**
 * Removes the files of a data directory that no broker uses. Returns the remaining paths. Throws FileInUseError.
 * @param topics those of the node's metadata log, when that may be in another directory
 */
export function removeDataDir(fileSystem: FileSystem, directory: string, topics?: KnownTopics): string[] {
  if (!fileSystem.isDirectory(directory)) return [];
  // The lock is held to the end, because another broker may be about to start on this directory.
  const lock = lockForRemoval(fileSystem, join(directory, '.lock'));
  let remaining: string[];
  try {
    remaining = removeOwnFilesIn(fileSystem, directory, FILES_EXCEPT_LOCK, '.lock', topics);
  } finally {
    lock.release();
  }
  // On Windows a removed file stays in its directory while it is open. So the directory is removed after the lock has ended.
  if (remaining.length === 0) fileSystem.removeDirectory(directory);
  return remaining;
}

const BLOCK_BYTES = 512;

/**
 * The disk space of ottla's files in a directory, as `du` counts it: the indexes of a running broker are sparse files of 10 MiB.
 * Links are not followed, and a file that vanishes meanwhile does not count.
 */
export function diskUsageBytes(directory: string, patterns: FilePatterns): number {
  const usageOf = (name: string): number => {
    const path = join(directory, name);
    const [pattern, inside] = patterns.find(([each]) => each.test(name)) ?? [];
    if (pattern === undefined) return 0;
    const stats = lstatSync(path);
    return (
      stats.blocks * BLOCK_BYTES + (inside !== undefined && stats.isDirectory() ? diskUsageBytes(path, inside) : 0)
    );
  };
  const names = attempt(() => readdirSync(directory)) ?? [];
  return names.reduce((sum, name) => sum + (attempt(() => usageOf(name)) ?? 0), 0);
}

const MAX_NAMES_SHOWN = 5;

export function remainingFilesMessage(directory: string, remaining: readonly string[]): string | undefined {
  if (remaining.length === 0) return undefined;
  const more = remaining.length > MAX_NAMES_SHOWN ? ` and ${remaining.length - MAX_NAMES_SHOWN} more` : '';
  return `${directory} was kept because it also has other files: ${remaining.slice(0, MAX_NAMES_SHOWN).join(', ')}${more}`;
}
