/** Writes a seed, and records its progress in the seed store. */
import type { KafkaClient } from '../../../client/index.ts';
import type { Session } from '../../session.ts';
import { dropCopies, openSeed } from '../keeping/copies.ts';
import { changeMemory, isVersionOf, type RememberedSeed, readMemory, withWritten } from '../keeping/memory.ts';
import { dropPending, readPending, withPending } from '../keeping/pending.ts';
import { carryOut, PartialSeedError } from './carry-out.ts';
import { type Plan, planSeed } from './plan.ts';

/** Keeps the pending marker of an earlier operation. A seed's marker is removed once no seed is unfinished. */
async function withNote<T>(session: Session, steps: () => Promise<T>): Promise<T> {
  const { target } = session;
  try {
    return await (readPending(target) === undefined ? withPending(session, { kind: 'seed' }, steps) : steps());
  } finally {
    const isOpen = readMemory(target).seeds.some(({ unfinished }) => unfinished);
    if (!isOpen && readPending(target)?.work?.kind === 'seed') dropPending(target);
  }
}

/**
 * The seed is stored as unfinished from before the first write until after the last, so that a restart after a kill can
 * resume it.
 */
export function writeRemembered(
  session: Session,
  client: KafkaClient,
  entry: RememberedSeed,
  plan: Plan,
): Promise<number> {
  const { target } = session;
  const earlier = readMemory(target).seeds.filter(isVersionOf(entry));
  const like = { origin: entry.origin, source: entry.source };
  return withNote(session, async () => {
    changeMemory(target, { like, by: { ...entry, unfinished: plan.progress } });
    try {
      const records = await carryOut(session, client, plan).catch((error: unknown) => {
        // A partly rolled back seed stays unfinished, so that the next attempt writes only the rest.
        if (!session.isEnded && !(error instanceof PartialSeedError)) changeMemory(target, { like, by: earlier[0] });
        throw error;
      });
      changeMemory(target, {
        like,
        by: withWritten(entry, plan.progress),
        shapes: plan.topics.map(({ exists: _, effective: __, ...shape }) => shape),
      });
      return records;
    } finally {
      dropCopies(target, earlier);
    }
  });
}

/** Writes the missing parts of a seed that is unfinished. */
export async function resume(session: Session, client: KafkaClient, seed: RememberedSeed): Promise<void> {
  const { unfinished } = seed;
  if (unfinished === undefined) return;
  const parsed = await openSeed(session.target, seed.source);
  const options = { only: unfinished, resumes: unfinished };
  await writeRemembered(session, client, seed, await planSeed(session, client, parsed, options));
}

export function finishSeeds(session: Session): Promise<void> {
  const { seeds } = readMemory(session.target);
  return withPending(session, { kind: 'seed' }, () =>
    session.withClient(async (client) => {
      for (const seed of seeds) await resume(session, client, seed);
    }),
  );
}
