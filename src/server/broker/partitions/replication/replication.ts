import type { Timer } from '../../../../common/base/clock.ts';
import type { NodeNetwork } from '../../../../common/network/node-network.ts';
import type { LogManager } from '../../../log/log-manager.ts';
import { RESOURCE_TOPIC } from '../../../metadata/metadata-image.ts';
import type { PickNodeContext } from '../../config/node-context.ts';
import { brokerAddress } from '../../peers/broker-channel.ts';
import type { ControllerChannel } from '../../peers/controller-channel.ts';
import type { Partition } from '../partition.ts';
import { AlterPartitionSender } from './alter-partition-sender.ts';
import { CorruptionRepair } from './corruption-repair.ts';
import { DataLossTracker } from './data-loss.ts';
import { DirectoryAssignments } from './directory-assignments.ts';
import { DirectoryMoves } from './directory-moves.ts';
import { LostReplicas } from './lost-replicas.ts';
import { ReplicaFetchers } from './replica-fetchers.ts';
import { type ReplicaSelector, replicaSelector } from './replica-selector.ts';
import { ReplicatedOffsets } from './replicated-offsets.ts';
import { ReplicationQuota, throttledPartitions } from './replication-quota.ts';

export interface ReplicationOptions
  extends PickNodeContext<'nodeId' | 'clock' | 'logger' | 'config' | 'image' | 'fileSystem'> {
  readonly logManager: LogManager;
  readonly channel: Pick<ControllerChannel, 'alterPartition' | 'assignReplicasToDirs'>;
  readonly network: Pick<NodeNetwork, 'brokerChannel'>;
  readonly interBrokerListenerName: string;
  brokerEpoch(): number;
}

const LEADER_THROTTLED = 'leader.replication.throttled.replicas';
const FOLLOWER_THROTTLED = 'follower.replication.throttled.replicas';

/**
 * The replication components that all partitions share: fetchers, requests to the controller, repair and quotas.
 *
 * Unlike Kafka, a change of the log start offset completes a follower's delayed fetch, so DeleteRecords responds at
 * once.
 */
export class Replication {
  /** Called when a follower cannot write its log. */
  onWriteError: (error: unknown) => void = () => {};
  readonly fetchers: ReplicaFetchers;
  readonly alterPartitions: AlterPartitionSender;
  readonly directories: DirectoryAssignments;
  readonly directoryMoves: DirectoryMoves;
  readonly repair: CorruptionRepair;
  readonly replicatedOffsets: ReplicatedOffsets;
  readonly lostReplicas: LostReplicas;
  readonly dataLoss: DataLossTracker;
  /** The data directory for the files that belong to no partition. */
  readonly stateDirectory: string;
  readonly leaderQuota: ReplicationQuota;
  readonly followerQuota: ReplicationQuota;
  /** Selects replicas for consumers with a rack; undefined = consumers read from the leader. */
  readonly selector: ReplicaSelector | undefined;
  readonly #options: ReplicationOptions;
  /** The led partitions that have changed since their whole ISR was last seen at the log end. */
  readonly #isrShrinkCandidates = new Set<Partition>();
  #shrinkTimer: Timer | undefined;

