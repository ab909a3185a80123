import { runStepsInSlices, type Steps } from '../../../common/base/async/steps.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { isNamedLikeChangelogOf } from '../../../common/base/internal-topics.ts';
import type { HttpResult } from '../../../http/route.ts';
import type { FaultState } from '../api.ts';
import type { TopicActivity, TopicFetchActivity } from '../clients/api.ts';
import { type Application, distinctNames, programsOf } from '../clients/applications.ts';
import { ClientCollector } from '../clients/client-collector.ts';
import type { RouteFactory, WebUiContext } from '../context.ts';
import { type LiveLoop, liveStateLoop } from '../live-loop.ts';
import type { FlowApplication, FlowEdge, FlowEvent } from './api.ts';
import { faultsOfApplication, faultsOfEdge, isDisruptive } from './fault-matching.ts';
import type { GroupTopicProgress, LagSnapshot, MonitoredGroup } from './lag-monitor.ts';

/** A consumer without a group has no status. It is stuck when its fetch offset has not advanced for this long. */
const STUCK_MS = 10_000;
const MAX_NAMES = 20;
const STREAMS_INTERNAL_TOPIC = /^(.+)-(?:changelog|repartition|subscription-(?:registration|response)(?:-\d+)?-topic)$/;

type Edge = Omit<FlowEdge, 'application' | 'faults'>;
type Rate = Pick<FlowEdge, 'recordsPerSecond' | 'isRateUnknown'>;

/** The fetches of an application from one topic. */
interface FetchStats extends Rate {
  readonly lag: number;
  readonly isLagEstimate: boolean;
  readonly stalledMs: number;
}

const roundRate = (rate: number): number => (rate < 10 ? Math.round(rate * 10) / 10 : Math.round(rate));

function totalRate(rates: readonly Rate[]): Rate {
  const recordsPerSecond = rates.reduce((sum, rate) => sum + rate.recordsPerSecond, 0);
  const isRateUnknown = recordsPerSecond === 0 && rates.some((rate) => rate.isRateUnknown);
  return { recordsPerSecond, isRateUnknown: isRateUnknown || undefined };
}

/** The rate of a group's commits, else that of its fetches. */
function groupRate({ members }: MonitoredGroup, read: GroupTopicProgress, fetches: FetchStats | undefined): Rate {
  if (read.recordsPerSecond !== null) return { recordsPerSecond: read.recordsPerSecond };
  if (fetches !== undefined) return totalRate([fetches]);
  return { recordsPerSecond: 0, isRateUnknown: (members.length > 0 && !read.isRateKnown) || undefined };
}

function fetchStatsOf({ clients }: Application): Map<string, FetchStats> {
  const byTopic = new Map<string, TopicFetchActivity[]>();
  for (const read of clients.flatMap(({ reads }) => reads)) getOrInsert(byTopic, read.topic, () => []).push(read);
  const sumUp = (reads: readonly TopicFetchActivity[]): FetchStats => {
    // After a new leader or a rebalance, only the latest fetch from a partition has its position.
    const oldestFirst = reads.flatMap(({ partitions }) => partitions).sort((a, b) => b.idleMs - a.idleMs);
    const latest = [...new Map(oldestFirst.map((entry) => [entry.partition, entry])).values()];
    return {
      ...totalRate(reads),
      lag: latest.reduce((sum, { lag }) => sum + lag, 0),
      isLagEstimate: latest.some(({ isLagEstimate }) => isLagEstimate),
      stalledMs: latest.reduce((max, { stalledMs }) => Math.max(max, stalledMs), 0),
    };
  };
  return new Map([...byTopic].map(([topic, reads]) => [topic, sumUp(reads)]));
}

