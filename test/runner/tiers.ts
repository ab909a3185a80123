/** Reads the lists in test/tiers. */
import { readFileSync } from 'node:fs';

/** The test files that are deferred to this tier. */
export function filesOfTier(tier: 'ci' | 'full'): string[] {
  return readFileSync(new URL(`../tiers/${tier}.txt`, import.meta.url), 'utf8')
    .split(/\r?\n/)
    .filter((line) => line !== '' && !line.startsWith('#'));
}
