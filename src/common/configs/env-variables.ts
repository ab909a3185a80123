import { parseObject } from '../base/json-object.ts';
import { propertyOfVariable } from './properties.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** Variables of the official images that start with KAFKA_ but are no broker properties. */
const NOT_PROPERTIES =
  /^KAFKA_(?:HEAP_OPTS|OPTS|JVM_PERFORMANCE_OPTS|GC_LOG_OPTS|JMX_\w+|LOG4J_\w+|TOOLS_LOG4J_\w+|VERSION|HOME|DEBUG|CLUSTER_ID|BOOTSTRAP_SERVERS|BROKERS?|URL|SCHEMA_REGISTRY_URL)$/;

export const JAVA_OPTIONS_VARIABLE = 'KAFKA_OPTS';

/** A launcher that has written a node's properties file passes the origins of its lines in this variable. */
const ORIGINS_VARIABLE = 'OTTLA_NODE_CONFIG_ORIGINS';

/**
 * Reads broker properties from the environment, like the images apache/kafka and confluentinc/cp-kafka:
 * `KAFKA_NUM_PARTITIONS=3` is `num.partitions=3`.
 */
export function propertiesFromEnvironment(env: Environment): Map<string, string> {
  return new Map([...variablesOfProperties(env)].map(([property, variable]) => [property, env[variable] ?? '']));
}

const isConfigVariable = (name: string): boolean => name.startsWith('KAFKA_') && !NOT_PROPERTIES.test(name);

/** The name of the variable that sets each of these properties. */
export function variablesOfProperties(env: Environment): Map<string, string> {
  const names = Object.keys(env).filter((name) => env[name] !== undefined && isConfigVariable(name));
  return new Map(names.map((name) => [propertyOfVariable(name.slice('KAFKA_'.length)), name]));
}

/** The JAAS file is all that ottla takes from the options of a JVM. */
export function namesJaasFile(javaOptions: string): boolean {
  return javaOptions.includes('-Djava.security.auth.login.config=');
}

export function withoutVariables(env: Environment, names: readonly string[]): Environment {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !names.includes(name)));
}

/** The environment of a node whose launcher has resolved its configs. */
export function withoutConfigVariables(env: Environment): Environment {
  return withoutVariables(env, Object.keys(env).filter(isConfigVariable));
}

export function originsVariable(origins: ReadonlyMap<string, string>): Record<string, string> {
  return { [ORIGINS_VARIABLE]: JSON.stringify(Object.fromEntries(origins)) };
}

/** Undefined when the user has written the properties file. */
export function originsIn(env: Environment): Map<string, string> | undefined {
  const origins = parseObject(env[ORIGINS_VARIABLE] ?? '');
  return origins && new Map(Object.entries(origins).map(([name, origin]) => [name, String(origin)]));
}
