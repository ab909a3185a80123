/**
 * Writes the initial data of a broker or cluster that the library starts: the records of the `topics` option, and the
 * seed (a fixture of topics, schemas, records and offsets).
 */

import type { SeedSource } from '../services/test-api/seeds/source.ts';
import { hasPendingMarker } from '../services/test-api/seeds/store/pending.ts';
import type { Seed } from '../services/test-api/seeds/types.ts';
import type { TestApiSession } from '../services/test-api/session.ts';
import { rethrowAsConfigError, warnProcess } from './options.ts';
import { suiteHelpers } from './suite-helpers.ts';
import { definitionOf, type TopicDefinition, writeInitialRecords } from './topics.ts';

/** The startup seed option. */
export interface SeedOptions {
  /**
   * A seed to load at the start: the path of a YAML or JSON file, or the same content as an object. A restart on the
   * same `dataDir` does not load it again, but `clear({ reseed: true })` does.
   */
  readonly seed?: string | Seed;
}

/**
 * The topics must exist already. They are saved for `clear({ reseed: true })` when one of them has records, or when
 * there is a seed.
 * @param startedMs when startup began
 */
export async function writeInitialData(
  session: TestApiSession,
  topics: readonly (TopicDefinition | string)[],
  seed: SeedSource | undefined,
  startedMs: number,
): Promise<void> {
  if (hasPendingMarker(session.target.directory?.())) {
    const { resumeAtStartup } = await import('../services/test-api/seeds/resume.ts');
    for (const warning of await resumeAtStartup(session, startedMs)) warnProcess(warning.toString());
  }
  await writeInitialRecords(suiteHelpers(session), topics);
  const definitions = topics.map(definitionOf);
  if (definitions.some(({ records }) => records !== undefined || seed !== undefined))
    (await import('../services/test-api/seeds/initial-topics.ts')).storeInitialTopics(session.target, definitions);
  if (seed === undefined) return;
  const { seedAtStartup } = await import('../services/test-api/seeds/seed.ts');
  for (const warning of await seedAtStartup(session, seed).catch(rethrowAsConfigError)) warnProcess(warning);
}
