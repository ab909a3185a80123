/**
 * Reconciles a member with its target assignment: it first revokes tasks, and then gets those that other members have
 * released.
 *
 * Two threads of one process never own the same task, because they share its state directory. A task that changes its
 * role within a member is never revoked in between, or the member would drop its state.
 */
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { MemberState, type StreamsGroupMember } from './streams-member.ts';
import { type AssignedTask, NO_TASKS, someTask, type TaskLists, type TaskRole, type Tasks, withRole } from './tasks.ts';

/** A member that owns a task, as assigned or pending revocation. */
export interface TaskOwner {
  readonly memberId: string;
  readonly processId: string;
  readonly role: TaskRole;
}

export interface ReconcileOptions {
  readonly member: StreamsGroupMember;
  readonly targetEpoch: number;
  readonly target: Tasks;
  /** The tasks that the member runs; undefined when its request does not report them. */
  readonly owned: TaskLists | undefined;
  ownersOf(taskId: string): readonly TaskOwner[];
}

/** Returns the member after its next step. Throws FENCED_MEMBER_EPOCH for a state that only a newer Kafka knows. */
export function reconcile(input: ReconcileOptions): StreamsGroupMember {
  const { member, targetEpoch, owned } = input;
  switch (member.state) {
    case MemberState.Stable:
      return member.memberEpoch === targetEpoch ? member : computeNextAssignment(input, member.memberEpoch);
    case MemberState.UnrevokedTasks:
      return mayStillOwn(owned, member.tasksPendingRevocation)
        ? member
        : computeNextAssignment(input, member.memberEpoch + 1);
    case MemberState.UnreleasedTasks:
      return computeNextAssignment(input, member.memberEpoch);
  }
  if (owned !== undefined && !someTask(owned, () => true)) return computeNextAssignment(input, targetEpoch);
  const message = 'The streams group member is in a unknown state. The member must abandon all its tasks and rejoin.';
  throw new KafkaError('FENCED_MEMBER_EPOCH', message);
}

export function mayStillOwn(owned: TaskLists | undefined, tasks: Tasks): boolean {
  return owned === undefined || someTask(owned, (id, role) => tasks.get(id)?.role === role);
}

function computeNextAssignment(input: ReconcileOptions, revokingEpoch: number): StreamsGroupMember {
  const { member, target, targetEpoch, owned } = input;
  const tasks = new Map<string, AssignedTask>();
  const revoked = new Map<string, AssignedTask>();
  // A task that only changes its role stays with the member all the time, so that the member keeps its state.
  for (const [id, task] of member.tasks) {
    const next = target.get(id);
    if (next?.role === task.role || next?.role === 'activeTasks') tasks.set(id, task);
    else {
      if (next !== undefined && isReleased(input, next)) tasks.set(id, next);
      if (task.role === 'activeTasks' || !tasks.has(id)) revoked.set(id, task);
    }
  }
  const updatedMember = { ...member, previousMemberEpoch: member.memberEpoch, tasks };
  if (revoked.size > 0 && mayStillOwn(owned, revoked)) {
    return {
      ...updatedMember,
      state: MemberState.UnrevokedTasks,
      memberEpoch: revokingEpoch,
      tasksPendingRevocation: revoked,
    };
  }
  let state: number = MemberState.Stable;
  for (const [id, task] of target) {
    if (tasks.get(id)?.role === task.role) continue;
    if (isReleased(input, task)) tasks.set(id, withRole(task, task.role, targetEpoch));
    else state = MemberState.UnreleasedTasks;
  }
  return { ...updatedMember, state, memberEpoch: targetEpoch, tasksPendingRevocation: NO_TASKS };
}

// A task is active in one place only. The threads of a process share the directory of its state, so only one of them may have it.
function isReleased({ member, ownersOf }: ReconcileOptions, { id, role }: AssignedTask): boolean {
  const currentRole = member.tasks.get(id)?.role;
  if (currentRole === 'activeTasks' && role === 'warmupTasks') return false;
  return ownersOf(id).every((owner) =>
    owner.processId === member.processId
      ? owner.role === currentRole
      : owner.role !== 'activeTasks' || role !== 'activeTasks',
  );
}
