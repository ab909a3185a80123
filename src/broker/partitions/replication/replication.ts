import type { Clock, Timer } from '../../../base/clock.ts';
import type { Logger } from '../../../base/logger.ts';
import type { LogManager } from '../../../log/log-manager.ts';
import type { BrokerConfig } from '../../../metadata/configs/broker-config.ts';
import { type MetadataImage, RESOURCE_TOPIC } from '../../../metadata/metadata-image.ts';
import type { NodeAddress, NodeNetwork } from '../../../network/node-network.ts';
import type { ControllerChannel } from '../../peers/controller-channel.ts';
import { AlterPartitionSender } from './alter-partition-sender.ts';
import { DamageRepair } from './damage-repair.ts';
import { DirectoryAssignments } from './directory-assignments.ts';
import { DirectoryMoves } from './directory-moves.ts';
import { ReplicaFetchers } from './replica-fetchers.ts';
import { type ReplicaSelector, replicaSelector } from './replica-selector.ts';
import { ReplicationQuota, throttledPartitions } from './replication-quota.ts';

export interface ReplicationOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly config: BrokerConfig;
  readonly image: MetadataImage;
  readonly logManager: LogManager;
  readonly channel: Pick<ControllerChannel, 'alterPartition' | 'assignReplicasToDirs'>;
  readonly network: Pick<NodeNetwork, 'link'>;
  readonly interBrokerListenerName: string;
  brokerEpoch(): number;
}

const LEADER_THROTTLED = 'leader.replication.throttled.replicas';
const FOLLOWER_THROTTLED = 'follower.replication.throttled.replicas';

/** The parts of replication that all partitions share: fetchers, requests to the controller, repair and quotas. */
export class Replication {
  readonly fetchers: ReplicaFetchers;
  readonly alterPartitions: AlterPartitionSender;
  readonly directories: DirectoryAssignments;
  readonly moves: DirectoryMoves;
  readonly repair: DamageRepair;
  readonly leaderQuota: ReplicationQuota;
  readonly followerQuota: ReplicationQuota;
  /** Selects replicas for consumers with a rack; undefined = consumers read from the leader. */
  readonly selector: ReplicaSelector | undefined;
  readonly #options: ReplicationOptions;
  #shrinkTimer: Timer | undefined;

  constructor(options: ReplicationOptions) {
    const { config, network } = options;
    this.#options = options;
    this.leaderQuota = this.#quota('leader.replication.throttled.rate', LEADER_THROTTLED);
    this.followerQuota = this.#quota('follower.replication.throttled.rate', FOLLOWER_THROTTLED);
    this.selector = replicaSelector(config.stringOrNull('replica.selector.class'));
    this.alterPartitions = new AlterPartitionSender(options);
    this.directories = new DirectoryAssignments(options);
    this.moves = new DirectoryMoves({ ...options, assignments: this.directories });
    this.repair = new DamageRepair({
      nodeId: options.nodeId,
      clock: options.clock,
      logger: options.logger,
      requestTimeoutMs: config.number('replica.socket.timeout.ms'),
      link: (clientId, brokerId) => network.link(clientId, () => this.#addressOf(brokerId)),
    });
    this.fetchers = new ReplicaFetchers({
      nodeId: options.nodeId,
      clock: options.clock,
      logger: options.logger,
      settings: {
        fetchWaitMaxMs: config.number('replica.fetch.wait.max.ms'),
        fetchMinBytes: config.number('replica.fetch.min.bytes'),
        fetchMaxBytes: config.number('replica.fetch.max.bytes'),
        fetchResponseMaxBytes: config.number('replica.fetch.response.max.bytes'),
        fetchBackoffMs: config.number('replica.fetch.backoff.ms'),
        socketTimeoutMs: config.number('replica.socket.timeout.ms'),
      },
      quota: this.followerQuota,
      fetcherCount: () => config.number('num.replica.fetchers'),
      brokerEpoch: () => options.brokerEpoch(),
      // The buffer of a response can be reused, because the fetched records are written to the log at once.
      link: (clientId, brokerId) => network.link(clientId, () => this.#addressOf(brokerId), true),
    });
  }

  #addressOf(id: number): NodeAddress | undefined {
    const { image, interBrokerListenerName } = this.#options;
    const endpoint = image.brokers.get(id)?.listeners.find(({ name }) => name === interBrokerListenerName);
    return endpoint === undefined ? undefined : { id, host: endpoint.host, port: endpoint.port };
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

  /** Calls `check` at the interval at which Kafka checks for lagging replicas, until {@link close}. */
  startShrinking(intervalMs: number, check: () => void): void {
    this.#shrinkTimer = this.#options.clock.schedule(intervalMs, () => {
      check();
      this.startShrinking(intervalMs, check);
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
    this.moves.close();
    this.repair.close();
  }
}
