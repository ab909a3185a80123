/**
 * A reseed clears the cluster and writes all stored seeds (test fixtures) again. `store.shapes` holds the topic specs
 * from the time of seeding.
 */
import { ConfigResourceType, describeConfigs } from '../../../client/admin/configs.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import { type ClearOptions, clearData } from '../clear.ts';
import { checkOwnedGroups } from '../external-cluster/owned-groups.ts';
import { claimTopics } from '../external-cluster/ownership.ts';
import type { TestApiSession } from '../session.ts';
import { executeSeedPlan } from './apply/execute.ts';
import { checkNoMembers, resolveOffsets, type SeedOffsetRange } from './apply/groups.ts';
import { checkSeedRecords, missingRecords, planSeed, type SeedRecordCounts } from './apply/plan.ts';
import { needsRegistry, registerSchemas, withRegistryIf } from './apply/schemas.ts';
import { findTopics, restoreTopicSpecs, validateTopicSpecs } from './apply/topics.ts';
import { checkCollisions, type ParsedSeed, type ParsedTopic } from './parse/parse.ts';
import { openSeed } from './store/copies.ts';
import { withPendingMarker } from './store/pending.ts';
import {
  readSeedStore,
  type SeededTopicSpec,
  type SeedStore,
  seedFilePath,
  updateSeedStore,
  withWritten,
} from './store/seed-store.ts';

async function defaultPartitions(client: KafkaClient): Promise<number> {
  await client.refreshNodes();
  const [id] = client.metadata.brokers.keys();
  const resource = { type: ConfigResourceType.BROKER, name: String(id) };
  const [described] = await describeConfigs(client, [resource], { names: ['num.partitions'] });
  if (described?.error) throw described.error;
  return Number(described?.entries[0]?.value ?? 1);
}

/**
 * The spec that each topic had after seeding. Without a stored one, as for the `topics` option, it is derived from the
 * definitions.
 */
async function topicSpecsOf(
  client: KafkaClient,
  topics: readonly ParsedTopic[],
  seeded: readonly SeededTopicSpec[],
): Promise<SeededTopicSpec[]> {
  const specs = new Map<string, SeededTopicSpec>();
  let defaultCount: number | undefined;
  for (const { name, partitions, replicationFactor, configs } of topics) {
    const earlier = specs.get(name);
    let spec = seeded.find((known) => known.name === name);
    if (spec === undefined && (partitions ?? earlier) === undefined) defaultCount ??= await defaultPartitions(client);
    spec ??= {
      name,
      partitions: partitions ?? earlier?.partitions ?? defaultCount ?? 1,
      replicationFactor: replicationFactor ?? earlier?.replicationFactor ?? -1,
      configs: { ...earlier?.configs, ...configs },
    };
    specs.set(name, spec);
  }
  return [...specs.values()];
}

/** Validates one seed, adding to any error which seed failed and how to remove it. */
async function withSeedContext<T>(
  session: TestApiSession,
  { seeds }: SeedStore,
  index: number,
  check: () => Promise<T>,
): Promise<T> {
  try {
    return await check();
  } catch (error) {
    if (!(error instanceof KafkaError) || session.isEnded) throw error;
    const { origin, source } = seeds[index] ?? {};
    const name = origin === 'topics' ? 'the option topics' : (source?.name ?? 'an object');
    const hint = `restore an earlier snapshot, or remove ${seedFilePath(session.target)}, which forgets all seeds`;
    const which = safeLine(`This is seed ${index + 1} of ${seeds.length} (${name}); if it is outdated, ${hint}`);
    throw new KafkaError(error.errorName, `${error.message}. ${which}`, { cause: error });
  }
}

interface DryRunResult {
  readonly seeds: readonly ParsedSeed[];
  readonly shapes: readonly SeededTopicSpec[];
  /** For each seed. */
  readonly counts: readonly SeedRecordCounts[];
}

