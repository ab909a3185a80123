/** The topic configs on the command line of `create` and `alter`. */

import type { AdjustedConfigs } from '../../../admin/operations/change-configs.ts';
import { type ItemReport, SkippedItemError } from '../../../admin/operations/outcome.ts';
import { closestNames } from '../../../common/base/text/closest.ts';
import {
  explainConfigValue,
  normalizeConfigValue,
  validateConfigValue,
} from '../../../common/base/text/config-values.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { splitConfigPairs } from '../../../common/base/text/lists.ts';
import { BROKER_TABLE, GROUP_TABLE } from '../../../common/configs/config-tables.ts';
import { TOPIC_CONFIGS, TOPIC_TABLE } from '../../../common/configs/topic-configs.ts';
import type { CommandContext } from '../../framework/context.ts';
import { warn } from '../../framework/warnings.ts';

/** The values as they were typed, such as `1d`. */
export type RawConfigs = ReadonlyMap<string, string>;

/** Reads `a=1,b=2`, the form of kafka-configs. A password, or the value of a config that Kafka does not have, may be any text. */
function pairsIn(arg: string): string[] {
  const name = arg.slice(0, arg.indexOf('='));
  const type = (TOPIC_TABLE.get(name) ?? GROUP_TABLE.get(name) ?? BROKER_TABLE.get(name))?.type;
  const [first = arg] = type === undefined || type === 'PASSWORD' ? [] : splitConfigPairs(arg);
  return first === arg ? [arg] : [first, ...pairsIn(arg.slice(first.length + 1).trimStart())];
}

/** Takes the arguments `name=value` for configs, as kaf does. A topic name cannot contain `=`. */
export function splitConfigs(
  args: readonly string[],
  optionConfigs: Readonly<Record<string, string>> = {},
): { names: string[]; rawConfigs: Map<string, string> } {
  const isConfig = (arg: string): boolean => arg.indexOf('=') > 0;
  const pairs = [...Object.entries(optionConfigs).map((pair) => pair.join('=')), ...args.filter(isConfig)]
    .flatMap(pairsIn)
    .map((pair) => pair.split(/=(.*)/s));
  const rawConfigs = new Map(pairs.map(([name = '', value = '']) => [name, value]));
  return { names: args.filter((arg) => !isConfig(arg)), rawConfigs };
}

/** Converts values with units, such as `1d`, to the numbers that Kafka expects. */
export function normalizeConfigs(rawConfigs: RawConfigs): Map<string, string> {
  return new Map(Array.from(rawConfigs, ([name, value]) => [name, normalizeConfigValue(name, value)]));
}

/** Formats the normalized configs, adding a readable form of durations and sizes. */
export function configsText(rawConfigs: RawConfigs): string {
  return Array.from(rawConfigs, ([name, value]) => {
    const { displayText } = explainConfigValue(name, value);
    return `${name}=${normalizeConfigValue(name, value)}${displayText === undefined ? '' : ` (${displayText})`}`;
  }).join(', ');
}

/** Warns of each ambiguous value. */
export function warnOfConfigs(io: CommandContext, rawConfigs: RawConfigs): void {
  for (const [name, value] of rawConfigs) {
    const { warning } = explainConfigValue(name, value);
    if (warning !== undefined) warn(io, warning);
  }
}

/** The hint for a topic whose configs the broker has rejected. */
export function configHint(rawConfigs: RawConfigs, { failure, outcome }: ItemReport): string | undefined {
  if (outcome !== 'refused' || failure?.errorName !== 'INVALID_CONFIG' || failure.cause instanceof SkippedItemError)
    return undefined;
  const [problem] = Array.from(rawConfigs).flatMap(([name, value]) => validateConfigValue(name, value) ?? []);
  return configSuggestion(rawConfigs.keys()) ?? (problem && `${problem}.`);
}

/** Suggests a config for a misspelt one. The broker decides what exists, because other distributions have more. */
export function configSuggestion(names: Iterable<string>): string | undefined {
  const known: string[] = TOPIC_CONFIGS.map(({ name }) => name);
  const similar = Array.from(names, (name) => (known.includes(name) ? [] : closestNames(name, known))).find(
    ({ length }) => length > 0,
  );
  // The shortest name is the closest to a prefix such as `retention`.
  return similar && `Did you mean ${similar.sort((a, b) => a.length - b.length).join(' or ')}?`;
}

export function adjustedText(configs: AdjustedConfigs): string {
  return safeLine(
    configs.map(([name, value]) => (value === null ? `no override of ${name}` : `${name}=${value}`)).join(', '),
  );
}
