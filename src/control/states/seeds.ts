/** Rewrites a snapshot's seeds into topics that are already restored and empty. */
import { safeLine } from '../../base/text/escape.ts';
import { dropCopies, holdCopies, openSeed } from '../seeds/keeping/copies.ts';
import { readMemory, writeMemory } from '../seeds/keeping/memory.ts';
import { digestOf } from '../seeds/source.ts';
import { carryOut } from '../seeds/writing/carry-out.ts';
import { planSeed } from '../seeds/writing/plan.ts';
import type { Target } from '../target.ts';
import { changes, isSame, keyed, type State } from './state.ts';
import type { Visit } from './visit.ts';

function presentSeeds(target: Target): Pick<State, 'seeds' | 'seedShapes'> {
  const { seeds, shapes } = readMemory(target);
  return {
    seeds: keyed(seeds, ({ origin, source }) => [origin, source.path ?? digestOf(source)]),
    seedShapes: keyed(shapes, ({ name }) => name),
  };
}

/** The seeds for a new snapshot. Pins their files. */
export function seedsOf(target: Target): Pick<State, 'seeds' | 'seedShapes'> {
  holdCopies(target, readMemory(target).seeds);
  return presentSeeds(target);
}

/** The topics of seeds added since the snapshot. Call it before {@link restoreSeedStore}. */
export function topicsSeededSince(target: Target, state: State): string[] {
  const { set } = changes(state.seeds, presentSeeds(target).seeds);
  return [...set.values()].flatMap(({ written, unfinished }) => (written ?? unfinished)?.topics ?? []);
}

/** Removes the seeds added since the snapshot, so that no reseed brings them back. */
export function restoreSeedMemory(target: Target, state: State): void {
  const memory = { seeds: [...state.seeds.values()], shapes: [...state.seedShapes.values()] };
  const present = readMemory(target);
  if (isSame(present, memory)) return;
  writeMemory(target, memory);
  dropCopies(target, present.seeds);
}

export interface WrittenSeeds {
  /** The topics that have got records. */
  readonly topics: readonly string[];
  /** The groups with members whose seeded offset is the end of a topic. */
  readonly caughtUp: readonly { readonly groupId: string; readonly topic: string }[];
}

/**
 * Skips topics that are not in the snapshot: they were deleted after seeding.
 * @param only the topics to write; the default is all
 */
export async function writeSeeds(
  visit: Visit,
  state: State,
  liveGroupIds: readonly string[],
  only?: readonly string[],
): Promise<WrittenSeeds> {
  const { session } = visit;
  const topics: string[] = [];
  const caughtUp: { groupId: string; topic: string }[] = [];
  const exists = (name: string): boolean =>
    (state.topics.has(name) || state.ownTopics.has(name)) && only?.includes(name) !== false;
  for (const { source } of state.seeds.values()) {
    const parsed = await openSeed(session.target, source);
    const groups = parsed.groups.flatMap((group) => {
      const offsets = group.offsets.filter(({ topic }) => exists(topic));
      if (offsets.length === 0) return [];
      if (!liveGroupIds.includes(group.id)) return { ...group, offsets };
      for (const { topic, partition, offset } of offsets)
        if (offset === 'latest' && partition === undefined) caughtUp.push({ groupId: group.id, topic });
      const cause = 'it has members, and Kafka lets only them commit; so it reads all seeded records again';
      if (offsets.some(({ offset }) => offset !== 'earliest' && offset !== 0))
        visit.notes.push(`the group ${safeLine(group.id)} does not get the offsets of its seed, because ${cause}`);
      return [];
    });
    const seed = { ...parsed, topics: parsed.topics.filter(({ name }) => exists(name)), groups };
    const client = await visit.client();
    const plan = await planSeed(session, client, seed, { trustsShapes: true });
    await carryOut(session, client, plan);
    topics.push(...plan.writes.map(({ topic }) => topic.name));
  }
  return { topics, caughtUp };
}
