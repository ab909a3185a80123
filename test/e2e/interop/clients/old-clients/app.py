"""app.py LIBRARY STEP ADDRESS TOPIC; matrix.ts describes the steps."""

import asyncio
import os
import sys

library, step, address, topic = sys.argv[1:]
version, codec = os.getenv("BROKER_VERSION"), os.getenv("CODEC")
RECORDS = [{"key": b"k%d" % n, "value": os.environb[b"VALUE"]} for n in range(3)]


def show(offset, key, value):
    print(offset, key.decode(), value.decode())


def kafka_python():
    import kafka.admin

    options = {"bootstrap_servers": address}
    if version:
        options["api_version"] = tuple(int(part) for part in version.split("."))
    if step == "create":
        kafka.KafkaAdminClient(**options).create_topics([kafka.admin.NewTopic(topic, 1, 1)])
    elif step == "produce":
        producer = kafka.KafkaProducer(compression_type=codec, linger_ms=100, **options)
        for record in RECORDS:
            producer.send(topic, **record)
        producer.flush()
    else:
        consumer = kafka.KafkaConsumer(topic, group_id=topic, auto_offset_reset="earliest", **options)
        for _ in RECORDS:
            record = next(consumer)
            show(record.offset, record.key, record.value)
        consumer.commit()
        consumer.close()


def pykafka():
    from pykafka import KafkaClient
    from pykafka.common import CompressionType

    # Topics have only a weak reference to their client.
    client = KafkaClient(address)
    handle = client.topics[topic]
    if step == "produce":
        compression = getattr(CompressionType, (codec or "none").upper())
        with handle.get_producer(compression=compression, linger_ms=100) as producer:
            for record in RECORDS:
                producer.produce(record["value"], record["key"])
    else:
        consumer = handle.get_balanced_consumer(topic, managed=True)
        for _ in RECORDS:
            record = consumer.consume()
            show(record.offset, record.partition_key, record.value)
        consumer.commit_offsets()
        consumer.stop()


def confluent_kafka():
    from confluent_kafka import Consumer, Producer

    options = {"bootstrap.servers": address}
    if version:
        options.update({"api.version.request": False, "broker.version.fallback": version})
    if step == "produce":
        producer = Producer({**options, "compression.type": codec or "none"})
        for record in RECORDS:
            producer.produce(topic, **record)
        producer.flush()
    else:
        consumer = Consumer({**options, "group.id": topic, "auto.offset.reset": "earliest"})
        consumer.subscribe([topic])
        for _ in RECORDS:
            record = consumer.poll()
            assert not record.error(), record.error()
            show(record.offset(), record.key(), record.value())
        consumer.close()


async def aiokafka():
    from aiokafka import AIOKafkaConsumer, AIOKafkaProducer

    if step == "produce":
        async with AIOKafkaProducer(bootstrap_servers=address) as producer:
            for record in RECORDS:
                await producer.send_and_wait(topic, **record)
    else:
        options = {"bootstrap_servers": address, "group_id": topic, "auto_offset_reset": "earliest"}
        async with AIOKafkaConsumer(topic, **options) as consumer:
            for _ in RECORDS:
                record = await consumer.getone()
                show(record.offset, record.key, record.value)


{
    "kafka-python": kafka_python,
    "kafka-python-ng": kafka_python,
    "pykafka": pykafka,
    "confluent-kafka": confluent_kafka,
    "aiokafka": lambda: asyncio.run(aiokafka()),
}[library]()
