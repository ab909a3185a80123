import type { Mutation } from '../mutations.ts';

const GROUPS = 'src/server/group-coordinator';

/** Mutations that break a guarantee of consumer groups, of exactly-once processing or of acks=1, or flood the log. */
export const CLIENT_MUTATIONS: readonly Mutation[] = [
  {
    name: 'a KIP-848 member gets a partition before its owner has revoked it',
    file: `${GROUPS}/consumer/reconcile.ts`,
    from: 'if (options.partitionEpoch(topicId, partition) !== -1 && !isOwnedByMember) hasUnreleased = true;',
    to: 'if (false) hasUnreleased = true;',
  },
  {
    name: 'a heartbeat without partitions counts as their revocation',
    file: `${GROUPS}/consumer/reconcile.ts`,
    from: 'if (owned === null) return true;',
    to: 'if (owned === null) return false;',
  },
  {
    name: 'a downgrade starts the generations again',
    file: `${GROUPS}/migration/downgrade.ts`,
    from: 'generationId: group.groupEpoch,',
    to: 'generationId: 1,',
  },
  {
    name: 'a member that a consumer group has removed may commit',
    file: `${GROUPS}/modern/offset-validation.ts`,
    from: 'if ((received < 0 && group.isEmpty) || isAnonymousTransaction(commit)) return;',
    to: 'if (!group.members.has(memberId)) return;',
  },
  {
    name: 'a new coordinator does not time out the members of a consumer group',
    file: `${GROUPS}/modern/modern-group.ts`,
    from: 'this.scheduleSessionTimeout(ctx, member.memberId);',
    to: '',
  },
  {
    name: 'a deleted offset stays',
    file: `${GROUPS}/offsets/deletion.ts`,
    from: 'if (exists) records.push(newOffsetCommitTombstone(groupId, name, partitionIndex));',
    to: '',
  },
  {
    name: 'a commit is acknowledged before it is replicated',
    file: `${GROUPS}/group-coordinator.ts`,
    from: 'if (splitsLargeCommits) shard.writeNonAtomic(records, done);',
    to: 'if (splitsLargeCommits) { shard.writeNonAtomic(records); done(); }',
  },
  {
    name: 'a transaction may commit offsets for a fenced member',
    file: `${GROUPS}/offsets/commit.ts`,
    from: "return isTransactional && generationIdOrMemberEpoch < 0 && memberId === '' && groupInstanceId === null;",
    to: 'return isTransactional;',
  },
  {
    name: 'a write with acks=1 is acknowledged at its last offset',
    file: 'src/server/broker/handlers/00-produce.ts',
    from: 'response.baseOffset = result.baseOffset;',
    to: 'response.baseOffset = acks === 1 ? result.lastOffset : result.baseOffset;',
  },
  {
    name: 'an upgrade keeps an incomplete classic assignment',
    file: `${GROUPS}/migration/upgrade.ts`,
    from: "const isComplete = classic.state === 'Stable' && isFullyAssigned(ctx, topics, members);",
    to: 'const isComplete = true;',
  },
  {
    name: 'a downgrade leaves a member without the partitions that it waits for',
    file: `${GROUPS}/migration/classic-members.ts`,
    from: 'isStale || isReconciling',
    to: 'isStale',
  },
  {
    name: 'a new coordinator forgets the rebalance after a downgrade',
    file: `${GROUPS}/migration/downgrade.ts`,
    from: 'storedGroup(classic, rebalanceReason !== null)',
    to: 'storedGroup(classic, false)',
  },
  {
    name: 'a consumer group with only classic members gets no new target assignment',
    file: `${GROUPS}/migration/classic-members.ts`,
    from: '(needsJoin ? group.groupEpoch : group.assignmentEpoch)',
    to: 'group.assignmentEpoch',
  },
  {
    name: 'a broker with a stale epoch warns at each heartbeat',
    file: 'src/server/broker/kraft/broker-lifecycle.ts',
    from: 'const { errorName } = error;',
    to: 'const { errorName } = error; this.#failure = undefined;',
    test: { file: 'test/server/broker/kraft/broker-lifecycle.test.ts', name: 'back off|keeps its epoch' },
  },
];
