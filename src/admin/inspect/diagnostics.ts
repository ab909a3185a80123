/**
 * Reads the diagnostics that ottla brokers keep (member sessions, commits, fetches), and derives from them which
 * consumers have resolved their fetch position.
 */
import type { BrokerDiagnostics, DiagnosticsRequest } from '../../server/broker/operations.ts';
import type { GroupInfo, GroupPartitionInfo } from './groups.ts';
import { fetchHistoriesOf, isSameClient, sessionsByMemberId } from './status/consumers.ts';

/** Queries all reachable ottla brokers, skipping those that do not respond. Other Kafka brokers have no diagnostics. */
export type DiagnosticsSource = (query: DiagnosticsRequest) => Promise<readonly BrokerDiagnostics[]>;

export const NO_DIAGNOSTICS: DiagnosticsSource = async () => [];

/** Fetches of members that share a client id and are assigned a partition within this time cannot be told apart. */
const AMBIGUITY_WINDOW_MS = 3000;

/** Merges the diagnostics of all brokers. */
export async function readDiagnostics(
  source: DiagnosticsSource,
  query: Partial<DiagnosticsRequest>,
): Promise<BrokerDiagnostics> {
  const all = await source({ groupIds: [], topics: [], endOffsetTopics: [], ...query });
  return {
    groups: all.flatMap(({ groups }) => groups),
    fetchHistories: all.flatMap(({ fetchHistories }) => fetchHistories),
    // A broker of an earlier release may omit these fields.
    missedSubscriptions: all.flatMap(({ missedSubscriptions }) => missedSubscriptions ?? []),
    shareRanges: all.flatMap(({ shareRanges }) => shareRanges ?? []),
    deliveries: all.flatMap(({ deliveries }) => deliveries ?? []),
    owners: all.flatMap(({ owners }) => owners ?? []),
    endOffsetHistories: all.flatMap(({ endOffsetHistories }) => endOffsetHistories),
    shares: all.flatMap(({ shares }) => shares),
    recentlyAssigned: all.flatMap(({ recentlyAssigned }) => recentlyAssigned),
    blockedClients: all.flatMap(({ blockedClients }) => blockedClients),
    rejections: all.flatMap(({ rejections = [] }) => rejections),
  };
}

/** An assigned partition in which the next record may still be skipped. */
export interface MissingPosition extends GroupPartitionInfo {
  /** When it was assigned to its member; undefined when no broker reports that. */
  readonly assignedMs: number | undefined;
  /** Until when an injected fault keeps the member from resolving its position; 0 for none. */
  readonly blockedUntilMs: number;
}

/** The assigned partitions without a position: nothing is committed there, and the member has not fetched since it got them. */
export function missingPositions(group: GroupInfo, diagnostics: BrokerDiagnostics): MissingPosition[] {
  const { groupId, groupType } = group;
  const sessions = sessionsByMemberId(
    diagnostics.groups.find((coordinated) => coordinated.groupId === groupId)?.sessions,
  );
  return group.partitions.flatMap((entry) => {
    const { topic, partition, committed, member } = entry;
    if (committed !== null || member === undefined) return [];
    const isSamePartition = (other: { topic: string; partition: number }): boolean =>
      other.topic === topic && other.partition === partition;
    if (
      groupType === 'share' &&
      diagnostics.shares.some((share) => share.groupId === groupId && isSamePartition(share))
    )
      return [];
    const client = { clientId: member.clientId, host: member.host.replace(/^\//, '') };
    const session = sessions.get(member.memberId);
    const blockedUntilMs = diagnostics.blockedClients.find((blocked) => isSameClient(blocked, client))?.untilMs ?? 0;
    const missing = { ...entry, assignedMs: session?.assignedMs, blockedUntilMs };
    if (session === undefined || groupType === 'share') return missing;
    const sameIdMembers = diagnostics.recentlyAssigned.filter(
      ({ memberId, clientId, assignedMs, partitions }) =>
        memberId !== session.memberId &&
        clientId === session.clientId &&
        assignedMs > session.connectedMs - AMBIGUITY_WINDOW_MS &&
        !sessions.has(memberId) &&
        partitions.some((assigned) => assigned.topic === topic && assigned.partitions.includes(partition)),
    );
    const open = diagnostics.fetchHistories.filter((history) => isSamePartition(history) && history.closedMs === null);
    const oldest = [session, ...sameIdMembers].reduce((first, other) =>
      other.connectedMs < first.connectedMs ? other : first,
    );
    const hasFetched = fetchHistoriesOf(client, session, open).some(({ lastMs }) => lastMs >= session.assignedMs);
    return hasFetched && fetchHistoriesOf(client, oldest, open).length > sameIdMembers.length ? [] : missing;
  });
}
