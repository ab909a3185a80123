import { LOST_DIRECTORY } from '../../../../src/common/base/uuid.ts';
import { MetadataImage } from '../../../../src/server/metadata/metadata-image.ts';
import { decodeMetadataRecord } from '../../../../src/server/metadata/metadata-record.ts';
import type { PartitionRegistration } from '../../../../src/server/metadata/partition-registration.ts';
import { compareOffsetAndEpoch } from '../../../../src/server/raft/storage/snapshot-format.ts';
import type { SimulatedCluster, SimulatedNode } from '../simulated-cluster.ts';
import { durableMetadataEnd, hasDurableVote } from './durable-quorum.ts';
import type { PartitionOracle } from './oracle.ts';

/** The state of a node's raft at the last check. A restarted node has a new one. */
interface WatchedRaft {
  highWatermark: number;
  votedEpoch: number;
  /** The end of the log when the node last was no leader. */
  inheritedEnd: number;
  voterIds: readonly number[];
  /**
   * The end of the newest snapshot. The one at the start is not checked: the node may have died in the moment in which it
   * committed the records and took the snapshot.
   */
  snapshotEnd: number;
}

/**
 * Checks the metadata quorum. An epoch has one leader. A node has one vote in an epoch, and never votes for a candidate
 * with an older log. Images at equal offsets are equal. Partitions change only as Kafka allows.
 */
export class MetadataOracle {
  readonly #cluster: SimulatedCluster;
  readonly #partitions: PartitionOracle;
  readonly #leaderOfEpoch = new Map<number, number>();
  readonly #watched = new WeakMap<object, WatchedRaft>();
  /** The id of the candidate that a node voted for, by `node/epoch`. */
  readonly #votes = new Map<string, number>();
  readonly #images = new Map<number, { readonly host: string; readonly text: string }>();
  /** The last metadata offset at which a replica may have been in the ISR, by `partition/node`. */
  readonly #inSyncUntil = new Map<string, number>();
  /** The nodes that have ever begun a clean shutdown. */
  readonly #closedIds = new Set<number>();
  /** The end of the committed metadata. */
  #committedEnd = 0;
  #imageChecks = 0;

  constructor(cluster: SimulatedCluster, partitions: PartitionOracle) {
    this.#cluster = cluster;
    this.#partitions = partitions;
  }

  get epochCount(): number {
    return this.#leaderOfEpoch.size;
  }

  /** Checks all nodes, or the given ones. Throws an Error at the first violation. */
  check(nodes: Iterable<SimulatedNode> = this.#cluster.nodes): void {
    for (const node of nodes) {
      if (node.server !== undefined) this.#checkNode(node, node.server.internals);
    }
  }

