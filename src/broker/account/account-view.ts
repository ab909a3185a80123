/**
 * Builds one broker's report on the consumption of some groups and topics: members, commits, fetches and deliveries.
 * The tools merge the reports of all brokers and evaluate them.
 */
import { getOrInsert } from '../../base/get-or-insert.ts';
import { STEP_MS, stepOf } from '../../base/recent-values.ts';
import type { GroupAccount, Life, Owner } from '../../groups/group-accounts.ts';
import type { GroupCoordinator } from '../../groups/group-coordinator.ts';
import type { CommitSeries } from '../../groups/offsets/commit-series.ts';
import { movesOf } from '../../groups/offsets/recent-commits.ts';
import { ALWAYS, toleranceOf } from '../../protocol/expected-errors.ts';
import type { NodeContext } from '../config/node-context.ts';
import type { Faults } from '../faults/faults.ts';
import type { ConnectionInfo } from '../listeners/connection-info.ts';
import type { Listeners } from '../listeners/listeners.ts';
import type { Reader } from '../listeners/readings.ts';
import type { ReplicaManager } from '../partitions/replica-manager.ts';
import type { MissedSubscription, MissedSubscriptions } from '../requests/missed-subscriptions.ts';
import type { RejectionSummary } from '../requests/rejections/rejection-counter.ts';
import type { RejectionTracker } from '../requests/rejections/rejection-tracker.ts';
import type { ShareDelivery } from '../share/share-delivery.ts';
import type { ShareRun } from '../share/share-runs.ts';
import { deliveriesOf, type SeenDeliveries, type SeenDelivery } from './delivery-view.ts';

export type { CommitSeries, Life, Owner, RejectionSummary, SeenDeliveries, SeenDelivery };

/** End offsets are reported for the last five minutes. */
const ARRIVAL_STEPS = 60;
/** A share group that has completed no record in this many sampling steps counts as idle. */
const SHARE_STEPS = 3;
const NEWCOMER_MS = 10_000;
const MAX_READINGS = 20_000;

interface Parts {
  readonly listeners: Listeners;
  readonly rejections: RejectionTracker;
  readonly missedSubscriptions: MissedSubscriptions;
  readonly replicaManager: ReplicaManager;
  readonly groups: { readonly coordinator: GroupCoordinator };
  readonly shareDelivery: { readonly ifBuilt: ShareDelivery | undefined };
}

export interface AccountQuestion {
  readonly groupIds: readonly string[];
  /** The topics whose consumers are reported. */
  readonly topics: readonly string[];
  /** The topics whose end offset history is reported. */
  readonly growingTopics: readonly string[];
  /** True to include the rejected requests of all clients. */
  readonly wantsRefusals?: boolean;
}

/** An offset at a time. All times in a report are wall-clock times. */
export type Mark = readonly [timeMs: number, offset: number];

interface Place {
  readonly topic: string;
  readonly partition: number;
}

interface Client {
  readonly clientId: string;
  readonly host: string;
}

/** The fetches of one connection from one partition; `FetchHistory` documents the fields. */
export interface SeenReading extends Client {
  readonly nodeId: number;
  /** The client software name (KIP-511). */
  readonly software: string;
  readonly readsCommitted: boolean;
  readonly firstOffset: number;
  readonly firstMs: number;
  readonly offset: number;
  readonly lastMs: number;
  readonly sentOffset: number;
  readonly sentFromOffset: number;
  readonly repeatedOffset: number;
  readonly repeatedMs: number;
  readonly repeatCount: number;
  readonly awaitedOffset: number;
  readonly awaitedUntilMs: number;
  readonly closedMs: number | null;
}

export interface CoordinatedGroup extends GroupAccount {
  /**
   * `moves` has the last changes of each committed offset, oldest first. `isCut` is true when earlier ones were
   * dropped.
   */
  readonly commits: readonly (Place & {
    readonly moves: readonly Mark[];
    readonly isCut: boolean;
    /** The clients that have committed, oldest first. Brokers before release 0.5.0 do not report them. */
    readonly series?: readonly CommitSeries[];
  })[];
  /** The time at which each client of a member with a closed connection has last connected to the coordinator. */
  readonly reconnections: readonly (Client & { readonly timeMs: number })[];
}

