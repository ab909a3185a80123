import type { JsonObject } from '../../base/json-object.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import { plural } from '../../base/text/counts.ts';
import { describeConsumerGroups, type GroupDescription } from '../../client/admin/groups/describe-groups.ts';
import { deleteGroups } from '../../client/admin/groups/group-changes.ts';
import { alterConsumerGroupOffsets, listConsumerGroupOffsets } from '../../client/admin/groups/group-offsets.ts';
import { type KafkaClient, partitionName } from '../../client/index.ts';
import { allSucceeded } from '../../client/results.ts';
import { comparePartitions } from '../../client/types.ts';
import { HttpError } from '../../http/answer.ts';
import type { OffsetChange, OffsetReset } from '../api.ts';
import { firstRecordFrom } from '../records/detail.ts';
import type { ClusterLogs, ReadableLog } from '../records/logs.ts';
import type { Decoding } from '../records/schema-decoding.ts';

/** The preview reads one record in each partition. */
const MAX_PREVIEWS = 100;

/** Reads the body of a request. Throws {@link HttpError} with a text that names what is wrong. */
export function parseReset({ topic = null, partition = null, to }: JsonObject): OffsetReset {
  if (topic !== null && typeof topic !== 'string') throw wrong('topic', 'a name or null', topic);
  if (partition !== null && !isNumber(partition)) throw wrong('partition', 'a number or null', partition);
  const { kind, ...rest } = (typeof to === 'object' && to !== null ? to : {}) as JsonObject;
  const numberOf = (name: string): number => {
    const value = rest[name];
    if (isNumber(value)) return value;
    throw wrong(`to.${name}`, 'a whole number', value);
  };
  switch (kind) {
    case 'earliest':
    case 'latest':
      return { topic, partition, to: { kind } };
    case 'offset':
      return { topic, partition, to: { kind, offset: numberOf('offset') } };
    case 'time':
      return { topic, partition, to: { kind, timestampMs: numberOf('timestampMs') } };
    case 'shift':
      return { topic, partition, to: { kind, by: numberOf('by') } };
    default:
      throw wrong('to.kind', 'earliest, latest, offset, time or shift', kind);
  }
}

function isNumber(value: unknown): value is number {
  return Number.isSafeInteger(value);
}

function wrong(name: string, expected: string, received: unknown): HttpError {
  return new HttpError(400, `${name} must be ${expected}, received ${JSON.stringify(received)?.slice(0, 100)}`);
}

/**
 * Finds the new offset of each partition. Offsets outside a partition move to its nearest end. Throws {@link HttpError} when
 * members are active: they would overwrite the offsets.
 */
export async function planReset(
  client: KafkaClient,
  logs: ClusterLogs,
  groupId: string,
  { topic, partition, to }: OffsetReset,
): Promise<OffsetChange[]> {
  await refuseWhileActive(client, groupId, 'its offsets can be changed');
  const committed = allSucceeded(await listConsumerGroupOffsets(client, new Map([[groupId, undefined]]))).get(groupId);
  const topics = new Set(topic === null ? [...(committed ?? new Map()).values()].map((entry) => entry.topic) : [topic]);
  const chosen = (await logs.refresh()).filter(
    (log) => topics.has(log.topic) && (partition === null || log.partition === partition),
  );
  if (chosen.length === 0) {
    const what =
      topic === null
        ? `group ${groupId} has committed nothing yet; name the topic that it reads`
        : `there is no ${partition === null ? 'topic' : `partition ${partition} of a topic`} ${topic}`;
    throw new HttpError(404, what);
  }
  const changes: OffsetChange[] = [];
  for (const log of chosen) {
    const from = committed?.get(partitionName(log.topic, log.partition))?.committed?.offset ?? null;
    const wanted = await targetOf(log, from, to);
    const offset = Math.min(Math.max(wanted, log.startOffset), log.endOffset);
    changes.push({ topic: log.topic, partition: log.partition, from, to: offset, nextRecord: null });
  }
  return changes.sort(comparePartitions);
}

async function targetOf(log: ReadableLog, from: number | null, to: OffsetReset['to']): Promise<number> {
  switch (to.kind) {
    case 'earliest':
      return log.startOffset;
    case 'latest':
      return log.endOffset;
    case 'offset':
      return to.offset;
    case 'time':
      return (await log.offsetAt(to.timestampMs)) ?? log.endOffset;
    case 'shift':
      return (from ?? log.endOffset) + to.by;
  }
}

/** Adds the record that the group will read next in each partition. */
export async function withRecords(
  logs: ClusterLogs,
  decoding: Decoding,
  changes: readonly OffsetChange[],
): Promise<OffsetChange[]> {
  const shown: OffsetChange[] = [];
  for (const [i, change] of changes.entries()) {
    const log = i < MAX_PREVIEWS ? await logs.find(change.topic, change.partition) : undefined;
    const record = log && (await firstRecordFrom(log, change.to))?.record;
    await record?.decode(decoding);
    shown.push({ ...change, nextRecord: record?.summary() ?? null });
  }
  return shown;
}

/** Commits the new offsets. Throws KafkaError when the coordinator refuses one of them. */
export async function applyReset(
  client: KafkaClient,
  groupId: string,
  changes: readonly OffsetChange[],
): Promise<void> {
  const offsets = changes.map(({ topic, partition, to }) => ({ topic, partition, offset: to }));
  const results = await alterConsumerGroupOffsets(client, groupId, offsets).catch(async (error: unknown) => {
    // A member has joined in the meantime.
    await refuseWhileActive(client, groupId, 'its offsets can be changed');
    throw error;
  });
  allSucceeded(results);
}

export async function deleteGroup(client: KafkaClient, groupId: string): Promise<void> {
  await refuseWhileActive(client, groupId, 'it can be deleted');
  allSucceeded(await deleteGroups(client, [groupId]));
}

async function refuseWhileActive(client: KafkaClient, groupId: string, then: string): Promise<void> {
  const description = (await describeConsumerGroups(client, [groupId])).get(groupId);
  if (description === undefined || description instanceof KafkaError || description.members.length === 0) return;
  const who = plural(description.members.length, 'it', 'them');
  throw new HttpError(409, `Group ${groupId} has ${membersText(description)}. Stop ${who} first, then ${then}.`);
}

function membersText({ members }: GroupDescription): string {
  const names = [...new Set(members.map(({ clientId }) => clientId))];
  const more = names.length > 3 ? ' and others' : '';
  return `${members.length} active ${plural(members.length, 'member')} (${names.slice(0, 3).join(', ')}${more})`;
}
