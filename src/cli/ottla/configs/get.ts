import { isPattern, wildcardMatcher } from '../../../admin/inspect/wildcard.ts';
import { overrideSourceOf } from '../../../admin/operations/change-configs.ts';
import { type ConfigEntry, ConfigSource } from '../../../client/admin/configs.ts';
import { explainConfigValue } from '../../../common/base/text/config-values.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { usageError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { terminalTable } from '../../terminal/terminal.ts';
import { type AdminSession, possibleSubcommand, withSession } from '../admin/session.ts';
import { paragraph, widthOf } from '../admin/status.ts';
import { configResourceOf, existingConfigs, isKnownConfig, unknownConfigError } from './existing.ts';
import {
  type ConfigEntity,
  type ConfigsCommandOptions,
  isClusterDefault,
  namedResource,
  RESOURCE_HINT,
  resourceOptions,
  resourceText,
} from './resource.ts';

/** Config sources, in order of precedence. */
const SOURCES = [
  [ConfigSource.DYNAMIC_TOPIC_CONFIG, 'topic'],
  [ConfigSource.DYNAMIC_GROUP_CONFIG, 'group'],
  [ConfigSource.DYNAMIC_BROKER_CONFIG, 'broker'],
  [ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG, 'cluster-default'],
  [ConfigSource.STATIC_BROKER_CONFIG, 'static'],
  [ConfigSource.DEFAULT_CONFIG, 'default'],
] as const;

interface Config {
  readonly name: string;
  /** Null when the config is sensitive or has no value. */
  readonly value: string | null;
  /** `static` is the broker's properties file. `unset` is a config that has no cluster-wide default. */
  readonly source: (typeof SOURCES)[number][1] | 'unset' | 'unknown';
  readonly isSensitive: boolean;
  /** True when the config cannot be changed while the broker runs. */
  readonly isReadOnly: boolean;
}

function rankOf({ source }: ConfigEntry): number {
  const rank = SOURCES.findIndex(([code]) => code === source);
  return rank < 0 ? SOURCES.length : rank;
}

function configOf(entry: ConfigEntry): Config {
  const { name, value, isSensitive, isReadOnly } = entry;
  return {
    name,
    value: isSensitive ? null : value,
    source: SOURCES[rankOf(entry)]?.[1] ?? 'unknown',
    isSensitive,
    isReadOnly,
  };
}

/** On a terminal, durations and sizes are also shown in human-readable units. */
function rowOf({ name, value, source, isSensitive }: Config, isTerminal: boolean): string[] {
  const { displayText } = isTerminal && Number(value) >= 1000 ? explainConfigValue(name, value ?? '') : {};
  const text = isSensitive ? '(hidden)' : value === null ? '-' : value || '""';
  const sourceText = source === 'topic' || source === 'group' ? `${source} override` : source.replace('-', ' ');
  return [name, displayText === undefined ? text : `${text} (${displayText})`, sourceText];
}

/** Without a resource option, the first argument may name a topic, as in `ottla config get orders retention.ms`. */
function selection(session: AdminSession<ConfigsCommandOptions>): { resource: ConfigEntity; names: readonly string[] } {
  const { initialMetadata, names, options } = session;
  const resource = namedResource(options);
  if (resource !== undefined) return { resource, names };
  const [first = '', ...rest] = names;
  if (initialMetadata.topics.has(first)) return { resource: { kind: 'topic', name: first }, names: rest };
  throw usageError('the topic, broker or group is missing', RESOURCE_HINT).with({
    unknownWord: possibleSubcommand(session, names[0]),
  });
}

async function getConfigs(session: AdminSession<ConfigsCommandOptions>) {
  const { io, options } = session;
  if (session.names.some((arg) => arg.includes('=')))
    throw usageError('the name of a config has no =', hintText`To change a config: [[${io.name} set NAME=VALUE]]`);
  const { resource, names } = selection(session);
  const entries = (await existingConfigs(session, resource)).toSorted(
    (a, b) => rankOf(a) - rankOf(b) || (a.name < b.name ? -1 : 1),
  );
  const requested = names.flatMap((name): Config[] => {
    const isMatch = isPattern(name) ? wildcardMatcher(name) : (other: string): boolean => other === name;
    const found = entries.filter((entry) => isMatch(entry.name));
    if (found.length > 0 || isPattern(name)) return found.map(configOf);
    if (isClusterDefault(resource) && isKnownConfig(name, resource, entries))
      return [{ name, value: null, source: 'unset', isSensitive: false, isReadOnly: false }];
    throw unknownConfigError(name, resource, entries).with({ unknownWord: possibleSubcommand(session, name) });
  });
  const overrideNames = entries
    .filter(({ source }) => source === overrideSourceOf(configResourceOf(resource)))
    .map(({ name }) => name);
  const all = names.length === 0 ? entries.map(configOf) : [...new Map(requested.map((it) => [it.name, it])).values()];
  const json = all.filter(({ name }) => !options.overrides || overrideNames.includes(name));
  const rows = json.map((config) => rowOf(config, io.terminal.stdout));
  const head = ['Config', { title: 'Value', shorten: 'end' } as const, 'Source'];
  const empty = names.length > 0 ? 'No config matches.' : `No config is set for ${resourceText(resource)}.`;
  const notes = [
    ...(rows.length === 0 ? [empty] : []),
    ...(isClusterDefault(resource) && io.terminal.stdout ? ['--broker ID shows all values that a broker uses.'] : []),
  ];
  // A value requested by name is not truncated.
  const width = io.terminal.stdout && names.length > 0 && !names.some(isPattern) ? Infinity : widthOf(io);
  return {
    json,
    view: () => (rows.length === 0 ? '' : terminalTable(head, rows, width)),
    notes: () => notes.map((note) => paragraph(note)).join(''),
  };
}

export const get = defineCommand({
  name: 'get',
  aliases: ['list', 'ls', 'describe', 'show'],
  summary: 'Show configs with their sources, overrides first',
  arguments: { '[config-name...]': 'Show only these configs; * matches any text' },
  options: () => [resourceOptions(), option('--overrides', 'Show only the configs that are set on the resource')],
  examples: {
    'ottla configs get --topic orders': 'Show the configs of a topic',
    "ottla configs get 'log.retention.*' --broker 1": 'Show some configs of a broker',
    'ottla configs get --broker default': 'Show the cluster-wide defaults that are set',
  },
  watch: true,
  json: 'document',
  run: (args, options: ConfigsCommandOptions, io) => withSession(args, options, io, getConfigs),
});
