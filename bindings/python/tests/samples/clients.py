"""Clients for the samples."""

from typing import Any

from confluent_kafka import Consumer

from ottla import Broker

PATIENT_SECONDS = 60


def settings(kafka: Broker, user: str | None = None) -> dict[str, Any]:
    return {**kafka.client_options(user).librdkafka, "log_level": 0}


def consumer_of(kafka: Broker, group: str, topic: str, **more: Any) -> Consumer:
    quick = {"heartbeat.interval.ms": 100, "fetch.wait.max.ms": 50}
    consumer = Consumer({**settings(kafka), **quick, "group.id": group, "auto.offset.reset": "earliest", **more})
    consumer.subscribe([topic])
    return consumer


def next_value(consumer: Consumer) -> bytes | None:
    while (message := consumer.poll(PATIENT_SECONDS)) is not None and message.error():
        pass  # The topic may come later.
    assert message is not None
    return message.value()


def values(kafka: Broker, topic: str) -> list[str | None] | None:
    """Returns None when the topic does not exist."""
    return sorted((record.value for record in kafka.records(topic)), key=str) if topic in kafka.topics() else None


def seed(kafka: Broker, topic: str, value: str) -> None:
    kafka.seed({"topics": [{"name": topic, "records": [value]}]})
