/**
 * Recognizes seeds in a data directory of release 0.3.0, which stored every referenced file inline in the seed store,
 * records files included.
 */
import { dirname } from 'node:path';
import { readTextFile, TextError } from '../../../../common/base/text/decode.ts';
import type { TestCluster } from '../../test-cluster.ts';
import { MAX_CHARACTERS, normalizeLineEndings } from '../parse/load.ts';
import { digestOf, type SeedSource, type StoredSeedSource } from '../source.ts';
import { copyPathOf } from './copies.ts';
import { readSeedStore, type StoredSeed, writeSeedStore } from './seed-store.ts';

/** @param textOf returns the current text of a file that the seed references */
function isUnchanged({ origin, source }: StoredSeed, text: string, textOf: (name: string) => string | undefined) {
  if (origin === 'topics' || 'digest' in source || source.text !== text) return false;
  return Object.entries(source.files ?? {}).every(([name, content]) => textOf(name) === content);
}

function textOfFile(path: string, cwd?: string): string | undefined {
  try {
    return normalizeLineEndings(readTextFile(path, { ...(cwd !== undefined && { cwd }), maxBytes: MAX_CHARACTERS }));
  } catch (error) {
    if (error instanceof TextError) return undefined;
    throw error;
  }
}

/**
 * Seeds with records files now have a different digest, so a legacy entry is converted in order to match the same seed.
 */
export function migrateLegacySeed(
  target: TestCluster,
  { text, files = {} }: SeedSource,
  storedSource: StoredSeedSource,
): void {
  const textOf = (name: string): string | undefined => {
    const copy = Object.hasOwn(storedSource.copies, name) ? storedSource.copies[name] : undefined;
    return copy === undefined ? files[name] : textOfFile(copyPathOf(target, copy, 'records'));
  };
  const { seeds, shapes: topicSpecs } = readSeedStore(target);
  const old = seeds.find((seed) => isUnchanged(seed, text, textOf) && digestOf(seed.source) !== storedSource.digest);
  if (old !== undefined)
    writeSeedStore(target, {
      seeds: seeds.map((seed) => (seed === old ? { ...seed, source: storedSource } : seed)),
      shapes: topicSpecs,
    });
}

/**
 * True when release 0.3.0 has written this seed completely to a directory. The seed need not be valid for the current
 * parser.
 */
export function isWrittenByLegacyRelease(directory: string, { text, path }: SeedSource, cwd: string): boolean {
  const textOf = (name: string) => textOfFile(name, path === undefined ? cwd : dirname(path));
  const { seeds } = readSeedStore({ directory: () => directory });
  return seeds.some((seed) => seed.unfinished === undefined && isUnchanged(seed, text, textOf));
}
