import { KafkaError } from '../../../common/base/kafka-error.ts';
import { readConfig } from '../../../common/configs/config-definition.ts';
import { isRemovedTopicConfig } from '../../../common/configs/removed-topic-configs.ts';
import { TOPIC_CONFIGS } from '../../../common/configs/topic-configs.ts';
import { JavaException } from '../../java/errors.ts';

function invalidConfiguration(message: string): JavaException {
  return new JavaException('org.apache.kafka.common.errors.InvalidConfigurationException', message);
}

const PUBLIC_CONFIGS = TOPIC_CONFIGS.filter(({ internal }) => !internal);

/** The configs that Kafka 4.0 has removed pass, because only the broker knows whether it has them. */
export function checkTopicConfigNames(names: Iterable<string>): void {
  for (const name of names)
    if (!isRemovedTopicConfig(name) && PUBLIC_CONFIGS.every((config) => config.name !== name))
      throw invalidConfiguration(`Unknown topic config name: ${name}`);
}

/** Checks names and values of topic configs like Kafka's client does. Throws {@link JavaException} with Kafka's text. */
export function checkTopicConfigs(configs: ReadonlyMap<string, string>): void {
  checkTopicConfigNames(configs.keys());
  for (const config of PUBLIC_CONFIGS) {
    try {
      if (configs.has(config.name)) readConfig(config, configs.get(config.name));
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      throw new JavaException('org.apache.kafka.common.config.ConfigException', error.message);
    }
  }
  const minLag = Number(configs.get('min.compaction.lag.ms') ?? 0);
  const maxLag = Number(configs.get('max.compaction.lag.ms') ?? Number.POSITIVE_INFINITY);
  if (minLag > maxLag) {
    throw invalidConfiguration(
      `conflict topic config setting min.compaction.lag.ms (${minLag}) > max.compaction.lag.ms (${maxLag})`,
    );
  }
}
