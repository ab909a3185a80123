import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { SHARE_VERSION } from '../../../common/configs/features.ts';
import type { MetadataDelta } from '../../metadata/metadata-delta.ts';
import type { DeliverySettings } from '../../share/partition/settings.ts';
import type { PeerChannel } from '../listeners/connection-info.ts';
import type { Partition } from '../partitions/partition.ts';
import type { Purgatory } from '../partitions/purgatory.ts';
import { deliverySettings } from './delivery-settings.ts';
import { describeSharePartition, type SharePartitionView } from './partition-view.ts';
import { ShareLeader, type ShareLeaderGroup, type ShareLeaderOptions } from './share-leader.ts';
import { FINAL_EPOCH, ShareSession } from './share-session.ts';

export interface ShareDeliveryOptions extends ShareLeaderOptions {
  readonly purgatory: Purgatory;
}

interface DeliveryGroup extends ShareLeaderGroup {
  settings: DeliverySettings;
  readonly sessions: Map<string, ShareSession>;
  readonly leaders: Map<Partition, ShareLeader>;
}

/**
 * Manages the share sessions and share partitions of this broker, like Kafka's SharePartitionManager. A group's
 * partitions are loaded by its first fetch, and unloaded after its last session. Offsets can be reset only in a group
 * without members, so the next fetch sees the new state.
 */
export class ShareDelivery {
  readonly #options: ShareDeliveryOptions;
  readonly #groups = new Map<string, DeliveryGroup>();
  #sessionCount = 0;

  constructor(options: ShareDeliveryOptions) {
    this.#options = options;
  }

  settings(groupId: string): DeliverySettings {
    return this.#groups.get(groupId)?.settings ?? deliverySettings(this.#options.config, this.#options.image, groupId);
  }

  /** The loaded share partitions of a group, for the web UI and the doctor. Changes nothing. */
  describe(groupId: string): SharePartitionView[] {
    const group = this.#groups.get(groupId);
    if (group === undefined) return [];
    const nowMs = this.#options.clock.monotonicMs();
    return [...group.leaders.values()].flatMap((leader) => describeSharePartition(leader, group.settings, nowMs) ?? []);
  }

  /**
   * Opens a session that ends with its connection. It replaces the member's old session and keeps its locks. Returns
   * undefined when the broker has too many sessions.
   */
  openSession(groupId: string, memberId: string, channel: PeerChannel): ShareSession | undefined {
    this.#groups.get(groupId)?.sessions.get(memberId)?.close(false);
    if (this.#sessionCount >= this.#options.config.number('group.share.max.share.sessions')) return undefined;
    const group = this.#group(groupId);
    let removeCloseListener = (): void => {};
    const session = new ShareSession(memberId, (releasesRecords) => {
      removeCloseListener();
      group.sessions.delete(memberId);
      this.#sessionCount--;
      this.#options.purgatory.checkAndComplete(session);
      if (releasesRecords) this.#releaseAcquiredRecords(group, memberId);
    });
    group.sessions.set(memberId, session);
    this.#sessionCount++;
    removeCloseListener = channel.onClose(() => session.close());
    return session;
  }

  /** The partitions of a member's session; none when it has no session. */
  partitionsOf(groupId: string, memberId: string): ShareSession['partitions'] {
    return this.#groups.get(groupId)?.sessions.get(memberId)?.partitions ?? [];
  }

  /** The session of a request that does not open one. Throws SHARE_SESSION_NOT_FOUND and INVALID_SHARE_SESSION_EPOCH. */
  continueSession(groupId: string, memberId: string, epoch: number): ShareSession {
    const session = this.#groups.get(groupId)?.sessions.get(memberId);
    if (session === undefined) throw new KafkaError('SHARE_SESSION_NOT_FOUND');
    if (epoch !== FINAL_EPOCH) session.advance(epoch);
    return session;
  }

  leadersOf(groupId: string): ShareLeader[] {
    return [...(this.#groups.get(groupId)?.leaders.values() ?? [])];
  }

  find(groupId: string, partition: Partition): ShareLeader | undefined {
    return this.#groups.get(groupId)?.leaders.get(partition);
  }

  /** The share partition for a group that has a session. Throws NOT_LEADER_OR_FOLLOWER. */
  findOrLoad(groupId: string, partition: Partition): ShareLeader {
    if (!partition.isLeader) throw new KafkaError('NOT_LEADER_OR_FOLLOWER');
    const group = this.#group(groupId);
    return getOrInsert(group.leaders, partition, () => new ShareLeader(this.#options, group, partition));
  }

  #group(groupId: string): DeliveryGroup {
    return getOrInsert(this.#groups, groupId, () => {
      const group: DeliveryGroup = {
        groupId,
        settings: this.settings(groupId),
        sessions: new Map(),
        leaders: new Map(),
        onPartitionChanged: (leader) => this.#onPartitionChanged(group, leader),
      };
      return group;
    });
  }

  #releaseAcquiredRecords(group: DeliveryGroup, memberId: string): void {
    for (const leader of group.leaders.values()) {
      leader.sharePartition?.releaseAll(memberId);
      this.#onPartitionChanged(group, leader);
    }
    this.#removeIfEmpty(group);
  }

  #onPartitionChanged(group: DeliveryGroup, leader: ShareLeader): void {
    this.#options.purgatory.checkAndComplete(leader);
    if (leader.error !== undefined) {
      group.leaders.delete(leader.partition);
      this.#removeIfEmpty(group);
    } else if (group.sessions.size === 0 && leader.sharePartition?.hasNoPendingWrites !== false) leader.close();
  }

  #removeIfEmpty({ groupId, sessions, leaders }: DeliveryGroup): void {
    if (sessions.size + leaders.size === 0) this.#groups.delete(groupId);
  }

  leadershipChanged(partition: Partition): void {
    for (const { leaders } of this.#groups.values()) leaders.get(partition)?.leadershipChanged();
  }

  metadataChanged(changes: MetadataDelta): void {
    if (changes.configs.size === 0 && !changes.parts.has('features')) return;
    const { config, image, purgatory } = this.#options;
    if (image.featureLevel(SHARE_VERSION) < 1) this.clear();
    for (const group of this.#groups.values()) {
      group.settings = deliverySettings(config, image, group.groupId);
      for (const leader of group.leaders.values()) purgatory.checkAndComplete(leader);
    }
  }

  /** Closes all share partitions and sessions, and writes nothing. */
  clear(): void {
    for (const { leaders, sessions } of this.#groups.values()) {
      for (const leader of leaders.values()) leader.close();
      for (const session of sessions.values()) session.close();
    }
  }
}
