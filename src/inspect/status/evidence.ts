/** Joins what every Kafka reports about groups with the histories that ottla's brokers keep. */

import type { BrokerAccount } from '../../broker/operations.ts';
import { groupBy } from '../../client/admin/by-topic.ts';
import { nameOfPartition } from '../../client/types.ts';
import type { GroupFacts } from '../groups.ts';
import type { GroupEvidence, MemberEvidence, PartitionEvidence } from './types.ts';

function membersOf({ members }: GroupFacts): MemberEvidence[] {
  return members.map(({ memberId, clientId, host, groupInstanceId, subscribedTopics: topics }) => {
    return { memberId, clientId, host: host.replace(/^\//, ''), isStatic: groupInstanceId !== null, topics };
  });
}

/** @param groups the result of `computeConsumption` */
export function evidenceOf(groups: readonly GroupFacts[], seen: BrokerAccount, nowMs: number): GroupEvidence[] {
  const coordinated = new Map(seen.groups.map((group) => [group.groupId, group]));
  const allReadings = groupBy(seen.readings, nameOfPartition);
  const ends = new Map(seen.ends.map((entry) => [nameOfPartition(entry), entry.marks]));
  return groups.map((group) => {
    const { groupId, groupType, state } = group;
    const history = coordinated.get(groupId);
    const { lives = [], rebalancesMs = [], committer = null, reconnections = [], deletedTopics = [] } = history ?? {};
    const commits = new Map(history?.commits.map((entry) => [nameOfPartition(entry), entry]));
    const clientIds = new Set([...lives, ...group.members].map(({ clientId }) => clientId));
    const partitions = group.partitions.map((entry): PartitionEvidence => {
      const { topic, partition, committed, member, log, account } = entry;
      const { moves = [], isCut = false } = commits.get(nameOfPartition(entry)) ?? {};
      const readings = (history === undefined ? [] : (allReadings.get(nameOfPartition(entry)) ?? []))
        .filter(({ clientId }) => group.members.length === 0 || clientIds.has(clientId))
        .map(({ topic: _, partition: __, ...reading }) => reading);
      return {
        topic,
        partition,
        committed,
        memberId: member?.memberId ?? null,
        log: log === undefined ? null : { startOffset: log.startOffset, endOffset: log.endOffset },
        next: account === undefined ? committed : account.next,
        lag: entry.lag ?? null,
        ...(entry.isLagEstimate && { isLagEstimate: true }),
        ...(account && { account }),
        nextRecordMs: null,
        moves,
        isCut,
        ends: history === undefined ? [] : (ends.get(nameOfPartition(entry)) ?? []),
        readings,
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
      account:
        history === undefined
          ? null
          : {
              lives,
              rebalancesMs,
              rebalanceSequences: history.rebalanceSequences,
              committer,
              reconnections,
              deletedTopics,
            },
      watchedSinceMs: null,
      hasShareMoved: seen.shares.some((share) => share.groupId === groupId && share.hasMoved),
    };
  });
}
