/**
 * Produce, key 0. v0-2: message sets; Kafka 4 advertises these versions, but rejects them (KAFKA-18659).
 * v7: zstd. v8: the response lists rejected
 * records (KIP-467). v10: NOT_LEADER_OR_FOLLOWER comes with the current leader (KIP-951). v11: TRANSACTION_ABORTABLE.
 * v12: a transactional batch adds its partition to the transaction (KIP-890). v13: topics by id.
 *
 * The request buffer is reused when `handle` returns, so batches that await verification or are deferred are copied.
 *
 * A request with acks=0 gets no response; if it fails, the connection is closed.
 */

import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { INTERNAL_TOPICS } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { PartitionSet } from '../../../common/base/partition-set.ts';
import { ZERO_UUID } from '../../../common/base/uuid.ts';
import { ErrorCode, errorCodeOf, errorNameOf } from '../../../common/protocol/error-codes.ts';
import {
  type ProduceRequest,
  type ProduceResponseInput,
  produceRequest,
  produceResponse,
} from '../../../common/protocol/messages/00-produce.ts';
import {
  FIRST_VERSION_WITH_BATCHES,
  firstBatchSize,
  onlyBatchOfProduceRequest,
} from '../../../common/records/batch-validator.ts';
import { isMessageSet, upConvert } from '../../../common/records/message-sets/up-conversion.ts';
import * as recordBatch from '../../../common/records/record-batch.ts';
import { RecordValidationError } from '../../../common/records/record-errors.ts';
import type { TransactionProducer } from '../../coordinator-common/types.ts';
import type { AppendOptions, AppendResult } from '../../log/partition-log-types.ts';
import type { Partition } from '../partitions/partition.ts';
import { defineHandler, type Reply } from '../requests/handler.ts';
import { type Access, checkedByHandler } from '../requests/permissions.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';
import type { WriteToVerify } from '../transactions/transaction-verifier.ts';
import { currentLeaderOf, LeaderHints } from './current-leader.ts';

type TopicData = ProduceRequest['topicData'][number];
type PartitionData = TopicData['partitionData'][number];
type PartitionResponse = NonNullable<
  NonNullable<NonNullable<ProduceResponseInput['responses']>[number]['partitionResponses']>
>[number];

/** A partition whose replicas have not confirmed `requiredOffset` yet. */
interface PendingAck {
  readonly partition: Partition;
  readonly requiredOffset: number;
  readonly response: MutableResponse;
}

/** A transactional batch. Its response is filled in after the verification. */
interface UnverifiedBatch extends WriteToVerify {
  batch: Buffer;
  readonly response: MutableResponse;
}

type MutableResponse = { -readonly [K in keyof PartitionResponse]: PartitionResponse[K] } & {
  /** The cause of an error, for rejection tracking. Kafka's response does not carry it. */
  reason?: string | null;
};

/**
 * The first write to a log takes over a millisecond, because it creates and syncs files. Any beyond this number are
 * deferred to a later event loop iteration.
 */
const MAX_FIRST_WRITES_PER_TICK = 64;
const FIRST_VERSION_WITH_LEADER = 10;
const FIRST_VERSION_WITH_ABORTABLE = 11;
const FIRST_VERSION_WITH_IMPLICIT_ADD = 12;
const FIRST_VERSION_WITH_TOPIC_IDS = 13;
/** Errors that Kafka returns without the log start offset, and does not count as failed requests. */
const ERRORS_WITHOUT_LOG_START: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.KAFKA_STORAGE_ERROR,
  ErrorCode.UNKNOWN_TOPIC_ID,
]);
/** Errors of a verification that producers would not retry. They get NOT_ENOUGH_REPLICAS instead, as from Kafka. */
const TEMPORARY_VERIFICATION_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
]);

export const produce = defineHandler({
  request: produceRequest,
  response: produceResponse,
  versions: { min: 3, max: 13 },
  advertisedVersions: { min: 0, max: 13 },
  listeners: ['broker'],
  permissions: [checkedByHandler('WRITE', 'TOPIC'), checkedByHandler('WRITE', 'TRANSACTIONAL_ID')],
  handle(services, request, context, reply) {
    new ProduceCall(services, request, context, reply).run();
  },
  errorResponse: (error, request) => ({
    responses: request.topicData.map(({ name, topicId, partitionData }) => ({
      name,
      topicId,
      partitionResponses: partitionData.map(({ index }) => ({
        ...partitionResponse(index, error.code),
        errorMessage: error.message,
      })),
    })),
  }),
});