  #checkNode(node: SimulatedNode, internals: NonNullable<SimulatedNode['server']>['internals']): void {
    const { raft } = internals;
    const { host, id } = node;
    const watched = this.#watched.get(raft) ?? this.#watch(node, internals);
    if (node.isClosing) this.#closedIds.add(id);
    this.#checkVote(node, raft, watched);
    // Between two leaders, a node does not know the high watermark for a while.
    const highWatermark = raft.highWatermark ?? watched.highWatermark;
    if (highWatermark < watched.highWatermark && !raft.isLeader) {
      throw new Error(
        `the metadata's high watermark on ${host} went back from ${watched.highWatermark} to ${highWatermark}`,
      );
    }
    watched.highWatermark = highWatermark;
    if (highWatermark > this.#committedEnd && raft.isLeader) this.#checkCommit(node, raft, watched, highWatermark);
    if (raft.isLeader) watched.voterIds = raft.status.voters.map((voter) => voter.id);
    this.#committedEnd = Math.max(this.#committedEnd, highWatermark);
    const snapshotEnd = raft.latestSnapshotId?.offset ?? 0;
    if (snapshotEnd > watched.snapshotEnd && snapshotEnd > this.#committedEnd) {
      throw new Error(
        `${host} has a snapshot up to ${snapshotEnd}, but only ${this.#committedEnd} records were committed`,
      );
    }
    if (!raft.isLeader) {
      watched.inheritedEnd = raft.logEndOffset;
      return;
    }
    const { epoch } = raft.leaderAndEpoch;
    // A majority does not make records of earlier epochs safe (Raft, 5.4.2).
    if ((raft.highWatermark ?? Infinity) <= watched.inheritedEnd)
      throw new Error(`${host} commits the metadata before ${highWatermark} without a record of its epoch ${epoch}`);
    const known = this.#leaderOfEpoch.get(epoch);
    if (known === undefined) {
      this.#leaderOfEpoch.set(epoch, id);
      const { voters } = raft.status;
      const electors = voters.filter((voter) => voter.id === id || this.#votes.get(`${voter.id}/${epoch}`) === id);
      if (electors.length <= voters.length / 2)
        throw new Error(`${host} leads the quorum in epoch ${epoch} with ${electors.length} of ${voters.length} votes`);
      if (raft.logEndOffset < this.#committedEnd) {
        throw new Error(
          `${host} leads the quorum, but has only ${raft.logEndOffset} of ${this.#committedEnd} committed records`,
        );
      }
    } else if (known !== id) throw new Error(`the quorum has two leaders in epoch ${epoch}: n${known} and ${host}`);
  }

  // The voters may have changed in the same event, so a majority of the former ones also counts.
  #checkCommit(leader: SimulatedNode, raft: SimulatedRaft, watched: WatchedRaft, highWatermark: number): void {
    const cluster = this.#cluster;
    const holders = cluster.controllers.filter((node) => durableMetadataEnd(cluster, node) >= highWatermark);
    const isMajority = (ids: readonly number[]): boolean =>
      holders.filter(({ id }) => ids.includes(id)).length > ids.length / 2;
    const voterIds = raft.status.voters.map(({ id }) => id);
    if (!isMajority(voterIds) && !isMajority(watched.voterIds)) {
      throw new Error(
        `${leader.host} commits the metadata before ${highWatermark}, which of the voters ${voterIds} only [${holders.map(({ id }) => id)}] have synced`,
      );
    }
  }