/** Validates all seeds against the broker as it will be after the clear. Changes nothing. */
async function dryRun(
  session: TestApiSession,
  client: KafkaClient,
  store: SeedStore,
  options: ClearOptions,
): Promise<DryRunResult> {
  const { target } = session;
  const seeds: ParsedSeed[] = [];
  for (const [i, { source }] of store.seeds.entries())
    seeds.push(await withSeedContext(session, store, i, () => openSeed(target, source)));
  const [topics, groups] = [seeds.flatMap((seed) => seed.topics), seeds.flatMap((seed) => seed.groups)];
  const names = [
    ...topics.map(({ name }) => name),
    ...groups.flatMap(({ offsets }) => offsets.map(({ topic }) => topic)),
  ];
  await claimTopics(client, target, names);
  await checkOwnedGroups(
    client,
    target,
    groups.map(({ id }) => id),
  );
  const [specs, known, listings] = await Promise.all([
    topicSpecsOf(client, topics, store.shapes),
    findTopics(client, names),
    listTopics(client),
    checkNoMembers(client, groups),
  ]);
  checkCollisions(
    topics,
    listings.map(({ name }) => name),
  );
  for (const topic of await validateTopicSpecs(client, specs, known, topics)) known.set(topic.name, topic);
  const counts: SeedRecordCounts[] = [];
  const seededRanges = new Map<string, SeedOffsetRange>();
  const hasSchemas = seeds.some((seed) => needsRegistry(seed.schemas, seed.topics));
  await withRegistryIf(hasSchemas, session, true, async (registry) => {
    if (options.schemas) await registry?.restore(new Map());
    for (const [i, seed] of seeds.entries()) {
      await withSeedContext(session, store, i, async () => {
        const seedCounts = await checkSeedRecords(
          session,
          await registerSchemas(session, registry, seed.schemas),
          seed.topics,
          known,
        );
        counts.push(seedCounts);
        const ranges = new Map(seededRanges);
        for (const [name, partitionCounts] of seedCounts) {
          const topic = known.get(name);
          if (topic === undefined || missingRecords(topic, partitionCounts, ranges, {}) === undefined) continue;
          for (const partition of partitionCounts.keys()) {
            const key = partitionName(name, partition);
            seededRanges.set(key, { first: 0, end: ranges.get(key)?.end ?? 0 });
          }
        }
        for (const group of seed.groups) resolveOffsets(group, known, ranges);
      });
    }
  });
  return { seeds, shapes: specs, counts };
}

function rethrowWithContext(session: TestApiSession, outcome: string, hint = ''): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof KafkaError) || session.isEnded) throw error;
    throw new KafkaError(
      error.errorName,
      `${outcome}: ${hint === '' ? error.message : error.message.replace(/\.$/, '')}${hint}`,
      { cause: error },
    );
  };
}

/** Clears, and rewrites all stored seeds in order. If validation fails, throws KafkaError before clearing. */
export async function reseed(
  session: TestApiSession,
  options: ClearOptions,
  { keepsFaults = false } = {},
): Promise<void> {
  const { target } = session;
  const store = readSeedStore(target);
  if (store.seeds.length === 0) {
    const ways = '--seed FILE, ottla seed FILE, the option or the call seed, or records in the option topics';
    throw new KafkaError(
      'INVALID_REQUEST',
      `there is no seed to write again, so nothing was cleared; give one by ${ways}`,
    );
  }
  await session.withClient(async (client) => {
    const {
      seeds,
      shapes: specs,
      counts,
    } = await dryRun(session, client, store, options).catch(
      rethrowWithContext(session, 'the reseed cannot succeed, so nothing was cleared'),
    );
    const failed = (outcome: string) => rethrowWithContext(session, outcome, '. Reseed again');
    await withPendingMarker(session, { kind: 'reseed', schemas: options.schemas === true }, async () => {
      await clearData(session, client, { ...options, keepsFaults });
      await restoreTopicSpecs(client, target, specs).catch(failed('the records are cleared, but no seed is written'));
      for (const [i, seed] of seeds.entries()) {
        await planSeed(session, client, seed, { skipsTopicCheck: true, counts: counts[i] })
          .then((plan) => executeSeedPlan(session, client, plan))
          .catch(failed(`the records are cleared, but only ${i} of ${seeds.length} seeds are written`));
      }
      // Any unfinished seed is now complete: replace its entry (`like`) with a finished one (`by`).
      for (const seed of store.seeds)
        if (seed.unfinished) updateSeedStore(target, { like: seed, by: withWritten(seed, seed.unfinished) });
    });
  });
}
