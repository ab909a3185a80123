/**
 * All cluster state that a test can change, as one broker sees it. The test API takes and restores snapshots from it.
 */

import { classifyClient } from '../../common/base/client-ids.ts';
import { INTERNAL_TOPICS } from '../../common/base/internal-topics.ts';
import type { Acl } from '../../common/protocol/acls.ts';
import { type AnyGroup, findGroup, membersOf } from '../group-coordinator/forced.ts';
import type { GroupShard } from '../group-coordinator/shard.ts';
import type { MetadataImage } from '../metadata/metadata-image.ts';
import { isReassigning } from '../metadata/partition-registration.ts';
import type { NodeContext } from './config/node-context.ts';
import type { FaultInjector } from './faults/fault-injector.ts';
import type { SavedRule } from './faults/types.ts';
import { type PartitionView, servedHighWatermark } from './force/log-operations.ts';
import type { StaleMembers } from './force/stale-members.ts';
import type { NodeComponents } from './node-components.ts';

export interface TopicStateView {
  readonly name: string;
  readonly id: string;
  /** During a reassignment, `replicas` are those after it. */
  readonly partitions: readonly PartitionView[];
}

export interface ResourceConfigValue {
  /** Kafka's number for the type of the resource. */
  readonly type: number;
  readonly resource: string;
  readonly name: string;
  readonly value: string;
}

export interface QuotaValue {
  readonly entity: readonly (readonly [type: string, name: string | null])[];
  readonly name: string;
  readonly value: number;
}

/** A SCRAM credential. `keys` is the stored key followed by the server key. Bytes are in base64. */
export interface StoredCredential {
  readonly user: string;
  readonly mechanism: number;
  readonly iterations: number;
  readonly salt: string;
  readonly keys: string;
}

export interface GroupOffset {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly leaderEpoch: number;
  readonly metadata: string;
}

export interface GroupView {
  readonly groupId: string;
  readonly type: string;
  readonly state: string;
  /**
   * In join order. `yields` marks a stale member: possibly leaked by an earlier test, and evicted when another member
   * joins.
   */
  readonly members: readonly { readonly memberId: string; readonly clientId: string; readonly yields: boolean }[];
  /** The members that were marked stale, but whose application is known to still call poll. */
  readonly polledIds: readonly string[];
  /** The existing topics that its members read. */
  readonly topics: readonly string[];
  /** Empty for a share group, whose offsets another coordinator keeps. */
  readonly offsets: readonly GroupOffset[];
}

/** The offsets of a partition that has had records. */
export interface PartitionLogRange {
  readonly topic: string;
  readonly partition: number;
  readonly start: number;
  readonly end: number;
}

export interface ReplicaDirectory {
  readonly brokerId: number;
  readonly topic: string;
  readonly partition: number;
  readonly logDir: string;
}

/** The part of the view that is the same on all brokers that have read the same metadata. */
export interface MetadataView {
  readonly metadataOffset: number;
  /** The brokers that are not fenced. */
  readonly activeIds: readonly number[];
  readonly topics: readonly TopicStateView[];
  readonly configs: readonly ResourceConfigValue[];
  readonly acls: readonly Acl[];
  readonly quotas: readonly QuotaValue[];
  readonly credentials: readonly StoredCredential[];
  readonly tokenIds: readonly string[];
  readonly features: readonly (readonly [name: string, level: number])[];
}

export interface StateView extends MetadataView {
  readonly nodeId: number;
  /** False while a new leader or coordinator on this broker does not serve yet, or the offsets of a deleted topic are being removed. */
  readonly isReady: boolean;
  /** The partitions that this broker leads, without those of the coordinators. */
  readonly logs: readonly PartitionLogRange[];
  /** The groups and the unfinished transactions that this broker coordinates. */
  readonly groups: readonly GroupView[];
  readonly transactionalIds: readonly string[];
  /** True when a connected application has fetched records. */
  readonly hasConsumers: boolean;
  /** The ids of the clients that have connected since the last restore, and have neither joined a group nor fetched. */
  readonly startingClientIds: readonly string[];
  readonly loggers: readonly (readonly [name: string, level: string])[];
  /** The log directory of each replica. Empty when the broker has only one. */
  readonly folders: readonly ReplicaDirectory[];
  readonly faults: readonly SavedRule[];
  /** True when all brokers have the same fault rules. */
  readonly sharesFaults: boolean;
}

const UNFINISHED: ReadonlySet<string> = new Set(['Ongoing', 'PrepareCommit', 'PrepareAbort']);

export function viewState(
  context: NodeContext,
  components: NodeComponents,
  faults: FaultInjector,
  staleMembers: StaleMembers,
): StateView {
  const { nodeId, image, loader, loggers } = context;
  const { runtime } = components.groups.coordinator;
  const transactions = components.transactions.ifInitialized?.coordinator;
  const { logs, folders: replicaDirs, isServed } = viewLogs(context, components);
  const clients = [...components.listeners.connections()].flatMap(({ info }) =>
    classifyClient(info.clientId) === 'internal' ? [] : info,
  );
  const starting = clients.filter(
    ({ connectedMs, groupId, lastFetchMs }) =>
      connectedMs >= staleMembers.restoredAtMs && groupId === undefined && lastFetchMs < 0,
  );
  faults.registry.catchUp();
  return {
    ...{ ...viewMetadata(image, loader.lastAppliedOffset), nodeId, logs, folders: replicaDirs },
    isReady:
      isServed &&
      !runtime.isLoading &&
      transactions?.runtime.isLoading !== true &&
      runtime.activeStates.every(isSettled),
    groups: runtime.activeStates.flatMap((shard) =>
      Array.from(shard.groups.keys(), (groupId) => viewGroup(image, shard, findGroup(shard, groupId), staleMembers)),
    ),
    transactionalIds: [...(transactions?.list() ?? [])].flatMap(([id, { state }]) => (UNFINISHED.has(state) ? id : [])),
    hasConsumers: clients.some(({ lastFetchMs }) => lastFetchMs >= 0),
    startingClientIds: [...new Set(starting.map(({ clientId }) => clientId))],
    loggers: [...loggers.levels],
    faults: Array.from(faults.registry.rules.values(), ({ saved }) => saved),
    sharesFaults: faults.isShared,
  };
}

