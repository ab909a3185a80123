/** Plans a seed (a test fixture): validates all of it and changes nothing. `executeSeedPlan` then writes it. */

import { listOffsetsAt, OffsetSpec } from '../../../../client/admin/topics/offsets.ts';
import type { KafkaClient } from '../../../../client/index.ts';
import { unwrapResults } from '../../../../client/results.ts';
import { StepBudget } from '../../../../common/base/async/steps.ts';
import { sleep } from '../../../../common/base/clock.ts';
import { partitionName } from '../../../../common/base/topic-partition.ts';
import { checkOwnedGroups } from '../../external-cluster/owned-groups.ts';
import { claimTopics } from '../../external-cluster/ownership.ts';
import { needsOttlaBrokerError } from '../../external-cluster/unsupported.ts';
import type { TestApiSession } from '../../session.ts';
import type { ParsedSeed, ParsedTopic } from '../parse/parse.ts';
import { RECORDS_PER_CHUNK } from '../parse/records-file.ts';
import { SeedWarnings } from '../parse/source-location.ts';
import type { SeedProgress, SeedResources } from '../store/seed-store.ts';
import { checkNoMembers, type GroupCommit, resolveOffsets, type SeedOffsetRange } from './groups.ts';
import { checkRecords, type TopicWrite } from './records.ts';
import { needsRegistry, registerSchemas, type SeedRecordSource, withRegistryIf } from './schemas.ts';
import { checkTopicMatches, findTopics, type ResolvedTopic, validateCreation } from './topics.ts';

/** A seed's record counts, by topic and partition. */
export type SeedRecordCounts = ReadonlyMap<string, readonly number[]>;

export interface PlanOptions {
  /** The topics and groups to write; the default is all. Schemas are always registered, which is idempotent. */
  readonly only?: SeedResources | undefined;
  /** An interrupted seeding to resume. The records that it wrote are skipped. */
  readonly resumeFrom?: SeedProgress | undefined;
  /** True to write no records to a topic that has some. */
  readonly skipsNonEmptyTopics?: boolean;
  /** True when the caller has just restored the topics' partitions and configs. */
  readonly skipsTopicCheck?: boolean;
  /** The result of {@link checkSeedRecords}, when the caller has just validated the seed against these topics. */
  readonly counts?: SeedRecordCounts | undefined;
}

export interface SeedPlan {
  readonly seed: ParsedSeed;
  readonly options: PlanOptions;
  readonly progress: SeedProgress;
  /** The topics that are written, as they are or will be. */
  readonly topics: readonly ResolvedTopic[];
  /** The current offset ranges, by `topic-partition`. */
  readonly currentRanges: ReadonlyMap<string, SeedOffsetRange>;
  readonly writes: readonly TopicWrite[];
  readonly commits: readonly GroupCommit[];
  /** The groups that exist already, if the seed has any. */
  readonly knownGroups: ReadonlySet<string>;
  readonly warnings: readonly string[];
}

export async function readOffsetRanges(
  client: KafkaClient,
  topics: readonly ResolvedTopic[],
): Promise<Map<string, SeedOffsetRange>> {
  const partitions = topics.flatMap(({ name: topic, partitions: length }) =>
    Array.from({ length }, (_, partition) => ({ topic, partition })),
  );
  if (partitions.length === 0) return new Map();
  const at = (timestamp: number) => listOffsetsAt(client, partitions, timestamp).then(unwrapResults);
  const [starts, ends] = await Promise.all([at(OffsetSpec.EARLIEST), at(OffsetSpec.LATEST)]);
  return new Map(
    Array.from(ends, ([name, { offset }]) => [name, { first: starts.get(name)?.offset ?? 0, end: offset }]),
  );
}

/** Returns the records still to write, and sets the topic's `ranges` to the offsets of the seed's records. */
export function missingRecords(
  { name }: ResolvedTopic,
  counts: readonly number[],
  ranges: Map<string, SeedOffsetRange>,
  { resumeFrom, skipsNonEmptyTopics = false }: PlanOptions,
): Pick<TopicWrite, 'counts' | 'skipCounts' | 'hasExistingRecords'> | undefined {
  const currentRanges = counts.map((_, i) => ranges.get(partitionName(name, i)) ?? { first: 0, end: 0 });
  const hasExistingRecords = currentRanges.some(({ first, end }) => end > first);
  const isAlreadyPopulated = hasExistingRecords && (skipsNonEmptyTopics || resumeFrom?.filled?.includes(name) === true);
  if (isAlreadyPopulated || counts.every((count) => count === 0)) return undefined;
  const skipCounts = currentRanges.map(({ first: start, end }, i) => {
    const count = counts[i] ?? 0;
    // The records of the last attempt may have been rolled back or cleared.
    const first =
      resumeFrom === undefined || start === end ? end : Math.min(end, resumeFrom.ends[partitionName(name, i)] ?? 0);
    ranges.set(partitionName(name, i), { first, end: first + count });
    return Math.min(count, end - first);
  });
  return skipCounts.some((skip, i) => skip !== counts[i]) ? { counts, skipCounts, hasExistingRecords } : undefined;
}

