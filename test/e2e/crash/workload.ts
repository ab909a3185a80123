import type { Random } from '../../../src/common/base/random.ts';
import { ErrorCode, errorInfo, errorNameOf } from '../../../src/common/protocol/error-codes.ts';
import { produceRequest, produceResponse } from '../../../src/common/protocol/messages/00-produce.ts';
import { offsetCommitRequest, offsetCommitResponse } from '../../../src/common/protocol/messages/08-offset-commit.ts';
import { createTopicsRequest, createTopicsResponse } from '../../../src/common/protocol/messages/19-create-topics.ts';
import { deleteTopicsRequest, deleteTopicsResponse } from '../../../src/common/protocol/messages/20-delete-topics.ts';
import {
  deleteRecordsRequest,
  deleteRecordsResponse,
} from '../../../src/common/protocol/messages/21-delete-records.ts';
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from '../../../src/common/protocol/messages/22-init-producer-id.ts';
import { deleteGroupsRequest, deleteGroupsResponse } from '../../../src/common/protocol/messages/42-delete-groups.ts';
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from '../../../src/common/protocol/messages/44-incremental-alter-configs.ts';
import { offsetDeleteRequest, offsetDeleteResponse } from '../../../src/common/protocol/messages/47-offset-delete.ts';
import { BatchBuilder } from '../../../src/common/records/batch-builder.ts';
import type { KafkaConnection } from '../../support/raw-client.ts';
import { findCoordinator } from './check.ts';
import { sentValue } from './ledger.ts';
import type { Member } from './members.ts';
import {
  type Batch,
  type Configs,
  type Lane,
  SMALL_SEGMENTS,
  TOPIC_KINDS,
  type Topic,
  textOf,
  type World,
} from './model.ts';

const LONG_MS = 3_600_000;
const GROUPS = ['simple-a', 'simple-b', 'simple-c'];
const STABLE_KINDS = TOPIC_KINDS.filter(({ isShortLived }) => isShortLived !== true);

/** The clients' view of one life of the broker. */
export interface Clients {
  readonly world: World;
  readonly random: Random;
  /** Opens a new connection; rejects when the broker is gone. */
  connect(): Promise<KafkaConnection>;
  /** Tells whether the clients must stop. */
  isOver(): boolean;
  /** Reports a problem. */
  report(problem: string): void;
}

