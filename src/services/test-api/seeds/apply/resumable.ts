/**
 * Writes a seed (a test fixture), and records its progress in the seed store, a file in the data directory. A store
 * update replaces the entries that match `like` with `by`; `shapes` are the topic specs.
 */
import type { KafkaClient } from '../../../../client/index.ts';
import type { TestApiSession } from '../../session.ts';
import { openSeed, removeSeedCopies } from '../store/copies.ts';
import { readPendingMarker, removePendingMarker, withPendingMarker } from '../store/pending.ts';
import { isVersionOf, readSeedStore, type StoredSeed, updateSeedStore, withWritten } from '../store/seed-store.ts';
import { executeSeedPlan, PartialSeedError } from './execute.ts';
import { planSeed, type SeedPlan } from './plan.ts';

/**
 * Runs the steps under a pending marker, the file that records the operation (`work`) in progress. An existing marker
 * is kept. A seed's marker is removed once no seed is unfinished.
 */
async function withSeedMarker<T>(session: TestApiSession, steps: () => Promise<T>): Promise<T> {
  const { target } = session;
  try {
    return await (readPendingMarker(target) === undefined
      ? withPendingMarker(session, { kind: 'seed' }, steps)
      : steps());
  } finally {
    const hasUnfinished = readSeedStore(target).seeds.some(({ unfinished }) => unfinished);
    if (!hasUnfinished && readPendingMarker(target)?.work?.kind === 'seed') removePendingMarker(target);
  }
}

/**
 * The seed is stored as unfinished from before the first write until after the last, so that a restart after a kill can
 * resume it.
 */
export function writeAndStoreSeed(
  session: TestApiSession,
  client: KafkaClient,
  entry: StoredSeed,
  plan: SeedPlan,
): Promise<number> {
  const { target } = session;
  const earlier = readSeedStore(target).seeds.filter(isVersionOf(entry));
  const seedKey = { origin: entry.origin, source: entry.source };
  return withSeedMarker(session, async () => {
    updateSeedStore(target, { like: seedKey, by: { ...entry, unfinished: plan.progress } });
    try {
      const records = await executeSeedPlan(session, client, plan).catch((error: unknown) => {
        // A partly rolled back seed stays unfinished, so that the next attempt writes only the rest.
        if (!session.isEnded && !(error instanceof PartialSeedError))
          updateSeedStore(target, { like: seedKey, by: earlier[0] });
        throw error;
      });
      updateSeedStore(target, {
        like: seedKey,
        by: withWritten(entry, plan.progress),
        shapes: plan.topics.map(({ exists: _, effectiveConfigs: __, ...spec }) => spec),
      });
      return records;
    } finally {
      removeSeedCopies(target, earlier);
    }
  });
}

/** Writes the missing parts of a seed that is unfinished. */
export async function resumeSeed(session: TestApiSession, client: KafkaClient, seed: StoredSeed): Promise<void> {
  const { unfinished } = seed;
  if (unfinished === undefined) return;
  const parsed = await openSeed(session.target, seed.source);
  const options = { only: unfinished, resumeFrom: unfinished };
  await writeAndStoreSeed(session, client, seed, await planSeed(session, client, parsed, options));
}

export function resumeSeeds(session: TestApiSession): Promise<void> {
  const { seeds } = readSeedStore(session.target);
  return withPendingMarker(session, { kind: 'seed' }, () =>
    session.withClient(async (client) => {
      for (const seed of seeds) await resumeSeed(session, client, seed);
    }),
  );
}
