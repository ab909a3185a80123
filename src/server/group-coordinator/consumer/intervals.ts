/** The heartbeat and assignment intervals of a consumer group, where leniencies change them. */
import { assignmentDelayMs, groupSettingsOf } from '../modern/settings.ts';
import type { ShardContext } from '../shard-context.ts';
import type { ConsumerGroup } from './consumer-group.ts';

/** Kafka's assignment interval limits the coordinator's work for larger groups. */
const MAX_EXPEDITED_MEMBERS = 20;
/** It outlasts a stall of 3 s, and a second member still gets its partitions within a test's default wait of 4 s. */
const SLOW_HEARTBEAT_MS = 3500;
const HEARTBEATS_PER_SESSION = 3;

function isConfigured({ metadata }: ShardContext, { groupId }: ConsumerGroup, groupConfig: string): boolean {
  return metadata.groupConfigs(groupId).has(groupConfig);
}

/**
 * librdkafka uses the interval as the timeout of its next heartbeat, and reconnects after a slower response. So a
 * member of a test broker gets a longer interval once it has reconnected.
 */
export function heartbeatIntervalMs(ctx: ShardContext, group: ConsumerGroup, isQuickIntervalOver: boolean): number {
  const { heartbeatIntervalMs: intervalMs, sessionTimeoutMs } = groupSettingsOf(ctx, group);
  if (!isQuickIntervalOver || isConfigured(ctx, group, 'consumer.heartbeat.interval.ms')) return intervalMs;
  const maxMs = Math.min(ctx.config.consumer.heartbeatIntervalMs.max, sessionTimeoutMs / HEARTBEATS_PER_SESSION);
  return Math.max(intervalMs, Math.min(SLOW_HEARTBEAT_MS, Math.floor(maxMs)));
}

/** The leniency `consumer-assignment` drops an interval that the user has not configured. */
export function isAssignmentDelayed(ctx: ShardContext, group: ConsumerGroup): boolean {
  const isExpedited =
    ctx.config.expeditesConsumerAssignments &&
    group.members.size <= MAX_EXPEDITED_MEMBERS &&
    !isConfigured(ctx, group, 'consumer.assignment.interval.ms');
  return !isExpedited && assignmentDelayMs(ctx, group) > 0;
}
