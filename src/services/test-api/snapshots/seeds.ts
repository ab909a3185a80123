/**
 * Rewrites a snapshot's seeds (test fixtures) into topics that are already restored and empty. `shapes` and
 * `seedShapes` are the specs of the seeded topics.
 */
import { safeLine } from '../../../common/base/text/escape.ts';
import { executeSeedPlan } from '../seeds/apply/execute.ts';
import { planSeed } from '../seeds/apply/plan.ts';
import { digestOf } from '../seeds/source.ts';
import { openSeed, pinSeedCopies, removeSeedCopies } from '../seeds/store/copies.ts';
import { readSeedStore, writeSeedStore } from '../seeds/store/seed-store.ts';
import type { TestCluster } from '../test-cluster.ts';
import type { SnapshotContext } from './context.ts';
import { type ClusterSnapshot, diffMaps, isJsonEqual, keyBy } from './snapshot.ts';

function currentSeeds(target: TestCluster): Pick<ClusterSnapshot, 'seeds' | 'seedShapes'> {
  const { seeds, shapes } = readSeedStore(target);
  return {
    seeds: keyBy(seeds, ({ origin, source }) => [origin, source.path ?? digestOf(source)]),
    seedShapes: keyBy(shapes, ({ name }) => name),
  };
}

/** The seeds for a new snapshot. Pins their files. */
export function seedsOf(target: TestCluster): Pick<ClusterSnapshot, 'seeds' | 'seedShapes'> {
  pinSeedCopies(target, readSeedStore(target).seeds);
  return currentSeeds(target);
}

/** The topics of seeds added since the snapshot. Call it before {@link restoreSeedStore}. */
export function topicsSeededSince(target: TestCluster, snapshot: ClusterSnapshot): string[] {
  const { set } = diffMaps(snapshot.seeds, currentSeeds(target).seeds);
  return [...set.values()].flatMap(({ written, unfinished }) => (written ?? unfinished)?.topics ?? []);
}

/** Removes the seeds added since the snapshot, so that no reseed brings them back. */
export function restoreSeedStore(target: TestCluster, snapshot: ClusterSnapshot): void {
  const store = { seeds: [...snapshot.seeds.values()], shapes: [...snapshot.seedShapes.values()] };
  const current = readSeedStore(target);
  if (isJsonEqual(current, store)) return;
  writeSeedStore(target, store);
  removeSeedCopies(target, current.seeds);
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
  context: SnapshotContext,
  snapshot: ClusterSnapshot,
  liveGroupIds: readonly string[],
  only?: readonly string[],
): Promise<WrittenSeeds> {
  const { session } = context;
  const topics: string[] = [];
  const caughtUp: { groupId: string; topic: string }[] = [];
  const exists = (name: string): boolean =>
    (snapshot.topics.has(name) || snapshot.ownTopics.has(name)) && only?.includes(name) !== false;
  for (const { source } of snapshot.seeds.values()) {
    const parsed = await openSeed(session.target, source);
    const groups = parsed.groups.flatMap((group) => {
      const offsets = group.offsets.filter(({ topic }) => exists(topic));
      if (offsets.length === 0) return [];
      if (!liveGroupIds.includes(group.id)) return { ...group, offsets };
      for (const { topic, partition, offset } of offsets)
        if (offset === 'latest' && partition === undefined) caughtUp.push({ groupId: group.id, topic });
      const cause = 'it has members, and Kafka lets only them commit; so it reads all seeded records again';
      if (offsets.some(({ offset }) => offset !== 'earliest' && offset !== 0))
        context.warnings.push(`the group ${safeLine(group.id)} does not get the offsets of its seed, because ${cause}`);
      return [];
    });
    const seed = { ...parsed, topics: parsed.topics.filter(({ name }) => exists(name)), groups };
    const client = await context.client();
    const plan = await planSeed(session, client, seed, { skipsTopicCheck: true });
    await executeSeedPlan(session, client, plan);
    topics.push(...plan.writes.map(({ topic }) => topic.name));
  }
  return { topics, caughtUp };
}
