/** Finds the consumers that have not resolved their fetch position yet. */
import type { BrokerDiagnostics } from '../../../server/broker/operations.ts';
import type { GroupInfo, GroupPartitionInfo } from '../groups.ts';
import { fetchHistoriesOf, isSameClient, sessionsByMemberId } from './consumers.ts';

/** Fetches of members that share a client id and are assigned a partition within this time cannot be told apart. */
const AMBIGUITY_WINDOW_MS = 3000;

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
