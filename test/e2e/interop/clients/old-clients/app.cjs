// app.cjs LIBRARY STEP ADDRESS TOPIC; matrix.ts describes the steps.
const { once } = require('node:events');
const { join } = require('node:path');
const { promisify } = require('node:util');

const [name, step, address, topic] = process.argv.slice(2);
const library = require(join(process.env.PACKAGES, name));
const RECORDS = [0, 1, 2].map((n) => ({ key: `k${n}`, value: process.env.VALUE }));

const call = (object, method, ...args) => promisify(object[method]).apply(object, args);

/** Gives `listen` a function that prints a record. Resolves after the last record. */
function printRecords(listen) {
  return new Promise((resolve) => {
    listen(({ offset, key, value }) => {
      console.log(`${offset} ${key} ${value}`);
      if (Number(offset) === RECORDS.length - 1) resolve();
    });
  });
}

async function kafkaNode() {
  if (step === 'consume') {
    const group = new library.ConsumerGroup({ kafkaHost: address, groupId: topic, fromOffset: 'earliest' }, topic);
    await printRecords((print) => group.on('message', print));
    // It advances its offsets after it has emitted the records of a fetch.
    await once(group, 'done');
    return call(group, 'close', true);
  }
  const client = new library.KafkaClient({ kafkaHost: address });
  const producer = new library.Producer(client);
  await once(producer, 'ready');
  if (step === 'create') return call(client, 'createTopics', [{ topic, partitions: 1, replicationFactor: 1 }]);
  const messages = RECORDS.map(({ key, value }) => new library.KeyedMessage(key, value));
  return call(producer, 'send', [{ topic, messages, attributes: process.env.CODEC === 'gzip' ? 1 : 0 }]);
}

async function kafkajs() {
  const kafka = new library.Kafka({ brokers: [address], connectionTimeout: 60_000, logLevel: 0 });
  const kind = { create: 'admin', produce: 'producer', consume: 'consumer' }[step];
  const client = kafka[kind]({ groupId: topic, maxWaitTimeInMs: 100 });
  await client.connect();
  if (step === 'create') await client.createTopics({ topics: [{ topic }], waitForLeaders: false });
  else if (step === 'produce') await client.send({ topic, messages: RECORDS });
  else {
    await client.subscribe({ topic, fromBeginning: true });
    const committed = new Promise((resolve) => client.on(client.events.COMMIT_OFFSETS, resolve));
    await printRecords((print) => client.run({ eachMessage: async ({ message }) => print(message) }));
    await committed;
  }
  await client.disconnect();
}

(name === 'kafka-node' ? kafkaNode() : kafkajs()).then(() => process.exit());