  constructor(options: ReplicationOptions) {
    const { nodeId, clock, logger, config, image, logManager, channel, network, brokerEpoch } = options;
    const addressOf = (brokerId: number) => brokerAddress(image, brokerId, options.interBrokerListenerName);
    this.#options = options;
    this.leaderQuota = this.#quota('leader.replication.throttled.rate', LEADER_THROTTLED);
    this.followerQuota = this.#quota('follower.replication.throttled.rate', FOLLOWER_THROTTLED);
    this.selector = replicaSelector(config.stringOrNull('replica.selector.class'));
    this.alterPartitions = new AlterPartitionSender({ nodeId, clock, logger, channel, brokerEpoch });
    this.directories = new DirectoryAssignments({ nodeId, clock, logger, channel, brokerEpoch });
    this.lostReplicas = new LostReplicas({
      nodeId,
      clock,
      logger,
      image,
      logManager,
      brokerEpoch,
      assignments: this.directories,
      timeoutMs: config.number('broker.session.timeout.ms'),
      openChannel: (clientId, brokerId) => network.brokerChannel(clientId, () => addressOf(brokerId)),
    });
    this.stateDirectory = [...logManager.directoryIds.keys()][0] ?? '';
    this.dataLoss = new DataLossTracker({ ...options, directory: this.stateDirectory });
    this.directoryMoves = new DirectoryMoves({
      nodeId,
      clock,
      logger,
      config,
      image,
      logManager,
      assignments: this.directories,
      isLost: (partition) => this.lostReplicas.ownsDirectoryAssignment(partition),
    });
    this.repair = new CorruptionRepair({
      rebuild: (partition) => this.lostReplicas.rebuild(partition),
      nodeId,
      clock,
      logger,
      requestTimeoutMs: config.number('replica.socket.timeout.ms'),
      openChannel: (clientId, brokerId) => network.brokerChannel(clientId, () => addressOf(brokerId)),
    });
    this.replicatedOffsets = new ReplicatedOffsets({
      nodeId,
      clock,
      image,
      cleaner: logManager.cleaner,
      requestTimeoutMs: config.number('replica.socket.timeout.ms'),
      openChannel: (clientId, brokerId) => network.brokerChannel(clientId, () => addressOf(brokerId)),
    });
    logManager.cleaner.otherReplicas = this.replicatedOffsets;
    this.fetchers = new ReplicaFetchers({
      checkLeader: (partition, done) => this.repair.checkLeader(partition, done),
      nodeId,
      clock,
      logger,
      settings: {
        fetchWaitMaxMs: config.number('replica.fetch.wait.max.ms'),
        fetchMinBytes: config.number('replica.fetch.min.bytes'),
        fetchMaxBytes: config.number('replica.fetch.max.bytes'),
        fetchResponseMaxBytes: config.number('replica.fetch.response.max.bytes'),
        fetchBackoffMs: config.number('replica.fetch.backoff.ms'),
        socketTimeoutMs: config.number('replica.socket.timeout.ms'),
      },
      quota: this.followerQuota,
      dataLoss: this.dataLoss.listener,
      onWriteError: (error) => this.onWriteError(error),
      fetcherCount: () => config.number('num.replica.fetchers'),
      brokerEpoch,
      // The buffer of a response can be reused, because the fetched records are written to the log at once.
      openChannel: (clientId, brokerId) => network.brokerChannel(clientId, () => addressOf(brokerId), true),
    });
  }

  #quota(rate: string, replicas: string): ReplicationQuota {
    const { clock, config, image, nodeId } = this.#options;
    return new ReplicationQuota({
      clock,
      rateBytesPerSecond: () => config.number(rate),
      throttledPartitions: (topic) =>
        throttledPartitions(image.configs(RESOURCE_TOPIC, topic).get(replicas) ?? '', nodeId),
      windowSizeMs: config.number('replication.quota.window.size.seconds') * 1000,
      windowCount: config.number('replication.quota.window.num'),
    });
  }

  /** Called when a partition's offsets or leadership change. Marks it for the next fetch or ISR check. */
  partitionChanged(partition: Partition): void {
    if (!partition.isLeader) this.fetchers.markDirty(partition);
    else if (partition.isr.length > 1) this.#isrShrinkCandidates.add(partition);
  }

  /** Removes lagging replicas from the ISRs at each interval, as Kafka does, until {@link close}. */
  scheduleIsrShrink(intervalMs: number): void {
    this.#shrinkTimer = this.#options.clock.schedule(intervalMs, () => {
      for (const partition of this.#isrShrinkCandidates) {
        const { leadership } = partition;
        if (leadership === undefined || leadership.isIsrAtLogEnd) this.#isrShrinkCandidates.delete(partition);
        else leadership.maybeShrinkIsr();
      }
      this.scheduleIsrShrink(intervalMs);
    });
  }

  configsChanged(): void {
    this.leaderQuota.configsChanged();
    this.followerQuota.configsChanged();
    this.fetchers.resize();
  }

  close(): void {
    this.#shrinkTimer?.cancel();
    this.fetchers.close();
    this.alterPartitions.close();
    this.directories.close();
    this.directoryMoves.close();
    this.repair.close();
    this.replicatedOffsets.close();
    this.lostReplicas.close();
    this.dataLoss.close();
  }
}
