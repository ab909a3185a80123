/** Reconciles the options of `ottla consume` with the equivalent consumer configs. */

import { parseOffsetReset } from '../../../client/consumer/fetcher-config.ts';
import { withClientDefaults } from '../../../client/timeout-defaults.ts';
import { timestampFromNow } from '../../../common/base/text/timestamps.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import { describeSetting, mergeLayers } from '../../../common/security/client-settings/merging.ts';
import type { TargetWithSettings } from '../../connection/ottla-session.ts';
import type { CommandContext } from '../../framework/context.ts';
import { warn } from '../../framework/warnings.ts';
import { type ConsumeCommandOptions, groupConflicts } from './options.ts';

const DEFAULTS = [
  ['isolation.level', 'read_committed'],
  ['auto.offset.reset', 'earliest'],
  ['fetch.max.wait.ms', '500'],
  // Kafka's 50 MiB would fill the memory when there are many partitions.
  ['fetch.max.bytes', `${4 * 1024 * 1024}`],
] as const;

/** The options and the consumer config after they have been reconciled. */
export interface ConsumeConfig {
  readonly options: ConsumeCommandOptions;
  readonly properties: Properties;
  /** The option or file that sets `client.rack`. */
  readonly rackOrigin: string;
}

/**
 * `-X group.id` means `--group`, unless an option needs a consumer without a group. A file's group is not joined, because that would
 * move the offsets of the application that owns it.
 */
export function withGroupFromProperty(options: ConsumeCommandOptions, io: CommandContext): ConsumeCommandOptions {
  const group = options.group ?? io.target.options?.commandProperty?.['group.id']?.trim();
  // With --offset, only an explicit --group joins: scripts rely on such a command not changing the group's offsets.
  return group && options.offset === undefined && groupConflicts(options).length === 0
    ? { ...options, group }
    : options;
}

/** The option that says where to start. */
function startOption({ fromBeginning, since, offset, tail }: ConsumeCommandOptions): string | undefined {
  const valuesByOption = { '--from-beginning': fromBeginning, '--since': since, '--offset': offset, '--tail': tail };
  return Object.entries(valuesByOption).find(([, value]) => value !== undefined)?.[0];
}

/**
 * Warns about each setting that is overridden. Throws ClientError for a malformed `auto.offset.reset` that would take
 * effect.
 */
export function resolveConsumeConfig(
  options: ConsumeCommandOptions,
  { target, settings }: TargetWithSettings,
  io: CommandContext,
): ConsumeConfig {
  const properties = withClientDefaults(DEFAULTS, settings);
  const userSettings = mergeLayers(target.layers).settings;
  // An option is expected to override a config file (a shared layer), so only `-X` gets a warning.
  const overrideSetting = (name: string, value: string, reason: string): void => {
    const setting = userSettings.get(name);
    if (setting?.layer.isShared === false && setting.value.trim() !== value)
      warn(io, `${describeSetting(setting)} has no effect ${reason}`);
    properties.set(name, value);
  };
  overrideSetting('allow.auto.create.topics', 'false', 'on this command, which creates no topic');
  if (options.uncommitted === true) overrideSetting('isolation.level', 'read_uncommitted', 'beside --uncommitted');
  const start = startOption(options);
  const startsAtEnd = options.group !== undefined && options.offset?.kind === 'end';
  if (start !== undefined) overrideSetting('auto.offset.reset', startsAtEnd ? 'latest' : 'earliest', `beside ${start}`);
  if (options.rack !== undefined) overrideSetting('client.rack', options.rack, 'beside --rack');
  if (options.replica !== undefined) overrideSetting('client.rack', '', 'beside --replica');
  const rack = userSettings.get('client.rack');
  const config = {
    options,
    properties,
    rackOrigin: rack && options.rack === undefined ? describeSetting(rack) : '--rack',
  };
  if (options.group !== undefined) {
    overrideSetting('group.id', options.group, 'beside --group');
    return config;
  }
  const [group, policy] = [userSettings.get('group.id'), userSettings.get('auto.offset.reset')];
  if (group?.layer.isShared === true) warn(io, `${describeSetting(group)} has no effect; to join a group, add --group`);
  if (policy === undefined || properties.get('auto.offset.reset')?.trim().toLowerCase() === 'earliest') return config;
  properties.set('auto.offset.reset', 'earliest');
  // A file's policy is for groups, as in kcat. Without a group, scripts rely on getting all records.
  const reset = policy.layer.isShared ? 'none' : parseOffsetReset(policy.value.trim());
  if (reset === 'none' || reset === 'earliest') {
    warn(io, `${describeSetting(policy)} has no effect without --group; --offset says where to start`);
    return config;
  }
  const from =
    reset === 'latest'
      ? { offset: { kind: 'end' } as const }
      : { since: timestampFromNow(-reset.durationMs, io.clock.nowMs()) };
  return { ...config, options: { ...options, ...from } };
}