/** Returns true for an error code. Reports the error unless clients may retry it: a healthy broker returns no other errors. */
export function isRejected(clients: Clients, what: string, errorCode: number): boolean {
  if (errorCode === ErrorCode.NONE) return false;
  if (!errorInfo(errorCode).retriable) clients.report(`${what} was answered with ${errorNameOf(errorCode)}`);
  return true;
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** Runs all clients until they must stop, or the broker is gone. */
export async function work(clients: Clients): Promise<void> {
  const { world } = clients;
  const lanes = [...world.topics.values()].map((topic) => produce(clients, topic));
  const groups = GROUPS.map((group) => commitOffsets(clients, group));
  const members = world.members.map((member) => runMember(clients, member));
  const others = [changeTopics(clients), deleteRecords(clients)];
  await Promise.all([...lanes, ...groups, ...members, ...others].map((actor) => actor.catch(endedWithBroker)));
}

/** Ignores the error of a closed connection, because the broker has ended; throws all others. */
export function endedWithBroker(error: unknown): void {
  const isGone = error instanceof Error && /connection was closed|ECONNREFUSED|ECONNRESET/.test(error.message);
  if (!isGone) throw error;
}

// ---- records ----

function newBatch({ world, random }: Clients, lane: Lane): Batch {
  const builder = new BatchBuilder();
  const timestampMs = Date.now();
  const count = 1 + random.int(8);
  const drafts = Array.from({ length: count }, (_, i) => {
    const id = world.newId();
    const key = `k${random.int(lane.topic.kind.keys)}`;
    // The last record of a batch is never a tombstone. It stays until a newer record replaces it, and shows that the batch
    // arrived.
    const isTombstone = i < count - 1 && lane.topic.kind.keys < 1000 && random.int(10) === 0;
    const value = isTombstone ? null : Buffer.from(sentValue(id));
    builder.append(timestampMs, Buffer.from(key), value, [{ key: 'id', value: Buffer.from(String(id)) }]);
    return { id, key, isTombstone, timestampMs };
  });
  const { isIdempotent } = lane.topic.kind;
  const producer = { producerId: lane.producerId, producerEpoch: 0, baseSequence: lane.nextSequence };
  const bytes = builder.finish(isIdempotent ? producer : {});
  lane.nextSequence += drafts.length;
  return { bytes, records: drafts.map((draft, i) => ({ ...draft, batchBytes: i === 0 ? bytes.length : 0 })) };
}

async function newProducerId(clients: Clients, connection: KafkaConnection): Promise<number> {
  const body = { transactionalId: null, transactionTimeoutMs: 0 };
  while (!clients.isOver()) {
    const answer = await connection.send(initProducerIdRequest, initProducerIdResponse, 4, body);
    if (!isRejected(clients, 'InitProducerId', answer.errorCode)) return Number(answer.producerId);
    await pause(5);
  }
  return -1;
}

async function produce(clients: Clients, topic: Topic): Promise<void> {
  const connection = await clients.connect();
  while (!clients.isOver()) {
    if (!topic.isThere) await pause(5);
    for (const lane of topic.lanes) await produceSome(clients, connection, lane);
  }
}

async function produceSome(clients: Clients, connection: KafkaConnection, lane: Lane): Promise<void> {
  const { topic } = lane;
  const { isIdempotent } = topic.kind;
  if (!topic.isThere) return;
  if (isIdempotent && lane.producerId < 0) lane.producerId = await newProducerId(clients, connection);
  if (isIdempotent && lane.producerId < 0) return;
  if (lane.waiting.length === 0) {
    lane.waiting = Array.from({ length: 1 + clients.random.int(topic.kind.inFlight) }, () => newBatch(clients, lane));
  }
  const batches = lane.waiting;
  // The ledger gets the records before they are sent, because the broker may have them from then on.
  for (const { records } of batches) lane.ledger.sent(records);
  const isRetried = await Promise.all(batches.map((batch, i) => sendBatch(clients, connection, lane, batch, i === 0)));
  lane.waiting = isIdempotent ? batches.filter((_, i) => isRetried[i]) : [];
  if (lane.waiting.length > 0) await pause(5);
}

/** Sends a batch; returns true when it must be sent again. */
async function sendBatch(
  clients: Clients,
  connection: KafkaConnection,
  lane: Lane,
  { bytes, records }: Batch,
  isFirst: boolean,
): Promise<boolean> {
  const { isIdempotent } = lane.topic.kind;
  const partitionData = [{ index: lane.partition, records: bytes }];
  // The request has the topic id, because a new topic may have the same name.
  const body = { acks: -1, timeoutMs: LONG_MS, topicData: [{ topicId: lane.topicId, partitionData }] };
  const { responses } = await connection.send(produceRequest, produceResponse, 13, body);
  const answer = responses[0]?.partitionResponses[0];
  const errorCode = answer?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
  // After a rejected batch, the broker rejects the next ones, too, until the first one was sent again.
  if (errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER && isIdempotent && !isFirst) return true;
  if (isRejected(clients, `Produce to ${lane.ledger.name}`, errorCode)) return true;
  const problem = lane.ledger.acknowledged(records, answer?.baseOffset ?? -1);
  if (problem !== undefined) clients.report(problem);
  clients.world.acknowledgedRecords += records.length;
  lane.acknowledgedMs = performance.now();
  return false;
}

async function deleteRecords(clients: Clients): Promise<void> {
  const { world, random } = clients;
  const connection = await clients.connect();
  while (!clients.isOver()) {
    await pause(random.int(300));
    const topic = world.topics.get(random.int(2) === 0 ? 'plain' : 'exact');
    const lane = topic?.lanes[random.int(2)];
    if (lane === undefined || topic?.isThere !== true) continue;
    const offset = Math.max(0, lane.ledger.endOffset - random.int(200));
    lane.ledger.deleteAsked(offset);
    const partitions = [{ partitionIndex: lane.partition, offset }];
    const body = { topics: [{ name: topic.kind.name, partitions }], timeoutMs: LONG_MS };
    const { topics } = await connection.send(deleteRecordsRequest, deleteRecordsResponse, 2, body);
    const answer = topics[0]?.partitions[0];
    // Retention may have moved the log start beyond the offset in the meantime.
    if (answer?.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) continue;
    isRejected(clients, `DeleteRecords of ${lane.ledger.name}`, answer?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR);
  }
}

// ---- groups ----

async function commitOffsets(clients: Clients, group: string): Promise<void> {
  const { world, random } = clients;
  const connection = await clients.connect();
  await findCoordinator(connection, group);
  if (!world.hasSmallOffsetSegments) {
    const errorCode = await alterConfigs(connection, '__consumer_offsets', SMALL_SEGMENTS);
    world.hasSmallOffsetSegments = errorCode === ErrorCode.NONE;
  }
  while (!clients.isOver()) {
    const kind = STABLE_KINDS[random.int(STABLE_KINDS.length)];
    if (kind === undefined || world.topics.get(kind.name)?.isThere !== true) {
      await pause(5);
      continue;
    }
    const draw = random.int(60);
    if (draw === 0) await deleteGroup(clients, connection, group);
    else if (draw < 4) await deleteOffset(clients, connection, group, kind.name);
    else await commit(clients, connection, group, kind.name);
  }
}

async function runMember(clients: Clients, member: Member): Promise<void> {
  const { world } = clients;
  const connection = await clients.connect();
  await findCoordinator(connection, member.group);
  while (!clients.isOver()) {
    const problem = await member.show(connection);
    if (problem !== undefined) clients.report(problem);
    for (const { name } of STABLE_KINDS) {
      if (member.epoch < 0 || world.topics.get(name)?.isThere !== true) continue;
      await commit(clients, connection, member.group, name, member);
    }
    await pause(5);
  }
}

async function commit(
  clients: Clients,
  connection: KafkaConnection,
  group: string,
  name: string,
  member?: Member,
): Promise<void> {
  const committedOffset = clients.random.int(1_000_000);
  const committedMetadata = `m${clients.world.newId()}`;
  const register = clients.world.offset(group, name, 0);
  const value = `${committedOffset} ${committedMetadata}`;
  register.sent(value);
  const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata }];
  const from = member === undefined ? {} : { memberId: member.id, generationIdOrMemberEpoch: member.epoch };
  const body = { groupId: group, topics: [{ name, partitions }], ...from };
  const { topics } = await connection.send(offsetCommitRequest, offsetCommitResponse, 9, body);
  const errorCode = topics[0]?.partitions[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
  if (isRejected(clients, `OffsetCommit of ${group}`, errorCode)) return pause(5);
  register.acknowledged(value);
  clients.world.acknowledgedChanges++;
}

