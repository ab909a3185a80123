/** Configs in the form of DescribeConfigs (Kafka's ConfigHelper): value, source, synonyms and type. */

import {
  type ConfigDefinition,
  type ConfigType,
  configText,
  isSensitive,
  readConfig,
} from '../../../common/configs/config-definition.ts';
import {
  BROKER_TABLE,
  CLIENT_METRICS_TABLE,
  GROUP_TABLE,
  isDynamic,
  withoutListenerPrefix,
} from '../../../common/configs/config-tables.ts';
import type { Loggers } from '../../../common/configs/loggers.ts';
import { TOPIC_TABLE } from '../../../common/configs/topic-configs.ts';
import {
  type BrokerConfig,
  SOURCE_CLIENT_METRICS,
  SOURCE_DEFAULT,
  SOURCE_DYNAMIC_DEFAULT_BROKER,
  SOURCE_GROUP,
  SOURCE_LOGGER,
  SOURCE_TOPIC,
  type SourcedValue,
} from './broker-config.ts';
import { groupConfigValue } from './config-validation.ts';
import { TopicConfig } from './topic-config.ts';

type Properties = ReadonlyMap<string, string>;

export interface DescribedConfig {
  readonly name: string;
  readonly value: string | null;
  readonly readOnly: boolean;
  readonly configSource: number;
  readonly isSensitive: boolean;
  readonly synonyms: readonly { readonly name: string; readonly value: string | null; readonly source: number }[];
  readonly configType: number;
  readonly documentation: string | null;
}

const TYPE_CODES: Readonly<Record<ConfigType, number>> = {
  BOOLEAN: 1,
  STRING: 2,
  INT: 3,
  SHORT: 4,
  LONG: 5,
  DOUBLE: 6,
  LIST: 7,
  CLASS: 8,
  PASSWORD: 9,
};
const TYPE_UNKNOWN = 0;

function describeConfig(
  name: string,
  definition: ConfigDefinition | undefined,
  value: string | null,
  sources: readonly SourcedValue[],
  includeSynonyms: boolean,
  readOnly: boolean,
): DescribedConfig {
  const isHidden = isSensitive(definition);
  const synonyms = includeSynonyms ? sources : [];
  return {
    name,
    value: isHidden ? null : value,
    readOnly,
    configSource: sources[0]?.source ?? SOURCE_DEFAULT,
    isSensitive: isHidden,
    synonyms: synonyms.map((source) => ({ ...source, value: isHidden ? null : source.value })),
    configType: definition === undefined ? TYPE_UNKNOWN : TYPE_CODES[definition.type],
    documentation: null,
  };
}

/** The sources from the first one with the name itself. Kafka leaves out synonyms that come before it. */
function sourcesFrom(name: string, broker: BrokerConfig): SourcedValue[] {
  const sources = broker.sources(name);
  const first = sources.findIndex((source) => source.name === name);
  return first < 0 ? [] : sources.slice(first);
}

function selectDefinitions(
  table: ReadonlyMap<string, ConfigDefinition>,
  overrides: Properties,
  names: ReadonlySet<string> | undefined,
) {
  return [...table.values()].filter(
    ({ name, internal }) => (!internal || overrides.has(name)) && (names === undefined || names.has(name)),
  );
}

/** @param names the requested configs; undefined for all */
export function describeTopicConfigs(
  overrides: Properties,
  broker: BrokerConfig,
  names: ReadonlySet<string> | undefined,
  includeSynonyms: boolean,
): DescribedConfig[] {
  const topic = new TopicConfig(overrides, broker);
  return selectDefinitions(TOPIC_TABLE, overrides, names).map((definition) => {
    const { name, brokerConfigName } = definition;
    const value = topic.text(name);
    const sources = brokerConfigName === undefined ? [] : sourcesFrom(brokerConfigName, broker);
    if (overrides.has(name)) sources.unshift({ name, value: value ?? '', source: SOURCE_TOPIC });
    return describeConfig(name, definition, value, sources, includeSynonyms, false);
  });
}

