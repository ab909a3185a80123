import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { ExternalCluster } from '../test-cluster.ts';

/**
 * The hidden member of the library's `Broker` that holds the marker that tags its run's topics, for the test runner
 * integrations.
 */
export const RUN_MARKER = Symbol('ottla.run-mark');

/** The error for a call or an option that needs an ottla broker. */
export function needsOttlaBrokerError({ address }: Pick<ExternalCluster, 'address'>, feature: string): KafkaError {
  const problem = `${feature} needs an ottla broker, and OTTLA_USE sends the tests to the Kafka at ${address}`;
  return new KafkaError('UNSUPPORTED_VERSION', problem);
}
