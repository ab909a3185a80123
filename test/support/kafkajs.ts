/** Creates the kafkajs clients of all tests. */
import { connect } from 'node:net';
import { type Consumer, type ConsumerConfig, Kafka, type KafkaConfig, logLevel } from 'kafkajs';

/** For a test that checks the client's address. A broker advertises `localhost`, which is ::1 first on many machines. No TLS. */
export const OVER_IPV4 = {
  socketFactory: ({ host, port, onConnect }) => connect({ host, port, family: 4 }, onConnect),
} satisfies Partial<KafkaConfig>;

/** By default, kafkajs allows one second for the connection and for its first response. */
const LONG_CONNECT_TIMEOUTS = { connectionTimeout: 60_000, authenticationTimeout: 60_000 };

/** kafkajs's own fetch wait, for a test of consumers as users configure them. */
export const DEFAULT_FETCH_WAIT = { maxWaitTimeInMs: 5000 };

/** `disconnect()` waits for the pending fetch, which kafkajs lets the broker hold for 5 s by default. */
class ShortFetchKafka extends Kafka {
  override consumer(config: ConsumerConfig): Consumer {
    return super.consumer({ maxWaitTimeInMs: 100, ...config });
  }
}

/**
 * A kafkajs client that logs nothing, connects on a busy machine, and whose consumers default to `maxWaitTimeInMs: 100`.
 * @param target comma-separated bootstrap servers, or a config such as `broker.clientOptions().kafkajs`
 */
export function createKafka(target: string | KafkaConfig, options: Partial<KafkaConfig> = {}): Kafka {
  const connection = typeof target === 'string' ? { brokers: target.split(',') } : target;
  return new ShortFetchKafka({ ...LONG_CONNECT_TIMEOUTS, logLevel: logLevel.NOTHING, ...connection, ...options });
}
