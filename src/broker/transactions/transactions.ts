import type { Clock } from '../../base/clock.ts';
import { TRANSACTIONS_TOPIC } from '../../base/internal-topics.ts';
import type { Logger } from '../../base/logger.ts';
import { TRANSACTION_VERSION } from '../../configs/features.ts';
import type { BrokerConfig } from '../../metadata/configs/broker-config.ts';
import type { MetadataImage } from '../../metadata/metadata-image.ts';
import { TransactionCoordinator } from '../../transactions/transaction-coordinator.ts';
import type { TransactionConfig } from '../../transactions/types.ts';
import type { CoordinatorHost } from '../partitions/coordinator-host.ts';
import type { ReplicaManager } from '../partitions/replica-manager.ts';
import type { BrokerChannel } from '../peers/broker-channel.ts';
import type { ProducerIds } from '../peers/producer-ids.ts';
import { TransactionMarkers } from './transaction-markers.ts';
import { TransactionVerifier } from './transaction-verifier.ts';

export interface TransactionsContext {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly config: BrokerConfig;
  readonly image: MetadataImage;
}

/** The parts of the node that transactions use. */
export interface TransactionsParts {
  readonly coordinators: CoordinatorHost;
  readonly replicaManager: ReplicaManager;
  readonly producerIds: ProducerIds;
  readonly openBrokerChannel: (purpose: string) => BrokerChannel;
}

/** The transaction coordinator of this broker, and the two ways between coordinators and partitions. */
export class Transactions {
  readonly coordinator: TransactionCoordinator;
  readonly markers: TransactionMarkers;
  readonly verifier: TransactionVerifier;

  constructor(context: TransactionsContext, parts: TransactionsParts) {
    const { clock, logger, config, image } = context;
    const { coordinators, replicaManager, producerIds, openBrokerChannel } = parts;
    const requestTimeoutMs = config.number('request.timeout.ms');
    const channel = openBrokerChannel('txn-markers');
    this.markers = new TransactionMarkers({ ...context, requestTimeoutMs, replicaManager, coordinators, channel });
    this.coordinator = new TransactionCoordinator({
      clock,
      logger,
      config: transactionConfig(config),
      commitTimeoutMs: requestTimeoutMs,
      append: coordinators.appenderTo(TRANSACTIONS_TOPIC),
      messageMaxBytes: () => config.number('message.max.bytes'),
      partitionCount: () =>
        image.topic(TRANSACTIONS_TOPIC)?.partitions.length ?? config.number('transaction.state.log.num.partitions'),
      featureLevel: () => image.featureLevel(TRANSACTION_VERSION),
      coordinatorEpoch: (partition) => replicaManager.getOrThrow(TRANSACTIONS_TOPIC, partition).leaderEpoch,
      partitionExists: (topic, partition) => replicaManager.exists(topic, partition),
      nextProducerId: (reply) => producerIds.next(reply),
      sendMarkers: (marker, topics, report) => this.markers.send(marker, topics, report),
    });
    this.verifier = new TransactionVerifier({
      ...context,
      coordinator: this.coordinator,
      purgatory: replicaManager.purgatory,
      channel: openBrokerChannel('txn-verifier'),
    });
    coordinators.add(TRANSACTIONS_TOPIC, this.coordinator.runtime, {
      readBytes: config.number('transaction.state.log.load.buffer.size'),
      // A marker cannot be taken back, so it must not follow from a record that the next leader may not have.
      waitsForReplicas: true,
    });
  }
}

function transactionConfig(config: BrokerConfig): TransactionConfig {
  return {
    maxTimeoutMs: config.number('transaction.max.timeout.ms'),
    timeoutCheckIntervalMs: config.number('transaction.abort.timed.out.transaction.cleanup.interval.ms'),
    idExpirationMs: config.number('transactional.id.expiration.ms'),
    expirationCheckIntervalMs: config.number('transaction.remove.expired.transaction.cleanup.interval.ms'),
    maxMarkerWaitMs: config.number('add.partitions.to.txn.retry.backoff.max.ms'),
  };
}
