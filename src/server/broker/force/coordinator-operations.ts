/** The operations that force a timer of a group, a transaction or a share partition to expire on this broker. */
import type { Clock } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Lazy } from '../../../common/base/lazy.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { errorNameOf } from '../../../common/protocol/error-codes.ts';
import { coordinatorError } from '../../coordinator-common/errors.ts';
import type { CommitCallback } from '../../coordinator-common/types.ts';
import {
  type AnyGroup,
  findGroup,
  forceExpiry,
  forceRebalance,
  type GroupMemberIdentity,
  membersOf,
} from '../../group-coordinator/forced.ts';
import type { GroupCoordinator } from '../../group-coordinator/group-coordinator.ts';
import type { GroupShard } from '../../group-coordinator/shard.ts';
import { sizeOf } from '../../share/partition/window.ts';
import type { TransactionCoordinator } from '../../transaction-coordinator/transaction-coordinator.ts';
import type { ShareDelivery } from '../share/share-delivery.ts';
import type { Transactions } from '../transactions/transactions.ts';

const POLL_INTERVAL_MS = 2;
const SETTLE_TIMEOUT_MS = 10_000;
const MAX_LISTED_MEMBERS = 20;

/** The fields that the member must have. */
type MemberSelector = { readonly [Field in keyof GroupMemberIdentity]?: string | undefined };

interface PartitionId {
  readonly topic: string;
  readonly partition: number;
}

/**
 * All operations except `expireLocks` and `deleteGroups` must run on the coordinator; other brokers throw
 * NOT_COORDINATOR.
 */
export interface CoordinatorOperations {
  groupType(groupId: string): string;
  /** Forces a rebalance, and resolves with the group's members. */
  rebalance(groupId: string): Promise<GroupMemberIdentity[]>;
  expireMember(input: { readonly groupId: string; readonly selector: MemberSelector }): Promise<GroupMemberIdentity>;
  /** Deletes groups without members, and resolves with the ids of those that it could not delete. */
  deleteGroups(groupIds: readonly string[]): Promise<string[]>;
  /** Aborts the transaction as if it had timed out. Resolves with its partitions once the markers are written. */
  expireTransaction(transactionalId: string): Promise<PartitionId[]>;
  /**
   * Expires the acquisition locks in the partitions that this broker leads. Resolves when the records' state
   * transitions are complete.
   */
  expireLocks(groupId: string): Promise<(PartitionId & { readonly records: number })[]>;
}

export function coordinatorOperations(
  clock: Clock,
  groups: GroupCoordinator,
  transactions: Lazy<Transactions>,
  shareDelivery: Lazy<ShareDelivery>,
): CoordinatorOperations {
  return {
    groupType: (groupId) => findGroup(groups.runtime.stateFor(groupId), groupId).type,
    rebalance: (groupId) =>
      changeGroup(groups, groupId, (shard, group, done) => {
        const members = membersOf(group);
        forceRebalance(shard, group, done);
        return members;
      }),
    expireMember: ({ groupId, selector }) =>
      changeGroup(groups, groupId, (shard, group, done) => {
        const member = selectMember(groupId, membersOf(group), selector);
        forceExpiry(shard, group, member.memberId, done);
        return member;
      }),
    deleteGroups: (groupIds) =>
      new Promise((resolve) =>
        groups.deleteByIds(groupIds, ({ results = [] }) =>
          resolve(results.flatMap(({ groupId = '', errorCode }) => (errorCode ? groupId : []))),
        ),
      ),
    async expireTransaction(transactionalId) {
      const shard = () => transactions.get().coordinator.runtime.stateFor(transactionalId);
      const { topics } = await new Promise<ReturnType<TransactionCoordinator['describe']>>((resolve, reject) =>
        shard().expire(transactionalId, (outcome) => {
          if (typeof outcome === 'number') reject(new KafkaError(errorNameOf(outcome)));
          else resolve(outcome);
        }),
      );
      const isComplete = (): boolean => shard().describe(transactionalId)?.state !== 'PrepareAbort';
      await waitUntilSettled(
        clock,
        isComplete,
        `the transaction of ${safeLine(transactionalId)} is aborted, but its markers are not written`,
      );
      return topics.flatMap(({ name, partitions }) => partitions.map((partition) => ({ topic: name, partition })));
    },
    async expireLocks(groupId) {
      const expired = (shareDelivery.ifInitialized?.leadersOf(groupId) ?? []).flatMap((leader) => {
        const ranges = leader.sharePartition?.expireAll() ?? [];
        const records = ranges.reduce((sum, range) => sum + sizeOf(range), 0);
        return records === 0 ? [] : { leader, ranges, records };
      });
      const isWritten = ({ leader, ranges }: (typeof expired)[number]): boolean =>
        leader.sharePartition === undefined ||
        ranges.every(({ state, nextState }) => nextState === undefined && state !== 'archiving');
      await waitUntilSettled(
        clock,
        () => expired.every(isWritten),
        `the locks of ${safeLine(groupId)} have expired, but the share state is not persisted`,
      );
      return expired.map(({ leader: { partition }, records }) => ({
        topic: partition.topic,
        partition: partition.partition,
        records,
      }));
    },
  };
}

