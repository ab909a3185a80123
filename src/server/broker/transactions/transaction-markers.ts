import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { toSaturatedNumber } from '../../../common/base/java/exact-int64.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { type NamedTopicPartitions, PartitionSet } from '../../../common/base/partition-set.ts';
import { ErrorCode, errorCodeOf } from '../../../common/protocol/error-codes.ts';
import {
  writeTxnMarkersRequest,
  writeTxnMarkersResponse,
} from '../../../common/protocol/messages/27-write-txn-markers.ts';
import { buildEndTransactionMarker } from '../../../common/records/control-record.ts';
import type { MarkerCallback, PendingTransactionMarker } from '../../transaction-coordinator/types.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { CoordinatorHost } from '../partitions/coordinator-host.ts';
import type { Partition } from '../partitions/partition.ts';
import type { ReplicaManager } from '../partitions/replica-manager.ts';
import type { BrokerChannel } from '../peers/broker-channel.ts';
import { BatchErrors, BatchQueue } from './batch-queue.ts';

export interface TransactionMarkersOptions extends PickNodeContext<'nodeId' | 'clock' | 'logger'> {
  readonly requestTimeoutMs: number;
  readonly replicaManager: ReplicaManager;
  readonly coordinators: CoordinatorHost;
  readonly channel: BrokerChannel;
}

interface MarkerToSend {
  readonly marker: PendingTransactionMarker;
  readonly topics: readonly NamedTopicPartitions[];
}

/** Writes the markers that end transactions: to the logs of this broker, and with WriteTxnMarkers to other brokers. */
export class TransactionMarkers {
  readonly #options: TransactionMarkersOptions;
  readonly #queue = new BatchQueue<number, MarkerToSend>((...batch) => this.#sendBatch(...batch));

  constructor(options: TransactionMarkersOptions) {
    this.#options = options;
  }

  /** Sends a marker to the leader of each partition. */
  send(marker: PendingTransactionMarker, topics: readonly NamedTopicPartitions[], report: MarkerCallback): void {
    const { nodeId, channel } = this.#options;
    const byLeader = new Map<number, PartitionSet>();
    for (const { name, partitions } of topics) {
      for (const index of partitions) {
        const leader = channel.leaderOf(name, index);
        if (leader === undefined) report(name, index, ErrorCode.LEADER_NOT_AVAILABLE);
        else if (leader === nodeId) this.write(marker, name, index, report);
        else getOrInsert(byLeader, leader, () => new PartitionSet()).add(name, index);
      }
    }
    for (const [leader, leaderPartitions] of byLeader) {
      const item = { marker, topics: leaderPartitions.toTopics() };
      this.#queue.add(leader, marker.producerId, item, (errorOf) => {
        for (const { name, partitions } of item.topics) {
          for (const index of partitions) report(name, index, errorOf(name, index));
        }
      });
    }
  }

  /** Writes a marker to a partition that this broker leads, and waits for the replicas. */
  write(marker: PendingTransactionMarker, topic: string, index: number, report: MarkerCallback): void {
    const { replicaManager, requestTimeoutMs, logger } = this.#options;
    const partition = replicaManager.get(topic, index);
    let requiredOffset: number;
    try {
      if (partition === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION');
      requiredOffset = this.#append(partition, marker);
    } catch (error) {
      if (!(error instanceof KafkaError)) logger.error(`appending a marker to ${partition} failed`, error);
      report(topic, index, errorCodeOf(error));
      return;
    }
    const isReady = (): boolean => partition.checkEnoughReplicasReachOffset(requiredOffset) !== undefined;
    const complete = (): void =>
      report(topic, index, ErrorCode[partition.checkEnoughReplicasReachOffset(requiredOffset) ?? 'REQUEST_TIMED_OUT']);
    replicaManager.purgatory.tryCompleteElseWatch({ isReady, complete }, [partition], requestTimeoutMs);
  }

  #append(partition: Partition, marker: PendingTransactionMarker): number {
    const { replicaManager, coordinators, clock } = this.#options;
    const { producerId, isCommit, transactionVersion } = marker;
    const batch = buildEndTransactionMarker(clock.nowMs(), marker);
    const { lastOffset } = replicaManager.appendInternal(partition, [batch], { transactionVersion });
    coordinators.markerAppended(partition, producerId, isCommit);
    return lastOffset + 1;
  }

  #sendBatch(brokerId: number, items: MarkerToSend[], done: (errors: BatchErrors<number> | undefined) => void): void {
    const markers = items.map(({ marker, topics }) => ({
      producerId: marker.producerId,
      producerEpoch: marker.producerEpoch,
      transactionResult: marker.isCommit,
      topics: topics.map(({ name, partitions }) => ({ name, partitionIndexes: partitions })),
      coordinatorEpoch: marker.coordinatorEpoch,
      transactionVersion: marker.transactionVersion,
    }));
    this.#options.channel.send(brokerId, writeTxnMarkersRequest, writeTxnMarkersResponse, { markers }, (response) => {
      if (response instanceof KafkaError) {
        done(undefined);
        return;
      }
      const errors = new BatchErrors<number>();
      for (const { producerId, topics } of response.markers) {
        for (const { name, partitions } of topics) {
          for (const { partitionIndex, errorCode } of partitions)
            errors.set(toSaturatedNumber(producerId), name, partitionIndex, errorCode);
        }
      }
      done(errors);
    });
  }
}
