/** Decides when a streams group gets a new epoch and a new target assignment. */
import type { CoordinatorRecord } from '../../coordinator-common/types.ts';
import { assignmentDelayMs } from '../modern/settings.ts';
import type { ShardContext } from '../shard-context.ts';
import type { HeartbeatSender } from './membership.ts';
import type { StreamsMemberSpec } from './sticky-assignor.ts';
import type { ResolvedTopology, StreamsGroup } from './streams-group.ts';
import {
  newGroupMetadataRecord,
  newTargetAssignmentEpochRecord,
  newTargetAssignmentRecord,
} from './streams-records.ts';
import { assignmentConfigs, type TaskSettings, taskSettingsOf } from './task-settings.ts';
import { NO_TASKS, type TaskOffsets, type Tasks } from './tasks.ts';

/** A pending update of a group. Each step appends its records. */
export interface PendingGroupUpdate {
  readonly group: StreamsGroup;
  readonly resolvedTopology: ResolvedTopology;
  readonly settings: TaskSettings;
  readonly records: CoordinatorRecord[];
}

/** The sender of a heartbeat, with the fields and task offsets of its request. */
interface UpdatedSender extends HeartbeatSender {
  readonly taskOffsets: TaskOffsets | undefined;
}

export interface MemberTargetAssignment {
  readonly epoch: number;
  readonly tasks: Tasks;
  /** The setting for which the next assignment waits. */
  readonly delayedBy?: 'initial rebalance delay' | 'assignment interval';
}

/** Returns the group epoch, bumped if a member, a topic or a config has changed. */
export function maybeBumpGroupEpoch(update: PendingGroupUpdate, hasMemberChanged: boolean): number {
  const { groupId, metadata } = update.group;
  const { metadataHash, notReadyStatus, topology } = update.resolvedTopology;
  const validatedTopologyEpoch = notReadyStatus === undefined ? topology.epoch : -1;
  const configs = assignmentConfigs(update.settings);
  const stored = metadata.lastAssignmentConfigs ?? [];
  const isUnchanged =
    metadataHash === metadata.metadataHash &&
    validatedTopologyEpoch === metadata.validatedTopologyEpoch &&
    configs.length === stored.length &&
    configs.every(({ key, value }) => stored.some((config) => config.key === key && config.value === value));
  if (isUnchanged && !hasMemberChanged) return metadata.epoch;
  const epoch = metadata.epoch + 1;
  const changes = { epoch, metadataHash, validatedTopologyEpoch, lastAssignmentConfigs: configs };
  update.records.push(newGroupMetadataRecord(groupId, { ...metadata, ...changes }));
  return epoch;
}

/** Returns the sender's target. Computes a new assignment when the group's epoch needs one and no delay holds it back. */
export function maybeUpdateTargetAssignment(
  ctx: ShardContext,
  update: PendingGroupUpdate,
  groupEpoch: number,
  sender: UpdatedSender,
): MemberTargetAssignment {
  const { group, settings } = update;
  const current = { epoch: group.assignmentEpoch, tasks: group.targets.get(sender.previousMemberId) ?? NO_TASKS };
  if (group.initialDelayTimer.isSet || (group.isEmpty && settings.initialRebalanceDelayMs > 0)) {
    return { delayedBy: 'initial rebalance delay', ...current };
  }
  if (group.assignmentEpoch >= groupEpoch) return current;
  if (assignmentDelayMs(ctx, group) > 0) return { delayedBy: 'assignment interval', ...current };
  return { epoch: groupEpoch, tasks: assign(ctx, update, groupEpoch, sender) };
}

/** Assigns the tasks when the initial delay is over. If the records are not written, the next heartbeat does it. */
export function scheduleFirstAssignment(ctx: ShardContext, group: StreamsGroup, delayMs: number): void {
  if (group.initialDelayTimer.isSet) return;
  group.initialDelayTimer.set(ctx.timers, delayMs, () => {
    const { resolvedTopology, metadata } = group;
    if (metadata.epoch <= group.assignmentEpoch || resolvedTopology?.metadataHash !== metadata.metadataHash) return;
    const records: CoordinatorRecord[] = [];
    assign(ctx, { group, resolvedTopology, settings: taskSettingsOf(ctx, group.groupId), records }, metadata.epoch);
    ctx.write({ records });
  });
}

/** Adds records for the targets that change. Returns the sender's target. */
function assign(ctx: ShardContext, update: PendingGroupUpdate, epoch: number, sender?: UpdatedSender): Tasks {
  const { group, resolvedTopology, records } = update;
  const members: StreamsMemberSpec[] = [];
  for (const { memberId, processId, tasks } of group.members.values()) {
    if (memberId === sender?.previousMemberId || memberId === sender?.member.memberId) continue;
    members.push({ memberId, processId, tasks, taskOffsets: group.reportedOffsets.get(memberId)?.taskOffsets });
  }
  if (sender !== undefined) {
    const { memberId, processId, tasks } = sender.member;
    members.push({ memberId, processId, tasks, taskOffsets: sender.taskOffsets });
  }
  let senderTarget = NO_TASKS;
  for (const { member, tasks } of resolvedTopology.assignor.assign(members, update.settings.standbyReplicas)) {
    const isSender = member.memberId === sender?.member.memberId;
    const stored = group.targets.get(isSender ? sender.previousMemberId : member.memberId);
    const isSame = stored?.size === tasks.length && tasks.every(({ id, role }) => stored.get(id)?.role === role);
    if (!isSame) records.push(newTargetAssignmentRecord(group.groupId, member.memberId, tasks));
    if (isSender) senderTarget = new Map(tasks.map((task) => [task.id, task]));
  }
  records.push(newTargetAssignmentEpochRecord(group.groupId, epoch, ctx.clock.nowMs()));
  return senderTarget;
}