export interface BrokerAccount {
  /** The requested groups that this broker coordinates. */
  readonly groups: readonly CoordinatedGroup[];
  /** The fetch history of each consumer connection and partition. */
  readonly readings: readonly (SeenReading & Place)[];
  /** One entry for each replica of the topics on this broker. */
  readonly deliveries: readonly SeenDeliveries[];
  /** The members of any group that have, or have had, partitions of the topics. */
  readonly owners: readonly Owner[];
  /**
   * End offset samples of the partitions that this broker leads, oldest first. Interpolate linearly between two
   * samples.
   */
  readonly ends: readonly (Place & { readonly marks: readonly Mark[] })[];
  /** The partitions in which share groups have a start offset on this broker. */
  readonly shares: readonly (Place & { readonly groupId: string; readonly hasMoved: boolean })[];
  /** The offset ranges that the share groups have consumed on this broker, including before their last member left. */
  readonly shareRuns: readonly (Place & ShareRun)[];
  /** The members of any group that were assigned partitions recently. */
  readonly newcomers: readonly Life[];
  /** The clients whose offset requests were hit by an injected fault, and the time at which its effect ends. */
  readonly hindered: readonly (Client & { readonly untilMs: number })[];
  readonly missedSubscriptions: readonly MissedSubscription[];
  /**
   * The rejected requests of the last minutes, except those that are always benign. Missing for brokers of earlier
   * releases.
   */
  readonly refusals?: readonly RejectionSummary[];
}

export function viewAccount(
  context: NodeContext,
  parts: Parts,
  faults: Faults,
  { groupIds, topics, growingTopics, wantsRefusals }: AccountQuestion,
): BrokerAccount {
  const nowMs = context.clock.nowMs();
  const connections = Array.from(parts.listeners.connections(), ({ info }) => info);
  const { accounts } = parts.groups.coordinator.events;
  return {
    groups: coordinatedGroups(parts, groupIds, connections),
    readings: readingsOf(context, topics, connections, parts.listeners.closedReaders.all),
    deliveries: deliveriesOf(context, parts.replicaManager, topics),
    owners: topics.length === 0 ? [] : accounts.ownersOf(new Set(topics)),
    ends: endsOf(context, parts, growingTopics),
    shares: sharesOf(context, parts, groupIds),
    shareRuns: (parts.shareDelivery.ifBuilt?.runs.of(new Set(groupIds)) ?? []).flatMap((run) => {
      const topic = context.image.topicById(run.topicId)?.name;
      return topic === undefined ? [] : { ...run, topic };
    }),
    newcomers: topics.length === 0 ? [] : [...accounts.assignedSince(nowMs - NEWCOMER_MS)],
    hindered: [...faults.hindered.values()],
    missedSubscriptions: parts.missedSubscriptions.all.filter(({ existing }) =>
      existing.some((name) => topics.includes(name)),
    ),
    refusals: wantsRefusals ? parts.rejections.all().filter((seen) => toleranceOf(seen) !== ALWAYS) : [],
  };
}

function coordinatedGroups(
  { groups: { coordinator } }: Parts,
  groupIds: readonly string[],
  connections: readonly ConnectionInfo[],
): CoordinatedGroup[] {
  const shards = [...coordinator.runtime.activeStates];
  return groupIds.flatMap((groupId) => {
    const shard = shards.find(({ groups }) => groups.has(groupId));
    if (shard === undefined) return [];
    const { accounts } = coordinator.events;
    const account = accounts.of(groupId);
    const commits = [...(shard.offsets.ofGroup(groupId) ?? [])].flatMap(([topic, slots]) =>
      Array.from(slots, ([partition, slot]) => ({
        topic,
        partition,
        ...movesOf(slot),
        series: accounts.seriesOf(groupId, topic, partition),
      })),
    );
    const closed = account.lives.filter(({ closedMs, end }) => closedMs !== null && end === null);
    const clientIds = new Set(closed.map(({ clientId }) => clientId));
    const newest = new Map<string, CoordinatedGroup['reconnections'][number]>();
    for (const { clientId, remoteAddress: host, connectedMs: timeMs } of clientIds.size === 0 ? [] : connections) {
      const key = `${host} ${clientId}`;
      if (clientIds.has(clientId) && timeMs > (newest.get(key)?.timeMs ?? 0))
        newest.set(key, { clientId, host, timeMs });
    }
    return { ...account, commits, reconnections: [...newest.values()] };
  });
}