function partitionResponse(index: number, errorCode: number): MutableResponse {
  return { index, errorCode, baseOffset: -1, logAppendTimeMs: -1, logStartOffset: -1 };
}

// firstBatchSize throws for an unknown batch format. The error then fails the whole request, not one partition.
function transactionProducerOf(request: ProduceRequest, access: Access): TransactionProducer | undefined {
  let producer: TransactionProducer | undefined;
  for (const { partitionData } of request.topicData) {
    for (const { records } of partitionData) {
      if (records === null || firstBatchSize(records) < recordBatch.BATCH_HEADER_SIZE) continue;
      if (isMessageSet(records) || !recordBatch.isTransactional(records, 0)) continue;
      if (request.transactionalId === null) throw new KafkaError('TRANSACTIONAL_ID_AUTHORIZATION_FAILED');
      if (producer === undefined) access.require('WRITE', 'TRANSACTIONAL_ID', request.transactionalId);
      if (!isInTransaction(records)) continue;
      const producerId = recordBatch.producerId(records, 0);
      const producerEpoch = recordBatch.producerEpoch(records, 0);
      producer ??= { producerId, producerEpoch };
      if (producer.producerId !== producerId || producer.producerEpoch !== producerEpoch) {
        throw new KafkaError(
          'INVALID_PRODUCER_ID_MAPPING',
          'Transactional records contained more than one producer ID',
        );
      }
    }
  }
  return producer;
}

/**
 * Rejected batches are read again when the response is sent. If that is delayed, the request buffer has been reused by
 * then.
 */
function copyRecords({ topicData }: ProduceRequest): void {
  for (const data of topicData.flatMap(({ partitionData }) => partitionData))
    Object.assign(data, { records: data.records && Buffer.from(data.records) });
}

function isInTransaction(batch: Buffer): boolean {
  return !isMessageSet(batch) && recordBatch.hasProducerId(batch, 0) && recordBatch.isTransactional(batch, 0);
}

/** An empty message set succeeds without an offset, as in Kafka 3.9. */
function appendMessageSet(partition: Partition, messageSet: Buffer, acks: number): AppendResult {
  const converted = upConvert(messageSet, partition.localLogOrThrow(-1, true).clientValidationRules);
  if (converted !== undefined)
    return partition.append([converted.batch], acks, { decompressed: converted.decompressed });
  return { ...partition.append([], acks, {}), baseOffset: -1, lastOffset: -1, logAppendTimeMs: -1 };
}

class ProduceCall {
  readonly #services: BrokerServices;
  readonly #request: ProduceRequest;
  readonly #context: RequestContext;
  readonly #reply: Reply<typeof produceResponse.fields>;
  readonly #responses: { name: string; topicId: string; partitionResponses: MutableResponse[] }[] = [];
  readonly #pendingAcks: PendingAck[] = [];
  readonly #leaderHints = new LeaderHints();
  /**
   * Detects duplicate partitions; undefined when the request has only one. Duplicates are rejected, since 50,000
   * batches for one partition would block other requests.
   */
  readonly #seenPartitions: PartitionSet | undefined;
  #unverified: UnverifiedBatch[] | undefined;
  #firstWriteCount = 0;
  #deferred: (() => void)[] | undefined;
  #hasError = false;

  constructor(
    services: BrokerServices,
    request: ProduceRequest,
    context: RequestContext,
    reply: Reply<typeof produceResponse.fields>,
  ) {
    this.#services = services;
    this.#request = request;
    this.#context = context;
    this.#reply = reply;
    const { topicData } = request;
    const isSingle = topicData.length === 1 && topicData[0]?.partitionData.length === 1;
    this.#seenPartitions = isSingle ? undefined : new PartitionSet();
  }

