/** Reconciles the options of `ottla consume` with the equivalent consumer configs. */
import { momentFromNow } from '../../../base/text/moments.ts';
import { parseOffsetReset } from '../../../client/consumer/fetcher-config.ts';
import { withOwnDefaults } from '../../../client/own-defaults.ts';
import type { Properties } from '../../../configs/properties.ts';
import { mergeLayers, placeOf } from '../../../security/client-settings/merging.ts';
import type { OpenTarget } from '../../connection/ottla-session.ts';
import type { CommandContext } from '../../framework/context.ts';
import { warn } from '../../framework/warnings.ts';
import { type ConsumeOptions, groupConflicts } from './options.ts';

const DEFAULTS = [
  ['isolation.level', 'read_committed'],
  ['auto.offset.reset', 'earliest'],
  ['fetch.max.wait.ms', '500'],
  // Kafka's 50 MiB would fill the memory when there are many partitions.
  ['fetch.max.bytes', `${4 * 1024 * 1024}`],
] as const;

/** The options and the consumer config after they have been reconciled. */
export interface Plan {
  readonly options: ConsumeOptions;
  readonly properties: Properties;
  /** The option or file that sets `client.rack`. */
  readonly rackOrigin: string;
}

/**
 * `-X group.id` means `--group`, unless an option needs a consumer without a group. A file's group is not joined, because that would
 * move the offsets of the application that owns it.
 */
export function withGroupOfSetting(options: ConsumeOptions, io: CommandContext): ConsumeOptions {
  const group = options.group ?? io.target.options?.commandProperty?.['group.id']?.trim();
  // With --offset, only an explicit --group joins: scripts rely on such a command not changing the group's offsets.
  return group && options.offset === undefined && groupConflicts(options).length === 0
    ? { ...options, group }
    : options;
}

/** The option that says where to start. */
function startOption({ fromBeginning, since, offset, tail }: ConsumeOptions): string | undefined {
  const given = { '--from-beginning': fromBeginning, '--since': since, '--offset': offset, '--tail': tail };
  return Object.entries(given).find(([, value]) => value !== undefined)?.[0];
}

/**
 * Warns about each setting that is overridden. Throws ClientError for a malformed `auto.offset.reset` that would take
 * effect.
 */
export function planOf(options: ConsumeOptions, { target, settings }: OpenTarget, io: CommandContext): Plan {
  const properties = withOwnDefaults(DEFAULTS, settings);
  const given = mergeLayers(target.layers).settings;
  // An option is expected to override a config file, so only `-X` gets a warning.
  const overrule = (name: string, value: string, why: string): void => {
    const setting = given.get(name);
    if (setting?.layer.isShared === false && setting.value.trim() !== value)
      warn(io, `${placeOf(setting)} has no effect ${why}`);
    properties.set(name, value);
  };
  overrule('allow.auto.create.topics', 'false', 'on this command, which creates no topic');
  if (options.uncommitted === true) overrule('isolation.level', 'read_uncommitted', 'beside --uncommitted');
  const start = startOption(options);
  const startsAtEnd = options.group !== undefined && options.offset?.kind === 'end';
  if (start !== undefined) overrule('auto.offset.reset', startsAtEnd ? 'latest' : 'earliest', `beside ${start}`);
  if (options.rack !== undefined) overrule('client.rack', options.rack, 'beside --rack');
  if (options.replica !== undefined) overrule('client.rack', '', 'beside --replica');
  const rack = given.get('client.rack');
  const plan = { options, properties, rackOrigin: rack && options.rack === undefined ? placeOf(rack) : '--rack' };
  if (options.group !== undefined) {
    overrule('group.id', options.group, 'beside --group');
    return plan;
  }
  const [group, policy] = [given.get('group.id'), given.get('auto.offset.reset')];
  if (group?.layer.isShared === true) warn(io, `${placeOf(group)} has no effect; to join a group, add --group`);
  if (policy === undefined || properties.get('auto.offset.reset')?.trim().toLowerCase() === 'earliest') return plan;
  properties.set('auto.offset.reset', 'earliest');
  // A file's policy is for groups, as in kcat. Without a group, scripts rely on getting all records.
  const reset = policy.layer.isShared ? 'none' : parseOffsetReset(policy.value.trim());
  if (reset === 'none' || reset === 'earliest') {
    warn(io, `${placeOf(policy)} has no effect without --group; --offset says where to start`);
    return plan;
  }
  const from =
    reset === 'latest'
      ? { offset: { kind: 'end' } as const }
      : { since: momentFromNow(-reset.durationMs, io.clock.nowMs()) };
  return { ...plan, options: { ...options, ...from } };
}
