/** Reads the configs of topics from the command line and from the broker. */
import { closest } from '../../../base/text/closest.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { configProblem, configRemarks, plainValue } from '../../../base/text/plain-value.ts';
import { type ConfigEntry, ConfigResourceType, describeConfigs } from '../../../client/admin/configs.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { TOPIC_CONFIGS } from '../../../configs/topic-configs.ts';
import { LeftAlone, type Report } from '../../../operations/outcome.ts';
import { COMMAND, type TopicsRun } from './run.ts';

export interface ConfigsRun extends TopicsRun {
  /** The configs to set, with the values that Kafka takes. */
  readonly configs: ReadonlyMap<string, string>;
  /** The same configs as they were typed. */
  readonly typedConfigs: ReadonlyMap<string, string>;
}

/** Takes the words `name=value` for configs, as kaf does. The name of a topic cannot have a `=`. */
export function withConfigWords(run: TopicsRun): ConfigsRun {
  const isConfig = (word: string): boolean => word.indexOf('=') > 0;
  const words = run.names.filter(isConfig).map((word) => word.split(/=(.*)/s));
  const pairs = [...Object.entries(run.options.config ?? {}), ...words];
  const typedConfigs = new Map(pairs.map(([name = '', value = '']) => [name, value]));
  const configs = new Map(Array.from(typedConfigs, ([name, value]) => [name, plainValue(name, value)]));
  return { ...run, names: run.names.filter((word) => !isConfig(word)), configs, typedConfigs };
}

/** The configs as they are set, and a duration or a size also as it was understood. */
export function configsText({ configs, typedConfigs }: ConfigsRun): string {
  const texts = Array.from(typedConfigs, ([name, typed]) => {
    const { understood } = configRemarks(name, typed);
    return `${name}=${configs.get(name)}${understood === undefined ? '' : ` (${understood})`}`;
  });
  return safeLine(texts.join(', '));
}

/** Warns of each value that a person may have meant otherwise. */
export function warnOfConfigs({ io, typedConfigs }: ConfigsRun): void {
  for (const [name, typed] of typedConfigs) {
    const { warning } = configRemarks(name, typed);
    if (warning !== undefined) io.stderr.write(`${COMMAND}: ${warning}\n`);
  }
}

/** The text of a report's failure, with a suggestion for a misspelt config. */
export function configFailure({ configs, typedConfigs }: ConfigsRun, { failure, outcome }: Report): string | undefined {
  const isOfConfig = outcome === 'refused' && failure?.errorName === 'INVALID_CONFIG';
  if (!isOfConfig || failure.cause instanceof LeftAlone) return failure?.message;
  const [problem] = Array.from(typedConfigs).flatMap(([name, typed]) => configProblem(name, typed) ?? []);
  return `${failure.message}${configSuggestion(configs.keys()) || (problem === undefined ? '' : ` ${problem}.`)}`;
}

/** The sentence that suggests a config for a misspelt one. The broker decides what exists, because other Kafkas have more. */
export function configSuggestion(names: Iterable<string>): string {
  const known: string[] = TOPIC_CONFIGS.map(({ name }) => name);
  const [similar] = [...names].flatMap((name) => (known.includes(name) ? [] : closest(name, known)));
  return similar === undefined ? '' : ` Did you mean ${similar}?`;
}

/** The configs of topics, sorted by name. A topic whose configs the user may not see is left out. */
export async function readConfigs(admin: KafkaClient, topics: readonly string[]): Promise<Map<string, ConfigEntry[]>> {
  const resources = topics.map((name) => ({ type: ConfigResourceType.TOPIC, name }));
  const described = (await describeConfigs(admin, resources)).filter(({ error }) => error === undefined);
  return new Map(
    described.map(({ resource, entries }) => [resource.name, entries.toSorted((a, b) => (a.name < b.name ? -1 : 1))]),
  );
}
