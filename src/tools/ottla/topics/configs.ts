/** The topic configs on the command line of `create` and `alter`. */
import { closest } from '../../../base/text/closest.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { splitConfigPairs } from '../../../base/text/lists.ts';
import { configProblem, configRemarks, plainValue } from '../../../base/text/plain-value.ts';
import { BROKER_TABLE, GROUP_TABLE } from '../../../configs/config-tables.ts';
import { TOPIC_CONFIGS, TOPIC_TABLE } from '../../../configs/topic-configs.ts';
import type { AdjustedConfigs } from '../../../operations/change-configs.ts';
import { LeftAlone, type Report } from '../../../operations/outcome.ts';
import type { CommandContext } from '../../framework/context.ts';
import { warn } from '../../framework/warnings.ts';

/** The values as they were typed, such as `1d`. */
export type TypedConfigs = ReadonlyMap<string, string>;

/** Reads `a=1,b=2`, the form of kafka-configs. A password, or the value of a config that Kafka does not have, may be any text. */
function pairsIn(word: string): string[] {
  const name = word.slice(0, word.indexOf('='));
  const type = (TOPIC_TABLE.get(name) ?? GROUP_TABLE.get(name) ?? BROKER_TABLE.get(name))?.type;
  const [first = word] = type === undefined || type === 'PASSWORD' ? [] : splitConfigPairs(word);
  return first === word ? [word] : [first, ...pairsIn(word.slice(first.length + 1).trimStart())];
}

/** Takes the arguments `name=value` for configs, as kaf does. A topic name cannot contain `=`. */
export function splitConfigs(
  words: readonly string[],
  given: Readonly<Record<string, string>> = {},
): { names: string[]; typed: Map<string, string> } {
  const isConfig = (word: string): boolean => word.indexOf('=') > 0;
  const pairs = [...Object.entries(given).map((pair) => pair.join('=')), ...words.filter(isConfig)]
    .flatMap(pairsIn)
    .map((pair) => pair.split(/=(.*)/s));
  const typed = new Map(pairs.map(([name = '', value = '']) => [name, value]));
  return { names: words.filter((word) => !isConfig(word)), typed };
}

/** Converts values with units, such as `1d`, to the numbers that Kafka expects. */
export function plainConfigs(typed: TypedConfigs): Map<string, string> {
  return new Map(Array.from(typed, ([name, value]) => [name, plainValue(name, value)]));
}

/** Formats the normalized configs, adding a readable form of durations and sizes. */
export function configsText(typed: TypedConfigs): string {
  return Array.from(typed, ([name, value]) => {
    const { understood } = configRemarks(name, value);
    return `${name}=${plainValue(name, value)}${understood === undefined ? '' : ` (${understood})`}`;
  }).join(', ');
}

/** Warns of each ambiguous value. */
export function warnOfConfigs(io: CommandContext, typed: TypedConfigs): void {
  for (const [name, value] of typed) {
    const { warning } = configRemarks(name, value);
    if (warning !== undefined) warn(io, warning);
  }
}

/** The hint for a topic whose configs the broker has rejected. */
export function configHint(typed: TypedConfigs, { failure, outcome }: Report): string | undefined {
  if (outcome !== 'refused' || failure?.errorName !== 'INVALID_CONFIG' || failure.cause instanceof LeftAlone)
    return undefined;
  const [problem] = Array.from(typed).flatMap(([name, value]) => configProblem(name, value) ?? []);
  return configSuggestion(typed.keys()) ?? (problem && `${problem}.`);
}

/** Suggests a config for a misspelt one. The broker decides what exists, because other distributions have more. */
export function configSuggestion(names: Iterable<string>): string | undefined {
  const known: string[] = TOPIC_CONFIGS.map(({ name }) => name);
  const [similar] = [...names].flatMap((name) => (known.includes(name) ? [] : closest(name, known)));
  return similar && `Did you mean ${similar}?`;
}

export function adjustedText(configs: AdjustedConfigs): string {
  return safeLine(
    configs.map(([name, value]) => (value === null ? `no override of ${name}` : `${name}=${value}`)).join(', '),
  );
}
