import { produceRequest, produceResponse } from '../../../../src/common/protocol/messages/00-produce.ts';
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from '../../../../src/common/protocol/messages/22-init-producer-id.ts';
import {
  addPartitionsToTxnRequest,
  addPartitionsToTxnResponse,
} from '../../../../src/common/protocol/messages/24-add-partitions-to-txn.ts';
import {
  addOffsetsToTxnRequest,
  addOffsetsToTxnResponse,
} from '../../../../src/common/protocol/messages/25-add-offsets-to-txn.ts';
import { endTxnRequest, endTxnResponse } from '../../../../src/common/protocol/messages/26-end-txn.ts';
import {
  txnOffsetCommitRequest,
  txnOffsetCommitResponse,
} from '../../../../src/common/protocol/messages/28-txn-offset-commit.ts';
import type { InputFields } from '../../../../src/common/protocol/schema.ts';
import type { TopicContext } from '../clients/actors.ts';
import { Coordinator } from '../clients/coordinator.ts';
import { FENCING_ERRORS } from '../clients/groups/membership.ts';
import { errorOf, onlyVersion, type SimulatedClient } from '../clients/simulated-client.ts';
import type { ProducerIdAndEpoch } from './ledger.ts';

export const TRANSACTION_TIMEOUT_MS = 2500;
const PRODUCE_TIMEOUT_MS = 2000;
const MAX_TRIES = 12;
const CONCURRENT_RETRY_MS = 30;

/** After these errors, a producer needs a new epoch. */
const FINAL_ERRORS: ReadonlySet<string> = new Set([
  'PRODUCER_FENCED',
  'INVALID_PRODUCER_EPOCH',
  'INVALID_PRODUCER_ID_MAPPING',
  'INVALID_TXN_STATE',
  'TRANSACTION_ABORTABLE',
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
  ...FENCING_ERRORS,
]);
/** No request of a simulated producer deserves one of these errors. */
const WRONG_ERRORS: ReadonlySet<string> = new Set(['INVALID_REQUEST', 'INVALID_RECORD', 'UNSUPPORTED_VERSION']);

/** The version of a request tells the broker which protocol the producer follows (KIP-890). */
const OLD_PROTOCOL = {
  produce: onlyVersion(produceRequest, 11),
  addPartitions: onlyVersion(addPartitionsToTxnRequest, 3),
  commitOffsets: onlyVersion(txnOffsetCommitRequest, 4),
  end: onlyVersion(endTxnRequest, 4),
};

/** An epoch of a producer, and the protocol that it follows in this epoch. */
export interface Identity extends ProducerIdAndEpoch {
  /** True for transaction versions 0 and 1: the producer adds partitions itself, and keeps its epoch. */
  readonly isOldProtocol: boolean;
}

type GroupOffsets = Pick<
  InputFields<(typeof txnOffsetCommitRequest)['fields']>,
  'topics' | 'memberId' | 'groupInstanceId' | 'generationIdOrMemberEpoch'
>;

/** Sends the requests of a transactional producer, and repeats them after errors. A request that failed gives undefined. */
export class TransactionRequests {
  readonly #client: SimulatedClient;
  readonly #transactionalId: string;
  readonly #groupId: string;
  readonly #topic: string;
  readonly #topicId: string;
  readonly #coordinator: Coordinator;
  readonly #groupCoordinator: Coordinator;
  /** Set when a request got no response. It may still arrive at any time. */
  hasLostRequest = false;

  constructor(
    client: SimulatedClient,
    transactionalId: string,
    { topic, topicId }: Pick<TopicContext, 'topic' | 'topicId'>,
    groupId = transactionalId,
  ) {
    this.#groupId = groupId;
    this.#client = client;
    this.#transactionalId = transactionalId;
    this.#topic = topic;
    this.#topicId = topicId;
    this.#coordinator = new Coordinator(client, 'transaction', transactionalId);
    this.#groupCoordinator = new Coordinator(client, 'group', groupId);
  }

  async init(former: ProducerIdAndEpoch | undefined): Promise<ProducerIdAndEpoch | undefined> {
    const body = { ...former, transactionalId: this.#transactionalId, transactionTimeoutMs: TRANSACTION_TIMEOUT_MS };
    const answer = await this.#retry('init', () =>
      this.#coordinator.request(initProducerIdRequest, initProducerIdResponse, body),
    );
    return answer && { ...answer, producerId: Number(answer.producerId) };
  }

