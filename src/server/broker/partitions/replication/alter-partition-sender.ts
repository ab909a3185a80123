import { groupBy } from '../../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import type { Uuid } from '../../../../common/base/uuid.ts';
import { ErrorCode, type ErrorName, errorNameOf } from '../../../../common/protocol/error-codes.ts';
import type { AlterPartitionResponseInput } from '../../../../common/protocol/messages/56-alter-partition.ts';
import type { PickNodeContext } from '../../config/node-context.ts';
import type { ControllerChannel } from '../../peers/controller-channel.ts';

/** The ISR that a leader requests for a partition (KIP-497, KIP-903). */
export interface IsrUpdate {
  readonly leaderEpoch: number;
  /** The newest partition epoch that the leader knows. The controller rejects a change with an older one. */
  readonly partitionEpoch: number;
  readonly leaderRecoveryState: number;
  readonly isr: readonly { readonly brokerId: number; readonly brokerEpoch: number }[];
}

/** The partition's state after the change, or the error. */
export type AlterPartitionOutcome =
  | {
      readonly error?: undefined;
      readonly isr: readonly number[];
      readonly leaderEpoch: number;
      readonly partitionEpoch: number;
    }
  | { readonly error: ErrorName };

export interface AlterPartitionSenderOptions extends PickNodeContext<'nodeId' | 'clock' | 'logger'> {
  readonly channel: Pick<ControllerChannel, 'alterPartition'>;
  brokerEpoch(): number;
}

interface AlterPartitionItem {
  readonly topicId: Uuid;
  readonly partition: number;
  readonly update: IsrUpdate;
  readonly done: (outcome: AlterPartitionOutcome) => void;
}

type PartitionResult = NonNullable<
  NonNullable<NonNullable<AlterPartitionResponseInput['topics']>[number]['partitions']>[number]
>;

const RETRY_BACKOFF_MS = 50;
/**
 * A controller always rejects a request that has too many elements or needs more than 10,000 records, so retrying would
 * not help.
 */
const MAX_PARTITIONS_PER_REQUEST = 2000;

/**
 * Sends ISR changes to the active controller: one per partition, and one request at a time. Changes that arrive meanwhile share
 * the next request. Requests are retried forever; a leader ignores the result when newer metadata has replaced its change.
 */
export class AlterPartitionSender {
  readonly #options: AlterPartitionSenderOptions;
  readonly #items = new Map<string, AlterPartitionItem>();
  #isInFlight = false;
  #lastErrorName: string | undefined;
  #isClosed = false;

  constructor(options: AlterPartitionSenderOptions) {
    this.#options = options;
  }

  /**
   * Requests a change; rejects it when the partition already has one pending. Calls `done` once, after this function
   * has returned.
   */
  submit(topicId: Uuid, partition: number, update: IsrUpdate, done: (outcome: AlterPartitionOutcome) => void): void {
    const key = keyOf(topicId, partition);
    if (this.#items.has(key)) {
      this.#options.clock.schedule(0, () => done({ error: 'OPERATION_NOT_ATTEMPTED' }));
      return;
    }
    this.#items.set(key, { topicId, partition, update, done });
    // The request is sent in the next event loop iteration, to batch the changes from one metadata record or one fetch.
    if (!this.#isInFlight && this.#items.size === 1) this.#options.clock.schedule(0, () => this.#send());
  }

  #send(): void {
    if (this.#isInFlight || this.#isClosed || this.#items.size === 0) return;
    this.#isInFlight = true;
    const { nodeId, brokerEpoch, channel, clock, logger } = this.#options;
    const sent = [...this.#items.values()].slice(0, MAX_PARTITIONS_PER_REQUEST);
    const byTopic = groupBy(sent, ({ topicId }) => topicId);
    const topics = [...byTopic].map(([topicId, items]) => ({ topicId, partitions: items.map(partitionOf) }));
    channel.alterPartition({ brokerId: nodeId, brokerEpoch: brokerEpoch(), topics }, (result) => {
      this.#isInFlight = false;
      if (this.#isClosed) return;
      // For example, STALE_BROKER_EPOCH while this broker registers again.
      const errorName = result instanceof KafkaError ? result.errorName : undefined;
      if (errorName && errorName !== this.#lastErrorName)
        logger.warn(`the controller refused an ISR change: ${errorName}`);
      this.#lastErrorName = errorName;
      if (!(result instanceof KafkaError) && this.#handleResponse(sent, result)) this.#send();
      else clock.schedule(RETRY_BACKOFF_MS, () => this.#send());
    });
  }

  // Reports the results. True when the response has a result for each change.
  #handleResponse(sent: readonly AlterPartitionItem[], response: AlterPartitionResponseInput): boolean {
    const results = new Map<string, PartitionResult>();
    for (const { topicId = '', partitions = [] } of response.topics ?? []) {
      for (const partitionResult of partitions)
        results.set(keyOf(topicId, partitionResult.partitionIndex ?? -1), partitionResult);
    }
    let isComplete = true;
    for (const item of sent) {
      const key = keyOf(item.topicId, item.partition);
      const partitionResult = results.get(key);
      if (partitionResult === undefined) {
        isComplete = false;
        continue;
      }
      this.#items.delete(key);
      const { errorCode = 0, isr = [], leaderEpoch = -1, partitionEpoch = -1 } = partitionResult;
      if (errorCode !== ErrorCode.NONE) item.done({ error: errorNameOf(errorCode) });
      else item.done({ isr, leaderEpoch, partitionEpoch });
    }
    return isComplete;
  }

  close(): void {
    this.#isClosed = true;
    this.#items.clear();
  }
}

function partitionOf({ partition, update }: AlterPartitionItem) {
  return {
    partitionIndex: partition,
    leaderEpoch: update.leaderEpoch,
    newIsr: [],
    newIsrWithEpochs: [...update.isr],
    leaderRecoveryState: update.leaderRecoveryState,
    partitionEpoch: update.partitionEpoch,
  };
}

function keyOf(topicId: Uuid, partition: number): string {
  return `${topicId}-${partition}`;
}
