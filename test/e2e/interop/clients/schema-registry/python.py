"""confluent-kafka: registers, writes, reads with a newer schema, and is rejected; in all three formats."""
import sys
from confluent_kafka import Consumer, Producer
from confluent_kafka.schema_registry import Schema, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

bootstrap, url = sys.argv[1:]
registry = SchemaRegistryClient({'url': url})
producer = Producer({'bootstrap.servers': bootstrap})

def send(topic, serializer, value):
    producer.produce(topic, serializer(value, SerializationContext(topic, MessageField.VALUE)))
    assert producer.flush(20) == 0

def read(topic, deserializer, count):
    consumer = Consumer({'bootstrap.servers': bootstrap, 'group.id': topic, 'auto.offset.reset': 'earliest'})
    consumer.subscribe([topic])
    values = []
    while len(values) < count:
        message = consumer.poll(20)
        assert message is not None, 'timed out'
        assert message.error() is None, message.error()
        values.append(deserializer(message.value(), SerializationContext(topic, MessageField.VALUE)))
    consumer.close()
    return values

def rejected(subject, text, kind):
    try:
        registry.register_schema(subject, Schema(text, kind))
    except SchemaRegistryError as error:
        return error.http_status_code
    return 'accepted'

V1 = '{"type":"record","name":"User","fields":[{"name":"name","type":"string"}]}'
V2 = '{"type":"record","name":"User","fields":[{"name":"name","type":"string"},{"name":"age","type":"int","default":7}]}'
BAD = '{"type":"record","name":"User","fields":[{"name":"name","type":"string"},{"name":"mail","type":"string"}]}'
send('avro', AvroSerializer(registry, V1), {'name': 'Ada'})
send('avro', AvroSerializer(registry, V2), {'name': 'Bob', 'age': 40})
print('avro', read('avro', AvroDeserializer(registry, V2), 2), rejected('avro-value', BAD, 'AVRO'))

J1 = '{"title":"User","type":"object","properties":{"name":{"type":"string"}},"additionalProperties":false}'
J2 = '{"title":"User","type":"object","properties":{"name":{"type":"string"},"age":{"type":"integer"}},"additionalProperties":false}'
JBAD = '{"title":"User","type":"object","properties":{"name":{"type":"integer"}},"additionalProperties":false}'
def same(value, context):
    return value
send('json', JSONSerializer(J1, registry, same), {'name': 'Ada'})
send('json', JSONSerializer(J2, registry, same), {'name': 'Bob', 'age': 40})
print('json', read('json', JSONDeserializer(J2, same, registry), 2), rejected('json-value', JBAD, 'JSON'))

def message(fields):
    file = descriptor_pb2.FileDescriptorProto(name='user.proto', package='test', syntax='proto3')
    user = file.message_type.add(name='User')
    for number, (name, kind) in enumerate(fields, 1):
        user.field.add(name=name, number=number, type=kind, label=1)
    pool = descriptor_pool.DescriptorPool()
    pool.Add(file)
    return message_factory.GetMessageClass(pool.FindMessageTypeByName('test.User'))

settings = {'use.deprecated.format': False}
P1, P2 = message([('name', 9)]), message([('name', 9), ('age', 5)])
send('protobuf', ProtobufSerializer(P1, registry, settings), P1(name='Ada'))
send('protobuf', ProtobufSerializer(P2, registry, settings), P2(name='Bob', age=40))
values = read('protobuf', ProtobufDeserializer(P2, settings, registry), 2)
PBAD = 'syntax = "proto3"; package test; message User { int32 name = 1; }'
print('protobuf', [(value.name, value.age) for value in values], rejected('protobuf-value', PBAD, 'PROTOBUF'))
print(sorted(registry.get_subjects()), registry.get_versions('avro-value'))

# These records have the GUID of their schema in a header.
def send_with_header(topic, serializer, value):
    context = SerializationContext(topic, MessageField.VALUE, [])
    payload = serializer(value, context)
    producer.produce(topic, payload, headers=context.headers)
    assert producer.flush(20) == 0

in_header = {'schema.id.serializer': header_schema_id_serializer}
send_with_header('headers', AvroSerializer(registry, V1, conf=in_header), {'name': 'Ada'})
send_with_header('headers', ProtobufSerializer(P2, registry, {**settings, **in_header, 'subject.name.strategy': lambda *_: 'protobuf-value'}), P2(name='Bob', age=40))
