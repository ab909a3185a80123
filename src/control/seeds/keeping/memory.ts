/**
 * The seed store: the seeds that a broker or cluster has received. It is a file in the data directory, so it survives a
 * restart and all brokers of a cluster share it. A topic would be visible to tests, and retention or a user could empty
 * it.
 *
 * The first line is a full snapshot and each further line a change, so adding a seed has constant amortized cost. The
 * file is rewritten when it has as many changes as the snapshot has seeds.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { parseObject } from '../../../base/json-object.ts';
import { KafkaError } from '../../../base/kafka-error.ts';
import { ephemeralFileSystem, nodeFileSystem } from '../../../base/system/files/file-system.ts';
import { OWNER_ONLY, SEEDS_FILE_NAME } from '../../../base/system/files/safe-removal.ts';
import type { Target } from '../../target.ts';
import { digestOf, type KeptSource, type SeedSource } from '../source.ts';

const MAX_KNOWN_FILES = 8;

/** The names of a seed's topics and groups. */
export interface SeedParts {
  readonly topics: readonly string[];
  readonly groups: readonly string[];
}

/** A seeding in progress. The end offsets from before it began show how far it got. */
export interface Progress extends SeedParts {
  /** The end offsets by `topic-partition`; a missing one is 0. */
  readonly ends: Readonly<Record<string, number>>;
  /** The topics that get no records, because they had some already. */
  readonly filled?: readonly string[] | undefined;
}

export interface RememberedSeed {
  /** `topics` is the library's option of this name. */
  readonly origin: 'topics' | 'start' | 'call';
  /** Inline text for that option and for seeds stored by release 0.3.0; otherwise a reference to stored copies. */
  readonly source: KeptSource | SeedSource;
  /** The topics and groups that this seed and its earlier versions have written. */
  readonly written?: SeedParts | undefined;
  readonly unfinished?: Progress | undefined;
}

export interface TopicShape {
  readonly name: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  /** The configs that are set for the topic itself. */
  readonly configs: Readonly<Record<string, string>>;
}

export interface SeedMemory {
  readonly seeds: readonly RememberedSeed[];
  /** The partition counts, replication factors and configs of the topics right after seeding. */
  readonly shapes: readonly TopicShape[];
}

export interface SeedChange {
  /** The seed whose earlier versions are removed. */
  readonly like: Pick<RememberedSeed, 'origin' | 'source'>;
  /** The replacement. */
  readonly by?: RememberedSeed | undefined;
  readonly shapes?: readonly TopicShape[];
}

interface KnownFile {
  /** Differs when another process has changed the file. */
  readonly stamp: string;
  readonly memory: SeedMemory;
  /** The number of changes that may still be appended. */
  readonly room: number;
}

const knownFiles = new Map<string, KnownFile>();

/** The path of a file of seeds in the directory of a broker or cluster. */
export function pathIn({ folder }: Pick<Target, 'folder'>, name = SEEDS_FILE_NAME): string {
  if (folder === undefined) throw new KafkaError('UNSUPPORTED_VERSION', 'seeds need the data directory of a broker');
  return join(folder(), name);
}

/** True for an earlier version of a seed: the same content, the same file, or the seed of an earlier start. */
export function isVersionOf({ origin, source }: SeedChange['like']): (other: RememberedSeed) => boolean {
  const digest = digestOf(source);
  return (other) =>
    other.origin !== 'topics' &&
    ((origin === 'start' && other.origin === 'start') ||
      (source.path !== undefined && other.source.path === source.path) ||
      digestOf(other.source) === digest);
}

/** Marks topics and groups of a seed as written. */
export function withWritten({ origin, source, written }: RememberedSeed, parts: SeedParts): RememberedSeed {
  const both = (name: keyof SeedParts): string[] => [...new Set([...(written?.[name] ?? []), ...parts[name]])];
  return { origin, source, written: { topics: both('topics'), groups: both('groups') } };
}

function changed(memory: SeedMemory, { like, by, shapes = [] }: SeedChange): SeedMemory {
  const isVersion = isVersionOf(like);
  const first = memory.seeds.findIndex(isVersion);
  const seeds = first < 0 ? [...memory.seeds] : memory.seeds.filter((other) => !isVersion(other));
  if (by !== undefined) seeds.splice(first < 0 ? seeds.length : first, 0, by);
  const names = new Set(shapes.map(({ name }) => name));
  return { seeds, shapes: [...memory.shapes.filter(({ name }) => !names.has(name)), ...shapes] };
}

function stampOf(path: string): string | undefined {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats && `${stats.ino} ${stats.size} ${stats.mtimeMs}`;
}

function readFile(path: string, stamp: string): KnownFile {
  const [whole, ...changes] = nodeFileSystem.readFile(path).toString().trimEnd().split('\n').map(parseObject);
  const { seeds, shapes } = whole ?? {};
  // A kill may have left the last line truncated.
  const isCut = changes.length > 0 && changes.at(-1) === undefined;
  if (isCut) changes.pop();
  if (!Array.isArray(seeds) || !Array.isArray(shapes) || changes.some((change) => change?.['like'] === undefined))
    throw new KafkaError('KAFKA_STORAGE_ERROR', `${path} is damaged; remove it, and the next seed is written anew`);
  const memory = (changes as Partial<SeedChange>[] as SeedChange[]).reduce(changed, { seeds, shapes });
  return { stamp, memory, room: isCut ? 0 : seeds.length - 1 - changes.length };
}

function know(path: string, file: KnownFile): KnownFile {
  knownFiles.delete(path);
  knownFiles.set(path, file);
  for (const other of [...knownFiles.keys()].slice(0, -MAX_KNOWN_FILES)) knownFiles.delete(other);
  return file;
}

function present(path: string): KnownFile {
  const stamp = stampOf(path);
  if (stamp === undefined) return { stamp: '', memory: { seeds: [], shapes: [] }, room: 0 };
  const known = knownFiles.get(path);
  return known?.stamp === stamp ? known : know(path, readFile(path, stamp));
}

/** Throws KafkaError KAFKA_STORAGE_ERROR for a damaged file. */
export function readMemory(target: Pick<Target, 'folder'>): SeedMemory {
  return present(pathIn(target)).memory;
}

/** Rewrites the whole store. */
export function writeMemory(target: Target, memory: SeedMemory, isSynced = true): void {
  const path = pathIn(target);
  const fileSystem = isSynced ? nodeFileSystem : ephemeralFileSystem;
  knownFiles.delete(path);
  if (memory.seeds.length > 0) fileSystem.writeFileAtomically(path, JSON.stringify(memory), OWNER_ONLY);
  else if (fileSystem.exists(path)) fileSystem.remove(path);
}

/** Replaces the earlier versions of a seed. Synchronous, so no other call in this process can interleave. */
export function changeMemory(target: Target, change: SeedChange): void {
  const path = pathIn(target);
  const { memory: before, room } = present(path);
  const memory = changed(before, change);
  if (room <= 0 || memory.seeds.length === 0) {
    writeMemory(target, memory);
    return;
  }
  knownFiles.delete(path);
  const file = nodeFileSystem.open(path, 'write');
  try {
    file.write([Buffer.from(`\n${JSON.stringify(change)}`)], file.sizeBytes());
    file.sync();
  } finally {
    file.close();
  }
  know(path, { stamp: stampOf(path) ?? '', memory, room: room - 1 });
}
