// The application of six-tests.test.ts with kafkajs.
import { createInterface } from 'node:readline';
import kafkajs from 'kafkajs';

const retry = { retries: 30, initialRetryTime: 50, maxRetryTime: 500 };
const brokers = String(process.argv[2]).split(',');
const kafka = new kafkajs.Kafka({
  brokers,
  clientId: 'app',
  logLevel: kafkajs.logLevel.NOTHING,
  connectionTimeout: 30_000,
  retry,
});
/** @param {string} line */
const say = (line) => void process.stdout.write(`${line}\n`);
/** @type {import('kafkajs').Consumer | undefined} */
let consumer;

for await (const line of createInterface(process.stdin)) {
  const [verb, first = '', second = '', kind] = line.split(' ');
  if (verb === 'send') {
    const producer = kafka.producer({ idempotent: kind === 'idempotent', retry });
    await producer.connect();
    const sent = producer.send({ topic: first, messages: [{ value: second }] });
    say(
      await sent.then(
        () => 'sent',
        () => 'failed',
      ),
    );
    await producer.disconnect();
  } else if (verb === 'join') {
    consumer = kafka.consumer({ groupId: first, maxWaitTimeInMs: 50, heartbeatInterval: 100, sessionTimeout: 300_000 });
    consumer.on(consumer.events.GROUP_JOIN, () => say('assigned'));
    await consumer.subscribe({ topic: second, fromBeginning: true });
    await consumer.run({ eachMessage: async ({ message }) => say(`record ${message.value}`) });
  } else {
    await consumer?.disconnect();
    say('left');
  }
}
process.exit();
