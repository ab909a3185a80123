import { KafkaError } from '../../base/kafka-error.ts';
import { safeLine } from '../../base/text/escape.ts';
import { ConfigResourceType, describeConfigs } from '../../client/admin/configs.ts';
import { listTopics } from '../../client/admin/topics/list-topics.ts';
import type { KafkaClient } from '../../client/index.ts';
import { partitionName } from '../../client/types.ts';
import { type ClearOptions, clearWith } from '../clear.ts';
import type { Session } from '../session.ts';
import { checkOwnGroups } from '../use/own-groups.ts';
import { claimTopics } from '../use/ownership.ts';
import { openSeed } from './keeping/copies.ts';
import { changeMemory, pathIn, readMemory, type SeedMemory, type TopicShape, withWritten } from './keeping/memory.ts';
import { withPending } from './keeping/pending.ts';
import { checkCollisions, type ParsedSeed, type ParsedTopic } from './reading/parse.ts';
import { carryOut } from './writing/carry-out.ts';
import { checkNoMembers, type OffsetRange, resolveOffsets } from './writing/groups.ts';
import { type Counts, checkContent, missingRecords, planSeed } from './writing/plan.ts';
import { needsRegistry, registerSchemas, withRegistryIf } from './writing/schemas.ts';
import { findTopics, restoreShapes, tryShapes } from './writing/topics.ts';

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
async function shapesOf(
  client: KafkaClient,
  topics: readonly ParsedTopic[],
  seeded: readonly TopicShape[],
): Promise<TopicShape[]> {
  const shapes = new Map<string, TopicShape>();
  let usual: number | undefined;
  for (const { name, partitions, replicationFactor, configs } of topics) {
    const earlier = shapes.get(name);
    let shape = seeded.find((known) => known.name === name);
    if (shape === undefined && (partitions ?? earlier) === undefined) usual ??= await defaultPartitions(client);
    shape ??= {
      name,
      partitions: partitions ?? earlier?.partitions ?? usual ?? 1,
      replicationFactor: replicationFactor ?? earlier?.replicationFactor ?? -1,
      configs: { ...earlier?.configs, ...configs },
    };
    shapes.set(name, shape);
  }
  return [...shapes.values()];
}

/** Validates one seed, adding to any error which seed failed and how to remove it. */
async function ofSeed<T>(session: Session, { seeds }: SeedMemory, index: number, check: () => Promise<T>): Promise<T> {
  try {
    return await check();
  } catch (error) {
    if (!(error instanceof KafkaError) || session.isEnded) throw error;
    const { origin, source } = seeds[index] ?? {};
    const name = origin === 'topics' ? 'the option topics' : (source?.name ?? 'an object');
    const remedy = `restore an earlier snapshot, or remove ${pathIn(session.target)}, which forgets all seeds`;
    const which = safeLine(`This is seed ${index + 1} of ${seeds.length} (${name}); if it is outdated, ${remedy}`);
    throw new KafkaError(error.errorName, `${error.message}. ${which}`, { cause: error });
  }
}

interface Rehearsal {
  readonly seeds: readonly ParsedSeed[];
  readonly shapes: readonly TopicShape[];
  /** For each seed. */
  readonly counts: readonly Counts[];
}

/** Validates all seeds against the broker as it will be after the clear. Changes nothing. */
async function rehearse(
  session: Session,
  client: KafkaClient,
  memory: SeedMemory,
  options: ClearOptions,
): Promise<Rehearsal> {
  const { target } = session;
  const seeds: ParsedSeed[] = [];
  for (const [i, { source }] of memory.seeds.entries())
    seeds.push(await ofSeed(session, memory, i, () => openSeed(target, source)));
  const [topics, groups] = [seeds.flatMap((seed) => seed.topics), seeds.flatMap((seed) => seed.groups)];
  const names = [
    ...topics.map(({ name }) => name),
    ...groups.flatMap(({ offsets }) => offsets.map(({ topic }) => topic)),
  ];
  await claimTopics(client, target, names);
  await checkOwnGroups(
    client,
    target,
    groups.map(({ id }) => id),
  );
  const [shapes, known, listed] = await Promise.all([
    shapesOf(client, topics, memory.shapes),
    findTopics(client, names),
    listTopics(client),
    checkNoMembers(client, groups),
  ]);
  checkCollisions(
    topics,
    listed.map(({ name }) => name),
  );
  for (const topic of await tryShapes(client, shapes, known, topics)) known.set(topic.name, topic);
  const counts: Counts[] = [];
  const filled = new Map<string, OffsetRange>();
  const hasSchemas = seeds.some((seed) => needsRegistry(seed.schemas, seed.topics));
  await withRegistryIf(hasSchemas, session, true, async (registry) => {
    if (options.schemas) await registry?.returnTo(new Map());
    for (const [i, seed] of seeds.entries()) {
      await ofSeed(session, memory, i, async () => {
        const own = await checkContent(
          session,
          await registerSchemas(session, registry, seed.schemas),
          seed.topics,
          known,
        );
        counts.push(own);
        const ranges = new Map(filled);
        for (const [name, numbers] of own) {
          const topic = known.get(name);
          if (topic === undefined || missingRecords(topic, numbers, ranges, {}) === undefined) continue;
          for (const partition of numbers.keys()) {
            const key = partitionName(name, partition);
            filled.set(key, { first: 0, end: ranges.get(key)?.end ?? 0 });
          }
        }
        for (const group of seed.groups) resolveOffsets(group, known, ranges);
      });
    }
  });
  return { seeds, shapes, counts };
}

function withOutcome(session: Session, outcome: string, remedy = ''): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof KafkaError) || session.isEnded) throw error;
    throw new KafkaError(
      error.errorName,
      `${outcome}: ${remedy === '' ? error.message : error.message.replace(/\.$/, '')}${remedy}`,
      { cause: error },
    );
  };
}

/** Clears, and rewrites all stored seeds in order. If validation fails, throws KafkaError before clearing. */
export async function reseed(session: Session, options: ClearOptions, { keepsFaults = false } = {}): Promise<void> {
  const { target } = session;
  const memory = readMemory(target);
  if (memory.seeds.length === 0) {
    const ways = '--seed FILE, ottla seed FILE, the option or the call seed, or records in the option topics';
    throw new KafkaError(
      'INVALID_REQUEST',
      `there is no seed to write again, so nothing was cleared; give one by ${ways}`,
    );
  }
  await session.withClient(async (client) => {
    const { seeds, shapes, counts } = await rehearse(session, client, memory, options).catch(
      withOutcome(session, 'the reseed cannot succeed, so nothing was cleared'),
    );
    const failed = (outcome: string) => withOutcome(session, outcome, '. Reseed again');
    await withPending(session, { kind: 'reseed', schemas: options.schemas === true }, async () => {
      await clearWith(session, client, { ...options, keepsFaults });
      await restoreShapes(client, target, shapes).catch(failed('the records are cleared, but no seed is written'));
      for (const [i, seed] of seeds.entries()) {
        await planSeed(session, client, seed, { trustsShapes: true, counts: counts[i] })
          .then((plan) => carryOut(session, client, plan))
          .catch(failed(`the records are cleared, but only ${i} of ${seeds.length} seeds are written`));
      }
      // Any unfinished seed is now complete.
      for (const seed of memory.seeds)
        if (seed.unfinished) changeMemory(target, { like: seed, by: withWritten(seed, seed.unfinished) });
    });
  });
}
