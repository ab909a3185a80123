import { configText, type ParsedConfigValue, readConfig } from '../../../common/configs/config-definition.ts';
import { BROKER_TABLE, inTopicUnits } from '../../../common/configs/config-tables.ts';
import { TIMESTAMP_DIFFERENCE } from '../../../common/configs/removed-topic-configs.ts';
import { TOPIC_TABLE } from '../../../common/configs/topic-configs.ts';
import {
  SOURCE_DEFAULT,
  SOURCE_DYNAMIC_BROKER,
  SOURCE_DYNAMIC_DEFAULT_BROKER,
  SOURCE_STATIC_BROKER,
  SOURCE_TOPIC,
} from './broker-config.ts';

type Properties = ReadonlyMap<string, string>;

/** The effective value of a config, with its source as DescribeConfigs numbers it. */
export interface EffectiveConfig {
  readonly value: string | null;
  readonly source: number;
}

/** The configs of a broker in order of precedence. BrokerConfig implements this interface. */
export interface BrokerConfigLayers {
  readonly dynamicBrokerProperties: Properties;
  readonly dynamicDefaultProperties: Properties;
  readonly staticProperties: Properties;
}

// Broker config names for each topic config. The first name that is set is used.
const BROKER_NAMES: ReadonlyMap<string, readonly string[]> = new Map(
  [...TOPIC_TABLE.values()].map((definition) => {
    const name = definition.brokerConfigName;
    return [definition.name, name === undefined ? [] : (BROKER_TABLE.get(name)?.synonyms ?? [name])];
  }),
);

/**
 * The effective value of a topic config: from the topic, else this broker, else the default of all brokers, else
 * server.properties, else Kafka's default. Brokers have several names for some configs; hours and minutes are converted.
 */
export function effectiveTopicConfig(
  name: string,
  topicProperties: Properties,
  broker: BrokerConfigLayers,
): EffectiveConfig {
  const override = topicProperties.get(name);
  if (override !== undefined) return { value: override, source: SOURCE_TOPIC };
  const layers: readonly [Properties, number][] = [
    [broker.dynamicBrokerProperties, SOURCE_DYNAMIC_BROKER],
    [broker.dynamicDefaultProperties, SOURCE_DYNAMIC_DEFAULT_BROKER],
    [broker.staticProperties, SOURCE_STATIC_BROKER],
  ];
  for (const [properties, source] of layers) {
    for (const brokerName of BROKER_NAMES.get(name) ?? []) {
      const value = properties.get(brokerName);
      if (value !== undefined) return { value: inTopicUnits(brokerName, value), source };
    }
  }
  // Kafka 3.9 has no limit by default. The one hour of Kafka 4 would take precedence over the topic's own difference.
  if (name === 'message.timestamp.after.max.ms' && topicProperties.has(TIMESTAMP_DIFFERENCE))
    return { value: '9223372036854775807', source: SOURCE_DEFAULT };
  return { value: TOPIC_TABLE.get(name)?.defaultValue ?? null, source: SOURCE_DEFAULT };
}

/**
 * The effective configs of one topic. Getters throw RangeError for a name that is not a topic config (a programming
 * error).
 */
export class TopicConfig {
  readonly #topicProperties: Properties;
  readonly #broker: BrokerConfigLayers;
  readonly #values = new Map<string, ParsedConfigValue | null>();

  /** @param topicProperties the topic's own configs (MetadataImage.configs(RESOURCE_TOPIC, name)) */
  constructor(topicProperties: Properties, broker: BrokerConfigLayers) {
    this.#topicProperties = topicProperties;
    this.#broker = broker;
  }

  get overrides(): Properties {
    return this.#topicProperties;
  }

  effective(name: string): EffectiveConfig {
    return effectiveTopicConfig(name, this.#topicProperties, this.#broker);
  }

  value(name: string): ParsedConfigValue | null {
    const cached = this.#values.get(name);
    if (cached !== undefined) return cached;
    const definition = TOPIC_TABLE.get(name);
    if (definition === undefined) throw new RangeError(`there is no topic config ${name}`);
    const value = readConfig(definition, this.effective(name).value);
    this.#values.set(name, value);
    return value;
  }

  /** The value as DescribeConfigs shows it. */
  text(name: string): string | null {
    return configText(this.value(name), TOPIC_TABLE.get(name)?.type ?? 'STRING', this.effective(name).value);
  }

  /** A numeric value. The largest LONG is returned as Infinity. */
  number(name: string): number {
    const value = this.value(name);
    if (typeof value === 'number') return value;
    throw new RangeError(`topic config ${name} is not a number`);
  }

  boolean(name: string): boolean {
    const value = this.value(name);
    if (typeof value === 'boolean') return value;
    throw new RangeError(`topic config ${name} is not a boolean`);
  }

  string(name: string): string {
    const value = this.value(name);
    if (typeof value === 'string') return value;
    throw new RangeError(`topic config ${name} is not a string`);
  }

  list(name: string): readonly string[] {
    const value = this.value(name);
    if (value !== null && typeof value === 'object') return value;
    throw new RangeError(`topic config ${name} is not a list`);
  }
}
