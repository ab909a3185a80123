/**
 * Warns about each client setting that has no effect. This file loads all client config definitions, so import it
 * lazily.
 */

import { commonDefinitions } from '../../../client/client-config.ts';
import type { ConfigDefinitions } from '../../../client/config-parser.ts';
import { fetcherDefinitions } from '../../../client/consumer/fetcher-config.ts';
import { groupDefinitions } from '../../../client/consumer/group/group-config.ts';
import { producerDefinitions } from '../../../client/producer/config.ts';
import { LIBRDKAFKA_PARTITIONERS } from '../../../client/producer/librdkafka-partitioners.ts';
import { READ_ONLY_SETTING } from '../../../client/read-only.ts';
import { closestName, normalizeName, resolveAlias } from '../../../common/base/text/closest.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import {
  NON_KAFKA_SETTINGS,
  type Setting,
  THIRD_PARTY_NAMES,
} from '../../../common/security/client-settings/aliases.ts';
import type { SettingsLayer } from '../../../common/security/client-settings/layers.ts';
import { describeSetting, mergeLayers, protocolOf } from '../../../common/security/client-settings/merging.ts';
import type { ClientUse } from '../../framework/target-state.ts';
import {
  KAFKA_ONLY_SETTINGS,
  LIBRDKAFKA_ONLY_SETTINGS,
  NO_OP_VALUES,
  RPK_SETTING_PATTERN,
  SERIALIZER_SETTING_PATTERN,
} from './unimplemented.ts';

type Settings = ReadonlyMap<string, Setting>;

const DEFINITIONS_BY_CLIENT: Readonly<Record<ClientUse, ConfigDefinitions>> = {
  admin: commonDefinitions,
  producer: { ...commonDefinitions, ...producerDefinitions },
  consumer: { ...commonDefinitions, ...fetcherDefinitions },
  group: { ...commonDefinitions, ...fetcherDefinitions, ...groupDefinitions },
};
const DEFINITIONS = new Map(Object.values(DEFINITIONS_BY_CLIENT).flatMap((table) => Object.entries(table)));
/** Only Kafka's console consumers read these. */
const CONSOLE_CONSUMER_SETTINGS = ['exclude.internal.topics', 'max.poll.records', 'share.acquire.mode'];

/** The names that have an effect in some command, without their aliases. */
export const EFFECTIVE_NAMES: readonly string[] = [
  ...[...DEFINITIONS].filter(([, { isIgnored }]) => !isIgnored).map(([name]) => name),
  ...CONSOLE_CONSUMER_SETTINGS,
];

function isUsedBy(use: ClientUse, name: string): boolean {
  return Object.hasOwn(DEFINITIONS_BY_CLIENT[use], name) && !DEFINITIONS_BY_CLIENT[use][name]?.isIgnored;
}

/** Explains which kind of client uses a setting that this command ignores. */
function intendedUseText(name: string): string {
  if (isUsedBy('producer', name)) return 'it is for writing records';
  if (isUsedBy('consumer', name)) return 'it is for reading records';
  return isUsedBy('group', name) ? 'it is for reading in a group' : "it is for Kafka's console consumers";
}

/** The setting that keeps another one from having an effect, with the reason. */
function unmetPrerequisiteOf(
  { name, value }: Setting,
  settings: Settings,
): { name: string; reason: string } | undefined {
  const textOf = (other: string): string => settings.get(other)?.value.trim() ?? '';
  const needs = (other: string, values = ''): { name: string; reason: string } => ({
    name: other,
    reason: ` without ${other}${values && `=${values}`}`,
  });
  const protocol = protocolOf(settings);
  if (/^(?:enable\.)?sasl\./.test(name) && !protocol.startsWith('SASL'))
    return needs('security.protocol', 'SASL_SSL or SASL_PLAINTEXT');
  if (/^(?:enable\.)?ssl\./.test(name) && !protocol.endsWith('SSL'))
    return needs('security.protocol', 'SSL or SASL_SSL');
  const hasToken = textOf('sasl.mechanism') === 'OAUTHBEARER';
  if (/sasl\.(?:oauthbearer|login)\./.test(name) && !hasToken) return needs('sasl.mechanism', 'OAUTHBEARER');
  if (/^sasl\.(?:username|password)$/.test(name) && hasToken)
    return needs('sasl.mechanism', 'PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512');
  const codec = /^compression\.(\w+)\.level$/.exec(name)?.[1];
  if (codec !== undefined && textOf('compression.type') !== codec) return needs('compression.type', codec);
  if (name === 'compression.level' && !/^(?:gzip|lz4|zstd)$/.test(textOf('compression.type')))
    return needs('compression.type', 'gzip, lz4 or zstd');
  if (name === 'transaction.timeout.ms' && !settings.has('transactional.id')) return needs('transactional.id');
  if (name !== 'partitioner' || LIBRDKAFKA_PARTITIONERS.has(value.trim())) return undefined;
  return { name, reason: `; it can be ${[...LIBRDKAFKA_PARTITIONERS.keys()].join(', ')}` };
}

