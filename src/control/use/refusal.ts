import { KafkaError } from '../../base/kafka-error.ts';
import type { RealKafka } from '../target.ts';

/**
 * The hidden member of the library's `Broker` that holds the marker that tags its run's topics, for the test runner
 * integrations.
 */
export const RUN_MARK = Symbol('ottla.run-mark');

/** The error for a call or an option that needs an ottla broker. */
export function notWithRealKafka({ address }: Pick<RealKafka, 'address'>, what: string): KafkaError {
  const problem = `${what} needs an ottla broker, and OTTLA_USE sends the tests to the Kafka at ${address}`;
  return new KafkaError('UNSUPPORTED_VERSION', problem);
}
