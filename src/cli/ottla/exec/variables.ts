/**
 * Environment variables from which applications read their bootstrap servers. Quarkus and Micronaut read
 * KAFKA_BOOTSTRAP_SERVERS, rpk reads RPK_BROKERS. Spring Boot and Spring Cloud Stream have their own. The others appear
 * in the examples of many clients.
 */
export const ADDRESS_VARIABLES = [
  'BOOTSTRAP_SERVERS',
  'KAFKA_BOOTSTRAP_SERVERS',
  'KAFKA_BROKERS',
  'KAFKA_BROKER',
  'KAFKA_URL',
  'SPRING_KAFKA_BOOTSTRAP_SERVERS',
  'SPRING_CLOUD_STREAM_KAFKA_BINDER_BROKERS',
  'OTTLA_BOOTSTRAP_SERVERS',
  'RPK_BROKERS',
] as const;

/**
 * Environment variables in which programs look for their schema registry. Micronaut reads KAFKA_SCHEMA_REGISTRY_URL, rpk reads
 * RPK_REGISTRY_HOSTS.
 */
export const REGISTRY_VARIABLES = [
  'SCHEMA_REGISTRY_URL',
  'KAFKA_SCHEMA_REGISTRY_URL',
  'SPRING_KAFKA_PROPERTIES_SCHEMA_REGISTRY_URL',
  'RPK_REGISTRY_HOSTS',
] as const;

const SINGLE_BROKER_VARIABLES: ReadonlySet<string> = new Set(['KAFKA_BROKER', 'KAFKA_URL']);

/**
 * Returns the environment variables for a command that uses the brokers at `bootstrapServers`. The first broker is the schema
 * registry, too.
 */
export function addressVariables(bootstrapServers: string, hasTls: boolean): Record<string, string> {
  const [first = ''] = bootstrapServers.split(',');
  return Object.fromEntries([
    ...ADDRESS_VARIABLES.map((name) => [name, SINGLE_BROKER_VARIABLES.has(name) ? first : bootstrapServers]),
    ...REGISTRY_VARIABLES.map((name) => [
      name,
      name.endsWith('_URL') ? `${hasTls ? 'https' : 'http'}://${first}` : first,
    ]),
  ]);
}
