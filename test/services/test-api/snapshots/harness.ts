/** Parts that the tests of states share. */
import { type Consumer, type EachMessageHandler, type Kafka, Partitioners } from 'kafkajs';
import { onTestFinished } from 'vitest';
import { type Broker, type StartBrokerOptions, startBroker } from '../../../../src/index.ts';
import { createKafka } from '../../../support/kafkajs.ts';

export async function brokerWith(options: StartBrokerOptions = {}): Promise<Broker> {
  const broker = await startBroker(options);
  onTestFinished(() => broker.close());
  return broker;
}

export function kafkaOf({ bootstrapServers }: { readonly bootstrapServers: string }, clientId = 'app'): Kafka {
  const retry = { retries: 100, initialRetryTime: 20, maxRetryTime: 500 };
  return createKafka(bootstrapServers, { clientId, retry });
}

/** A consumer that has joined, reads from the beginning, and commits after each record. */
export async function consumerOf(
  kafka: Kafka,
  groupId: string,
  topic: string,
  eachMessage: EachMessageHandler = async () => {},
): Promise<Consumer> {
  const consumer = kafka.consumer({ groupId, heartbeatInterval: 100, maxWaitTimeInMs: 50 });
  onTestFinished(() => consumer.disconnect());
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage, autoCommitThreshold: 1 });
  return consumer;
}

export async function producerOf(kafka: Kafka) {
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  onTestFinished(() => producer.disconnect());
  await producer.connect();
  return producer;
}
