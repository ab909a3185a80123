/**
 * Requests of transactions, share groups and streams groups get past the first checks only when several ids and epochs fit
 * together. The insider is a correct client that opens a transaction, acquires records or joins a group, and then gives its
 * ids away.
 */
import { type Random, randomUuid } from '../../../src/common/base/random.ts';
import { ZERO_UUID } from '../../../src/common/base/uuid.ts';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import { produceRequest, produceResponse } from '../../../src/common/protocol/messages/00-produce.ts';
import { metadataRequest, metadataResponse } from '../../../src/common/protocol/messages/03-metadata.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../src/common/protocol/messages/10-find-coordinator.ts';
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from '../../../src/common/protocol/messages/22-init-producer-id.ts';
import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from '../../../src/common/protocol/messages/76-share-group-heartbeat.ts';
import { shareFetchRequest, shareFetchResponse } from '../../../src/common/protocol/messages/78-share-fetch.ts';
import {
  streamsGroupHeartbeatRequest,
  streamsGroupHeartbeatResponse,
} from '../../../src/common/protocol/messages/88-streams-group-heartbeat.ts';
import type { KafkaConnection } from '../../support/raw-client.ts';
import { batch, type FittingValues, INSIDER_TOPIC } from './known-values.ts';

/** An id is used this many times, so that requests meet what earlier ones did to it. */
const USES_OF_AN_ID = 6;
const MAX_TRIES = 3;
const TOPIC_NAMES: FittingValues = [[/(topics|topicData)\.name$|topicName$|subscribedTopicNames$/i, [INSIDER_TOPIC]]];

export class Insider {
  readonly #connection: KafkaConnection;
  readonly #uses = { transaction: 0, share: 0, streams: 0 };
  /** The number of times it had an open transaction, acquired records, and a streams member to give away. */
  readonly successes = { transaction: 0, share: 0, streams: 0 };

  constructor(connection: KafkaConnection) {
    this.#connection = connection;
  }

  /**
   * Prepares the broker for a request. `path` names the API, or one of its fields. Returns no values when the API needs none.
   * When the broker returns an error, the same fields get values that do not fit, so that the rest of the request stays the same.
   */
  async prepare(path: string, random: Random): Promise<FittingValues> {
    const [api = '', field] = path.split('.');
    if (/Txn|Transactions|^Produce$|InitProducerId/.test(api)) return await this.#beginTransaction();
    if (api.includes('Share')) return await this.#acquireRecords(api === 'ShareGroupHeartbeat', random);
    if (!api.includes('Streams')) return [];
    const bringsTopology = path === 'StreamsGroupHeartbeat' ? random.int(2) === 0 : field === 'topology';
    return await this.#joinStreamsGroup(bringsTopology, random);
  }

  close(): void {
    this.#connection.close();
  }