  // The leader holds the high watermark back for a replica that joins the ISR, unless the controller accepts a stale request.
  #newcomerProblem(image: MetadataImage, topicId: string, index: number, id: number): string | undefined {
    const { server, isReady } = this.#cluster.nodes[id - 1] ?? {};
    const replica = server?.internals.replicaManager.get(image.topicById(topicId)?.name ?? '', index);
    const isSameProcess =
      isReady && server?.internals.loader.image.brokers.get(id)?.epoch === image.brokers.get(id)?.epoch;
    const { endOffset, isDoomed, damage } = this.#partitions.committed(topicId, index);
    if (!isSameProcess || replica?.topicId !== topicId || isDoomed || damage !== undefined) return undefined;
    const { logEndOffset } = replica.log;
    return logEndOffset < endOffset
      ? `n${id} joins its ISR with ${logEndOffset} of ${endOffset} committed records`
      : undefined;
  }

  // An eligible leader replica must have all committed records, so it must not have lost unsynced ones (KIP-966).
  #eligibleProblem(
    image: MetadataImage,
    name: string,
    before: PartitionRegistration,
    { isr, elr, partitionEpoch }: PartitionRegistration,
    offset: number,
  ): string | undefined {
    if (elr.length > 0 && isr.length >= this.#cluster.minInsyncReplicas)
      return `it has the ELR ${elr} beside the ISR ${isr}`;
    for (const id of partitionEpoch === before.partitionEpoch + 1 ? before.isr : elr)
      this.#inSyncUntil.set(`${name}/${id}`, Math.max(offset, this.#inSyncUntil.get(`${name}/${id}`) ?? 0));
    // A broker's epoch is the offset of its registration.
    const hasRestarted = (id: number): boolean =>
      (image.brokers.get(id)?.epoch ?? 0) > (this.#inSyncUntil.get(`${name}/${id}`) ?? Infinity);
    const crashed = elr.find((id) => hasRestarted(id) && !this.#closedIds.has(id));
    return crashed === undefined ? undefined : `n${crashed} stays in its ELR after a crash`;
  }

  #watch(node: SimulatedNode, { raft, loader }: NonNullable<SimulatedNode['server']>['internals']): WatchedRaft {
    const watched = {
      highWatermark: -1,
      inheritedEnd: 0,
      voterIds: [],
      votedEpoch: raft.leaderAndEpoch.epoch,
      snapshotEnd: raft.latestSnapshotId?.offset ?? 0,
    };
    this.#watched.set(raft, watched);
    loader.addPublisher((image, changes) => {
      for (const [topicId, partitions] of changes.partitions) {
        for (const [partition, before] of partitions) {
          const after = image.partition(topicId, partition);
          if (before === undefined || after === undefined) continue;
          const isNewest = loader.lastAppliedOffset + 1 >= raft.logEndOffset && raft.isLeader;
          // A replica that has lost its records may be elected, to hand the partition over.
          const newcomer = isNewest
            ? after.isr.find((id) => !before.isr.includes(id) && id !== after.leader)
            : undefined;
          const hasFencedLeader = after.leader >= 0 && image.brokers.get(after.leader)?.fenced !== false;
          const what =
            (hasFencedLeader ? `its leader ${after.leader} is fenced` : undefined) ??
            problemOf(before, after) ??
            this.#eligibleProblem(image, `${topicId}-${partition}`, before, after, loader.lastAppliedOffset) ??
            (newcomer === undefined ? undefined : this.#newcomerProblem(image, topicId, partition, newcomer));
          if (what !== undefined) this.#cluster.fail(`${node.host}: ${topicId}-${partition}: ${what}`, undefined);
        }
      }
    });
    return watched;
  }

  #checkVote(node: SimulatedNode, raft: SimulatedRaft, watched: WatchedRaft): void {
    const { votedKey } = raft;
    if (votedKey === undefined) return;
    const { epoch } = raft.leaderAndEpoch;
    const key = `${node.id}/${epoch}`;
    const known = this.#votes.get(key) ?? votedKey.id;
    this.#votes.set(key, votedKey.id);
    if (known !== votedKey.id)
      throw new Error(`${node.host} voted for n${known} and n${votedKey.id} in epoch ${epoch}`);
    if (watched.votedEpoch === epoch) return;
    watched.votedEpoch = epoch;
    if (!node.clock.isDead && !hasDurableVote(this.#cluster, node, epoch, votedKey.id))
      throw new Error(`${node.host} has not synced its vote for n${votedKey.id} in epoch ${epoch}`);
    const candidate = this.#cluster.nodes.find(({ id }) => id === votedKey.id)?.server?.internals.raft;
    // The log of a candidate does not change during its epoch.
    if (candidate?.status.state !== 'Candidate' || candidate.leaderAndEpoch.epoch !== epoch) return;
    if (compareOffsetAndEpoch(candidate.logEnd, raft.logEnd) >= 0) return;
    throw new Error(
      `${node.host}, whose log ends at ${JSON.stringify(raft.logEnd)}, voted in epoch ${epoch} for n${votedKey.id}, whose log ends at ${JSON.stringify(candidate.logEnd)}`,
    );
  }

  /** Compares the metadata of all nodes, and the metadata of one node with a snapshot of it. Slower than {@link check}. */
  checkImages(): void {
    const { nodes } = this.#cluster;
    const snapshotOf = nodes[this.#imageChecks++ % nodes.length];
    for (const node of nodes) {
      if (node.server === undefined) continue;
      const { loader } = node.server.internals;
      if (loader.isInTransaction || loader.lastAppliedOffset < 0) continue;
      const text = describeImage(loader.image);
      this.#compare(loader.lastAppliedOffset, node.host, text);
      if (node !== snapshotOf) continue;
      const loaded = new MetadataImage();
      for (const value of loader.snapshotValues()) loaded.apply(decodeMetadataRecord(value));
      this.#compare(loader.lastAppliedOffset, `a snapshot of ${node.host}`, describeImage(loaded));
    }
  }

  #compare(offset: number, host: string, text: string): void {
    const known = this.#images.get(offset);
    if (known === undefined) this.#images.set(offset, { host, text });
    else if (known.text !== text) {
      throw new Error(`${host} and ${known.host} disagree on the metadata at ${offset}:\n${text}\n${known.text}`);
    }
  }
}

type SimulatedRaft = NonNullable<SimulatedNode['server']>['internals']['raft'];

/** Describes what is wrong with a change of a partition; undefined when nothing is. All scenarios have only clean elections. */
function problemOf(before: PartitionRegistration, after: PartitionRegistration): string | undefined {
  const { replicas, isr, leader } = after;
  if (!isr.every((id) => replicas.includes(id))) return `its ISR ${isr} is not among its replicas ${replicas}`;
  if (leader >= 0 && !isr.includes(leader)) return `its leader ${leader} is not in its ISR ${isr}`;
  // Rules for a single change do not hold for several changes at once.
  if (after.partitionEpoch !== before.partitionEpoch + 1) return undefined;
  // A new replica is in addingReplicas until it is in sync, even if the reassignment leads back to the old replicas.
  // Another reassignment may replace this one and remove the replicas that were being added.
  const arrived = replicas.filter((id) => {
    const wasThere = before.replicas.includes(id) && !before.addingReplicas.includes(id);
    return !wasThere && !after.addingReplicas.includes(id) && !after.removingReplicas.includes(id);
  });
  if (!arrived.every((id) => isr.includes(id))) {
    const change = JSON.stringify([before, after]);
    return `its reassignment to ${replicas} has ended with ISR ${isr}, without ${arrived}: ${change}`;
  }
  // One change may add a replica to the ISR and complete a reassignment that removes the leader.
  const isRemoved = before.removingReplicas.includes(before.leader) && after.removingReplicas.length === 0;
  // A leader that has lost its records adds the best replica to the ISR, which the same change then elects.
  const isLost = before.directories[before.replicas.indexOf(before.leader)] === LOST_DIRECTORY;
  const joined = isRemoved || (isLost && isr.includes(before.leader)) ? isr : [];
  const mayLead = [...before.isr, ...before.elr, ...before.lastKnownElr, ...arrived, ...joined];
  if (leader >= 0 && leader !== before.leader && !mayLead.includes(leader)) {
    return `its leader is ${leader}, which was not in sync: ${JSON.stringify([before, after])}`;
  }
  return undefined;
}

function sorted<V>(entries: Iterable<readonly [string | number, V]>): (readonly [string | number, V])[] {
  return [...entries].sort(([a], [b]) => (a < b ? -1 : 1));
}

// Describes the image by its content, not by the records of its snapshot.
function describeImage(image: MetadataImage): string {
  const { brokers, controllers, features, nextProducerId, security } = image;
  const configs = [...image.configuredResources()].map(([type, name]) => {
    return [`${type}/${name}`, sorted(image.configs(type, name))] as const;
  });
  return JSON.stringify([
    sorted([...image.topics()].map((topic) => [topic.id, [topic.name, topic.partitions]])),
    sorted(brokers),
    sorted(controllers),
    sorted(configs),
    sorted(features),
    nextProducerId,
    [...security.clientQuotas()].map(({ entity, quotas }) => [entity, sorted(quotas)]),
    [...security.scramCredentials()],
    sorted(security.acls),
    sorted(security.delegationTokens),
  ]);
}
