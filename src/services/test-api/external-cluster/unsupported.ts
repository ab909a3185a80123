import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { ExternalCluster } from '../test-cluster.ts';

/**
 * The key under which the library's `Broker` exposes its run marker to the test runner integrations. The marker is the
 * config value that tags a test run's topics on an external cluster.
 */
export const RUN_MARKER = Symbol('ottla.run-mark');

/** The error for a call or an option that needs an ottla broker. */
export function needsOttlaBrokerError({ address }: Pick<ExternalCluster, 'address'>, feature: string): KafkaError {
  const problem = `${feature} needs an ottla broker, and OTTLA_USE sends the tests to the Kafka at ${address}`;
  return new KafkaError('UNSUPPORTED_VERSION', problem);
}