  run(): void {
    const producer = transactionProducerOf(this.#request, this.#context.access);
    for (const topic of this.#request.topicData) this.#appendTopic(topic);
    if (this.#deferred !== undefined || (this.#hasError && this.#pendingAcks.length > 0)) copyRecords(this.#request);
    if (producer === undefined || this.#unverified === undefined) this.#afterAppend();
    else this.#verifyAndAppend(producer, this.#unverified);
  }

  #verifyAndAppend({ producerId, producerEpoch }: TransactionProducer, writes: readonly UnverifiedBatch[]): void {
    const { apiVersion, requestSizeBytes } = this.#context;
    const sender = {
      transactionalId: this.#request.transactionalId ?? '',
      producerId,
      producerEpoch,
      addsPartitions: apiVersion >= FIRST_VERSION_WITH_IMPLICIT_ADD,
      supportsAbortable: apiVersion >= FIRST_VERSION_WITH_ABORTABLE,
      sizeBytes: requestSizeBytes,
    };
    this.#context.connection.transactionalId = sender.transactionalId;
    let isWaiting = true;
    this.#services.transactions.verifier.verify(sender, writes, () => {
      isWaiting = false;
      for (const write of writes) {
        if (write.errorCode !== 0) this.#rejectUnverified(write, sender.addsPartitions);
        else this.#writeOrDefer(write.partition, write.batch, write.response, { verificationGuard: write.guard });
      }
      this.#afterAppend();
    });
    if (isWaiting) for (const write of writes) write.batch = Buffer.from(write.batch);
  }

  #rejectUnverified({ partition, response, errorCode: code }: UnverifiedBatch, addsPartitions: boolean): void {
    const name = errorNameOf(code);
    const isTemporary =
      TEMPORARY_VERIFICATION_ERRORS.has(code) || (name === 'CONCURRENT_TRANSACTIONS' && !addsPartitions);
    this.#setError(response, partition, isTemporary ? 'NOT_ENOUGH_REPLICAS' : name);
    if (name === 'INVALID_TXN_STATE') response.errorMessage = 'Partition was not added to the transaction';
    else if (isTemporary) {
      response.errorMessage = `Unable to verify the partition has been added to the transaction. Underlying error: ${name}`;
    }
  }

  #afterAppend(): void {
    const deferred = this.#deferred;
    if (deferred?.length) this.#services.clock.schedule(0, () => this.#writeDeferred(deferred));
    else if (this.#pendingAcks.length === 0) this.#finish();
    else this.#awaitReplicas();
  }