function readingsOf(
  { clock, image, node }: NodeContext,
  topics: readonly string[],
  open: readonly ConnectionInfo[],
  closed: readonly Reader[],
): BrokerAccount['readings'] {
  const found: (SeenReading & Place)[] = [];
  const toWallMs = clock.nowMs() - clock.monotonicMs();
  const wall = (monotonicMs: number): number => Math.floor(monotonicMs + toWallMs);
  const existing = topics.flatMap((name) => image.topic(name) ?? []);
  const add = (reader: Reader, fetched: ConnectionInfo['fetched'], lastFetchMs: number): void => {
    const { clientId, remoteAddress: host, clientSoftwareName: software, closedMs = null, readings } = reader;
    if (readings === undefined || existing.length === 0) return;
    const inLastFetch = new Map<string | undefined, Set<number>>();
    for (const { topicName, partition } of fetched) getOrInsert(inLastFetch, topicName, () => new Set()).add(partition);
    const client = { nodeId: node.nodeId, clientId, host, software, closedMs, readsCommitted: readings.readsCommitted };
    for (const { name: topic, id } of existing) {
      for (const [partition, reading] of readings.ofTopic(id)) {
        if (found.length === MAX_READINGS) return;
        const lastMs = wall(inLastFetch.get(topic)?.has(partition) ? lastFetchMs : reading.lastMs);
        const times = {
          firstMs: wall(reading.firstMs),
          lastMs,
          repeatedMs: wall(reading.repeatedMs),
          awaitedUntilMs: wall(reading.awaitedUntilMs),
        };
        found.push({ topic, partition, ...client, ...reading, ...times });
      }
    }
  };
  for (const info of open) add(info, info.fetched, info.lastFetchMs);
  for (const reader of closed) add(reader, [], 0);
  return found;
}

function endsOf({ clock, image }: NodeContext, { replicaManager }: Parts, topics: readonly string[]) {
  const { recent } = replicaManager;
  const nowMs = clock.nowMs();
  const led = topics.flatMap((topic) =>
    (image.topic(topic)?.partitions ?? []).flatMap((_, partition) => {
      const replica = replicaManager.get(topic, partition);
      return replica?.isLeader ? replica : [];
    }),
  );
  if (led.length === 0) return [];
  const firstStep = Math.max(stepOf(nowMs) - ARRIVAL_STEPS, recent.ends.firstKnownStep, stepOf(recent.startMs));
  const timeOf = (index: number): number => Math.min(nowMs, Math.max(recent.startMs, (firstStep + index) * STEP_MS));
  const wanted = new Set(led.map(({ ends }) => ends));
  const pasts = recent.ends.read(firstStep, stepOf(nowMs), (ends) => wanted.has(ends));
  return led.map(({ topic, partition, ends }) => {
    const all = [...(pasts.get(ends)?.[1] ?? []), ends.endOffset];
    const marks = all.flatMap((end, i): Mark[] => (end === all[i - 1] && end === all[i + 1] ? [] : [[timeOf(i), end]]));
    return { topic, partition, marks };
  });
}

function sharesOf({ clock, image }: NodeContext, parts: Parts, groupIds: readonly string[]) {
  const step = stepOf(clock.nowMs());
  return groupIds.flatMap((groupId) => {
    const loaded = parts.shareDelivery.ifBuilt?.leadersOf(groupId).filter(({ share }) => share !== undefined) ?? [];
    if (loaded.length === 0) return [];
    const moved = parts.replicaManager.recent.shares.read(step - SHARE_STEPS, step, (it) => it.groupId === groupId);
    const names = new Set(Array.from(moved.keys(), (it) => `${image.topicById(it.topicId)?.name} ${it.partition}`));
    return loaded.map(({ partition: { topic, partition } }) => {
      return { groupId, topic, partition, hasMoved: names.has(`${topic} ${partition}`) };
    });
  });
}
