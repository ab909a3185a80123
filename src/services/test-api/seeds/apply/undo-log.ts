/**
 * Tracks the changes made by a seed (a test fixture), so that they can be rolled back. Only its own changes are undone,
 * since other clients may be active.
 */

import { purgePartitions } from '../../../../admin/operations/empty-topics.ts';
import { throwUnlessDone } from '../../../../admin/operations/outcome.ts';
import { setOffsets } from '../../../../admin/operations/reset-group.ts';
import {
  deleteConsumerGroupOffsets,
  listConsumerGroupOffsets,
  type OffsetAndMetadata,
} from '../../../../client/admin/groups/group-offsets.ts';
import type { KafkaClient } from '../../../../client/index.ts';
import { unwrapResults } from '../../../../client/results.ts';
import { parseObject } from '../../../../common/base/json-object.ts';
import { pluralize } from '../../../../common/base/text/counts.ts';
import { safeLine } from '../../../../common/base/text/escape.ts';
import { partitionName } from '../../../../common/base/topic-partition.ts';
import type { SchemaRegistry } from '../../../../schema-registry/index.ts';
import { deleteEmptyGroups, topicIdsOf } from '../../changes.ts';
import { checkOwnedTopics, deleteOwnedTopics } from '../../external-cluster/ownership.ts';
import { advanceLogStartOffsets } from '../../records/removal.ts';
import type { TestApiSession } from '../../session.ts';
import type { ParsedSeedSchema } from '../parse/parse.ts';
import type { GroupCommit, SeedOffsetRange } from './groups.ts';
import { readOffsetRanges, type SeedPlan } from './plan.ts';
import { withRegistry } from './schemas.ts';

const MAX_NAMES_SHOWN = 10;

type Offsets = ReadonlyMap<string, { readonly committed: OffsetAndMetadata | null }>;

function formatNames(names: readonly string[]): string {
  const more = names.length - MAX_NAMES_SHOWN;
  return names.slice(0, MAX_NAMES_SHOWN).join(', ') + (more > 0 ? ` and ${more} more` : '');
}

async function offsetsOf(client: KafkaClient, commits: readonly GroupCommit[]): Promise<ReadonlyMap<string, Offsets>> {
  if (commits.length === 0) return new Map();
  return unwrapResults(
    await listConsumerGroupOffsets(client, new Map(commits.map(({ group }) => [group.id, undefined]))),
  );
}

export class SeedUndoLog {
  /** The created topics. */
  readonly topics: string[] = [];
  /** The numbers of acknowledged records by `topic-partition`. */
  readonly records = new Map<string, number>();
  /** The commits that were sent. */
  readonly commits: GroupCommit[] = [];
  #previousOffsets: ReadonlyMap<string, Offsets> = new Map();
  /** The registry before the seed, and the seed's subjects. */
  #registry: { readonly before: ReadonlyMap<string, string>; readonly subjects: readonly string[] } | undefined;
  /** The keys of the registry records that the seed wrote; undefined when registration failed. */
  #changedKeys: readonly string[] | undefined;

