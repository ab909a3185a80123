"""member.py CLIENT BOOTSTRAP GROUP: the members of a group with a client for Python. clients.ts describes the input and output."""

import asyncio
import logging
import os
import sys
import threading

client, bootstrap, group = sys.argv[1:]
released = threading.Event()
logging.basicConfig(level=logging.WARNING, format="%(name)s: %(message)s")


def say(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def handle(name, value):
    say(name, "record", value.decode())
    if value == b"slow":
        released.wait()


def librdkafka(name, protocol):
    from confluent_kafka import Consumer, KafkaException

    consumer = Consumer(
        {
            "bootstrap.servers": bootstrap,
            "client.id": name,
            "group.id": group,
            "group.protocol": protocol,
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
            "log_level": 5,
        }
    )
    consumer.subscribe([group], on_lost=lambda _, partitions: say(name, "lost", len(partitions)))
    while True:
        message = consumer.poll(1)
        if message is None:
            continue
        if message.error():
            logging.warning("%s", message.error())
            continue
        handle(name, message.value())
        try:
            consumer.commit(message, asynchronous=False)
            say(name, "committed")
        except KafkaException as error:
            say(name, "failed", error.args[0].name())


def options(name):
    return {
        "bootstrap_servers": bootstrap,
        "client_id": name,
        "group_id": group,
        "auto_offset_reset": "earliest",
        "enable_auto_commit": False,
    }


def kafka_python(name):
    import kafka

    consumer = kafka.KafkaConsumer(group, max_poll_records=1, **options(name))
    # The client can win its first rebalance before it has metadata, and then warns. It does so on Apache Kafka too, if
    # group.initial.rebalance.delay.ms is 0 (docs/internals/broker-details.md).
    consumer.partitions_for_topic(group)
    for message in consumer:
        handle(name, message.value)
        try:
            consumer.commit()
            say(name, "committed")
        except kafka.errors.KafkaError as error:
            say(name, "failed", type(error).__name__)


async def aiokafka(name):
    from aiokafka import AIOKafkaConsumer, ConsumerRebalanceListener, TopicPartition
    from aiokafka.errors import KafkaError

    # The client rebalances in the background, so the listener must wait for the current record.
    busy = asyncio.Lock()

    class Listener(ConsumerRebalanceListener):
        async def on_partitions_revoked(self, _):
            async with busy:
                pass

        def on_partitions_assigned(self, _):
            pass

    # By default it has only its session of 10 s to rejoin, which is less than the slow record takes.
    consumer = AIOKafkaConsumer(rebalance_timeout_ms=300_000, **options(name))
    consumer.subscribe([group], listener=Listener())
    await consumer.start()
    async for message in consumer:
        async with busy:
            await asyncio.to_thread(handle, name, message.value)
            try:
                await consumer.commit({TopicPartition(group, message.partition): message.offset + 1})
                say(name, "committed")
            except KafkaError as error:
                say(name, "failed", type(error).__name__)


consume = {
    "librdkafka-classic": lambda name: librdkafka(name, "classic"),
    "librdkafka-consumer": lambda name: librdkafka(name, "consumer"),
    "kafka-python": kafka_python,
    "aiokafka": lambda name: asyncio.run(aiokafka(name)),
}[client]

for line in sys.stdin:
    command, *arguments = line.split()
    if command == "join":
        threading.Thread(target=consume, args=arguments).start()
    else:
        released.set()
os._exit(0)
