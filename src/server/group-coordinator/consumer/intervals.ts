/**
 * The intervals of a consumer group. A member learns only from its own heartbeat that it must give up partitions, so the
 * leniency `consumer-assignment` shortens those that the user has not configured.
 */
import { assignmentDelayMs, groupSettingsOf } from '../modern/settings.ts';
import type { ShardContext } from '../shard-context.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import type { ConsumerGroupMember } from './consumer-member.ts';

/** Kafka's intervals limit the coordinator's work for larger groups. */
const MAX_EXPEDITED_MEMBERS = 20;
const HEARTBEAT_MS = 500;
/** For a member that waits until another one has revoked partitions. */
const WAITING_HEARTBEAT_MS = 100;

function mayShorten({ metadata }: ShardContext, { groupId, members }: ConsumerGroup, groupConfig: string): boolean {
  return members.size <= MAX_EXPEDITED_MEMBERS && !metadata.groupConfigs(groupId).has(groupConfig);
}

export function heartbeatIntervalMs(ctx: ShardContext, group: ConsumerGroup, member: ConsumerGroupMember): number {
  if (!ctx.config.expeditesConsumerHeartbeats || !mayShorten(ctx, group, 'consumer.heartbeat.interval.ms'))
    return groupSettingsOf(ctx, group).heartbeatIntervalMs;
  return member.state === 'unreleasedPartitions' ? WAITING_HEARTBEAT_MS : HEARTBEAT_MS;
}

export function isAssignmentDelayed(ctx: ShardContext, group: ConsumerGroup): boolean {
  if (ctx.config.expeditesConsumerAssignments && mayShorten(ctx, group, 'consumer.assignment.interval.ms'))
    return false;
  return assignmentDelayMs(ctx, group) > 0;
}
