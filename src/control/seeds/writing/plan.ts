/** Plans a seed: validates all of it and changes nothing. `executeSeedPlan` then writes it. */
import { sleep } from '../../../base/clock.ts';
import { Pace } from '../../../base/waiting/steps.ts';
import { listOffsetsAt, OffsetSpec } from '../../../client/admin/topics/offsets.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { allSucceeded } from '../../../client/results.ts';
import { partitionName } from '../../../client/types.ts';
import type { Session } from '../../session.ts';
import { checkOwnGroups } from '../../use/own-groups.ts';
import { claimTopics } from '../../use/ownership.ts';
import { notWithRealKafka } from '../../use/refusal.ts';
import type { Progress, SeedParts } from '../keeping/memory.ts';
import type { ParsedSeed, ParsedTopic } from '../reading/parse.ts';
import { Warnings } from '../reading/place.ts';
import { RECORDS_A_PIECE } from '../reading/records-file.ts';
import { checkNoMembers, type GroupCommit, type OffsetRange, resolveOffsets } from './groups.ts';
import { checkRecords, type TopicWrite } from './records.ts';
import { needsRegistry, type RecordSource, registerSchemas, withRegistryIf } from './schemas.ts';
import { checkShape, findTopics, type KnownTopic, tryTopics } from './topics.ts';

/** A seed's record counts, by topic and partition. */
export type Counts = ReadonlyMap<string, readonly number[]>;

export interface PlanOptions {
  /** The topics and groups to write; the default is all. Schemas are always registered, which is idempotent. */
  readonly only?: SeedParts | undefined;
  /** An interrupted seeding to resume. The records that it wrote are skipped. */
  readonly resumes?: Progress | undefined;
  /** True to write no records to a topic that has some. */
  readonly fillsOnlyEmpty?: boolean;
  /** True when the caller has just restored the topics' partitions and configs. */
  readonly trustsShapes?: boolean;
  /** The result of {@link checkSeedRecords}, when the caller has just validated the seed against these topics. */
  readonly counts?: Counts | undefined;
}

export interface Plan {
  readonly seed: ParsedSeed;
  readonly options: PlanOptions;
  readonly progress: Progress;
  /** The topics that are written, as they are or will be. */
  readonly topics: readonly KnownTopic[];
  /** The current offset ranges, by `topic-partition`. */
  readonly present: ReadonlyMap<string, OffsetRange>;
  readonly writes: readonly TopicWrite[];
  readonly commits: readonly GroupCommit[];
  /** The groups that exist already, if the seed has any. */
  readonly knownGroups: ReadonlySet<string>;
  readonly warnings: readonly string[];
}

export async function presentRanges(
  client: KafkaClient,
  topics: readonly KnownTopic[],
): Promise<Map<string, OffsetRange>> {
  const partitions = topics.flatMap(({ name: topic, partitions: length }) =>
    Array.from({ length }, (_, partition) => ({ topic, partition })),
  );
  if (partitions.length === 0) return new Map();
  const at = (timestamp: number) => listOffsetsAt(client, partitions, timestamp).then(allSucceeded);
  const [starts, ends] = await Promise.all([at(OffsetSpec.EARLIEST), at(OffsetSpec.LATEST)]);
  return new Map(
    Array.from(ends, ([name, { offset }]) => [name, { first: starts.get(name)?.offset ?? 0, end: offset }]),
  );
}

/** Returns the records still to write, and sets the topic's `ranges` to the offsets of the seed's records. */
export function missingRecords(
  { name }: KnownTopic,
  counts: readonly number[],
  ranges: Map<string, OffsetRange>,
  { resumes, fillsOnlyEmpty = false }: PlanOptions,
): Pick<TopicWrite, 'counts' | 'skips' | 'isBehindOthers'> | undefined {
  const present = counts.map((_, i) => ranges.get(partitionName(name, i)) ?? { first: 0, end: 0 });
  const isBehindOthers = present.some(({ first, end }) => end > first);
  const isFilled = isBehindOthers && (fillsOnlyEmpty || resumes?.filled?.includes(name) === true);
  if (isFilled || counts.every((count) => count === 0)) return undefined;
  const skips = present.map(({ first: start, end }, i) => {
    const count = counts[i] ?? 0;
    // The records of the last attempt may have been rolled back or cleared.
    const first =
      resumes === undefined || start === end ? end : Math.min(end, resumes.ends[partitionName(name, i)] ?? 0);
    ranges.set(partitionName(name, i), { first, end: first + count });
    return Math.min(count, end - first);
  });
  return skips.some((skip, i) => skip !== counts[i]) ? { counts, skips, isBehindOthers } : undefined;
}