async function deleteOffset(clients: Clients, connection: KafkaConnection, group: string, name: string): Promise<void> {
  const register = clients.world.offset(group, name, 0);
  register.sent('');
  const body = { groupId: group, topics: [{ name, partitions: [{ partitionIndex: 0 }] }] };
  const answer = await connection.send(offsetDeleteRequest, offsetDeleteResponse, 0, body);
  if (answer.errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return;
  const errorCode = answer.errorCode || (answer.topics[0]?.partitions[0]?.errorCode ?? ErrorCode.NONE);
  if (!isRejected(clients, `OffsetDelete of ${group}`, errorCode)) register.acknowledged('');
}

async function deleteGroup(clients: Clients, connection: KafkaConnection, group: string): Promise<void> {
  const registers = STABLE_KINDS.map(({ name }) => clients.world.offset(group, name, 0));
  for (const register of registers) register.sent('');
  const { results } = await connection.send(deleteGroupsRequest, deleteGroupsResponse, 2, { groupsNames: [group] });
  const errorCode = results[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
  if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return;
  if (!isRejected(clients, `DeleteGroups of ${group}`, errorCode))
    for (const register of registers) register.acknowledged('');
}

// ---- topics ----

async function changeTopics(clients: Clients): Promise<void> {
  const { world, random } = clients;
  const connection = await clients.connect();
  const topics = [...world.topics.values()];
  while (!clients.isOver()) {
    // Topics whose last response is missing stay unchanged until the next start shows their state.
    const known = topics.filter(({ id }) => id.unsure.length === 0);
    const topic = known.find(({ isThere }) => !isThere) ?? known[random.int(known.length)];
    if (topic === undefined) return;
    if (!topic.isThere) await createTopic(clients, connection, topic);
    else if (topic.kind.isShortLived === true && random.int(2) === 0) await deleteTopic(clients, connection, topic);
    else await changeConfigs(clients, connection, topic);
    await pause(random.int(60));
  }
}

function newConfigs({ world, random }: Clients, topic: Topic) {
  const { policies } = topic.kind;
  return topic.nextConfigs(policies[random.int(policies.length)] ?? {}, world.newId());
}

async function createTopic(clients: Clients, connection: KafkaConnection, topic: Topic): Promise<void> {
  const { name, partitions } = topic.kind;
  const configs = newConfigs(clients, topic);
  topic.id.sent('?');
  topic.configs.sent(textOf(configs));
  const entries = Object.entries(configs).map(([key, value]) => ({ name: key, value }));
  const body = {
    topics: [{ name, numPartitions: partitions, replicationFactor: 1, configs: entries }],
    timeoutMs: LONG_MS,
  };
  const answer = (await connection.send(createTopicsRequest, createTopicsResponse, 7, body)).topics[0];
  if (isRejected(clients, `CreateTopics of ${name}`, answer?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR)) return;
  topic.configs.acknowledged(textOf(configs));
  topic.created(answer?.topicId ?? '');
  clients.world.acknowledgedChanges++;
}

async function deleteTopic(clients: Clients, connection: KafkaConnection, topic: Topic): Promise<void> {
  const { name } = topic.kind;
  topic.id.sent('');
  topic.configs.sent('');
  const body = { topicNames: [name], timeoutMs: LONG_MS };
  const answer = (await connection.send(deleteTopicsRequest, deleteTopicsResponse, 5, body)).responses[0];
  if (isRejected(clients, `DeleteTopics of ${name}`, answer?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR)) return;
  topic.id.acknowledged('');
  topic.configs.acknowledged('');
  clients.world.acknowledgedChanges++;
}

async function changeConfigs(clients: Clients, connection: KafkaConnection, topic: Topic): Promise<void> {
  const { name } = topic.kind;
  const configs = newConfigs(clients, topic);
  topic.configs.sent(textOf(configs));
  const errorCode = await alterConfigs(connection, name, configs);
  if (isRejected(clients, `IncrementalAlterConfigs of ${name}`, errorCode)) return;
  topic.configs.acknowledged(textOf(configs));
  clients.world.acknowledgedChanges++;
}

async function alterConfigs(connection: KafkaConnection, resourceName: string, values: Configs): Promise<number> {
  const configs = Object.entries(values).map(([name, value]) => ({ name, configOperation: 0, value }));
  const body = { resources: [{ resourceType: 2, resourceName, configs }], validateOnly: false };
  const answer = await connection.send(incrementalAlterConfigsRequest, incrementalAlterConfigsResponse, 1, body);
  return answer.responses[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
}
