/** The state with which a broker or cluster of the library begins: the first records of its topics, and its seed. */
import { KafkaError } from '../base/kafka-error.ts';
import { loadSeed, seedAtStart } from '../control/seeds/front.ts';
import type { SeedSource } from '../control/seeds/memory.ts';
import type { Seed } from '../control/seeds/types.ts';
import type { Session } from '../control/session.ts';
import { warnProcess } from './options.ts';
import { suiteHelpers } from './suite-helpers.ts';
import { definitionOf, type TopicDefinition, writeFirstRecords } from './topics.ts';

/** The option of a start that gives it a seed. */
export interface SeedOptions {
  /**
   * Topics, schemas, records and group offsets to write before the start resolves: the path of a YAML or JSON file, or the same
   * content as an object. A `dataDir` gets them only once. `clear({ reseed: true })` brings them back.
   */
  readonly seed?: string | Seed;
}

/** A mistake in the seed is one in the options. */
function asWrongOption(error: unknown): never {
  const isMistake = error instanceof KafkaError && error.errorName === 'INVALID_REQUEST';
  throw isMistake ? new KafkaError('INVALID_CONFIG', error.message) : error;
}

/** Reads and checks the seed before anything starts. Throws KafkaError INVALID_CONFIG. */
export async function seedOf({ seed }: SeedOptions): Promise<SeedSource | undefined> {
  return seed === undefined ? undefined : loadSeed(seed, process.cwd()).catch(asWrongOption);
}

/** The topics exist already. They count as a seed when one of them has records, or when there is a seed. */
export async function writeFirstState(
  session: Session,
  topics: readonly (TopicDefinition | string)[] = [],
  seed: SeedSource | undefined,
): Promise<void> {
  await writeFirstRecords(suiteHelpers(session), topics);
  const definitions = topics.map(definitionOf);
  if (definitions.some(({ records }) => records !== undefined || seed !== undefined))
    (await import('../control/seeds/first-topics.ts')).rememberTopics(session.target, definitions);
  const remark = seed && (await seedAtStart(session, seed).catch(asWrongOption));
  if (remark !== undefined) warnProcess(remark);
}
