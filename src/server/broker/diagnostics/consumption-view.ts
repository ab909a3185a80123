/**
 * Builds one broker's report on the consumption of some groups and topics: members, commits, fetches and deliveries.
 * The tools merge the reports of all brokers and evaluate them. All times in a report are wall-clock times.
 */

import { mapInSteps, StepBudget, type Steps } from '../../../common/base/async/steps.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { STEP_MS, stepOf } from '../../../common/base/metric-history.ts';
import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import { toleranceOf, UNLIMITED_TOLERANCE } from '../../../common/protocol/expected-errors.ts';
import type { GroupCoordinator } from '../../group-coordinator/group-coordinator.ts';
import type { GroupHistory, MemberSession, PartitionOwner } from '../../group-coordinator/group-history.ts';
import type { CommitSeries } from '../../group-coordinator/offsets/commit-series.ts';
import { recentOffsetChanges } from '../../group-coordinator/offsets/recent-commits.ts';
import type { NodeContext } from '../config/node-context.ts';
import type { ConnectionInfo } from '../listeners/connection-info.ts';
import type { Listeners } from '../listeners/listeners.ts';
import type { ReplicaManager } from '../partitions/replica-manager.ts';
import type { ShareDelivery } from '../share/share-delivery.ts';
import type { DeliveryView, OffsetSample, ReplicaDeliveriesView } from './deliveries.ts';
import type { Diagnostics } from './diagnostics.ts';
import type { ConsumerConnection } from './fetch-recorder.ts';
import type { MissedSubscription } from './missed-subscriptions.ts';
import type { RejectionSummary } from './rejections/rejection-counter.ts';
import type { ShareConsumedRange } from './share-recorder.ts';

export type {
  CommitSeries,
  DeliveryView,
  MemberSession,
  OffsetSample,
  PartitionOwner,
  RejectionSummary,
  ReplicaDeliveriesView,
};

/** End offsets are reported for this many sampling steps: the last five minutes. */
const END_OFFSET_HISTORY_STEPS = 60;
/** A share group that has completed no record in this many sampling steps counts as idle. */
const SHARE_IDLE_STEPS = 3;
const NEW_MEMBER_WINDOW_MS = 10_000;
const MAX_FETCH_HISTORIES = 20_000;
/** The groups, topics or partitions in one step. */
const ITEMS_PER_STEP = 100;

interface DiagnosticsSources {
  readonly listeners: Listeners;
  readonly diagnostics: Diagnostics;
  readonly replicaManager: ReplicaManager;
  readonly groups: { readonly coordinator: GroupCoordinator };
  readonly shareDelivery: { readonly ifInitialized: ShareDelivery | undefined };
}

export interface DiagnosticsRequest {
  readonly groupIds: readonly string[];
  /** The topics whose consumers are reported. */
  readonly topics: readonly string[];
  /** The topics whose end offset history is reported. */
  readonly endOffsetTopics: readonly string[];
  /** True to include the rejected requests of all clients. */
  readonly includeRejections?: boolean;
}

interface Client {
  readonly clientId: string;
  readonly host: string;
}

/** The fetch history of one connection for one partition; `FetchHistory` documents the fields. */
export interface FetchHistoryView extends Client {
  readonly nodeId: number;
  /** The client software name (KIP-511). */
  readonly software: string;
  readonly readsCommitted: boolean;
  readonly firstOffset: number;
  readonly firstMs: number;
  readonly offset: number;
  readonly lastMs: number;
  /** The offset after the last record sent, and the fetch offset of that response. */
  readonly sentOffset: number;
  readonly sentFromOffset: number;
  /** The time of that response. Brokers before release 0.8.0 do not report it. */
  readonly sentMs?: number;
  /** The offset to which the consumer last rewound, when, and how many times in a row. */
  readonly repeatedOffset: number;
  readonly repeatedMs: number;
  readonly repeatCount: number;
  /** The last offset at which the consumer had to wait for records, and the end of that wait. */
  readonly awaitedOffset: number;
  readonly awaitedUntilMs: number;
  readonly closedMs: number | null;
}

export interface CoordinatedGroup extends GroupHistory {
  readonly commits: readonly (TopicPartition & {
    /** The last changes of the committed offset, oldest first. */
    readonly commitHistory: readonly OffsetSample[];
    readonly isHistoryTruncated: boolean;
    /** The clients that have committed, oldest first. Brokers before release 0.5.0 do not report them. */
    readonly series?: readonly CommitSeries[];
  })[];
  /** For members whose connection has closed: when their client last connected to the coordinator. */
  readonly reconnections: readonly (Client & { readonly timeMs: number })[];
  /** The members that a restart of their application removes. Brokers before release 0.9.0 do not report them. */
  readonly removableIds?: readonly string[] | undefined;
  /** True when the coordinator accepts `ottla force`. Brokers before release 0.9.0 do not report it. */
  readonly allowsControl?: boolean | undefined;
}

