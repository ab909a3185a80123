import type { Clock } from '../../../common/base/clock.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { SHARE_STATE_TOPIC } from '../../../common/base/internal-topics.ts';
import type { MetadataDelta } from '../../metadata/metadata-delta.ts';
import type { Persister, SharePartitionKey } from '../../share/persister.ts';
import { RoutingPersister } from '../../share/state/routing-persister.ts';
import { ShareCoordinator } from '../../share/state/share-coordinator.ts';
import type { NodeContext } from '../config/node-context.ts';
import type { AutoTopicCreationManager } from '../partitions/auto-topics.ts';
import type { CoordinatorHost } from '../partitions/coordinator-host.ts';
import type { BrokerChannel } from '../peers/broker-channel.ts';
import { remoteShareCoordinator } from './remote-share-coordinator.ts';

const TOPIC_CREATION_RETRY_MS = 1000;

export interface ShareStateDependencies {
  readonly coordinators: CoordinatorHost;
  readonly autoTopics: AutoTopicCreationManager;
  readonly channel: BrokerChannel;
}

/** The share coordinator of this broker, and the persister that reaches the share coordinators of all brokers. */
export class ShareState {
  readonly coordinator: ShareCoordinator;
  readonly persister: RoutingPersister;
  readonly #clock: Clock;
  readonly #dependencies: ShareStateDependencies;
  /** The coordinators by broker id. The one of this broker is called directly, without a request. */
  readonly #coordinators = new Map<number, Persister>();
  #nextCreationMs = 0;

  constructor({ nodeId, clock, loggers, config, image }: NodeContext, dependencies: ShareStateDependencies) {
    const { coordinators } = dependencies;
    const exists = ({ topicId, partition }: SharePartitionKey): boolean =>
      image.topicById(topicId)?.partitions[partition] !== undefined;
    this.#clock = clock;
    this.#dependencies = dependencies;
    this.coordinator = new ShareCoordinator({
      clock,
      logger: loggers.of('shareState'),
      exists,
      commitTimeoutMs: config.number('share.coordinator.write.timeout.ms'),
      updatesPerSnapshot: config.number('share.coordinator.snapshot.update.records.per.snapshot'),
      pruneIntervalMs: config.number('share.coordinator.state.topic.prune.interval.ms'),
      coldSnapshotIntervalMs: config.number('share.coordinator.cold.partition.snapshot.interval.ms'),
      messageMaxBytes: () => config.number('message.max.bytes'),
      partitionCount: () =>
        coordinators.partitionCountOf(SHARE_STATE_TOPIC) ??
        config.number('share.coordinator.state.topic.num.partitions'),
      append: coordinators.appenderTo(SHARE_STATE_TOPIC),
      deleteRecords: (partition, offset) => coordinators.deleteRecords(SHARE_STATE_TOPIC, partition, offset),
    });
    coordinators.add(SHARE_STATE_TOPIC, this.coordinator.runtime, {
      readBytes: config.number('share.coordinator.load.buffer.size'),
      codecId: config.number('share.coordinator.state.topic.compression.codec'),
      // A partition leader must not read state that the next election could take back.
      waitsForReplicas: true,
    });
    this.#coordinators.set(nodeId, this.coordinator);
    this.persister = new RoutingPersister({ clock, exists, coordinatorOf: (name) => this.#coordinatorOf(name) });
  }

  metadataChanged({ createdTopics, deletedTopics, partitions }: MetadataDelta): void {
    if (deletedTopics.size > 0) this.coordinator.onTopicsDeleted();
    if (createdTopics.size + partitions.size > 0) this.persister.onLeadersChanged();
  }

  #coordinatorOf(name: string): Persister | undefined {
    const { channel, autoTopics } = this.#dependencies;
    const leader = channel.leaderOf(SHARE_STATE_TOPIC, this.coordinator.runtime.partitionFor(name));
    if (leader !== undefined)
      return getOrInsert(this.#coordinators, leader, () => remoteShareCoordinator(channel, leader));
    if (this.#clock.monotonicMs() >= this.#nextCreationMs) {
      this.#nextCreationMs = this.#clock.monotonicMs() + TOPIC_CREATION_RETRY_MS;
      autoTopics.createMissing([SHARE_STATE_TOPIC]);
    }
    return undefined;
  }
}