/** Validates all records against the existing or planned topics. Throws KafkaError with the location in the seed. */
export async function checkContent(
  { clock }: Session,
  source: RecordSource,
  topics: readonly ParsedTopic[],
  known: ReadonlyMap<string, KnownTopic>,
  warnings = new Warnings(),
): Promise<Counts> {
  const counts = new Map<string, number[]>();
  const pace = new Pace(RECORDS_A_PIECE);
  for (const parsed of topics) {
    if (pace.isDue(1 + parsed.records.length)) await sleep(clock, 0);
    const topic = known.get(parsed.name);
    if (topic) counts.set(topic.name, await checkRecords(source, parsed, topic, clock.nowMs(), warnings));
  }
  return counts;
}

/** Throws KafkaError with the location in the seed. */
export async function planSeed(
  session: Session,
  client: KafkaClient,
  seed: ParsedSeed,
  options: PlanOptions = {},
): Promise<Plan> {
  const { target } = session;
  const { only } = options;
  if (target.use !== undefined && seed.schemas.length > 0) throw notWithRealKafka(target.use, 'a seed with schemas');
  const chosen = seed.topics.filter(({ name }) => only?.topics.includes(name) ?? true);
  const groups = seed.groups.filter(({ id }) => only?.groups.includes(id) ?? true);
  const progress = { topics: chosen.map(({ name }) => name), groups: groups.map(({ id }) => id) };
  const names = [...progress.topics, ...groups.flatMap(({ offsets }) => offsets.map(({ topic }) => topic))];
  await claimTopics(client, target, names);
  await checkOwnGroups(client, target, progress.groups);
  const [known, knownGroups] = await Promise.all([findTopics(client, names), checkNoMembers(client, groups)]);
  const existing = [...known.values()];
  const isNew = (topic: ParsedTopic): boolean => {
    const found = known.get(topic.name);
    if (found !== undefined && options.trustsShapes !== true) checkShape(topic, found);
    return found === undefined;
  };
  for (const topic of await tryTopics(client, chosen.filter(isNew))) known.set(topic.name, topic);
  const warnings = new Warnings();
  for (const warning of seed.warnings) warnings.add(warning);
  const check = (source: RecordSource) => checkContent(session, source, chosen, known, warnings);
  const fits = (counts: Counts): boolean =>
    chosen.every(({ name }) => counts.get(name)?.length === known.get(name)?.partitions);
  const counts =
    options.counts !== undefined && fits(options.counts)
      ? options.counts
      : await withRegistryIf(needsRegistry(seed.schemas, chosen), session, true, async (registry) =>
          check(await registerSchemas(session, registry, seed.schemas)),
        );
  const present = await presentRanges(client, existing);
  const ranges = new Map(present);
  const writes = chosen.flatMap((parsed) => {
    const topic = known.get(parsed.name);
    const missing = topic && missingRecords(topic, counts.get(parsed.name) ?? [], ranges, options);
    return missing ? { parsed, topic, ...missing } : [];
  });
  // Each partition's range now begins where the seed's records do, unless its topic gets none.
  const isFilled = (name: string): boolean =>
    (counts.get(name) ?? []).some((_, i) => {
      const [range, now] = [ranges, present].map((all) => all.get(partitionName(name, i)));
      return range === now && now !== undefined && now.end > now.first;
    });
  const ends = Object.fromEntries(Array.from(ranges, ([name, { first }]) => [name, first]));
  const filled = progress.topics.filter((name) => counts.get(name)?.some((count) => count > 0) && isFilled(name));
  return {
    ...{ seed, options, present, writes, knownGroups, warnings: warnings.all, progress: { ...progress, ends, filled } },
    topics: progress.topics.flatMap((name) => known.get(name) ?? []),
    commits: groups.map((group) => resolveOffsets(group, known, ranges)),
  };
}
