/**
 * The seeds that a broker or cluster has got. They are in a file of its folder, so they outlast a restart and every broker of a
 * cluster finds them. A topic would show up in the tests, and retention or a user could empty it.
 */
import { join } from 'node:path';
import { parseObject } from '../../base/json-object.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import { ephemeralFileSystem, nodeFileSystem } from '../../base/system/files/file-system.ts';
import { OWNER_ONLY, SEEDS_FILE_NAME } from '../../base/system/files/safe-removal.ts';
import type { Target } from '../target.ts';

/** A seed with all that it needs. It is read without a look at the disk. */
export interface SeedSource {
  /** The seed in YAML or JSON. */
  readonly text: string;
  /** The name of its file, for errors. */
  readonly name?: string | undefined;
  /** The absolute path of its file. A later seed with the same path replaces this one. */
  readonly path?: string | undefined;
  /** The texts of the files that the seed names, by these names. */
  readonly files?: Readonly<Record<string, string>> | undefined;
}

/** The topics and groups of a seed that are written, or were. */
export interface SeedParts {
  readonly topics: readonly string[];
  readonly groups: readonly string[];
}

/** A seeding that has begun. The ends of the partitions before it tell how far it has come. */
export interface Progress extends SeedParts {
  /** The end offsets by `topic-partition`; a missing one is 0. */
  readonly ends: Readonly<Record<string, number>>;
}

export interface RememberedSeed {
  /** `topics` is the library's option of this name. */
  readonly origin: 'topics' | 'start' | 'call';
  readonly source: SeedSource;
  /** The parts that this seed and its earlier versions have written. */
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
  /** The seeded topics as they were after their seeding. */
  readonly shapes: readonly TopicShape[];
}

function pathOf({ folder }: Target): string {
  if (folder === undefined) throw new KafkaError('UNSUPPORTED_VERSION', 'seeds need the folder of a broker');
  return join(folder(), SEEDS_FILE_NAME);
}

/** Throws KafkaError KAFKA_STORAGE_ERROR for a damaged file. */
export function readMemory(target: Target): SeedMemory {
  const path = pathOf(target);
  if (!nodeFileSystem.exists(path)) return { seeds: [], shapes: [] };
  const { seeds, shapes } = parseObject(nodeFileSystem.readFile(path).toString()) ?? {};
  if (Array.isArray(seeds) && Array.isArray(shapes)) return { seeds, shapes };
  throw new KafkaError('KAFKA_STORAGE_ERROR', `${path} is damaged; remove it, and the next seed is written anew`);
}

/** Changes the memory within one turn, so that no other call of this process comes between. */
export function changeMemory(target: Target, change: (memory: SeedMemory) => SeedMemory, isSynced = true): void {
  const memory = change(readMemory(target));
  const fileSystem = isSynced ? nodeFileSystem : ephemeralFileSystem;
  if (memory.seeds.length > 0) fileSystem.writeFileAtomically(pathOf(target), JSON.stringify(memory), OWNER_ONLY);
  else if (fileSystem.exists(pathOf(target))) fileSystem.remove(pathOf(target));
}
