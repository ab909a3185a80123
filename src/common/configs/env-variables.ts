import { isBrokerProperty } from './config-tables.ts';
import { propertyOfVariable } from './properties.ts';

/** Variables of the official images that start with KAFKA_ but are no broker properties. */
const NOT_PROPERTIES =
  /^KAFKA_(?:HEAP_OPTS|OPTS|JVM_PERFORMANCE_OPTS|GC_LOG_OPTS|JMX_\w+|LOG4J_\w+|TOOLS_LOG4J_\w+|VERSION|HOME|DEBUG|CLUSTER_ID|BOOTSTRAP_SERVERS|BROKERS?|URL|SCHEMA_REGISTRY_URL)$/;

/**
 * Reads broker properties from the environment, like the images apache/kafka and confluentinc/cp-kafka:
 * `KAFKA_NUM_PARTITIONS=3` is `num.partitions=3`.
 */
export function propertiesFromEnvironment(env: Readonly<Record<string, string | undefined>>): Map<string, string> {
  return new Map([...variablesOfProperties(env)].map(([property, variable]) => [property, env[variable] ?? '']));
}

/** The name of the variable that sets each of these properties. */
export function variablesOfProperties(env: Readonly<Record<string, string | undefined>>): Map<string, string> {
  const names = Object.keys(env).filter(
    (name) => env[name] !== undefined && name.startsWith('KAFKA_') && !NOT_PROPERTIES.test(name),
  );
  return new Map(names.map((name) => [propertyOfVariable(name.slice('KAFKA_'.length)), name]));
}

/** The variables that configure a broker. KAFKA_OPTS may name its JAAS file. */
export function brokerVariablesIn(env: Readonly<Record<string, string | undefined>>): Record<string, string> {
  const names = [...variablesOfProperties(env).values(), ...(env['KAFKA_OPTS'] === undefined ? [] : ['KAFKA_OPTS'])];
  return Object.fromEntries(names.map((name) => [name, env[name] ?? '']));
}

/**
 * The broker variables that a cluster stores in its directory. Other KAFKA_* variables may be the secrets of an
 * application.
 */
export function clusterVariablesIn(env: Readonly<Record<string, string | undefined>>): Record<string, string> {
  const others = [...variablesOfProperties(env)].flatMap(([property, name]) =>
    isBrokerProperty(property) ? [] : name,
  );
  return Object.fromEntries(Object.entries(brokerVariablesIn(env)).filter(([name]) => !others.includes(name)));
}