  addPartition({ producerId, producerEpoch }: Identity, partition: number): Promise<object | undefined> {
    return this.#retry(`add partition ${partition}`, async () => {
      const response = await this.#coordinator.request(OLD_PROTOCOL.addPartitions, addPartitionsToTxnResponse, {
        v3AndBelowTransactionalId: this.#transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: this.#topic, partitions: [partition] }],
      });
      const result = response?.resultsByTopicV3AndBelow[0]?.resultsByPartition[0];
      return result && { errorCode: result.partitionErrorCode };
    });
  }

  produce(identity: Identity, index: number, records: Buffer): Promise<{ readonly baseOffset: number } | undefined> {
    const client = this.#client;
    const name = this.#topic;
    return this.#retry(`produce to ${index} in epoch ${identity.producerEpoch}`, async () => {
      const topicData = [{ name, topicId: this.#topicId, partitionData: [{ index, records }] }];
      const response = await client.request(
        client.partition(name, index)?.leaderId ?? client.anyNode(),
        identity.isOldProtocol ? OLD_PROTOCOL.produce : produceRequest,
        produceResponse,
        { transactionalId: this.#transactionalId, acks: -1, timeoutMs: PRODUCE_TIMEOUT_MS, topicData },
        `partition ${index}`,
      );
      return response?.responses[0]?.partitionResponses[0];
    });
  }

  addOffsets(identity: Identity): Promise<object | undefined> {
    const body = { ...identity, transactionalId: this.#transactionalId, groupId: this.#groupId };
    return this.#retry('add offsets', () =>
      this.#coordinator.request(addOffsetsToTxnRequest, addOffsetsToTxnResponse, body),
    );
  }

  /** Commits an offset of the first partition, as a producer that names no member. */
  commitOffset(identity: Identity, committedOffset: number): Promise<object | undefined> {
    const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: '' }];
    return this.commitOffsets(identity, { topics: [{ name: this.#topic, topicId: this.#topicId, partitions }] });
  }

  commitOffsets(identity: Identity, offsets: GroupOffsets): Promise<object | undefined> {
    const request = identity.isOldProtocol ? OLD_PROTOCOL.commitOffsets : txnOffsetCommitRequest;
    const body = { ...identity, ...offsets, transactionalId: this.#transactionalId, groupId: this.#groupId };
    const values = offsets.topics?.flatMap(({ partitions }) => partitions?.map((each) => each.committedOffset));
    return this.#retry(`send offset ${values}`, async () => {
      const response = await this.#groupCoordinator.request(request, txnOffsetCommitResponse, body);
      const results = response?.topics.flatMap(({ partitions }) => partitions);
      return results?.find(({ errorCode }) => errorCode !== 0) ?? results?.[0];
    });
  }

  async end(identity: Identity, committed: boolean): Promise<ProducerIdAndEpoch | undefined> {
    const request = identity.isOldProtocol ? OLD_PROTOCOL.end : endTxnRequest;
    const body = { ...identity, transactionalId: this.#transactionalId, committed };
    const answer = await this.#retry(`${committed ? 'commit' : 'abort'} in epoch ${identity.producerEpoch}`, () =>
      this.#coordinator.request(request, endTxnResponse, body),
    );
    return answer && { ...answer, producerId: Number(answer.producerId) };
  }

  async #retry<T extends { readonly errorCode: number }>(
    what: string,
    send: () => Promise<T | undefined>,
  ): Promise<T | undefined> {
    const client = this.#client;
    for (let i = 0; i < MAX_TRIES; i++) {
      const result = await send();
      const errorName = errorOf(result);
      client.cluster.trace(`${client.name} ${what}: ${errorName}`);
      if (errorName === 'NONE') return result;
      if (WRONG_ERRORS.has(errorName)) throw new Error(`${what} was rejected with ${errorName}`);
      if (FINAL_ERRORS.has(errorName)) break;
      this.hasLostRequest ||= result === undefined;
      if (errorName === 'CONCURRENT_TRANSACTIONS') await client.sleep(CONCURRENT_RETRY_MS * (i + 1));
      else {
        this.#coordinator.forget();
        this.#groupCoordinator.forget();
        await client.backOff();
      }
    }
    return undefined;
  }
}
