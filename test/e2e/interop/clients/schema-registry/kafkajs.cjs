/** @kafkajs/confluent-schema-registry: registers, writes, reads with a newer schema, and is rejected; in all three formats. */
const { SchemaRegistry, SchemaType } = require('@kafkajs/confluent-schema-registry');
const { Kafka, logLevel } = require('kafkajs');

const [bootstrap, host] = process.argv.slice(2);
const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING });
const registry = new SchemaRegistry({ host });

/** Registers two versions of a schema, writes a record with each, and reads both. */
async function roundTrip(type, texts, incompatible) {
  const topic = `kafkajs-${type.toLowerCase()}`;
  const options = { subject: `${topic}-value` };
  const producer = kafka.producer();
  await producer.connect();
  for (const [i, value] of [{ name: 'Ada' }, { name: 'Bob', age: 40 }].entries()) {
    const { id } = await registry.register({ type, schema: texts[i] }, options);
    await producer.send({ topic, messages: [{ value: await registry.encode(id, value) }] });
  }
  await producer.disconnect();

  const consumer = kafka.consumer({ groupId: topic });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  const values = [];
  await new Promise((resolve, reject) => {
    const eachMessage = async ({ message }) => {
      await registry.decode(message.value).then((value) => values.push(value), reject);
      if (values.length === 2) resolve();
    };
    consumer.run({ eachMessage });
  });
  await consumer.disconnect();
  const rejected = await registry.register({ type, schema: incompatible }, options).catch((error) => error);
  console.log(type, JSON.stringify(values), rejected.status ?? rejected.name ?? 'accepted');
}

async function main() {
  const record = (...fields) => JSON.stringify({ type: 'record', name: 'User', namespace: 'test', fields });
  const name = { name: 'name', type: 'string' };
  const versions = [record(name), record(name, { name: 'age', type: 'int', default: 7 })];
  await roundTrip(SchemaType.AVRO, versions, record(name, { name: 'mail', type: 'string' }));
  const object = (properties) => JSON.stringify({ type: 'object', properties, additionalProperties: false });
  const objects = [
    object({ name: { type: 'string' } }),
    object({ name: { type: 'string' }, age: { type: 'integer' } }),
  ];
  await roundTrip(SchemaType.JSON, objects, object({ name: { type: 'integer' } }));
  const message = (fields) => `syntax = "proto3"; package test; message User { ${fields} }`;
  const messages = [message('string name = 1;'), message('string name = 1; int32 age = 2;')];
  await roundTrip(SchemaType.PROTOBUF, messages, message('int32 name = 1;'));
}

main().then(
  () => process.exit(0),
  (error) => {
    console.error(error);
    process.exit(1);
  },
);