function viewMetadata(image: MetadataImage, metadataOffset: number): MetadataView {
  const { security } = image;
  return {
    metadataOffset,
    activeIds: [...image.brokers.values()].flatMap(({ id, fenced }) => (fenced ? [] : id)),
    topics: Array.from(image.topics(), ({ name, id, partitions }) => ({
      ...{ name, id },
      partitions: partitions.map((registration) => {
        const { leader, isr, removingReplicas } = registration;
        const replicas = registration.replicas.filter((id) => !removingReplicas.includes(id));
        return { leader, replicas, isr, isReassigning: isReassigning(registration) };
      }),
    })),
    configs: [...image.configuredResources()].flatMap(([type, resource]) =>
      Array.from(image.configs(type, resource), ([name, value]) => ({ type, resource, name, value })),
    ),
    acls: Array.from(security.acls.values(), (acl) => {
      // A decoded record has further members, which only a caller in this process would see.
      const { resourceType, resourceName, patternType, principal, host, operation, permissionType } = acl;
      return { resourceType, resourceName, patternType, principal, host, operation, permissionType };
    }),
    quotas: [...security.clientQuotas()].flatMap(({ entity: components, quotas }) => {
      const entity = components.map(({ entityType, entityName }) => [entityType, entityName] as const).sort();
      return Array.from(quotas, ([name, value]) => ({ entity, name, value }));
    }),
    credentials: Array.from(security.scramCredentials(), ({ name: user, mechanism, iterations, ...bytes }) => ({
      ...{ user, mechanism, iterations, salt: Buffer.from(bytes.salt).toString('base64') },
      keys: Buffer.concat([bytes.storedKey, bytes.serverKey]).toString('base64'),
    })),
    tokenIds: [...security.delegationTokens.keys()],
    features: [...image.features],
  };
}

function viewLogs({ nodeId, image }: NodeContext, { replicaManager, logManager }: NodeComponents) {
  const logs: PartitionLogRange[] = [];
  const replicaDirs: ReplicaDirectory[] = [];
  const hasMultipleDirs = logManager.directoryIds.size > 1;
  let isServed = true;
  for (const { name: topic, partitions } of image.topics()) {
    for (const [partition, { leader }] of partitions.entries()) {
      const logDir = hasMultipleDirs ? logManager.directoryOf(topic, partition) : undefined;
      if (logDir !== undefined) replicaDirs.push({ brokerId: nodeId, topic, partition, logDir });
      if (leader !== nodeId) continue;
      const replica = replicaManager.get(topic, partition);
      if (servedHighWatermark(replica) === undefined) isServed = false;
      if (replica?.leadership === undefined || INTERNAL_TOPICS.has(topic)) continue;
      const { log, leadership } = replica;
      // Records above the high watermark will be committed, unless too few replicas are in sync.
      const end = leadership.isr.length < leadership.minInsyncReplicas ? log.highWatermark : log.logEndOffset;
      if (end > 0) logs.push({ topic, partition, start: log.logStartOffset, end });
    }
  }
  return { logs, folders: replicaDirs, isServed };
}

/** False while the removal of an offset is being replicated. */
function isSettled({ offsets }: GroupShard): boolean {
  return [...offsets.groupIds()].every((groupId) =>
    [...(offsets.offsetsOf(groupId)?.values() ?? [])].every((slots) =>
      [...slots.values()].every(({ latest, committed }) => latest !== null || committed === null),
    ),
  );
}

function viewGroup(
  image: MetadataImage,
  { offsets }: GroupShard,
  group: AnyGroup,
  staleMembers: StaleMembers,
): GroupView {
  const { groupId, type, state, isEmpty } = group;
  const staleIds = staleMembers.staleIdsOf(groupId);
  return {
    ...{ groupId, type, state },
    members: membersOf(group).map(({ memberId, clientId }) => ({
      memberId,
      clientId,
      yields: staleIds.includes(memberId),
    })),
    polledIds: staleMembers.polledIdsOf(groupId).filter((memberId) => group.members.has(memberId)),
    topics: isEmpty ? [] : [...image.topics()].flatMap(({ name }) => (group.isSubscribedTo(name) ? name : [])),
    offsets: [...(offsets.offsetsOf(groupId) ?? [])].flatMap(([topic, slots]) =>
      [...slots].flatMap(([partition, { committed }]) => {
        if (committed === null) return [];
        return {
          topic,
          partition,
          offset: committed.offset,
          leaderEpoch: committed.leaderEpoch,
          metadata: committed.metadata,
        };
      }),
    ),
  };
}
