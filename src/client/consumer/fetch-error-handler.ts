import { KafkaError } from '../../common/base/kafka-error.ts';
import { ClientError } from '../../common/network/errors.ts';
import type { KafkaClient } from '../client.ts';
import { topicAuthorizationError } from '../diagnostics/authorization-errors.ts';
import type { AssignedPartition } from './assigned-partition.ts';
import type { FetcherOptions } from './fetcher-config.ts';

const OUT_OF_RANGE = 'org.apache.kafka.clients.consumer.OffsetOutOfRangeException';
const TRUNCATED = 'org.apache.kafka.clients.consumer.LogTruncationException';

export interface FetchErrorActions {
  /** Makes a poll reject, after the fetched records. */
  fail(error: KafkaError, partition: AssignedPartition): void;
  /** Fetches the partition again after a pause. */
  backOff(partition: AssignedPartition): void;
  refreshMetadata(): void;
}

/** Handles the partition-level errors and diverging epochs of Fetch responses. */
export class FetchErrorHandler {
  readonly #client: KafkaClient;
  readonly #options: FetcherOptions;
  readonly #mayReset: boolean;
  readonly #actions: FetchErrorActions;

  /** @param hasResetPolicy false for `auto.offset.reset=none` */
  constructor(client: KafkaClient, options: FetcherOptions, hasResetPolicy: boolean, actions: FetchErrorActions) {
    this.#client = client;
    this.#options = options;
    this.#mayReset = hasResetPolicy || options.resetsToNearest === true;
    this.#actions = actions;
  }

  handleError(partition: AssignedPartition, error: KafkaError): void {
    const { logPrefix } = this.#client.config;
    const { logger } = this.#client.environment;
    switch (error.errorName) {
      case 'OFFSET_OUT_OF_RANGE':
        this.#outOfRange(partition);
        return;
      case 'TOPIC_AUTHORIZATION_FAILED':
        logger.warn(`${logPrefix}Not authorized to read from partition ${partition.name}.`, 'partition-denied');
        this.#actions.fail(topicAuthorizationError([partition.topic]), partition);
        break;
      case 'UNKNOWN_TOPIC_OR_PARTITION': {
        const text = `Received unknown topic or partition error in fetch for partition ${partition.name}`;
        logger.warn(logPrefix + text, 'unknown-partition');
        break;
      }
      case 'CORRUPT_MESSAGE': {
        const text = `Encountered corrupt message when fetching offset ${partition.fetchOffset} for topic-partition ${partition.name}`;
        this.#actions.fail(new KafkaError(error.errorName, text), partition);
        break;
      }
    }
    partition.preferredReplica = -1;
    this.#actions.backOff(partition);
    this.#actions.refreshMetadata();
  }

  /** The log of a new leader diverges from the fetched records at `endOffset` (KIP-320). */
  handleDivergingEpoch(fetched: AssignedPartition, endOffset: number): void {
    const { name, topic, partition, fetchOffset } = fetched;
    if (endOffset >= fetchOffset) {
      fetched.fetchEpoch = -1;
      return;
    }
    const text = `Truncation detected for partition ${name} at offset ${fetchOffset}`;
    if (!this.#canResetPosition(fetched, TRUNCATED, text)) return;
    this.#log(`${text}, resetting offset to the first offset known to diverge ${endOffset}`);
    fetched.seek(endOffset);
    fetched.wasTruncated = true;
    this.#options.onOffsetReset?.({ topic, partition, from: fetchOffset, to: endOffset, isTruncated: true });
  }

  #outOfRange(partition: AssignedPartition): void {
    // A leader that does not know the epoch gives this error, too. The next fetch asks only for the offset.
    if (partition.hasSentEpoch) {
      partition.fetchEpoch = -1;
      return;
    }
    const text = `Fetch position ${partition.fetchOffset} is out of range for partition ${partition.name}`;
    if (!this.#canResetPosition(partition, OUT_OF_RANGE, text)) return;
    this.#log(`${text}, resetting offset`);
    partition.resetOutOfRange(this.#options.resetsToNearest === true ? 'nearest' : 'policy');
  }

  #canResetPosition(partition: AssignedPartition, exception: string, text: string): boolean {
    if (partition.preferredReplica >= 0 || (this.#options.replicaId !== undefined && !partition.needsLeader)) {
      // The replica may lag or be truncated, so the next fetch goes to the leader.
      partition.preferredReplica = -1;
      partition.needsLeader = this.#options.replicaId !== undefined;
      return false;
    }
    // The records that were fetched before are delivered first, because they change the position.
    if (partition.completedFetchCount === 0 && this.#mayReset) return true;
    this.#actions.backOff(partition);
    if (partition.completedFetchCount === 0)
      this.#actions.fail(new ClientError(exception, 'OFFSET_OUT_OF_RANGE', text), partition);
    return false;
  }

  #log(text: string): void {
    this.#client.environment.logger.info(this.#client.config.logPrefix + text);
  }
}