function edgeStatusOf({ status }: MonitoredGroup, topic: string): Pick<Edge, 'stuck' | 'verdict'> {
  if (status === undefined || (status.topics.length > 0 && !status.topics.includes(topic))) return { stuck: null };
  // `sentence` is the status message.
  const { kind, severity, label, sentence, lagMs } = status;
  const isStuck = severity !== 'note' && kind !== 'falling-behind' && kind !== 'working';
  return { stuck: isStuck ? label : null, verdict: { kind, severity, label, sentence, lagMs } };
}

function blocksConsumers(
  { clients }: Application,
  { kind, topic }: Edge,
  blocked: readonly MonitoredGroup[],
): true | undefined {
  const isOwn = (id: string | null): boolean =>
    id !== null && clients.some(({ transactionalId }) => transactionalId === id);
  const isBlocking =
    kind === 'write' && blocked.some(({ status }) => status?.topics.includes(topic) && isOwn(status.transactionalId));
  return isBlocking || undefined;
}

function stallLabel(fetches: FetchStats | undefined): string | null {
  return fetches !== undefined && fetches.stalledMs >= STUCK_MS ? 'stalled' : null;
}

function edgesOf(application: Application, groups: readonly MonitoredGroup[]): Edge[] {
  const produced = new Map<string, TopicActivity[]>();
  for (const write of application.clients.flatMap(({ writes }) => writes))
    getOrInsert(produced, write.topic, () => []).push(write);
  const defaults = { group: null, lag: null, stuck: null };
  const edges = [...produced].map(
    ([topic, writes]): Edge => ({ ...defaults, kind: 'write', topic, ...totalRate(writes) }),
  );
  const fetched = fetchStatsOf(application);
  const ungrouped = new Map(fetched);
  for (const group of groups) {
    for (const read of group.reads) {
      const { topic } = read;
      const fetches = fetched.get(topic);
      ungrouped.delete(topic);
      edges.push({
        kind: 'read',
        topic,
        group: group.groupId,
        ...groupRate(group, read, fetches),
        lag: read.lag ?? fetches?.lag ?? null,
        isLagEstimate: (read.lag === null ? fetches : read)?.isLagEstimate || undefined,
        assignments: read.assignments,
        ...edgeStatusOf(group, topic),
      });
    }
  }
  for (const [topic, fetches] of ungrouped) {
    const { recordsPerSecond, isRateUnknown, lag } = fetches;
    const isLagEstimate = fetches.isLagEstimate || undefined;
    // An application reads a partition of its changelog only until it has restored its state, so it is never behind there.
    if (!groups.some(({ groupId }) => STREAMS_INTERNAL_TOPIC.test(topic) || isNamedLikeChangelogOf(groupId, topic)))
      edges.push({
        ...defaults,
        kind: 'read',
        topic,
        recordsPerSecond,
        isRateUnknown,
        lag,
        isLagEstimate,
        stuck: stallLabel(fetches),
      });
    else if (recordsPerSecond > 0) edges.push({ ...defaults, kind: 'read', topic, recordsPerSecond });
  }
  return edges;
}

function describeApplication(
  application: Application,
  groups: readonly MonitoredGroup[],
  faults: readonly FaultState[],
): FlowApplication {
  const { id, name, clients } = application;
  const open = clients.filter(({ isClosed }) => !isClosed);
  const processes = distinctNames(open.map(({ process }) => process?.key ?? ''));
  const hosts = distinctNames(open.map(({ host }) => host));
  const members = groups.flatMap((group) => group.members);
  return {
    id,
    name,
    groups: application.groups,
    clientIds: distinctNames([
      ...clients.map(({ summary }) => summary.clientId),
      ...members.map(({ clientId }) => clientId),
    ]).slice(0, MAX_NAMES),
    programs: programsOf(open).slice(0, MAX_NAMES),
    instanceCount: Math.max(processes.length, hosts.length, ...groups.map((group) => group.members.length)),
    isConnected: open.length > 0,
    faults: faultsOfApplication(faults, application.groups, clients),
  };
}

