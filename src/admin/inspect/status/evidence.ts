/**
 * Builds a group's evidence, the input from which its status is derived: what any Kafka reports, joined with the
 * histories that ottla brokers keep.
 */

import { mapInSteps, type Steps } from '../../../common/base/async/steps.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { BrokerDiagnostics, FetchHistoryView } from '../../../server/broker/operations.ts';
import type { GroupInfo } from '../groups.ts';
import type { GroupEvidence, MemberEvidence, PartitionEvidence } from './types.ts';

function membersOf({ members }: GroupInfo): MemberEvidence[] {
  return members.map(({ memberId, clientId, host, groupInstanceId, subscribedTopics: topics }) => {
    return { memberId, clientId, host: host.replace(/^\//, ''), isStatic: groupInstanceId !== null, topics };
  });
}

/** @param groups the result of `computeConsumption` */
export function* evidenceOf(
  groups: readonly GroupInfo[],
  diagnostics: BrokerDiagnostics,
  nowMs: number,
): Steps<GroupEvidence[]> {
  const coordinated = new Map(diagnostics.groups.map((group) => [group.groupId, group]));
  const fetchHistoriesByPartition = new Map<string, FetchHistoryView[]>();
  for (const { topic, partition, ...fetchHistory } of diagnostics.fetchHistories) {
    getOrInsert(fetchHistoriesByPartition, nameOfPartition({ topic, partition }), () => []).push(fetchHistory);
    yield;
  }
  const movedShareGroups = new Set(diagnostics.shares.flatMap(({ groupId, hasMoved }) => (hasMoved ? groupId : [])));
  const ends = new Map(diagnostics.endOffsetHistories.map((entry) => [nameOfPartition(entry), entry.samples]));
  return yield* mapInSteps(groups, (group) => {
    const { groupId, groupType, state } = group;
    const history = coordinated.get(groupId);
    const {
      sessions = [],
      rebalancesMs = [],
      committer = null,
      reconnections = [],
      deletedTopics = [],
    } = history ?? {};
    const commits = new Map(history?.commits.map((entry) => [nameOfPartition(entry), entry]));
    const clientIds = new Set([...sessions, ...group.members].map(({ clientId }) => clientId));
    const partitions = group.partitions.map((entry): PartitionEvidence => {
      const { topic, partition, committed, member, log, consumption } = entry;
      const { commitHistory = [], isHistoryTruncated = false } = commits.get(nameOfPartition(entry)) ?? {};
      const resetIndex = commitHistory.findLastIndex(([, offset]) => offset < 0);
      const all = history === undefined ? [] : (fetchHistoriesByPartition.get(nameOfPartition(entry)) ?? []);
      const fetchHistories = group.members.length === 0 ? all : all.filter(({ clientId }) => clientIds.has(clientId));
      return {
        topic,
        partition,
        committed,
        memberId: member?.memberId ?? null,
        log: log === undefined ? null : { startOffset: log.startOffset, endOffset: log.endOffset },
        next: consumption === undefined ? committed : consumption.next,
        lag: entry.lag ?? null,
        ...(entry.isLagEstimate && { isLagEstimate: true }),
        ...(consumption && { consumption }),
        nextRecordMs: null,
        // A negative commit means that there is no offset. Until the next commit, it only tells when the group was reset.
        commitHistory: commitHistory.slice(Math.min(resetIndex + 1, commitHistory.length - 1)),
        isHistoryTruncated,
        endOffsetHistory: history === undefined ? [] : (ends.get(nameOfPartition(entry)) ?? []),
        fetchHistories,
        transaction: null,
      };
    });
    return {
      nowMs,
      groupId,
      groupType,
      state,
      assignor: group.partitionAssignor,
      isDescribed: group.coordinator !== undefined && group.offsetsError === undefined,
      members: membersOf(group),
      partitions,
      pendingOffsets: [],
      history:
        history === undefined
          ? null
          : {
              sessions,
              rebalancesMs,
              rebalanceSequences: history.rebalanceSequences,
              committer,
              reconnections,
              deletedTopics,
              removableIds: history.removableIds,
              allowsControl: history.allowsControl,
            },
      watchedSinceMs: null,
      hasShareMoved: movedShareGroups.has(groupId),
    };
  });
}
