/** Compares the data of a restarted broker with what its clients know. */
import { ErrorCode, errorNameOf } from '../../../src/common/protocol/error-codes.ts';
import { fetchRequest, fetchResponse } from '../../../src/common/protocol/messages/01-fetch.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../../src/common/protocol/messages/02-list-offsets.ts';
import { metadataRequest, metadataResponse } from '../../../src/common/protocol/messages/03-metadata.ts';
import { offsetFetchRequest, offsetFetchResponse } from '../../../src/common/protocol/messages/09-offset-fetch.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../src/common/protocol/messages/10-find-coordinator.ts';
import {
  describeConfigsRequest,
  describeConfigsResponse,
} from '../../../src/common/protocol/messages/32-describe-configs.ts';
import * as batch from '../../../src/common/records/record-batch.ts';
import { forEachRecord } from '../../../src/common/records/record-cursor.ts';
import type { KafkaConnection } from '../../support/raw-client.ts';
import type { FoundPartition, FoundRecord } from './ledger.ts';
import { type Lane, type Topic, textOf, type World } from './model.ts';

const EARLIEST = -2;
const SOURCE_TOPIC = 1;
const PATIENCE_MS = 10_000;
/** Errors of a broker that has not loaded everything yet. */
const NOT_YET: readonly number[] = [
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
  // One failed read may succeed the next time, and clients retry it.
  ErrorCode.KAFKA_STORAGE_ERROR,
];