export function describeGroupConfigs(
  overrides: Properties,
  broker: BrokerConfig,
  names: ReadonlySet<string> | undefined,
  includeSynonyms: boolean,
): DescribedConfig[] {
  return selectDefinitions(GROUP_TABLE, overrides, names).map((definition) => {
    const { name, brokerConfigName, defaultValue, type } = definition;
    const value = configText(groupConfigValue(name, overrides, broker), type, overrides.get(name));
    const fallback = typeof defaultValue === 'string' ? [{ name, value: defaultValue, source: SOURCE_DEFAULT }] : [];
    const sources = brokerConfigName === undefined ? fallback : sourcesFrom(brokerConfigName, broker);
    if (overrides.has(name)) sources.unshift({ name, value: value ?? '', source: SOURCE_GROUP });
    return describeConfig(name, definition, value, sources, includeSynonyms, false);
  });
}

export function describeClientMetricsConfigs(
  overrides: Properties,
  names: ReadonlySet<string> | undefined,
  includeSynonyms: boolean,
): DescribedConfig[] {
  return selectDefinitions(CLIENT_METRICS_TABLE, overrides, names).map((definition) => {
    const { name, type } = definition;
    const value = configText(readConfig(definition, overrides.get(name)), type, overrides.get(name));
    const sources = overrides.has(name) ? [{ name, value: value ?? '', source: SOURCE_CLIENT_METRICS }] : [];
    return describeConfig(name, definition, value, sources, includeSynonyms, false);
  });
}

/** The configs of one broker: all of Kafka's configs, and all other properties that are set. */
export function describeBrokerConfigs(
  broker: BrokerConfig,
  names: ReadonlySet<string> | undefined,
  includeSynonyms: boolean,
): DescribedConfig[] {
  const properties = broker.allProperties();
  const knownNames = selectDefinitions(BROKER_TABLE, properties, names).map(({ name }) => name);
  const others = [...properties.keys()].filter(
    (name) => !BROKER_TABLE.has(name) && (names === undefined || names.has(name)),
  );
  return [...knownNames, ...others].sort().map((name) => {
    const definition = BROKER_TABLE.get(name) ?? BROKER_TABLE.get(withoutListenerPrefix(name) ?? '');
    const sources = sourcesFrom(name, broker);
    return describeConfig(
      name,
      definition,
      formatBrokerConfigValue(definition, sources[0]?.value),
      sources,
      includeSynonyms,
      !isDynamic(name),
    );
  });
}

function formatBrokerConfigValue(definition: ConfigDefinition | undefined, text: string | undefined): string | null {
  if (definition === undefined || text === undefined) return text ?? null;
  return configText(readConfig(definition, text), definition.type, text);
}

/** The dynamic default configs of all brokers. */
export function describeDefaultBrokerConfigs(
  broker: BrokerConfig,
  names: ReadonlySet<string> | undefined,
  includeSynonyms: boolean,
): DescribedConfig[] {
  const properties = [...broker.dynamicDefaultProperties].filter(([name]) => names === undefined || names.has(name));
  return properties.map(([name, value]) => {
    const definition = BROKER_TABLE.get(name);
    const sources = sourcesFrom(name, broker).filter(({ source }) => source === SOURCE_DYNAMIC_DEFAULT_BROKER);
    return describeConfig(name, definition, value, sources, includeSynonyms, !isDynamic(name));
  });
}

/** The level of each logger. */
export function describeLoggers(loggers: Loggers, names: ReadonlySet<string> | undefined): DescribedConfig[] {
  return loggers.names
    .filter((name) => names === undefined || names.has(name))
    .map((name) => ({
      name,
      value: loggers.levelOf(name),
      readOnly: false,
      configSource: SOURCE_LOGGER,
      isSensitive: false,
      synonyms: [],
      configType: TYPE_UNKNOWN,
      documentation: '',
    }));
}
