import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import type { Connection, Node } from '../../../common/network/connection.ts';
import { closedError, errorOf, namedError, serverError } from '../../../common/network/errors.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import { shareFetchRequest, shareFetchResponse } from '../../../common/protocol/messages/78-share-fetch.ts';
import {
  shareAcknowledgeRequest,
  shareAcknowledgeResponse,
} from '../../../common/protocol/messages/79-share-acknowledge.ts';
import type { KafkaClient } from '../../client.ts';
import { withDeniedGroup, withDeniedTopic } from '../../diagnostics/authorization-errors.ts';
import {
  type AcknowledgedRange,
  AcknowledgeType,
  type AssignedSharePartition,
  ShareCompletedFetch,
} from './share-completed-fetch.ts';
import type { ShareConfig } from './share-config.ts';

const OPEN_EPOCH = 0;
const CLOSE_EPOCH = -1;
const MAX_EPOCH = 0x7fffffff;

/** A broker's response to the acknowledgements of one partition. */
export interface AcknowledgeCommitResult extends TopicPartition {
  readonly acknowledgements: readonly AcknowledgedRange[];
  /** With an error the records may be delivered again. */
  readonly error: KafkaError | undefined;
}

/** The consumer, as its sessions see it. */
export interface SessionOwner {
  readonly client: KafkaClient;
  readonly config: ShareConfig;
  readonly memberId: string;
  onAcknowledged(result: AcknowledgeCommitResult): void;
  /** A request or one of its partitions has failed. */
  onFailure(error: KafkaError): void;
  /** The session is ready for its next request. */
  wake(): void;
}

type PartitionResponse = { readonly partitionIndex: number };
type TopicResponses<P> = readonly { readonly topicId: Uuid; readonly partitions: readonly P[] }[];

function keyOf({ topicId, partition }: AssignedSharePartition): string {
  return `${topicId}:${partition}`;
}

function responseOf<P extends PartitionResponse>(
  responses: TopicResponses<P>,
  { topicId, partition }: AssignedSharePartition,
): P | undefined {
  return responses
    .find((topic) => topic.topicId === topicId)
    ?.partitions.find(({ partitionIndex }) => partitionIndex === partition);
}

function byTopicId<T>(partitions: Iterable<AssignedSharePartition>, entryOf: (partition: AssignedSharePartition) => T) {
  const topics = new Map<Uuid, T[]>();
  for (const partition of partitions) getOrInsert(topics, partition.topicId, () => []).push(entryOf(partition));
  return [...topics].map(([topicId, entries]) => ({ topicId, partitions: entries }));
}

const isRenewal = ({ type }: AcknowledgedRange): boolean => type === 'RENEW';
const isRelease = ({ type }: AcknowledgedRange): boolean => type === 'RELEASE';

/**
 * The share session with one broker. It has one request at a time. Locks belong to the session: when it is lost, its records
 * cannot be acknowledged any more, and the broker delivers them again.
 */
export class ShareSessionHandler {
  /** Records that are not delivered or whose acknowledgements are not sent. */
  acquired: ShareCompletedFetch[] = [];
  readonly #owner: SessionOwner;
  readonly #node: Node;
  #epoch = OPEN_EPOCH;
  /** The partitions that the broker has in the session. */
  #partitions = new Map<string, AssignedSharePartition>();
  /** The acknowledgements of the running request. */
  readonly #inFlightAcks = new Map<ShareCompletedFetch, AcknowledgedRange[]>();
  #inFlightRequest: Promise<void> | undefined;
  #isBackingOff = false;

  constructor(owner: SessionOwner, node: Node) {
    this.#owner = owner;
    this.#node = node;
  }