export interface BrokerDiagnostics {
  /** The requested groups that this broker coordinates. */
  readonly groups: readonly CoordinatedGroup[];
  /** The fetch history of each consumer connection and partition. */
  readonly fetchHistories: readonly (FetchHistoryView & TopicPartition)[];
  /** The offset ranges sent to consumers; one entry for each replica of the topics on this broker. */
  readonly deliveries: readonly ReplicaDeliveriesView[];
  /** The members of any group that have, or have had, partitions of the topics. */
  readonly owners: readonly PartitionOwner[];
  /**
   * End offset samples of the partitions that this broker leads, oldest first. Interpolate linearly between two
   * samples.
   */
  readonly endOffsetHistories: readonly (TopicPartition & { readonly samples: readonly OffsetSample[] })[];
  /** The share partitions on this broker. `hasMoved` is true when the group has completed records recently. */
  readonly shares: readonly (TopicPartition & { readonly groupId: string; readonly hasMoved: boolean })[];
  /** The offset ranges that the share groups have consumed on this broker, including before their last member left. */
  readonly shareRanges: readonly (TopicPartition & ShareConsumedRange)[];
  /** The members of any group that were assigned partitions recently. */
  readonly recentlyAssigned: readonly MemberSession[];
  /** The clients whose offset requests were hit by an injected fault, and the time at which its effect ends. */
  readonly blockedClients: readonly (Client & { readonly untilMs: number })[];
  readonly missedSubscriptions: readonly MissedSubscription[];
  /**
   * The rejected requests of the last minutes, except those that are always benign. Missing for brokers of earlier
   * releases.
   */
  readonly rejections?: readonly RejectionSummary[];
}

/**
 * Clients are served between the steps of a large report. So commits are read before deliveries, and those before their owners:
 * a commit without its fetch would look like a skip.
 */
export function* collectDiagnostics(
  context: NodeContext,
  components: DiagnosticsSources,
  allowsControl: boolean,
  { groupIds, topics, endOffsetTopics, includeRejections }: DiagnosticsRequest,
): Steps<BrokerDiagnostics> {
  const nowMs = context.clock.nowMs();
  const connections = Array.from(components.listeners.connections(), ({ info }) => info);
  const { histories } = components.groups.coordinator.events;
  const budget = new StepBudget(ITEMS_PER_STEP);
  const topicNames = new Set(topics);
  return {
    groups: (yield* mapInSteps(
      groupIds,
      (groupId) => coordinatedGroup(components, groupId, connections, allowsControl),
      budget,
    )).flat(),
    fetchHistories: fetchHistoriesOf(context, topics, components),
    deliveries: (yield* mapInSteps(
      topics,
      (topic) =>
        components.replicaManager
          .replicasOf(topic)
          .map((replica) =>
            components.diagnostics.replicas.of(replica).deliveries.view(topic, replica.partition, context.nodeId),
          ),
      budget,
    )).flat(),
    owners: topics.length === 0 ? [] : histories.ownersOf(topicNames),
    endOffsetHistories: yield* endOffsetHistoryOf(context, components, endOffsetTopics, budget),
    shares: sharePartitionsOf(context, components, groupIds),
    shareRanges: components.diagnostics.shares.rangesOf(new Set(groupIds)).flatMap((range) => {
      const topic = context.image.topicById(range.topicId)?.name;
      return topic === undefined ? [] : { ...range, topic };
    }),
    recentlyAssigned: topics.length === 0 ? [] : histories.assignedSince(nowMs - NEW_MEMBER_WINDOW_MS),
    blockedClients: [...components.diagnostics.blockedClients.values()],
    missedSubscriptions: components.diagnostics.missedSubscriptions.all.filter(({ existing }) =>
      existing.some((name) => topicNames.has(name)),
    ),
    rejections: includeRejections
      ? components.diagnostics.rejections.all().filter((summary) => toleranceOf(summary) !== UNLIMITED_TOLERANCE)
      : [],
  };
}

/** Empty when this broker does not coordinate the group. */
function coordinatedGroup(
  { groups: { coordinator } }: DiagnosticsSources,
  groupId: string,
  connections: readonly ConnectionInfo[],
  allowsControl: boolean,
): CoordinatedGroup[] {
  const shard = [...coordinator.runtime.activeStates].find(({ groups }) => groups.has(groupId));
  if (shard === undefined) return [];
  const { histories } = coordinator.events;
  const history = histories.historyOf(groupId);
  const commits = shard.offsets.slotsOf(groupId).map(({ topic, partition, slot }) => ({
    topic,
    partition,
    ...recentOffsetChanges(slot),
    series: histories.commitSeriesOf(groupId, topic, partition),
  }));
  const closed = history.sessions.filter(({ closedMs, end }) => closedMs !== null && end === null);
  const clientIds = new Set(closed.map(({ clientId }) => clientId));
  const newest = new Map<string, CoordinatedGroup['reconnections'][number]>();
  for (const { clientId, remoteAddress: host, connectedMs: timeMs } of clientIds.size === 0 ? [] : connections) {
    const key = `${host} ${clientId}`;
    if (clientIds.has(clientId) && timeMs > (newest.get(key)?.timeMs ?? 0)) newest.set(key, { clientId, host, timeMs });
  }
  const removableIds = shard.disconnectedMembers
    ?.membersIn(groupId, 'dead', 'in-grace')
    .map(({ memberId }) => memberId);
  return [{ ...history, commits, reconnections: [...newest.values()], removableIds, allowsControl }];
}