  #writeDeferred(writes: (() => void)[]): void {
    try {
      for (const write of writes.splice(0, MAX_FIRST_WRITES_PER_TICK)) write();
      this.#afterAppend();
    } catch (error) {
      this.#reply.fail(error);
    }
  }

  #appendTopic(topic: TopicData): void {
    const usesId = this.#context.apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS && topic.topicId !== ZERO_UUID;
    const name = usesId ? this.#services.image.topicById(topic.topicId)?.name : topic.name;
    const partitionResponses = topic.partitionData.map((data) => this.#appendPartition(name, data));
    this.#responses.push({ name: topic.name, topicId: topic.topicId, partitionResponses });
  }

  #appendPartition(topic: string | undefined, data: PartitionData): MutableResponse {
    try {
      if (topic === undefined) throw new KafkaError('UNKNOWN_TOPIC_ID');
      this.#context.access.require('WRITE', 'TOPIC', topic);
      return this.#append(topic, data);
    } catch (error) {
      return this.#errorResponse(topic ?? '', data.index, error);
    }
  }

  #append(topic: string, data: PartitionData): MutableResponse {
    const { replicaManager } = this.#services;
    const { acks } = this.#request;
    if (!replicaManager.exists(topic, data.index)) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION');
    if (this.#seenPartitions?.has(topic, data.index)) throw new KafkaError('INVALID_REQUEST');
    this.#seenPartitions?.add(topic, data.index);
    const { apiVersion } = this.#context;
    const records = data.records ?? EMPTY_BUFFER;
    const needsConversion = apiVersion < FIRST_VERSION_WITH_BATCHES && isMessageSet(records);
    const batch = needsConversion ? records : onlyBatchOfProduceRequest(records, apiVersion);
    if (acks < -1 || acks > 1) throw new KafkaError('INVALID_REQUIRED_ACKS');
    if (INTERNAL_TOPICS.has(topic) && this.#context.clientId !== '__admin_client') {
      throw new KafkaError('INVALID_TOPIC_EXCEPTION');
    }
    const partition = replicaManager.getOrThrow(topic, data.index);
    const response = partitionResponse(data.index, ErrorCode.NONE);
    if (isInTransaction(batch)) {
      const firstSequence = recordBatch.baseSequence(batch, 0);
      this.#unverified ??= [];
      this.#unverified.push({ partition, firstSequence, guard: undefined, errorCode: 0, batch, response });
    } else this.#writeOrDefer(partition, batch, response, {});
    return response;
  }

  #writeOrDefer(partition: Partition, batch: Buffer, response: MutableResponse, options: AppendOptions): void {
    if (partition.log.logEndOffset > 0 || ++this.#firstWriteCount <= MAX_FIRST_WRITES_PER_TICK) {
      this.#write(partition, batch, response, options);
      return;
    }
    this.#deferred ??= [];
    this.#deferred.push(this.#write.bind(this, partition, Buffer.from(batch), response, options));
  }

  /** Appends a batch or a message set, and fills in its response. */
  #write(partition: Partition, batch: Buffer, response: MutableResponse, options: AppendOptions): void {
    const { acks } = this.#request;
    let result: AppendResult;
    try {
      if (isMessageSet(batch)) result = appendMessageSet(partition, batch, acks);
      else {
        this.#context.connection.rejectedSequences?.checkOrder(partition, batch);
        result = partition.append([batch], acks, options);
      }
    } catch (error) {
      Object.assign(response, this.#errorResponse(partition.topic, partition.partition, error));
      if (ERRORS_WITHOUT_LOG_START.has(response.errorCode ?? 0)) return;
      response.logStartOffset = partition.log.logStartOffset;
      partition.count('failedAppends');
      return;
    }
    if (result.sizeBytes > 0) this.#services.diagnostics.onProduced(this.#context, partition, result);
    response.baseOffset = result.baseOffset;
    response.logAppendTimeMs = result.logAppendTimeMs;
    response.logStartOffset = result.logStartOffset;
    if (acks === -1) this.#checkReplicas(partition, result.lastOffset + 1, response);
  }

  #checkReplicas(partition: Partition, requiredOffset: number, response: MutableResponse): void {
    const outcome = partition.checkEnoughReplicasReachOffset(requiredOffset);
    if (outcome === 'NONE') return;
    if (outcome === undefined) this.#pendingAcks.push({ partition, requiredOffset, response });
    else this.#setError(response, partition, outcome);
  }

  #setError(response: MutableResponse, partition: Partition, name: Parameters<typeof errorCode>[0]): void {
    this.#hasError = true;
    response.errorCode = errorCode(name);
    if (name === 'NOT_LEADER_OR_FOLLOWER') this.#addLeaderHint(response, partition.topic, partition.partition);
  }

  #addLeaderHint(response: MutableResponse, topic: string, partition: number): void {
    if (this.#context.apiVersion < FIRST_VERSION_WITH_LEADER) return;
    const leader = currentLeaderOf(this.#services, this.#context, topic, partition);
    response.currentLeader = { leaderId: leader.leaderId, leaderEpoch: leader.leaderEpoch };
    this.#leaderHints.add(leader);
  }

  #errorResponse(topic: string, index: number, error: unknown): MutableResponse {
    this.#hasError = true;
    const code = errorCodeOf(error);
    const response = partitionResponse(index, code);
    if (error instanceof KafkaError) response.reason = error.detail;
    if (code === ErrorCode.NOT_LEADER_OR_FOLLOWER) this.#addLeaderHint(response, topic, index);
    if (!(error instanceof KafkaError)) this.#services.logger.error(`appending to ${topic}-${index} failed`, error);
    else if (code === ErrorCode.KAFKA_STORAGE_ERROR) {
      this.#services.replicaManager.diskErrors.report(`records for ${topic}-${index} were rejected`, error);
    }
    if (error instanceof RecordValidationError) {
      response.recordErrors = error.recordErrors.map(({ batchIndex, message }) => ({
        batchIndex,
        batchIndexErrorMessage: message,
      }));
      response.errorMessage = error.message;
      response.reason = error.recordErrors[0]?.message ?? error.message;
    }
    return response;
  }

  #awaitReplicas(): void {
    const pending = this.#pendingAcks;
    const { purgatory } = this.#services.replicaManager;
    purgatory.tryCompleteElseWatch(
      {
        isReady: () =>
          pending.every(
            ({ partition, requiredOffset }) => partition.checkEnoughReplicasReachOffset(requiredOffset) !== undefined,
          ),
        complete: () => {
          for (const { partition, requiredOffset, response } of pending) {
            const outcome = partition.checkEnoughReplicasReachOffset(requiredOffset) ?? 'REQUEST_TIMED_OUT';
            if (outcome !== 'NONE') this.#setError(response, partition, outcome);
          }
          this.#finish();
        },
      },
      pending.map(({ partition }) => partition),
      Math.max(0, this.#request.timeoutMs),
      this.#context.channel,
    );
  }

  #finish(): void {
    if (this.#request.acks !== 0) {
      this.#reply({ responses: this.#responses, nodeEndpoints: this.#leaderHints.endpoints });
    } else if (this.#hasError) {
      this.#reply.disconnect('a Produce request with acks=0 failed', { responses: this.#responses });
    } else {
      this.#reply.noResponse();
    }
  }
}

function errorCode(name: keyof typeof ErrorCode): number {
  return ErrorCode[name];
}
