/** Finds the topics of a group that its description does not name. */
import type { BrokerDiagnostics, CoordinatedGroup, PartitionOwner } from '../../../server/broker/operations.ts';
import type { GroupInfo } from '../groups.ts';

/** A client may use a connection that it has opened a moment before the one to its coordinator. */
export const CONNECT_TOLERANCE_MS = 50;

function isJoiningAt(
  timeMs: number,
  { connectedMs, assignedMs }: Pick<PartitionOwner, 'connectedMs' | 'assignedMs'>,
): boolean {
  return connectedMs - CONNECT_TOLERANCE_MS <= timeMs && timeMs <= assignedMs;
}

/**
 * The topics that past members were assigned, because a member may leave before its first commit. Also subscribed
 * topics that did not exist when a librdkafka member joined, unless another group's member with the same client id may
 * have requested them.
 */
export function inferredTopics(
  { groupId, members }: GroupInfo,
  history: CoordinatedGroup | undefined,
  diagnostics: BrokerDiagnostics,
): string[] {
  const { topics = [], sessions = [] } = history ?? {};
  const missed = (diagnostics.missedSubscriptions.length === 0 ? [] : members).flatMap(
    ({ memberId, clientId, subscribedTopics }) => {
      const session = sessions.findLast((other) => other.memberId === memberId);
      const subscription = subscribedTopics.toSorted().join();
      const requests = diagnostics.missedSubscriptions.filter(
        (request) =>
          request.clientId === clientId &&
          request.existing.join() === subscription &&
          session &&
          isJoiningAt(request.timeMs, session),
      );
      if (requests.length === 0) return [];
      const otherCandidates = diagnostics.owners.filter(
        (owner) =>
          owner.groupId !== groupId &&
          owner.clientId === clientId &&
          requests.some(
            ({ timeMs, existing }) =>
              isJoiningAt(timeMs, owner) && owner.partitions.every(({ topic }) => existing.includes(topic)),
          ),
      );
      if (requests.length <= otherCandidates.length) return [];
      return requests[0]?.missing.filter((topic) => requests.every(({ missing }) => missing.includes(topic))) ?? [];
    },
  );
  return [...topics, ...missed];
}