/** Validates all records against the existing or planned topics. Throws KafkaError with the location in the seed. */
export async function checkSeedRecords(
  { clock }: TestApiSession,
  source: SeedRecordSource,
  topics: readonly ParsedTopic[],
  knownTopics: ReadonlyMap<string, ResolvedTopic>,
  warnings = new SeedWarnings(),
): Promise<SeedRecordCounts> {
  const counts = new Map<string, number[]>();
  const budget = new StepBudget(RECORDS_PER_CHUNK);
  for (const parsed of topics) {
    if (budget.shouldYield(1 + parsed.records.length)) await sleep(clock, 0);
    const topic = knownTopics.get(parsed.name);
    if (topic) counts.set(topic.name, await checkRecords(source, parsed, topic, clock.nowMs(), warnings));
  }
  return counts;
}

/** Throws KafkaError with the location in the seed. */
export async function planSeed(
  session: TestApiSession,
  client: KafkaClient,
  seed: ParsedSeed,
  options: PlanOptions = {},
): Promise<SeedPlan> {
  const { target } = session;
  const { only } = options;
  if (target.external !== undefined && seed.schemas.length > 0)
    throw needsOttlaBrokerError(target.external, 'a seed with schemas');
  const selected = seed.topics.filter(({ name }) => only?.topics.includes(name) ?? true);
  const groups = seed.groups.filter(({ id }) => only?.groups.includes(id) ?? true);
  const progress = { topics: selected.map(({ name }) => name), groups: groups.map(({ id }) => id) };
  const names = [...progress.topics, ...groups.flatMap(({ offsets }) => offsets.map(({ topic }) => topic))];
  await claimTopics(client, target, names);
  await checkOwnedGroups(client, target, progress.groups);
  const [knownTopics, knownGroups] = await Promise.all([findTopics(client, names), checkNoMembers(client, groups)]);
  const existing = [...knownTopics.values()];
  const isNew = (topic: ParsedTopic): boolean => {
    const found = knownTopics.get(topic.name);
    if (found !== undefined && options.skipsTopicCheck !== true) checkTopicMatches(topic, found);
    return found === undefined;
  };
  for (const topic of await validateCreation(client, selected.filter(isNew))) knownTopics.set(topic.name, topic);
  const warnings = new SeedWarnings();
  for (const warning of seed.warnings) warnings.add(warning);
  const check = (source: SeedRecordSource) => checkSeedRecords(session, source, selected, knownTopics, warnings);
  const matchesPartitionCounts = (counts: SeedRecordCounts): boolean =>
    selected.every(({ name }) => counts.get(name)?.length === knownTopics.get(name)?.partitions);
  const counts =
    options.counts !== undefined && matchesPartitionCounts(options.counts)
      ? options.counts
      : await withRegistryIf(needsRegistry(seed.schemas, selected), session, true, async (registry) =>
          check(await registerSchemas(session, registry, seed.schemas)),
        );
  const currentRanges = await readOffsetRanges(client, existing);
  const ranges = new Map(currentRanges);
  const writes = selected.flatMap((parsed) => {
    const topic = knownTopics.get(parsed.name);
    const missing = topic && missingRecords(topic, counts.get(parsed.name) ?? [], ranges, options);
    return missing ? { parsed, topic, ...missing } : [];
  });
  // Each partition's range now begins where the seed's records do, unless its topic gets none.
  const isAlreadyPopulated = (name: string): boolean =>
    (counts.get(name) ?? []).some((_, i) => {
      const [range, now] = [ranges, currentRanges].map((all) => all.get(partitionName(name, i)));
      return range === now && now !== undefined && now.end > now.first;
    });
  const ends = Object.fromEntries(Array.from(ranges, ([name, { first }]) => [name, first]));
  // The topics that are skipped because they already have records.
  const filled = progress.topics.filter(
    (name) => counts.get(name)?.some((count) => count > 0) && isAlreadyPopulated(name),
  );
  return {
    ...{
      seed,
      options,
      currentRanges,
      writes,
      knownGroups,
      warnings: warnings.all,
      progress: { ...progress, ends, filled },
    },
    topics: progress.topics.flatMap((name) => knownTopics.get(name) ?? []),
    commits: groups.map((group) => resolveOffsets(group, knownTopics, ranges)),
  };
}