function fetchHistoriesOf(
  { image, node }: NodeContext,
  topics: readonly string[],
  { listeners, diagnostics: { fetches } }: DiagnosticsSources,
): BrokerDiagnostics['fetchHistories'] {
  const found: (FetchHistoryView & TopicPartition)[] = [];
  const existing = topics.flatMap((name) => image.topic(name) ?? []);
  const namesById = new Map(existing.map(({ id, name }) => [id, name]));
  const add = (consumer: ConsumerConnection, fetched: ConnectionInfo['fetchedPartitions']): void => {
    const { clientId, remoteAddress: host, clientSoftwareName: software, closedMs = null } = consumer;
    const fetchHistories = fetches.histories.get(consumer);
    if (fetchHistories === undefined || existing.length === 0) return;
    const inLastFetch = new Map<string | undefined, Set<number>>();
    for (const { topicName, partition } of fetched) getOrInsert(inLastFetch, topicName, () => new Set()).add(partition);
    const client = {
      nodeId: node.nodeId,
      clientId,
      host,
      software,
      closedMs,
      readsCommitted: fetchHistories.readsCommitted,
    };
    for (const [id, byPartition] of fetchHistories.byTopic) {
      const topic = namesById.get(id);
      if (topic === undefined) continue;
      for (const [partition, history] of byPartition) {
        if (found.length === MAX_FETCH_HISTORIES) return;
        const lastMs = inLastFetch.get(topic)?.has(partition) ? fetchHistories.lastFetchMs : history.lastMs;
        found.push({ topic, partition, ...client, ...history, lastMs });
      }
    }
  };
  for (const { info } of listeners.connections()) add(info, info.fetchedPartitions);
  for (const consumer of fetches.closedConsumers) add(consumer, []);
  return found;
}

function* endOffsetHistoryOf(
  { clock }: NodeContext,
  { replicaManager, diagnostics: { replicas } }: DiagnosticsSources,
  topics: readonly string[],
  budget: StepBudget,
): Steps<BrokerDiagnostics['endOffsetHistories']> {
  const nowMs = clock.nowMs();
  const leaders = topics
    .flatMap((topic) => replicaManager.replicasOf(topic))
    .filter(({ isLeader }) => isLeader)
    .map((replica) => ({
      topic: replica.topic,
      partition: replica.partition,
      recentOffsets: replicas.of(replica).recentOffsets,
    }));
  if (leaders.length === 0) return [];
  const firstStep = Math.max(
    stepOf(nowMs) - END_OFFSET_HISTORY_STEPS,
    replicas.offsets.firstKnownStep,
    stepOf(replicas.startMs),
  );
  const timeOf = (index: number): number => Math.min(nowMs, Math.max(replicas.startMs, (firstStep + index) * STEP_MS));
  const selected = new Set(leaders.map(({ recentOffsets }) => recentOffsets));
  const series = replicas.offsets.read(firstStep, stepOf(nowMs), (ends) => selected.has(ends));
  const endOffsets = leaders.map(({ recentOffsets }) => recentOffsets.endOffset);
  return yield* mapInSteps(
    leaders,
    ({ topic, partition, recentOffsets }, at) => {
      const all = [...(series.get(recentOffsets)?.[1] ?? []), endOffsets[at] ?? 0];
      // A sample between two equal ones adds nothing.
      const samples = all.flatMap((end, i): OffsetSample[] =>
        end === all[i - 1] && end === all[i + 1] ? [] : [[timeOf(i), end]],
      );
      return { topic, partition, samples };
    },
    budget,
  );
}

function sharePartitionsOf({ clock }: NodeContext, components: DiagnosticsSources, groupIds: readonly string[]) {
  const step = stepOf(clock.nowMs());
  return groupIds.flatMap((groupId) => {
    const loaded =
      components.shareDelivery.ifInitialized
        ?.leadersOf(groupId)
        .filter(({ sharePartition }) => sharePartition !== undefined) ?? [];
    if (loaded.length === 0) return [];
    const progress = components.diagnostics.shares.progress.read(
      step - SHARE_IDLE_STEPS,
      step,
      (it) => it.groupId === groupId,
    );
    const moved = new Set(Array.from(progress.keys(), ({ topicId, partition }) => `${topicId} ${partition}`));
    return loaded.map(({ partition: { topic, topicId, partition } }) => ({
      groupId,
      topic,
      partition,
      hasMoved: moved.has(`${topicId} ${partition}`),
    }));
  });
}