  // Asking for the coordinator creates its topic.
  async #nextId(kind: keyof Insider['successes']): Promise<string> {
    const key = `${kind}-${Math.floor(this.#uses[kind]++ / USES_OF_AN_ID)}`;
    await this.#connection.send(findCoordinatorRequest, findCoordinatorResponse, 3, {
      key,
      keyType: kind === 'transaction' ? 1 : 0,
    });
    return key;
  }

  async #produce(records: Buffer, transactionalId: string | null): Promise<boolean> {
    const topicData = [{ name: INSIDER_TOPIC, partitionData: [{ index: 0, records }] }];
    const { responses } = await this.#connection.send(produceRequest, produceResponse, 12, {
      transactionalId,
      acks: -1,
      timeoutMs: 1000,
      topicData,
    });
    return responses[0]?.partitionResponses[0]?.errorCode === 0;
  }

  async #beginTransaction(): Promise<FittingValues> {
    const transactionalId = await this.#nextId('transaction');
    const body = { transactionalId, transactionTimeoutMs: 5000 };
    const init = () => this.#connection.send(initProducerIdRequest, initProducerIdResponse, 5, body);
    let answer = await init();
    for (let tries = 1; tries < MAX_TRIES && answer.errorCode !== ErrorCode.NONE; tries++) answer = await init();
    const [producerId, producerEpoch] = [Math.max(Number(answer.producerId), 0), Math.max(answer.producerEpoch, 0)];
    const batchAt = (baseSequence: number): Buffer =>
      batch({ producerId, producerEpoch, baseSequence, isTransactional: true }, 1);
    if (answer.errorCode === ErrorCode.NONE && (await this.#produce(batchAt(0), transactionalId)))
      this.successes.transaction++;
    return [
      ...TOPIC_NAMES,
      [/transactionalIds?$/i, [transactionalId]],
      [/producerId(Filters)?$/i, [producerId]],
      [/producerEpoch$/i, [producerEpoch]],
      [/transactionTimeoutMs$/, [1, 5000]],
      [/records$/, [batchAt(0), batchAt(1)]],
      [/generationIdOrMemberEpoch$/, [-1]],
      [/memberId$/, ['']],
      [/groupInstanceId$/, [null]],
    ];
  }

  // The offsets of a group can be changed only while it has no members.
  async #acquireRecords(staysMember: boolean, random: Random): Promise<FittingValues> {
    const connection = this.#connection;
    const groupId = await this.#nextId('share');
    const member = { groupId, memberId: randomUuid(random) };
    const metadata = await connection.send(metadataRequest, metadataResponse, 12, {
      topics: [{ name: INSIDER_TOPIC }],
    });
    const topicId = metadata.topics[0]?.topicId ?? ZERO_UUID;
    const heartbeat = (memberEpoch: number) =>
      connection.send(shareGroupHeartbeatRequest, shareGroupHeartbeatResponse, 1, {
        ...member,
        memberEpoch,
        subscribedTopicNames: [INSIDER_TOPIC],
      });
    const { memberEpoch } = await heartbeat(0);
    const topics = [{ topicId, partitions: [{ partitionIndex: 0 }] }];
    let shareSessionEpoch = 0;
    let acquired: { readonly firstOffset: number; readonly lastOffset: number } | undefined;
    // A new group starts at the end of the log, so its first fetch finds nothing.
    for (; acquired === undefined && shareSessionEpoch < MAX_TRIES; shareSessionEpoch++) {
      await this.#produce(batch({}), null);
      const body = { ...member, shareSessionEpoch, maxWaitMs: 5, maxRecords: 100, batchSize: 100, topics };
      const { responses } = await connection.send(shareFetchRequest, shareFetchResponse, 2, body);
      acquired = responses[0]?.partitions[0]?.acquiredRecords[0];
    }
    if (acquired !== undefined) this.successes.share++;
    if (!staysMember) await heartbeat(-1);
    return [
      ...TOPIC_NAMES,
      [/groupIds?$/, [groupId]],
      [/memberId$/, [member.memberId]],
      [/memberEpoch$/, [memberEpoch]],
      [/shareSessionEpoch$/, [shareSessionEpoch, shareSessionEpoch, shareSessionEpoch, -1]],
      [/topics\.topicId$/, [topicId]],
      [/\.partition(Index)?$/, [0]],
      [/(first|start)Offset$/, [acquired?.firstOffset ?? 0]],
      [/lastOffset$/, [acquired?.lastOffset ?? 0]],
      [/^ShareFetch\.isRenewAck$/, [false]],
    ];
  }

  async #joinStreamsGroup(bringsTopology: boolean, random: Random): Promise<FittingValues> {
    const groupId = await this.#nextId('streams');
    const memberId = randomUuid(random);
    const { errorCode, memberEpoch } = await this.#connection.send(
      streamsGroupHeartbeatRequest,
      streamsGroupHeartbeatResponse,
      1,
      {
        groupId,
        memberId,
        processId: memberId,
        rebalanceTimeoutMs: 1000,
        topology: { epoch: 0, subtopologies: [{ subtopologyId: '0', sourceTopics: [INSIDER_TOPIC] }] },
        activeTasks: [],
        standbyTasks: [],
        warmupTasks: [],
      },
    );
    if (errorCode === ErrorCode.NONE) this.successes.streams++;
    const common: FittingValues = [
      [/memberId$/, [memberId]],
      [/instanceId$/, [null]],
      [/subtopologyId$/, ['0']],
      [/topology\.?epoch$/i, [0]],
    ];
    if (!bringsTopology)
      return [...common, [/groupIds?$/, [groupId]], [/memberEpoch$/, [memberEpoch]], [/\.topology$/, [null]]];
    // Only the first member of a group decides its topology.
    return [
      ...common,
      [/groupId$/, [`${groupId}-${memberId}`]],
      [/memberEpoch$|stateChangelogTopics\.partitions$/, [0]],
      [/rebalanceTimeoutMs$/, [1000]],
      [/Tasks$|sourceTopicRegex$/, [[]]],
    ];
  }
}
