/** @confluentinc/schemaregistry: registers, writes, reads with a newer schema, and is rejected; in all three formats. */
const { create, createFileRegistry, createMutableRegistry } = require('@bufbuild/protobuf');
const { FieldDescriptorProto_Type, FileDescriptorProtoSchema } = require('@bufbuild/protobuf/wkt');
const confluent = require('@confluentinc/schemaregistry');
const { Kafka, logLevel } = require('kafkajs');

const { SerdeType } = confluent;
const [bootstrap, url] = process.argv.slice(2);
const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING });
const registry = new confluent.SchemaRegistryClient({ baseURLs: [url] });

async function send(topic, serializer, value) {
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic, messages: [{ value: await serializer.serialize(topic, value) }] });
  await producer.disconnect();
}

async function read(topic, deserializer, count) {
  const consumer = kafka.consumer({ groupId: topic });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  const values = [];
  await new Promise((resolve, reject) => {
    const eachMessage = async ({ message }) => {
      await deserializer.deserialize(topic, message.value).then((value) => values.push(value), reject);
      if (values.length === count) resolve();
    };
    consumer.run({ eachMessage });
  });
  await consumer.disconnect();
  return values;
}

async function rejection(subject, schema, schemaType) {
  const isCompatible = await registry.testSubjectCompatibility(subject, { schema, schemaType });
  const error = await registry.register(subject, { schema, schemaType }).catch((reason) => reason);
  return `${isCompatible} ${error.status}`;
}

/** Registers two versions of a schema, and writes a record with each. */
async function roundTrip(type, texts, incompatible, Serializer, Deserializer) {
  const topic = `confluent-${type.toLowerCase()}`;
  const useLatest = { useLatestVersion: true };
  for (const [i, value] of [{ name: 'Ada' }, { name: 'Bob', age: 40 }].entries()) {
    await registry.register(`${topic}-value`, { schema: texts[i], schemaType: type });
    registry.clearLatestCaches();
    await send(topic, new Serializer(registry, SerdeType.VALUE, useLatest), value);
  }
  const values = await read(topic, new Deserializer(registry, SerdeType.VALUE, useLatest), 2);
  console.log(type, JSON.stringify(values), await rejection(`${topic}-value`, incompatible, type));
}

/** A Protobuf message, as a compiler would generate it. */
function messageOf(...fields) {
  const file = create(FileDescriptorProtoSchema, {
    name: 'user.proto',
    package: 'test',
    syntax: 'proto3',
    messageType: [{ name: 'User', field: fields.map(([name, type], i) => ({ name, type, number: i + 1, label: 1 })) }],
  });
  return createFileRegistry(file, () => undefined).getMessage('test.User');
}

async function protobuf() {
  const name = ['name', FieldDescriptorProto_Type.STRING];
  const versions = [messageOf(name), messageOf(name, ['age', FieldDescriptorProto_Type.INT32])];
  for (const [i, value] of [{ name: 'Ada' }, { name: 'Bob', age: 40 }].entries()) {
    const settings = { autoRegisterSchemas: true, registry: createMutableRegistry(versions[i]) };
    const serializer = new confluent.ProtobufSerializer(registry, SerdeType.VALUE, settings);
    await send('confluent-protobuf', serializer, create(versions[i], value));
  }
  const deserializer = new confluent.ProtobufDeserializer(registry, SerdeType.VALUE, {});
  const values = await read('confluent-protobuf', deserializer, 2);
  const incompatible = 'syntax = "proto3"; package test; message User { int32 name = 1; }';
  const shown = values.map(({ name, age }) => ({ name, age }));
  console.log('PROTOBUF', JSON.stringify(shown), await rejection('confluent-protobuf-value', incompatible, 'PROTOBUF'));
}

async function main() {
  const record = (...fields) => JSON.stringify({ type: 'record', name: 'User', fields });
  const name = { name: 'name', type: 'string' };
  await roundTrip(
    'AVRO',
    [record(name), record(name, { name: 'age', type: 'int', default: 7 })],
    record(name, { name: 'mail', type: 'string' }),
    confluent.AvroSerializer,
    confluent.AvroDeserializer,
  );
  const object = (properties) => JSON.stringify({ type: 'object', properties, additionalProperties: false });
  await roundTrip(
    'JSON',
    [object({ name: { type: 'string' } }), object({ name: { type: 'string' }, age: { type: 'integer' } })],
    object({ name: { type: 'integer' } }),
    confluent.JsonSerializer,
    confluent.JsonDeserializer,
  );
  await protobuf();
}

main().then(
  () => process.exit(0),
  (error) => {
    console.error(error);
    process.exit(1);
  },
);