  /**
   * Sends the next request, if one is needed. Nothing is fetched ahead: locks would run out, and other members could do the work.
   * @param partitions the assigned partitions that this broker leads
   */
  maybeSendRequest(partitions: readonly AssignedSharePartition[]): void {
    if (this.#inFlightRequest !== undefined || this.#isBackingOff || this.#defersReleases) return;
    const assigned = new Map(partitions.map((partition) => [keyOf(partition), partition]));
    // A fetch cannot renew locks, and it would read from each partition that it acknowledges.
    const mayFetch = this.acquired.every(
      ({ isDone, acknowledgements, partition }) =>
        isDone &&
        !acknowledgements.some(isRenewal) &&
        (acknowledgements.length === 0 || assigned.has(keyOf(partition))),
    );
    if (!mayFetch) {
      if (this.#hasUnsent) this.#start((connection) => this.#acknowledge(connection, this.#epoch));
    } else if (assigned.size > 0) this.#start((connection) => this.#fetch(connection, assigned));
    else if (this.#epoch !== OPEN_EPOCH) void this.close();
  }

  /** Resolves when all acknowledgements so far have their results. */
  async commit(): Promise<void> {
    while (this.#hasUnsent || this.#inFlightAcks.size > 0) {
      if (this.#inFlightRequest === undefined) this.#start((connection) => this.#acknowledge(connection, this.#epoch));
      await this.#inFlightRequest;
    }
  }

  /** Sends the last acknowledgements. The broker releases all other records. */
  async close(): Promise<void> {
    while (this.#inFlightRequest !== undefined) await this.#inFlightRequest;
    if (this.#epoch !== OPEN_EPOCH) this.#start((connection) => this.#acknowledge(connection, CLOSE_EPOCH));
    await this.#inFlightRequest;
  }

  get #hasUnsent(): boolean {
    return this.acquired.some(({ acknowledgements }) => acknowledgements.length > 0);
  }

  /**
   * Releases wait until all fetched records are delivered, as in Java's consumer. Apache Kafka serves a fetch while it is still
   * writing that request's acknowledgements, so records that were released earlier would overtake the last ones.
   */
  get #defersReleases(): boolean {
    return (
      this.acquired.some(({ isDone }) => !isDone) &&
      this.acquired.some(({ acknowledgements }) => acknowledgements.some(isRelease))
    );
  }

  #start(exchange: (connection: Connection) => Promise<void>): void {
    const { client } = this.#owner;
    this.#takeAcknowledgements();
    this.#inFlightRequest = client.network
      .connect(client.metadata.brokers.get(this.#node.id) ?? this.#node)
      .then(exchange)
      .catch((thrown: unknown) => {
        const error = thrown instanceof KafkaError ? thrown : namedError('UNKNOWN_SERVER_ERROR', String(thrown));
        this.#reset(error);
        this.#backOff(error);
      })
      .then(() => {
        this.#inFlightRequest = undefined;
        this.#owner.wake();
      });
  }

  #takeAcknowledgements(): void {
    for (const records of this.acquired) {
      if (records.acknowledgements.length > 0) this.#inFlightAcks.set(records, records.acknowledgements.splice(0));
    }
    this.acquired = this.acquired.filter(({ isDone }) => !isDone);
  }

  /** The fields that both requests have. The topics are those with acknowledgements and those of `added`. */
  #body(shareSessionEpoch: number, added: readonly AssignedSharePartition[]) {
    const partitions = new Map(added.map((partition) => [keyOf(partition), partition]));
    const batches = new Map<string, AcknowledgedRange[]>();
    for (const [{ partition }, acknowledgements] of this.#inFlightAcks) {
      const key = keyOf(partition);
      partitions.set(key, partition);
      batches.set(key, acknowledgements.concat(batches.get(key) ?? []));
    }
    const topics = byTopicId(partitions.values(), (partition) => ({
      partitionIndex: partition.partition,
      acknowledgementBatches: (batches.get(keyOf(partition)) ?? [])
        .sort((a, b) => a.firstOffset - b.firstOffset)
        .map(({ firstOffset, lastOffset, type }) => ({
          firstOffset,
          lastOffset,
          acknowledgeTypes: [AcknowledgeType[type]],
        })),
    }));
    return { groupId: this.#owner.config.groupId, memberId: this.#owner.memberId, shareSessionEpoch, topics };
  }

  async #fetch(connection: Connection, assigned: Map<string, AssignedSharePartition>): Promise<void> {
    const { client, config } = this.#owner;
    const added = [...assigned.values()].filter((partition) => !this.#partitions.has(keyOf(partition)));
    const removed = [...this.#partitions.values()].filter((partition) => !assigned.has(keyOf(partition)));
    const forgottenTopicsData = byTopicId(removed, ({ partition }) => partition);
    const body = { ...this.#body(this.#epoch, added), ...config.limits, forgottenTopicsData };
    const timeoutMs = client.config.requestTimeoutMs;
    const response = await connection.send(shareFetchRequest, shareFetchResponse, body, { timeoutMs });
    this.#advanceEpoch(response);
    this.#partitions = assigned;
    this.#completeInFlightAcks((partition) => {
      const data = responseOf(response.responses, partition);
      return errorOf(data?.acknowledgeErrorCode ?? ErrorCode.INVALID_RECORD_STATE, data?.acknowledgeErrorMessage);
    });
    for (const partition of assigned.values()) {
      const data = responseOf(response.responses, partition);
      if (data === undefined) continue;
      if (data.errorCode !== ErrorCode.NONE) {
        this.#backOff(withDeniedTopic(serverError(data.errorCode, data.errorMessage), partition.topic));
      } else if (data.acquiredRecords.length > 0) {
        this.acquired.push(
          new ShareCompletedFetch(partition, data.records ?? EMPTY_BUFFER, data.acquiredRecords, config.checkCrcs),
        );
      }
    }
  }

  async #acknowledge(connection: Connection, epoch: number): Promise<void> {
    const isRenewAck = [...this.#inFlightAcks.values()].some((acknowledgements) => acknowledgements.some(isRenewal));
    const body = { ...this.#body(epoch, []), isRenewAck };
    const timeoutMs = this.#owner.client.config.requestTimeoutMs;
    const response = await connection.send(shareAcknowledgeRequest, shareAcknowledgeResponse, body, { timeoutMs });
    this.#advanceEpoch(response);
    this.#completeInFlightAcks((partition) => {
      const data = responseOf(response.responses, partition);
      return errorOf(data?.errorCode ?? ErrorCode.INVALID_RECORD_STATE, data?.errorMessage);
    });
    if (epoch === CLOSE_EPOCH) this.#reset(closedError());
  }

  #advanceEpoch({ errorCode, errorMessage }: { errorCode: number; errorMessage: string | null }): void {
    if (errorCode !== ErrorCode.NONE) {
      throw withDeniedGroup(serverError(errorCode, errorMessage), this.#owner.config.groupId);
    }
    this.#epoch = (this.#epoch % MAX_EPOCH) + 1;
  }

  #completeInFlightAcks(errorFor: (partition: AssignedSharePartition) => KafkaError | undefined): void {
    for (const [records, acknowledgements] of this.#inFlightAcks) {
      this.#inFlightAcks.delete(records);
      const { topic, partition } = records.partition;
      const error = errorFor(records.partition);
      const renewed = acknowledgements.filter(isRenewal);
      if (error === undefined && renewed.length > 0) this.acquired.push(records.subset(renewed));
      this.#owner.onAcknowledged({ topic, partition, acknowledgements, error });
    }
  }

  /** Resets the session. In-flight and unsent acknowledgements fail with `error`. */
  #reset(error: KafkaError): void {
    this.#completeInFlightAcks(() => error);
    this.#takeAcknowledgements();
    this.#completeInFlightAcks(() => error);
    this.acquired = [];
    this.#partitions = new Map();
    this.#epoch = OPEN_EPOCH;
  }

  #backOff(error: KafkaError): void {
    const { client } = this.#owner;
    this.#owner.onFailure(error);
    if (this.#isBackingOff) return;
    this.#isBackingOff = true;
    client.schedule(Math.max(client.config.retryBackoffMs, client.network.backoffMs(this.#node)), () => {
      this.#isBackingOff = false;
      this.#owner.wake();
    });
  }
}
