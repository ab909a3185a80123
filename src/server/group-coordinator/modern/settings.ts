import type { ModernGroupType } from '../group.ts';
import type { BoundedSetting } from '../group-config.ts';
import type { ShardContext } from '../shard-context.ts';

interface NamedGroup {
  readonly groupId: string;
  readonly type: ModernGroupType;
}

/** The settings of one group. */
export interface GroupSettings {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  /** The shortest time between two target assignments. */
  readonly assignmentIntervalMs: number;
}

/**
 * The group's own configs, or the broker's if the group has none. As in Kafka, a group's value is limited to the broker's
 * current bounds, because the bounds may have changed after the value was set.
 */
export function groupSettingsOf({ config, metadata }: ShardContext, { groupId, type }: NamedGroup): GroupSettings {
  const configs = metadata.groupConfigs(groupId);
  const setting = (name: string, { value, min, max }: BoundedSetting): number => {
    const text = configs.size === 0 ? undefined : configs.get(`${type}.${name}`);
    return text === undefined ? value : Math.min(max, Math.max(min, Number(text)));
  };
  return {
    sessionTimeoutMs: setting('session.timeout.ms', config[type].sessionTimeoutMs),
    heartbeatIntervalMs: setting('heartbeat.interval.ms', config[type].heartbeatIntervalMs),
    assignmentIntervalMs: setting('assignment.interval.ms', config[type].assignmentIntervalMs),
  };
}

/** The time until the group may get its next target assignment; 0 when the last assignment has no timestamp. */
export function assignmentDelayMs(
  ctx: ShardContext,
  group: NamedGroup & { readonly assignmentTimestampMs: number },
): number {
  const intervalMs = groupSettingsOf(ctx, group).assignmentIntervalMs;
  if (group.assignmentTimestampMs === 0 || intervalMs === 0) return 0;
  return Math.max(0, group.assignmentTimestampMs + intervalMs - ctx.clock.nowMs());
}
