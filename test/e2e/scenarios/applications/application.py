"""The application of the scenarios for librdkafka. ../applications.ts describes its arguments and its output."""

import os
import signal
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Message, Producer, TopicPartition

arguments: dict[str, str] = dict(argument.split("=", 1) for argument in sys.argv[1:])
properties: dict[str, str] = {name: value for name, value in arguments.items() if "." in name}
topic = arguments["topic"]
commit_every = int(arguments.get("commitEvery", "0"))
is_closing = threading.Event()


def close_at_end_of_input() -> None:
    while os.read(0, 1):
        pass
    is_closing.set()


def meet_poison(consumer: Consumer, message: Message) -> None:
    reaction = arguments["onPoison"]
    if reaction == "replay":
        del arguments["onPoison"]
        arguments["workMs"] = "150"
        consumer.seek(TopicPartition(topic, message.partition(), 0))
        return
    print("poison", flush=True)
    place = TopicPartition(topic, message.partition(), message.offset())
    if reaction == "hang":
        threading.Event().wait()
    elif reaction == "seek":
        time.sleep(0.5)
        consumer.seek(place)
    elif reaction == "pause":
        consumer.pause([place])
        consumer.seek(place)
    elif reaction == "close":
        is_closing.set()
    elif reaction == "kill":
        os.kill(os.getpid(), signal.SIGKILL)
    else:
        raise ValueError(reaction)


def consume(consumer: Consumer) -> None:
    count = 0
    idle_polls = 0
    while not is_closing.is_set():
        message = consumer.poll(0.1)
        if message is None:
            idle_polls += 1 if consumer.assignment() else 0
            if "endsWhenIdle" in arguments and idle_polls >= 10:
                return
        elif message.error() is not None:
            print(message.error(), file=sys.stderr)
        elif message.value() == b"poison" and "onPoison" in arguments:
            meet_poison(consumer, message)
        else:
            idle_polls = 0
            time.sleep(int(arguments.get("workMs", "0")) / 1000)
            print("handled", message.partition(), message.offset(), flush=True)
            count += 1
            if commit_every > 0 and count % commit_every == 0:
                try:
                    consumer.commit(asynchronous=False)
                except KafkaException as error:
                    print(error, file=sys.stderr)


def copy(consumer: Consumer, target: str) -> None:
    producer = Producer({"bootstrap.servers": properties["bootstrap.servers"], "transactional.id": "copier"})
    producer.init_transactions()
    while not is_closing.is_set():
        messages = [message for message in consumer.consume(100, 1) if message.error() is None]
        if not messages:
            continue
        producer.begin_transaction()
        for message in messages:
            producer.produce(target, message.value())
            print("handled", message.partition(), message.offset(), flush=True)
        positions = consumer.position(consumer.assignment())
        producer.send_offsets_to_transaction(positions, consumer.consumer_group_metadata())
        producer.commit_transaction()


def main() -> None:
    threading.Thread(target=close_at_end_of_input, daemon=True).start()
    consumer = Consumer({**properties, "enable.auto.commit": commit_every == 0 and "copyTo" not in arguments})
    if "assign" in arguments:
        consumer.assign([TopicPartition(topic, partition) for partition in range(int(arguments["assign"]))])
    else:
        consumer.subscribe([topic])
    print("started", flush=True)
    if "copyTo" in arguments:
        copy(consumer, arguments["copyTo"])
    else:
        consume(consumer)
    consumer.close()


main()
