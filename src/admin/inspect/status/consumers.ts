/**
 * Finds the consumers of a group. A Fetch names no group, so a connection is matched to a member by client id, host and
 * age.
 */

import { groupBy } from '../../../common/base/get-or-insert.ts';
import type { FetchHistoryView, MemberSession } from '../../../server/broker/operations.ts';
import { CONNECT_TOLERANCE_MS } from '../consumption/inferred-topics.ts';
import { maxOf } from './offset-history.ts';
import type { GroupEvidence, PartitionEvidence } from './types.ts';

/** A group without members counts as active while its offsets advance this often. */
const STANDALONE_COMMIT_WINDOW_MS = 15_000;

interface Client {
  readonly clientId: string;
  readonly host: string;
}

/** A member, or a client that has chosen its partitions with `assign()`. */
export interface Consumer extends Client {
  readonly memberId: string | null;
  readonly session: MemberSession | undefined;
  readonly partitions: readonly PartitionEvidence[];
}

export function isSameClient(one: Client, other: Client): boolean {
  return one.clientId === other.clientId && one.host === other.host;
}

/** The newest session of each member id. */
export function sessionsByMemberId(sessions: readonly MemberSession[] = []): Map<string, MemberSession> {
  return new Map(sessions.map((session) => [session.memberId, session]));
}

/** A static member that leaves with epoch -2 stays in its group until its session expires (KIP-848). */
export function hasLeftTemporarily({ end }: MemberSession): boolean {
  return end?.kind === 'left' && end.text.startsWith('left temporarily');
}

/** True for a member that has left or was replaced. The members are read before the history, so it may still be listed. */
export function hasDeparted(session: MemberSession | undefined): boolean {
  return (
    session !== undefined && session.end !== null && session.end.kind !== 'expired' && !hasLeftTemporarily(session)
  );
}

/** False for the fetches of an older application, which may have the same client id as the member. */
export function isOpenedBy(session: MemberSession | undefined, { firstMs }: FetchHistoryView): boolean {
  return firstMs >= (session?.connectedMs ?? 0) - CONNECT_TOLERANCE_MS;
}

/** The fetch histories that may be a member's. */
export function fetchHistoriesOf(
  client: Client,
  session: MemberSession | undefined,
  fetchHistories: readonly FetchHistoryView[],
): FetchHistoryView[] {
  return fetchHistories.filter(
    (fetchHistory) => isSameClient(fetchHistory, client) && isOpenedBy(session, fetchHistory),
  );
}

/**
 * The fetch histories of open connections that may be a consumer's. There are several when applications with one client
 * id started together.
 */
export function openFetchHistories(consumer: Consumer, { fetchHistories }: PartitionEvidence): FetchHistoryView[] {
  const open = fetchHistoriesOf(consumer, consumer.session, fetchHistories).filter(({ closedMs }) => closedMs === null);
  // The connection to an earlier leader stays open.
  const newest = open.find(({ lastMs }) => lastMs === maxOf(open, (other) => other.lastMs));
  return open.filter(({ nodeId }) => nodeId === newest?.nodeId);
}

export function consumersOf(evidence: GroupEvidence): Consumer[] {
  const { members, partitions, history } = evidence;
  if (members.length === 0) return standaloneConsumer(evidence);
  const sessions = sessionsByMemberId(history?.sessions);
  const owned = groupBy(partitions, ({ memberId }) => memberId);
  return members.map(({ memberId, clientId, host }) => {
    return { memberId, clientId, host, session: sessions.get(memberId), partitions: owned.get(memberId) ?? [] };
  });
}

/**
 * A client that commits without joining reads for the group while it fetches from the committed offset. A tool that sets offsets
 * fetches nothing. Offsets in transactions come from the producer, whose client id may be another.
 */
function standaloneConsumer({ partitions, history, nowMs }: GroupEvidence): Consumer[] {
  if (history === null) return [];
  const emptySinceMs = maxOf(history.sessions, ({ end }) => end?.timeMs ?? 0);
  const committed = partitions.filter((partition) => partition.committed !== null);
  const [fetchHistory] = committed.flatMap(({ fetchHistories, commitHistory, next }) => {
    const isAdvancing =
      commitHistory.filter(([timeMs]) => timeMs > Math.max(emptySinceMs, nowMs - STANDALONE_COMMIT_WINDOW_MS)).length >=
      2;
    const lastMs = commitHistory.at(-1)?.[0] ?? 0;
    return fetchHistories.filter((fetchHistory) => {
      const isCommitter = history.committer !== null && isSameClient(fetchHistory, history.committer);
      const startsAtCommit = fetchHistory.firstOffset === next && fetchHistory.firstMs >= lastMs;
      const hasCommitted =
        fetchHistory.firstMs <= lastMs &&
        fetchHistory.firstOffset <= (next ?? 0) &&
        (next ?? 0) <= fetchHistory.sentOffset;
      return (
        fetchHistory.closedMs === null && (isCommitter ? startsAtCommit || hasCommitted : isAdvancing && hasCommitted)
      );
    });
  });
  if (fetchHistory === undefined) return [];
  const consumed = committed.filter(({ fetchHistories }) =>
    fetchHistories.some((other) => isSameClient(other, fetchHistory)),
  );
  return [
    {
      memberId: null,
      clientId: fetchHistory.clientId,
      host: fetchHistory.host,
      session: undefined,
      partitions: consumed,
    },
  ];
}
