/** A seed is written in two steps. The plan checks all of it and changes nothing; then the plan is carried out. */
import { KafkaError } from '../../../base/kafka-error.ts';
import { waitUntilTopicsKnown } from '../../../client/admin/topics/known-topics.ts';
import { listOffsetsAt, OffsetSpec } from '../../../client/admin/topics/offsets.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { allSucceeded } from '../../../client/results.ts';
import { partitionName } from '../../../client/types.ts';
import { writeRecords } from '../../records/produce.ts';
import type { Session } from '../../session.ts';
import { checkOwnGroups, noteNewGroups } from '../../use/own-groups.ts';
import { checkOwnTopics, claimTopics } from '../../use/ownership.ts';
import { notWithRealKafka } from '../../use/refusal.ts';
import type { Progress, SeedParts } from '../memory.ts';
import type { ParsedSeed, ParsedTopic } from '../reading/parse.ts';
import { checkNoMembers, commitOffsets, type GroupCommit, type OffsetRange, resolveOffsets } from './groups.ts';
import { limitOf, type PlacedRecord, placeRecords } from './records.ts';
import { registerSchemas, type SchemaIds, trySchemas } from './schemas.ts';
import { checkShape, createShapes, findTopics, type KnownTopic, tryTopics } from './topics.ts';

export interface PlanOptions {
  /** The parts to write. The default is all; schemas are always registered, which changes nothing the second time. */
  readonly only?: SeedParts | undefined;
  /** The ends of the partitions before a seeding that was broken off. The records that it has written are left out. */
  readonly ends?: Progress['ends'] | undefined;
  /** True to write no records to a topic that has some. */
  readonly fillsOnlyEmpty?: boolean;
  /** True when the caller has just given the topics their shapes. */
  readonly trustsShapes?: boolean;
}

export interface Plan {
  readonly seed: ParsedSeed;
  readonly options: PlanOptions;
  readonly progress: Progress;
  /** The topics that are written, as they are or will be. */
  readonly topics: readonly KnownTopic[];
  readonly schemaIds: SchemaIds;
  readonly records: ReadonlyMap<string, readonly PlacedRecord[]>;
  readonly commits: readonly GroupCommit[];
}

async function presentRanges(client: KafkaClient, topics: readonly KnownTopic[]): Promise<Map<string, OffsetRange>> {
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

/** Returns the records that are still to write, and moves the ranges of the topic to the seed's records. */
function missingRecords(
  { name, partitions }: KnownTopic,
  records: readonly PlacedRecord[],
  ranges: Map<string, OffsetRange>,
  { ends, fillsOnlyEmpty = false }: PlanOptions,
): readonly PlacedRecord[] {
  const present = Array.from(
    { length: partitions },
    (_, i) => ranges.get(partitionName(name, i)) ?? { first: 0, end: 0 },
  );
  if (records.length === 0 || (fillsOnlyEmpty && present.some(({ first, end }) => end > first))) return [];
  const firsts = present.map(({ end }, i) =>
    Math.min(end, ends === undefined ? end : (ends[partitionName(name, i)] ?? 0)),
  );
  const next = [...firsts];
  const missing = records.filter(({ partition }) => {
    const offset = next[partition] ?? 0;
    next[partition] = offset + 1;
    return offset >= (present[partition]?.end ?? 0);
  });
  for (const [i, first] of firsts.entries()) ranges.set(partitionName(name, i), { first, end: next[i] ?? first });
  return missing;
}

/** Throws KafkaError with the place in the seed. */
export async function planSeed(
  session: Session,
  client: KafkaClient,
  seed: ParsedSeed,
  options: PlanOptions = {},
): Promise<Plan> {
  const { target, clock } = session;
  const { only } = options;
  if (target.use !== undefined && seed.schemas.length > 0) throw notWithRealKafka(target.use, 'a seed with schemas');
  const chosen = seed.topics.filter(({ name }) => only?.topics.includes(name) ?? true);
  const groups = seed.groups.filter(({ id }) => only?.groups.includes(id) ?? true);
  const progress = { topics: chosen.map(({ name }) => name), groups: groups.map(({ id }) => id) };
  const names = [...progress.topics, ...groups.flatMap(({ offsets }) => offsets.map(({ topic }) => topic))];
  await claimTopics(client, target, names);
  await checkOwnGroups(client, target, progress.groups);
  const [known, encoded] = await Promise.all([
    findTopics(client, names),
    trySchemas(session, seed.schemas, chosen),
    checkNoMembers(client, groups),
  ]);
  const isNew = (topic: ParsedTopic): boolean => {
    const found = known.get(topic.name);
    if (found !== undefined && options.trustsShapes !== true) checkShape(topic, found);
    return found === undefined;
  };
  const [planned, ranges] = await Promise.all([
    tryTopics(client, chosen.filter(isNew)),
    presentRanges(client, [...known.values()]),
  ]);
  for (const topic of planned) known.set(topic.name, topic);
  const ends = options.ends ?? Object.fromEntries(Array.from(ranges, ([name, { end }]) => [name, end]));
  const nowMs = clock.nowMs();
  const records = new Map<string, readonly PlacedRecord[]>();
  for (const parsed of encoded.topics) {
    const topic = known.get(parsed.name);
    const missing = topic ? missingRecords(topic, placeRecords(parsed, topic, nowMs), ranges, options) : [];
    if (missing.length > 0) records.set(parsed.name, missing);
  }
  return {
    ...{ seed, options, records, schemaIds: encoded.ids, progress: { ...progress, ends } },
    topics: progress.topics.flatMap((name) => known.get(name) ?? []),
    commits: groups.map((group) => resolveOffsets(group, known, ranges)),
  };
}

/** Returns the number of written records. `created` gets the names of the new topics, also when a later step fails. */
export async function carryOut(
  session: Session,
  client: KafkaClient,
  plan: Plan,
  created: string[] = [],
): Promise<number> {
  const { seed, options, topics, records, commits } = plan;
  const ids = await registerSchemas(session, seed.schemas);
  const planAgain = async (): Promise<number> =>
    carryOut(session, client, await planSeed(session, client, seed, options), created);
  // Another client has registered a schema since the plan, so the records have wrong ids.
  if (ids.join() !== plan.schemaIds.join()) return planAgain();
  const missing = topics.filter(({ exists }) => !exists);
  try {
    await createShapes(client, session.target, missing, created);
  } catch (error) {
    if (!(error instanceof KafkaError) || error.errorName !== 'TOPIC_ALREADY_EXISTS') throw error;
    // Another client was faster, or the request was sent twice. The next plan checks the topic's shape.
    await waitUntilTopicsKnown(
      client,
      missing.map(({ name }) => name),
    );
    return planAgain();
  }
  const maxBatchBytes = Math.min(...topics.map((topic) => limitOf(topic, 'max.message.bytes')));
  if (records.size > 0) await writeRecords(session, records, maxBatchBytes);
  await noteNewGroups(client, session.target, plan.progress.groups);
  const committedTopics = commits.flatMap(({ offsets }) => offsets.map(({ topic }) => topic));
  await checkOwnTopics(client, session.target, committedTopics);
  await Promise.all(commits.map((commit) => commitOffsets(client, commit)));
  return [...records.values()].reduce((sum, { length }) => sum + length, 0);
}
