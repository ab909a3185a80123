/**
 * Loads the startup seed. Release 0.3.0 accepted some seeds that are now invalid, and its data directories must still
 * start with them.
 */
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import type { SeedSource } from '../source.ts';
import { isWrittenByLegacyRelease } from '../store/legacy-seeds.ts';
import { loadSeed } from './load.ts';

export interface StartupSeedOptions {
  readonly cwd: string;
  /** The data directory that holds the seed store; undefined for a new one. */
  readonly dataDir: () => string | undefined;
  readonly warn: (warning: string) => void;
}

/** Returns undefined for an invalid seed that release 0.3.0 has already written. Throws KafkaError INVALID_REQUEST. */
export async function loadStartupSeed(
  input: unknown,
  { cwd, dataDir, warn }: StartupSeedOptions,
): Promise<SeedSource | undefined> {
  let source: SeedSource | undefined;
  try {
    return await loadSeed(input, cwd, (read) => {
      source = read;
    });
  } catch (error) {
    if (!(error instanceof KafkaError) || source === undefined) throw error;
    const path = dataDir();
    if (path === undefined || !isWrittenByLegacyRelease(path, source, cwd)) throw error;
    warn(`an earlier release has written this seed, and its data stays. Fix it before a reseed: ${error.message}`);
    return undefined;
  }
}