/** Repeats a request until the broker is ready to answer it. Throws an Error when it never is. */
export async function answered<T>(
  what: string,
  ask: () => Promise<{ readonly errorCode: number; readonly answer: T }>,
) {
  const deadline = Date.now() + PATIENCE_MS;
  for (;;) {
    const { errorCode, answer } = await ask();
    if (errorCode === ErrorCode.NONE) return answer;
    if (!NOT_YET.includes(errorCode) || Date.now() > deadline) throw new Error(`${what}: ${errorNameOf(errorCode)}`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

/** Returns all problems. Rejects when the connection is closed during the check. */
export async function checkWorld(connection: KafkaConnection, world: World): Promise<string[]> {
  const problems = await checkTopics(connection, world);
  const lanes = [...world.topics.values()].filter(({ isThere }) => isThere).flatMap((topic) => topic.lanes);
  for (const lane of lanes) problems.push(...(await checkLane(connection, lane)));
  problems.push(...(await checkOffsets(connection, world)));
  return problems;
}

async function checkTopics(connection: KafkaConnection, world: World): Promise<string[]> {
  const { topics } = await connection.send(metadataRequest, metadataResponse, 12, { topics: null });
  const found = new Map(topics.map(({ name, topicId }) => [name ?? '', topicId]));
  const problems = [...world.topics.values()].flatMap((topic) =>
    checkPresence(topic, found.get(topic.kind.name) ?? ''),
  );
  const resources = [...world.topics.keys()]
    .filter((name) => found.has(name))
    .map((resourceName) => ({ resourceType: 2, resourceName, configurationKeys: null }));
  const { results } = await connection.send(describeConfigsRequest, describeConfigsResponse, 4, { resources });
  for (const topic of world.topics.values()) {
    const configs = results.find(({ resourceName }) => resourceName === topic.kind.name)?.configs ?? [];
    const own = configs.filter(({ configSource }) => configSource === SOURCE_TOPIC);
    const text = textOf(Object.fromEntries(own.map(({ name, value }) => [name, value ?? ''])));
    if (!topic.configs.settle(text)) problems.push(`${topic.kind.name} has configs ${text}, not ${topic.configs}`);
  }
  return problems;
}

function checkPresence(topic: Topic, topicId: string): string[] {
  const { id } = topic;
  if (topicId !== '' && topicId !== id.sure && id.unsure.includes('?')) topic.created(topicId);
  else if (!id.settle(topicId)) return [`${topic.kind.name} has the id "${topicId}", not ${id}`];
  return [];
}

// ---- records ----

async function checkLane(connection: KafkaConnection, lane: Lane): Promise<string[]> {
  const { ledger } = lane;
  let found: FoundPartition;
  try {
    found = await readPartition(connection, lane.topic.kind.name, lane.topicId, lane.partition);
  } catch (error) {
    if (connection.isClosed) throw error;
    return [`${ledger.name} cannot be read: ${String(error)}`];
  }
  const problems = ledger.check(found, Date.now());
  // A restarted broker may know only the last batch of a producer. So the last batch that arrived is repeated, but no
  // older one.
  const ids = new Set(found.records.map(({ id }) => id));
  const last = lane.waiting.findLastIndex(({ records }) => records.some(({ id }) => ids.has(id)));
  lane.waiting = lane.topic.kind.isIdempotent ? lane.waiting.slice(Math.max(0, last)) : [];
  ledger.forgetUnsure(new Set(lane.waiting.map(({ records }) => records)));
  return problems;
}

async function readPartition(
  connection: KafkaConnection,
  name: string,
  topicId: string,
  partition: number,
): Promise<FoundPartition> {
  const records: FoundRecord[] = [];
  let offset = await earliestOffset(connection, name, partition);
  for (;;) {
    const partitions = [{ partition, fetchOffset: offset, partitionMaxBytes: 1 << 20 }];
    const body = { maxWaitMs: 0, minBytes: 0, topics: [{ topicId, partitions }] };
    const answer = await answered(`Fetch at ${offset}`, async () => {
      const { responses } = await connection.send(fetchRequest, fetchResponse, 13, body);
      const one = responses[0]?.partitions[0];
      return { errorCode: one?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR, answer: one };
    }).catch(async (error: unknown) => {
      // Retention may have deleted the records in the meantime.
      const earliest = await earliestOffset(connection, name, partition);
      if (earliest <= offset) throw error;
      offset = earliest;
      return undefined;
    });
    if (answer === undefined) continue;
    const bytes = answer.records ?? Buffer.alloc(0);
    const { logStartOffset, highWatermark } = answer;
    if (bytes.length === 0) return { records, logStartOffset, highWatermark };
    forEachRecord(bytes, (cursor) => {
      if (cursor.offset < offset) return;
      const id = Number(cursor.headers()[0]?.value);
      const value = cursor.value()?.toString() ?? null;
      records.push({ offset: cursor.offset, id, key: cursor.key()?.toString() ?? '', value });
    });
    const next = endOfBatches(bytes);
    if (next <= offset) throw new Error(`the batches at ${offset} end at ${next}`);
    offset = next;
  }
}

// Compaction may remove the last records of a batch, or all of them, but the batch keeps its offsets.
function endOfBatches(bytes: Buffer): number {
  let end = -1;
  for (let at = 0; at + batch.BATCH_HEADER_SIZE <= bytes.length; at += batch.batchSizeBytes(bytes, at)) {
    if (at + batch.batchSizeBytes(bytes, at) <= bytes.length) end = batch.lastOffset(bytes, at) + 1;
  }
  return end;
}

async function earliestOffset(connection: KafkaConnection, name: string, partitionIndex: number): Promise<number> {
  return answered(`ListOffsets of ${name}-${partitionIndex}`, async () => {
    const topics = [{ name, partitions: [{ partitionIndex, timestamp: EARLIEST }] }];
    const body = { replicaId: -1, topics };
    const { topics: answers } = await connection.send(listOffsetsRequest, listOffsetsResponse, 5, body);
    const answer = answers[0]?.partitions[0];
    return { errorCode: answer?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR, answer: answer?.offset ?? 0 };
  });
}

// ---- groups ----

/** Waits until the coordinator of a group is ready; __consumer_offsets is there then, too. */
export async function findCoordinator(connection: KafkaConnection, key: string): Promise<void> {
  await answered(`FindCoordinator of ${key}`, async () => {
    const answer = await connection.send(findCoordinatorRequest, findCoordinatorResponse, 2, { key, keyType: 0 });
    return { errorCode: answer.errorCode, answer: undefined };
  });
}

async function checkOffsets(connection: KafkaConnection, world: World): Promise<string[]> {
  const problems: string[] = [];
  for (const groupId of new Set([...world.offsets.keys()].map((key) => key.split(' ')[0] ?? ''))) {
    await findCoordinator(connection, groupId);
    const topics = await answered(`OffsetFetch of ${groupId}`, async () => {
      const answer = await connection.send(offsetFetchRequest, offsetFetchResponse, 7, { groupId, topics: null });
      return { errorCode: answer.errorCode, answer: answer.topics };
    });
    const found = new Map<string, string>(
      topics.flatMap(({ name, partitions }) =>
        partitions.map(({ partitionIndex, committedOffset, metadata }) => {
          return [`${groupId} ${name} ${partitionIndex}`, `${committedOffset} ${metadata}`] satisfies [string, string];
        }),
      ),
    );
    for (const [key, register] of world.offsets) {
      if (!key.startsWith(`${groupId} `)) continue;
      const value = found.get(key) ?? '';
      if (!register.settle(value)) problems.push(`the offset of ${key} is "${value}", not ${register}`);
    }
  }
  return problems;
}