function* graphOf(
  observed: readonly Application[],
  lagSnapshot: LagSnapshot,
  allFaults: readonly FaultState[],
): Steps<Omit<FlowEvent, 'silentBrokers' | 'isOutdated'>> {
  const faults = allFaults.filter(isDisruptive);
  const groups = new Map(lagSnapshot.groups.map((group) => [group.groupId, group]));
  const claimedGroups = new Set(observed.flatMap((application) => application.groups));
  const groupOnlyApplications = [...groups.keys()]
    .filter((groupId) => !claimedGroups.has(groupId))
    .map((groupId): Application => ({ id: `group:${groupId}`, name: groupId, groups: [groupId], clients: [] }));
  const names = new Set(lagSnapshot.topics.map(({ name }) => name));
  const blockedGroups = lagSnapshot.groups.filter(({ status }) => typeof status?.transactionalId === 'string');
  const applications: FlowApplication[] = [];
  const edges: FlowEdge[] = [];
  for (const application of [...observed, ...groupOnlyApplications].sort((a, b) => (a.id < b.id ? -1 : 1))) {
    const applicationGroups = application.groups.flatMap((groupId) => groups.get(groupId) ?? []);
    const found = edgesOf(application, applicationGroups).filter(({ topic }) => names.has(topic));
    if (found.length > 0) applications.push(describeApplication(application, applicationGroups, faults));
    for (const edge of found.sort((a, b) => Number(a.topic > b.topic) - Number(a.topic < b.topic))) {
      const faultIds = faultsOfEdge(faults, edge, application.clients);
      edges.push({
        ...edge,
        application: application.id,
        recordsPerSecond: roundRate(edge.recordsPerSecond),
        holdsReaders: blocksConsumers(application, edge, blockedGroups),
        faults: faultIds,
      });
    }
    yield;
  }
  const streams = lagSnapshot.groups.filter(({ isStreams }) => isStreams);
  const isStreamsInternalTopic = (name: string): boolean =>
    STREAMS_INTERNAL_TOPIC.test(name) && streams.some(({ groupId }) => name.startsWith(`${groupId}-`));
  const topics = lagSnapshot.topics.map(
    ({ name, partitionCount, recordCount, isEstimate, recordsPerSecond, offline, isInternal }) => ({
      ...{ name, partitionCount, recordCount, isEstimate, recordsPerSecond, offline },
      isInternal: isInternal || isStreamsInternalTopic(name),
      faults: faults.filter(({ topic }) => topic === name).map(({ id }) => id),
    }),
  );
  topics.sort((a, b) => (a.name < b.name ? -1 : 1));
  return { topics, applications, edges, faults: faults.map(({ id, description }) => ({ id, description })) };
}

/** The routes of the Flow screen: the producers and consumers of each topic. */
export const flowRoutes: RouteFactory = (context) => {
  let loop: LiveLoop | undefined;
  const handle = async (): Promise<HttpResult> => {
    await ClientCollector.of(context).warmUp();
    loop ??= liveStateLoop(context, 'flow', () => readFlow(context));
    return { events: (stream) => loop?.add(stream) };
  };
  return [{ method: 'GET', path: '/_/flow/live', handle }];
};

/** null until topics, groups and clients are known. */
async function readFlow(context: WebUiContext): Promise<FlowEvent | null> {
  const { applications, lagSnapshot, error, unresponsiveBrokers, isLoading } =
    await ClientCollector.of(context).collect();
  // A broker still knows its clients while a coordinator or a leader is gone.
  if (error !== undefined && (context.broker === undefined || lagSnapshot === undefined)) throw error;
  // Without its clients, a busy topic would look unused.
  if (lagSnapshot === undefined || isLoading) return null;
  const faults = context.localBroker?.operations.faults() ?? [];
  const graph = await runStepsInSlices(graphOf(applications, lagSnapshot, faults), context.clock);
  return { ...graph, silentBrokers: unresponsiveBrokers, isOutdated: error !== undefined };
}