function nearestName(name: string): string | undefined {
  const known = [...EFFECTIVE_NAMES, ...THIRD_PARTY_NAMES];
  // Frameworks and variables put a prefix before the name, as in spring.kafka.bootstrap-servers.
  const isSuffix = (other: string): boolean =>
    other.includes('.') && normalizeName(name).endsWith(normalizeName(other));
  const matchesLastSegment = (other: string): boolean => other.endsWith(`.${name}`) && NON_KAFKA_SETTINGS.has(other);
  const longest = known.filter(isSuffix).sort((a, b) => b.length - a.length)[0];
  return (
    resolveAlias(name, known) ?? known.find(matchesLastSegment) ?? longest ?? closestName(name.toLowerCase(), known)
  );
}

/** The other client that has a setting. */
function clientWithSetting(name: string): string | undefined {
  if (DEFINITIONS.has(name) || KAFKA_ONLY_SETTINGS.has(name)) return 'Kafka';
  if (LIBRDKAFKA_ONLY_SETTINGS.has(name)) return 'librdkafka';
  if (RPK_SETTING_PATTERN.test(name)) return 'rpk';
  return SERIALIZER_SETTING_PATTERN.test(name) ? "Confluent's serializers" : undefined;
}

function isNoOpValue({ name, value }: Setting): boolean {
  if (Object.hasOwn(NO_OP_VALUES, name)) return NO_OP_VALUES[name]?.test(value.trim()) === true;
  return name === 'client.dns.lookup' && value.trim() === commonDefinitions[name].default;
}

/** False for a stray line, which may be a fragment of a private key or password and must not be printed. */
function isSafeToPrint({ originalName, value, layer }: Setting, isNearName: boolean): boolean {
  if (!/^[\p{L}_][\p{L}\w. -]{0,99}$/u.test(originalName)) return !layer.isShared;
  return !layer.isShared || isNearName || !/^=?$/.test(value.trim());
}

/** The warning for a setting that has no effect in any command. */
function warningOnUnknown(setting: Setting): string {
  // With a colon for the equals sign, a part of the value is in the name.
  const prefix = `${describeSetting({ ...setting, originalName: setting.originalName.replace(/([:\s]).+/s, '$1…') })} has no effect`;
  const owner = clientWithSetting(setting.name);
  if (owner !== undefined) return `${prefix}: ottla does not implement this setting of ${owner}`;
  const nearest = nearestName(setting.name);
  if (!isSafeToPrint(setting, nearest !== undefined))
    return `a line in ${setting.layer.origin} has no effect: it is not NAME=VALUE`;
  return `${prefix}: no client setting has this name${nearest === undefined ? '' : `; did you mean ${nearest}?`}`;
}

/** True for the settings of Confluent's serializers that reach a schema registry. */
function isForRegistry(name: string): boolean {
  if (/^(?:schema\.registry\.)?basic\.auth\.(?:user\.info|credentials\.source)$|^schema\.registry\.url$/.test(name))
    return true;
  const tlsName = /^schema\.registry\.(ssl\..+)/.exec(name)?.[1];
  return tlsName !== undefined && EFFECTIVE_NAMES.includes(NON_KAFKA_SETTINGS.get(tlsName) ?? tlsName);
}

function warningOnRegistry(setting: Setting, readsSchemas: boolean): string | undefined {
  if (readsSchemas || setting.layer.isShared) return undefined;
  return `${describeSetting(setting)} has no effect on this command: it is for ottla consume, produce and ui`;
}

function warningFor(setting: Setting, settings: Settings, uses: readonly ClientUse[]): string | undefined {
  const name = NON_KAFKA_SETTINGS.get(setting.name) ?? setting.name;
  const { layer } = setting;
  const prefix = `${describeSetting(setting)} has no effect`;
  if (name !== READ_ONLY_SETTING && /^ottla\..*read.?only/i.test(name))
    return `${prefix}; did you mean ${READ_ONLY_SETTING}?`;
  if (name.startsWith('ottla.') || isNoOpValue(setting)) return undefined;
  if (!EFFECTIVE_NAMES.includes(name)) return warningOnUnknown(setting);
  if (!layer.isShared && ![...uses, 'admin' as const].some((use) => isUsedBy(use, name)))
    return `${prefix} on this command: ${intendedUseText(name)}`;
  const prerequisite = unmetPrerequisiteOf(setting, settings);
  if (prerequisite === undefined) return undefined;
  // No warning when the command line deliberately disables a part of a file.
  const isOverridden = layer.isShared && settings.get(prerequisite.name)?.layer.isShared === false;
  return isOverridden ? undefined : prefix + prerequisite.reason;
}

/**
 * One warning for each setting without effect; values are never included. A `-X` setting must have an effect on this
 * command, a setting of a shared layer (a config file or profile) on any command.
 * @param layers in ascending precedence
 */
export function settingWarnings(
  layers: readonly SettingsLayer[],
  uses: readonly ClientUse[],
  readsSchemas = false,
): string[] {
  const { settings, overridden } = mergeLayers(layers);
  const warnings = [
    ...[...overridden].map(
      ([loser, winner]) => `${describeSetting(loser)} has no effect beside ${winner.originalName}`,
    ),
    ...[...settings.values()].flatMap(
      (setting) =>
        (isForRegistry(setting.name)
          ? warningOnRegistry(setting, readsSchemas)
          : warningFor(setting, settings, uses)) ?? [],
    ),
  ];
  return [...new Set(warnings.map(safeLine))];
}
