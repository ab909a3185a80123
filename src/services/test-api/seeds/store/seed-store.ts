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
import { parseObject } from '../../../../common/base/json-object.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { ephemeralFileSystem, nodeFileSystem } from '../../../../common/base/system/files/file-system.ts';
import { OWNER_ONLY, SEEDS_FILE_NAME } from '../../../../common/base/system/files/safe-removal.ts';
import type { TestCluster } from '../../test-cluster.ts';
import { digestOf, type SeedSource, type StoredSeedSource } from '../source.ts';

const MAX_CACHED_FILES = 8;

/** The names of a seed's topics and groups. */
export interface SeedResources {
  readonly topics: readonly string[];
  readonly groups: readonly string[];
}

/** A seeding in progress. The end offsets from before it began show how far it got. */
export interface SeedProgress extends SeedResources {
  /** The end offsets by `topic-partition`; a missing one is 0. */
  readonly ends: Readonly<Record<string, number>>;
  /** The topics that get no records, because they had some already. */
  readonly filled?: readonly string[] | undefined;
}

export interface StoredSeed {
  /** `topics` is the library's option of this name. */
  readonly origin: 'topics' | 'start' | 'call';
  /** Inline text for that option and for seeds stored by release 0.3.0; otherwise a reference to stored copies. */
  readonly source: StoredSeedSource | SeedSource;
  /** The topics and groups that this seed and its earlier versions have written. */
  readonly written?: SeedResources | undefined;
  readonly unfinished?: SeedProgress | undefined;
}

export interface SeededTopicSpec {
  readonly name: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  /** The configs that are set for the topic itself. */
  readonly configs: Readonly<Record<string, string>>;
}

export interface SeedStore {
  readonly seeds: readonly StoredSeed[];
  /** The partition counts, replication factors and configs of the topics right after seeding. */
  readonly shapes: readonly SeededTopicSpec[];
}

export interface SeedChange {
  /** The seed whose earlier versions are removed. */
  readonly like: Pick<StoredSeed, 'origin' | 'source'>;
  /** The replacement. */
  readonly by?: StoredSeed | undefined;
  readonly shapes?: readonly SeededTopicSpec[];
}

interface CachedFile {
  /** Differs when another process has changed the file. */
  readonly fingerprint: string;
  readonly store: SeedStore;
  /** The number of changes that may still be appended. */
  readonly appendsLeft: number;
}

const fileCache = new Map<string, CachedFile>();

/** The path of a file of seeds in the directory of a broker or cluster. */
export function seedFilePath({ directory }: Pick<TestCluster, 'directory'>, name = SEEDS_FILE_NAME): string {
  if (directory === undefined) throw new KafkaError('UNSUPPORTED_VERSION', 'seeds need the data directory of a broker');
  return join(directory(), name);
}

/** True for an earlier version of a seed: the same content, the same file, or the seed of an earlier start. */
export function isVersionOf({ origin, source }: SeedChange['like']): (other: StoredSeed) => boolean {
  const digest = digestOf(source);
  return (other) =>
    other.origin !== 'topics' &&
    ((origin === 'start' && other.origin === 'start') ||
      (source.path !== undefined && other.source.path === source.path) ||
      digestOf(other.source) === digest);
}

/** Marks topics and groups of a seed as written. */
export function withWritten({ origin, source, written }: StoredSeed, resources: SeedResources): StoredSeed {
  const union = (name: keyof SeedResources): string[] => [...new Set([...(written?.[name] ?? []), ...resources[name]])];
  return { origin, source, written: { topics: union('topics'), groups: union('groups') } };
}

function applyChange(
  store: SeedStore,
  { like: seedKey, by: replacement, shapes: topicSpecs = [] }: SeedChange,
): SeedStore {
  const isVersion = isVersionOf(seedKey);
  const first = store.seeds.findIndex(isVersion);
  const seeds = first < 0 ? [...store.seeds] : store.seeds.filter((other) => !isVersion(other));
  if (replacement !== undefined) seeds.splice(first < 0 ? seeds.length : first, 0, replacement);
  const names = new Set(topicSpecs.map(({ name }) => name));
  return { seeds, shapes: [...store.shapes.filter(({ name }) => !names.has(name)), ...topicSpecs] };
}

function fingerprintOf(path: string): string | undefined {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats && `${stats.ino} ${stats.size} ${stats.mtimeMs}`;
}

function readFile(path: string, fingerprint: string): CachedFile {
  const [snapshot, ...changes] = nodeFileSystem.readFile(path).toString().trimEnd().split('\n').map(parseObject);
  const { seeds, shapes: topicSpecs } = snapshot ?? {};
  // A kill may have left the last line truncated.
  const isTruncated = changes.length > 0 && changes.at(-1) === undefined;
  if (isTruncated) changes.pop();
  if (!Array.isArray(seeds) || !Array.isArray(topicSpecs) || changes.some((change) => change?.['like'] === undefined))
    throw new KafkaError('KAFKA_STORAGE_ERROR', `${path} is damaged; remove it, and the next seed is written anew`);
  const store = (changes as Partial<SeedChange>[] as SeedChange[]).reduce(applyChange, { seeds, shapes: topicSpecs });
  return { fingerprint, store, appendsLeft: isTruncated ? 0 : seeds.length - 1 - changes.length };
}

function cacheFile(path: string, file: CachedFile): CachedFile {
  fileCache.delete(path);
  fileCache.set(path, file);
  for (const other of [...fileCache.keys()].slice(0, -MAX_CACHED_FILES)) fileCache.delete(other);
  return file;
}

function loadFile(path: string): CachedFile {
  const stamp = fingerprintOf(path);
  if (stamp === undefined) return { fingerprint: '', store: { seeds: [], shapes: [] }, appendsLeft: 0 };
  const cached = fileCache.get(path);
  return cached?.fingerprint === stamp ? cached : cacheFile(path, readFile(path, stamp));
}

/** Throws KafkaError KAFKA_STORAGE_ERROR for a corrupt file. */
export function readSeedStore(target: Pick<TestCluster, 'directory'>): SeedStore {
  return loadFile(seedFilePath(target)).store;
}

/** Rewrites the whole store. */
export function writeSeedStore(target: TestCluster, store: SeedStore, isSynced = true): void {
  const path = seedFilePath(target);
  const fileSystem = isSynced ? nodeFileSystem : ephemeralFileSystem;
  fileCache.delete(path);
  if (store.seeds.length > 0) fileSystem.writeFileAtomically(path, JSON.stringify(store), OWNER_ONLY);
  else if (fileSystem.exists(path)) fileSystem.remove(path);
}

/** Replaces the earlier versions of a seed. Synchronous, so no other call in this process can interleave. */
export function updateSeedStore(target: TestCluster, change: SeedChange): void {
  const path = seedFilePath(target);
  const { store: before, appendsLeft } = loadFile(path);
  const store = applyChange(before, change);
  if (appendsLeft <= 0 || store.seeds.length === 0) {
    writeSeedStore(target, store);
    return;
  }
  fileCache.delete(path);
  const file = nodeFileSystem.open(path, 'write');
  try {
    file.write([Buffer.from(`\n${JSON.stringify(change)}`)], file.sizeBytes());
    file.sync();
  } finally {
    file.close();
  }
  cacheFile(path, { fingerprint: fingerprintOf(path) ?? '', store, appendsLeft: appendsLeft - 1 });
}