/** Changes a group that has members. Resolves with the result of `change` when its records are replicated. */
async function changeGroup<T>(
  { runtime }: GroupCoordinator,
  groupId: string,
  change: (shard: GroupShard, group: AnyGroup, done: CommitCallback) => T,
): Promise<T> {
  const group = findGroup(runtime.stateFor(groupId), groupId);
  if (group.isEmpty) throw new KafkaError('UNKNOWN_MEMBER_ID', `the group ${safeLine(groupId)} has no members`);
  return new Promise<T>((resolve, reject) => {
    let result: T;
    runtime.runForKey<KafkaError | undefined>(
      groupId,
      (error) => (error === undefined ? resolve(result) : reject(error)),
      (errorCode, message) => new KafkaError(errorNameOf(errorCode), message ?? undefined),
      (shard, respond) => {
        result = change(shard, group, (error) => respond(error && coordinatorError(error)));
      },
    );
  });
}

function selectMember(
  groupId: string,
  members: readonly GroupMemberIdentity[],
  selector: MemberSelector,
): GroupMemberIdentity {
  const fields = (['memberId', 'clientId', 'groupInstanceId'] as const).filter(
    (field) => selector[field] !== undefined,
  );
  const matching = members.filter((member) => fields.every((field) => member[field] === selector[field]));
  const [first] = matching;
  if (first !== undefined && matching.length === 1) return first;
  const criteria = fields
    .map((field, i) => `${i === 0 ? ' with' : ' and'} the ${field} ${safeLine(selector[field] ?? '')}`)
    .join('');
  if (first === undefined) {
    throw new KafkaError(
      'UNKNOWN_MEMBER_ID',
      `the group ${safeLine(groupId)} has no member${criteria}; it has${formatMembers(members)}`,
    );
  }
  const problem = `the group ${safeLine(groupId)} has ${matching.length} members${criteria}; choose one of`;
  throw new KafkaError('INVALID_REQUEST', problem + formatMembers(matching));
}

function formatMembers(members: readonly GroupMemberIdentity[]): string {
  const lines = members.slice(0, MAX_LISTED_MEMBERS).map(({ memberId, clientId, groupInstanceId }) => {
    const instance = groupInstanceId === null ? '' : `, groupInstanceId ${safeLine(groupInstanceId)}`;
    return `\n  clientId ${safeLine(clientId)}, memberId ${safeLine(memberId)}${instance}`;
  });
  return (
    lines.join('') + (members.length > MAX_LISTED_MEMBERS ? `\n  and ${members.length - MAX_LISTED_MEMBERS} more` : '')
  );
}

/** Waits for in-flight writes. Throws REQUEST_TIMED_OUT. */
async function waitUntilSettled(clock: Clock, isSettled: () => boolean, problem: string): Promise<void> {
  const deadlineMs = clock.monotonicMs() + SETTLE_TIMEOUT_MS;
  while (!isSettled()) {
    if (clock.monotonicMs() > deadlineMs)
      throw new KafkaError('REQUEST_TIMED_OUT', `${problem} after ${SETTLE_TIMEOUT_MS} ms`);
    await new Promise<void>((resolve) => clock.schedule(POLL_INTERVAL_MS, resolve));
  }
}
