import { TRANSACTIONS_TOPIC } from '../../../common/base/internal-topics.ts';
import { TRANSACTION_VERSION } from '../../../common/configs/features.ts';
import type { BrokerConfig } from '../../metadata/configs/broker-config.ts';
import { TransactionCoordinator } from '../../transaction-coordinator/transaction-coordinator.ts';
import type { TransactionConfig } from '../../transaction-coordinator/types.ts';
import type { NodeContext } from '../config/node-context.ts';
import type { CoordinatorHost } from '../partitions/coordinator-host.ts';
import type { ReplicaManager } from '../partitions/replica-manager.ts';
import type { BrokerChannel } from '../peers/broker-channel.ts';
import type { ProducerIds } from '../peers/producer-ids.ts';
import { TransactionMarkers } from './transaction-markers.ts';
import { TransactionVerifier } from './transaction-verifier.ts';

/**
 * Kafka needs a few milliseconds to write markers. With the `instant-transactions` leniency off, ottla delays them so
 * that clients always observe that.
 */
const MARKER_DELAY_MS = 20;

type SendMarkers = TransactionMarkers['send'];

export interface TransactionsDependencies {
  readonly coordinators: CoordinatorHost;
  readonly replicaManager: ReplicaManager;
  readonly producerIds: ProducerIds;
  readonly markerChannel: BrokerChannel;
  readonly verifierChannel: BrokerChannel;
  onTimeout(transactionalId: string, timeoutMs: number): void;
}

/** The transaction coordinator of this broker, with its marker writer and its partition verifier. */
export class Transactions {
  readonly coordinator: TransactionCoordinator;
  readonly markers: TransactionMarkers;
  readonly verifier: TransactionVerifier;

  constructor(
    { nodeId, clock, loggers, config, image, leniencies }: NodeContext,
    dependencies: TransactionsDependencies,
  ) {
    const logger = loggers.of('transactions');
    const { coordinators, replicaManager, producerIds } = dependencies;
    const requestTimeoutMs = config.number('request.timeout.ms');
    this.markers = new TransactionMarkers({
      nodeId,
      clock,
      logger,
      requestTimeoutMs,
      replicaManager,
      coordinators,
      channel: dependencies.markerChannel,
    });
    const isInstant = leniencies.has('instant-transactions');
    const sendNow: SendMarkers = (marker, topics, report) => this.markers.send(marker, topics, report);
    // The purgatory ends the wait when the broker stops.
    const sendLater: SendMarkers = (...send) =>
      replicaManager.purgatory.tryCompleteElseWatch(
        { isReady: () => false, complete: () => sendNow(...send) },
        [this],
        MARKER_DELAY_MS,
      );
    this.coordinator = new TransactionCoordinator({
      clock,
      logger,
      config: transactionConfig(config, isInstant),
      commitTimeoutMs: requestTimeoutMs,
      append: coordinators.appenderTo(TRANSACTIONS_TOPIC),
      messageMaxBytes: () => config.number('message.max.bytes'),
      partitionCount: () =>
        coordinators.partitionCountOf(TRANSACTIONS_TOPIC) ?? config.number('transaction.state.log.num.partitions'),
      featureLevel: () => image.featureLevel(TRANSACTION_VERSION),
      coordinatorEpoch: (partition) => replicaManager.getOrThrow(TRANSACTIONS_TOPIC, partition).leaderEpoch,
      partitionExists: (topic, partition) => replicaManager.exists(topic, partition),
      nextProducerId: (reply) => producerIds.next(reply),
      sendMarkers: isInstant ? sendNow : sendLater,
      onTimeout: dependencies.onTimeout,
    });
    this.verifier = new TransactionVerifier({
      nodeId,
      clock,
      config,
      coordinator: this.coordinator,
      purgatory: replicaManager.purgatory,
      channel: dependencies.verifierChannel,
    });
    coordinators.add(TRANSACTIONS_TOPIC, this.coordinator.runtime, {
      readBytes: config.number('transaction.state.log.load.buffer.size'),
      // A marker cannot be taken back, so it must not follow from a record that the next leader may not have.
      waitsForReplicas: true,
    });
  }
}

function transactionConfig(config: BrokerConfig, waitsForMarkers: boolean): TransactionConfig {
  return {
    maxTimeoutMs: config.number('transaction.max.timeout.ms'),
    timeoutCheckIntervalMs: config.number('transaction.abort.timed.out.transaction.cleanup.interval.ms'),
    idExpirationMs: config.number('transactional.id.expiration.ms'),
    expirationCheckIntervalMs: config.number('transaction.remove.expired.transaction.cleanup.interval.ms'),
    maxMarkerWaitMs: waitsForMarkers ? config.number('add.partitions.to.txn.retry.backoff.max.ms') : 0,
  };
}
