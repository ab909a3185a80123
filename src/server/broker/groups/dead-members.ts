/** Removes dead members without a join: before a group is reset or deleted, and before the broker stops. */
import { withTimeout } from '../../../common/base/async/deadline.ts';
import { type Clock, sleep } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { errorNameOf } from '../../../common/protocol/error-codes.ts';
import { coordinatorError } from '../../coordinator-common/errors.ts';
import { RECONNECT_MS, TICK_MS } from '../../group-coordinator/disconnected-members.ts';
import { findGroup } from '../../group-coordinator/forced.ts';
import type { GroupCoordinator } from '../../group-coordinator/group-coordinator.ts';
import type { GroupShard } from '../../group-coordinator/shard.ts';

/** A reset waits this long for grace periods, which is less than the timeout of its caller. */
const MAX_WAIT_MS = 20_000;
/** A shutdown waits this long for the replicas of the removals. */
const SHUTDOWN_COMMIT_MS = 500;

export interface DeadMembersInput {
  readonly groupId: string;
  /** True to remove nobody, and not to wait: a member in its grace period is then no obstacle. */
  readonly isDryRun: boolean;
}

/** Why the members of a group stay: one has a connection, one has none but keeps its session, or the leniency is off. */
export type MembersObstacle = 'connected' | 'in-session' | 'unknown';

/** Runs a change on the shard of a group, and resolves when its records are replicated. */
function changeShard({ runtime }: GroupCoordinator, groupId: string, change: (shard: GroupShard) => void) {
  return new Promise<void>((resolve, reject) =>
    runtime.runForKey<KafkaError | undefined>(
      groupId,
      (error) => (error === undefined ? resolve() : reject(error)),
      (errorCode, message) => new KafkaError(errorNameOf(errorCode), message ?? undefined),
      (shard, respond) => {
        change(shard);
        shard.afterPendingWrites((error) => respond(error && coordinatorError(error)));
      },
    ),
  );
}

/**
 * Removes the members of a group if all of them are dead, and otherwise none. It waits for their grace periods.
 * Resolves with null when no member stays. Throws KafkaError when this broker does not coordinate the group.
 */
export async function removeDeadMembers(
  clock: Clock,
  coordinator: GroupCoordinator,
  { groupId, isDryRun }: DeadMembersInput,
): Promise<MembersObstacle | null> {
  for (let waitedMs = 0; ; waitedMs += TICK_MS) {
    const shard = coordinator.runtime.stateFor(groupId);
    const { disconnectedMembers } = shard;
    if (disconnectedMembers === undefined) return 'unknown';
    const group = findGroup(shard, groupId);
    const memberIds = [...group.members.keys(), ...('pendingMembers' in group ? group.pendingMembers.keys() : [])];
    const livenesses = new Set(memberIds.map((memberId) => disconnectedMembers.livenessOf({ groupId, memberId })));
    if (livenesses.has('connected')) return 'connected';
    if (livenesses.has('in-session')) return 'in-session';
    if (isDryRun) return null;
    if (!livenesses.has('in-grace')) break;
    if (waitedMs >= MAX_WAIT_MS) return 'in-session';
    await sleep(clock, TICK_MS);
  }
  await changeShard(coordinator, groupId, ({ disconnectedMembers }) =>
    disconnectedMembers?.removeDead(groupId, 'its group is reset or deleted'),
  );
  return null;
}

/**
 * The next coordinator would give each member a whole session. An application is often stopped together with its
 * broker, so this waits for the time in which a running client reconnects.
 */
export async function removeDeadMembersAtShutdown(clock: Clock, coordinator: GroupCoordinator): Promise<void> {
  const groupIdsWith = (liveness: 'in-grace' | 'dead'): string[] =>
    coordinator.runtime.activeStates.flatMap(
      ({ disconnectedMembers: members }) =>
        members?.groupIds.filter((groupId) => members.membersIn(groupId, liveness).length > 0) ?? [],
    );
  const hasMembers = coordinator.runtime.activeStates.some(
    ({ disconnectedMembers, groups }) => disconnectedMembers && [...groups.values()].some(({ isEmpty }) => !isEmpty),
  );
  if (!hasMembers) return;
  // One Ctrl-C may have ended both, and the broker has not seen the closed connections yet.
  await sleep(clock, TICK_MS);
  for (let waitedMs = 0; waitedMs <= RECONNECT_MS && groupIdsWith('in-grace').length > 0; waitedMs += TICK_MS)
    await sleep(clock, TICK_MS);
  const removals = groupIdsWith('dead').map((groupId) =>
    changeShard(coordinator, groupId, (shard) => shard.disconnectedMembers?.removeDeadBeforeShutdown(groupId)),
  );
  await withTimeout(clock, SHUTDOWN_COMMIT_MS, Promise.allSettled(removals));
}
