/**
 * Gets the id of an idempotent producer, and handles clusters and topics that do not allow idempotence.
 *
 * A partition's first batch is sent alone, because a broker accepts any sequence number from a new producer.
 */
import { KafkaError } from '../../common/base/kafka-error.ts';
import { throwIfError } from '../../common/network/errors.ts';
import { initProducerIdRequest, initProducerIdResponse } from '../../common/protocol/messages/22-init-producer-id.ts';
import type { KafkaClient } from '../client.ts';
import type { PartitionQueue, ProducerBatch, ProducerIdAndEpoch } from './batch.ts';
import type { ProducerConfig } from './config.ts';
import { MAX_INIT_PRODUCER_ID_VERSION } from './transactions.ts';

export async function initProducerId(client: KafkaClient, timeoutMs: number): Promise<ProducerIdAndEpoch> {
  const response = await client.request({
    name: 'initProducerId',
    node: 'any',
    timeoutMs,
    maxVersion: MAX_INIT_PRODUCER_ID_VERSION,
    request: initProducerIdRequest,
    response: initProducerIdResponse,
    // Kafka's producer sends the largest int here when it has no transactional id.
    body: () => ({ transactionalId: null, transactionTimeoutMs: 0x7fffffff }),
  });
  throwIfError(response.errorCode);
  return { producerId: response.producerId, epoch: response.producerEpoch };
}

/** Why InitProducerId, or a batch with a producer id, was rejected; undefined when idempotence is not the reason. */
function causeOf({ errorName }: KafkaError, topic?: string): string | undefined {
  switch (errorName) {
    case 'CLUSTER_AUTHORIZATION_FAILED':
      return 'this user lacks the IdempotentWrite permission on the cluster';
    case 'UNSUPPORTED_FOR_MESSAGE_FORMAT':
      return `the message format of ${topic === undefined ? 'the cluster' : `topic ${topic}`} is older than 0.11`;
    case 'UNSUPPORTED_VERSION':
      return 'the cluster does not support producer ids (InitProducerId)';
    default:
      return undefined;
  }
}

/** Adds the cause, and the setting that demands idempotence, to a rejection of it. Returns other errors unchanged. */
export function withIdempotenceCause(error: KafkaError, config: ProducerConfig, topic?: string): KafkaError {
  const [cause, setting] = [causeOf(error, topic), config.idempotenceRequiredBy];
  if (cause === undefined || setting === undefined) return error;
  const fix = config.transactionalId === undefined ? 'set enable.idempotence=false' : 'remove transactional.id';
  const text = `${setting} requires idempotence, but ${cause} (${error.errorName}); to write without it, ${fix}`;
  return new KafkaError(error.errorName, text);
}

/**
 * Turns idempotence off where it is rejected, unless a setting demands it. Kafka's producer fails instead. A partition without
 * idempotence then has one batch in flight, so that retries keep the order.
 */
export class IdempotenceFallback {
  readonly #config: ProducerConfig;
  readonly #warn: (cause: string) => void;
  readonly #warned = new Set<string>();
  readonly #partitionCauses = new Map<PartitionQueue, string>();
  #clusterCause: string | undefined;

  constructor(config: ProducerConfig, warn: (cause: string) => void) {
    this.#config = config;
    this.#warn = warn;
  }

  get appliesToCluster(): boolean {
    return this.#clusterCause !== undefined;
  }

  appliesTo(queue: PartitionQueue): boolean {
    return this.#partitionCauses.has(queue);
  }

  /** Handles an error of InitProducerId. True when the producer continues without an id. */
  acceptsInitError(error: KafkaError): boolean {
    if (this.#config.idempotenceRequiredBy === undefined) this.#clusterCause = causeOf(error);
    return this.appliesToCluster;
  }

  /** Handles the error of a batch. True when the batch is to be sent again. */
  acceptsBatchError(batch: ProducerBatch, error: KafkaError): boolean {
    const { queue, producerIdAndEpoch } = batch;
    const cause = causeOf(error, queue.topic);
    if (cause === undefined || producerIdAndEpoch === undefined || this.#config.idempotenceRequiredBy !== undefined)
      return false;
    // The oldest batch decides, because it may still need its sequence number for a retry.
    if (!queue.isFirst(batch)) return true;
    // A log in an old format cannot have stored an earlier attempt either.
    const wasNeverAllowed = error.errorName === 'UNSUPPORTED_FOR_MESSAGE_FORMAT' && queue.deliveredAtMs === 0;
    if (batch.isPossiblyPersisted && !wasNeverAllowed) return false;
    this.#partitionCauses.set(queue, cause);
    return true;
  }

  explain(error: KafkaError, topic?: string): KafkaError {
    return withIdempotenceCause(error, this.#config, topic);
  }

  /** Warns only once a write has succeeded: a user who may not write at all is denied a producer id too (KIP-679). */
  onDelivered({ queue }: ProducerBatch): void {
    const cause = this.#clusterCause ?? this.#partitionCauses.get(queue);
    if (cause === undefined || this.#warned.has(cause)) return;
    this.#warned.add(cause);
    this.#warn(cause);
  }
}
