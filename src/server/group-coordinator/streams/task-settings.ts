import type { ShardContext } from '../shard-context.ts';

export const STICKY_ASSIGNOR = 'sticky';

/** The settings that only streams groups have. Each is a broker config `group.streams.NAME` and a group config `streams.NAME`. */
export interface TaskSettings {
  /** initial.rebalance.delay.ms: the time that an empty group waits for more members before it assigns tasks. */
  readonly initialRebalanceDelayMs: number;
  /** num.standby.replicas */
  readonly standbyReplicas: number;
  /** rack.aware.assignment.tags: the client tags that every member should have. */
  readonly rackAwareTags: readonly string[];
  /** task.offset.interval.ms: the interval in which members report their task offsets. */
  readonly taskOffsetIntervalMs: number;
  /** acceptable.recovery.lag: the lag at which a member reports that a warm-up task has caught up. */
  readonly acceptableRecoveryLag: number;
}

export interface StreamsTaskConfig extends TaskSettings {
  /** group.streams.max.standby.replicas */
  readonly maxStandbyReplicas: number;
  /** group.streams.min.task.offset.interval.ms */
  readonly minTaskOffsetIntervalMs: number;
  /** True when group.streams.topology.description.plugin.class is set. */
  readonly storesTopologyDescriptions: boolean;
  /** True to resend a member's tasks when it has missed a change within its epoch (the leniency `repeated-tasks`). */
  readonly resendsMissedTasks: boolean;
}

/** The group-level configs, clamped to the broker's bounds, with the broker's configs as defaults. */
export function taskSettingsOf({ config, metadata }: ShardContext, groupId: string): TaskSettings {
  const broker = config.streamsTasks;
  const configs = metadata.groupConfigs(groupId);
  const number = (name: string, fallback: number): number => Number(configs.get(name) ?? fallback);
  const standbyReplicas = number('streams.num.standby.replicas', broker.standbyReplicas);
  const intervalMs = number('streams.task.offset.interval.ms', broker.taskOffsetIntervalMs);
  const lag = number('streams.acceptable.recovery.lag', broker.acceptableRecoveryLag);
  const tags = configs.get('streams.rack.aware.assignment.tags')?.split(',');
  return {
    initialRebalanceDelayMs: number('streams.initial.rebalance.delay.ms', broker.initialRebalanceDelayMs),
    standbyReplicas: Math.min(standbyReplicas, broker.maxStandbyReplicas),
    rackAwareTags: tags?.map((tag) => tag.trim()).filter((tag) => tag !== '') ?? broker.rackAwareTags,
    taskOffsetIntervalMs: Math.max(intervalMs, broker.minTaskOffsetIntervalMs),
    // Users set Long.MAX_VALUE for "any lag".
    acceptableRecoveryLag: Number.isSafeInteger(lag) ? lag : Number.POSITIVE_INFINITY,
  };
}

/** The settings that an assignment depends on, in the form of the group's record. */
export function assignmentConfigs({ standbyReplicas, rackAwareTags }: TaskSettings): { key: string; value: string }[] {
  const configs = [{ key: 'num.standby.replicas', value: String(standbyReplicas) }];
  if (rackAwareTags.length > 0) configs.push({ key: 'rack.aware.assignment.tags', value: rackAwareTags.join(',') });
  return configs;
}
