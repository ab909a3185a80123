import { propertyOfVariable } from '../../../configs/properties.ts';

/** Variables of the official images that start with KAFKA_ but are no broker properties. */
const NOT_PROPERTIES =
  /^KAFKA_(?:HEAP_OPTS|OPTS|JVM_PERFORMANCE_OPTS|GC_LOG_OPTS|JMX_\w+|LOG4J_\w+|TOOLS_LOG4J_\w+|VERSION|HOME|DEBUG|CLUSTER_ID|BOOTSTRAP_SERVERS|BROKERS?|URL|SCHEMA_REGISTRY_URL)$/;

/**
 * Reads broker properties from the environment, like the images apache/kafka and confluentinc/cp-kafka:
 * `KAFKA_NUM_PARTITIONS=3` is `num.partitions=3`.
 */
export function propertiesFromEnvironment(env: Readonly<Record<string, string | undefined>>): Map<string, string> {
  const properties = new Map<string, string>();
  for (const [name, value] of Object.entries(env)) {
    if (value === undefined || !name.startsWith('KAFKA_') || NOT_PROPERTIES.test(name)) continue;
    properties.set(propertyOfVariable(name.slice('KAFKA_'.length)), value);
  }
  return properties;
}