  async saveOffsets(client: KafkaClient, { commits, knownGroups }: SeedPlan): Promise<void> {
    this.#previousOffsets = await offsetsOf(
      client,
      commits.filter(({ group }) => knownGroups.has(group.id)),
    );
  }

  async trackSubjects<T>(
    registry: SchemaRegistry | undefined,
    schemas: readonly ParsedSeedSchema[],
    register: () => Promise<T>,
  ): Promise<T> {
    if (registry === undefined || schemas.length === 0) return register();
    this.#registry = { before: await registry.snapshot(), subjects: schemas.map(({ subject }) => subject) };
    const result = await register();
    this.#changedKeys = this.#keysChangedIn(await registry.snapshot());
    return result;
  }

  #keysChangedIn(content: ReadonlyMap<string, string>): string[] {
    const { before, subjects = [] } = this.#registry ?? {};
    // The registry stores `:.:orders-value` as `orders-value`.
    const isSeedSubject = (subject: unknown): boolean =>
      subjects.some((name) => name === subject || name === `:.:${subject}`);
    const keys = new Set([...content.keys(), ...(before?.keys() ?? [])]);
    return [...keys].filter(
      (key) => content.get(key) !== before?.get(key) && isSeedSubject(parseObject(key)?.['subject']),
    );
  }

  /** Returns a message that lists what could not be rolled back; undefined when everything was. */
  async rollBack(session: TestApiSession, client: KafkaClient, plan: SeedPlan): Promise<string | undefined> {
    const orElse = (step: Promise<string[]>, remaining: string): Promise<string[]> => step.catch(() => [remaining]);
    const { topics, commits } = this;
    const written = plan.writes.flatMap(({ topic }) => (topics.includes(topic.name) ? [] : topic.name));
    const groups = await orElse(
      this.#resetGroups(client, plan),
      `maybe offsets of ${formatNames(commits.map(({ group }) => group.id))}`,
    );
    const others = await Promise.all([
      orElse(
        deleteOwnedTopics(client, session.target, topics).then(() => []),
        `the new topics ${formatNames(topics)}`,
      ),
      orElse(this.#removeRecords(session, client, plan), `maybe records in ${formatNames(written)}`),
      orElse(this.#resetSubjects(session), `maybe the schemas of ${formatNames(this.#registry?.subjects ?? [])}`),
    ]);
    const remaining = [...others.flat(), ...groups];
    return remaining.length === 0
      ? undefined
      : safeLine(`the seed was rolled back, except for: ${formatNames(remaining)}`);
  }

  async #resetGroups(client: KafkaClient, { knownGroups }: SeedPlan): Promise<string[]> {
    const currentOffsets = await offsetsOf(client, this.commits);
    const remaining: string[] = [];
    for (const { group, offsets } of this.commits) {
      const { id } = group;
      const [before, now] = [this.#previousOffsets.get(id), currentOffsets.get(id)];
      const changed = offsets.flatMap(({ topic, partition, offset }) => {
        const name = partitionName(topic, partition);
        const earlier = before?.get(name)?.committed;
        return now?.get(name)?.committed?.offset === offset && earlier?.offset !== offset
          ? { topic, partition, earlier }
          : [];
      });
      const moved = changed.flatMap(({ earlier, ...partition }) => (earlier ? { ...partition, ...earlier } : []));
      const added = changed.filter(({ earlier }) => !earlier);
      try {
        throwUnlessDone([await setOffsets({ client }, id, 'classic', moved)]);
        if (added.length > 0) unwrapResults(await deleteConsumerGroupOffsets(client, id, added));
        if (!knownGroups.has(id) && (now?.size ?? 0) === added.length) await deleteEmptyGroups(client, [id]);
      } catch {
        remaining.push(`the offsets of the group ${id}`);
      }
    }
    return remaining;
  }

  /**
   * Kafka deletes records only from the start of a partition, so the seed's records are deleted only when it has no
   * others.
   */
  async #removeRecords(
    session: TestApiSession,
    client: KafkaClient,
    { writes, currentRanges }: SeedPlan,
  ): Promise<string[]> {
    const topics = writes.flatMap(({ topic }) => (this.topics.includes(topic.name) ? [] : topic));
    if (topics.length === 0) return [];
    const findGrownPartitions = async () => {
      const ranges = await readOffsetRanges(client, topics);
      return topics.flatMap(({ name: topic, partitions }) =>
        Array.from({ length: partitions }, (_, partition) => {
          const name = partitionName(topic, partition);
          const [before, now] = [currentRanges, ranges].map(
            (all): SeedOffsetRange => all.get(name) ?? { first: 0, end: 0 },
          ) as [SeedOffsetRange, SeedOffsetRange];
          const count = now.end - Math.max(before.end, now.first);
          const isOnlySeeded = now.end - before.end === this.records.get(name);
          return {
            topic,
            partition,
            name,
            count,
            isOnlySeeded,
            startsAtLogStart: now.first >= before.end,
            offset: now.end,
          };
        }).filter(({ count }) => count > 0),
      );
    };
    const removable = async () =>
      (await findGrownPartitions()).filter(({ isOnlySeeded, startsAtLogStart }) => isOnlySeeded && startsAtLogStart);
    const names = topics.map(({ name }) => name);
    const ids = (await checkOwnedTopics(client, session.target, names)) ?? (await topicIdsOf(client, names));
    // This also works for compacted topics.
    if (session.target.external === undefined)
      await advanceLogStartOffsets(
        session,
        (await removable()).map(({ topic, partition, offset }) => ({
          topic,
          partition,
          offset,
          topicId: ids.get(topic) ?? '',
        })),
      );
    const rest = (await removable()).map(({ topic, partition, offset }) => ({
      topic,
      partition,
      endOffset: offset,
    }));
    await purgePartitions({ client }, rest);
    return (await findGrownPartitions()).map(({ topic, partition, count, isOnlySeeded, offset }) => {
      const records = `${pluralize(count, 'record')} in partition ${partition} of ${topic} from offset ${offset - count}`;
      return isOnlySeeded ? records : `${records} (some may be from other clients)`;
    });
  }

  async #resetSubjects(session: TestApiSession): Promise<string[]> {
    const before = this.#registry?.before;
    if (before === undefined || this.#changedKeys?.length === 0) return [];
    await withRegistry(session, false, async (registry) => {
      const content = await registry.snapshot();
      const keys = this.#changedKeys ?? this.#keysChangedIn(content);
      for (const key of keys) {
        const value = before.get(key);
        if (value === undefined) content.delete(key);
        else content.set(key, value);
      }
      if (keys.length > 0) await registry.restore(content);
    });
    return [];
  }
}
