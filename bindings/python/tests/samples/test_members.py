"""Goal: a forgotten consumer is in nobody's way, and the clients of a wider fixture go on working."""

import threading
from collections.abc import Iterator

import pytest
from confluent_kafka import Consumer, Producer

from ottla import Broker

from .clients import PATIENT_SECONDS, consumer_of, next_value, settings

PATIENT_MS = PATIENT_SECONDS * 1000
FAILS = pytest.mark.xfail(raises=ZeroDivisionError, strict=True)


@pytest.fixture(scope="session")
def forgotten() -> list[Consumer]:
    """Keeps the garbage collector from closing them."""
    return []


@pytest.mark.ottla(topics=["letters"])
@pytest.mark.parametrize("divisor", [1, 2, pytest.param(0, marks=FAILS), pytest.param(0.0, marks=FAILS)])
def test_forgets_its_consumer(kafka_broker: Broker, forgotten: list[Consumer], divisor: float) -> None:
    kafka_broker.produce("letters", [f"for {divisor}"])
    forgotten.append(consumer_of(kafka_broker, "post", "letters"))
    assert next_value(forgotten[-1]) == f"for {divisor}".encode()
    assert 1 / divisor


@pytest.fixture(scope="session")
def listener(kafka_broker_session: Broker) -> Iterator[Consumer]:
    consumer = consumer_of(kafka_broker_session, "listeners", "news", **{"topic.metadata.refresh.interval.ms": 200})
    yield consumer
    consumer.close()


@pytest.mark.ottla(topics=["news"])
@pytest.mark.parametrize("turn", [1, 2, 3])
def test_a_consumer_of_the_session_reads_a_topic_of_the_marker(
    kafka_broker: Broker, listener: Consumer, turn: int
) -> None:
    kafka_broker.produce("news", [f"news {turn}"])
    assert next_value(listener) == f"news {turn}".encode()
    listener.commit(asynchronous=False)


@pytest.fixture(scope="session")
def billing(kafka_broker_session: Broker) -> Iterator[None]:
    """An application with transactions. The seed of the run has offsets for its group."""
    kafka_broker_session.create_topic("invoices:3")
    consumer = consumer_of(kafka_broker_session, "billing", "orders", **{"enable.auto.commit": False})
    producer = Producer({**settings(kafka_broker_session), "transactional.id": "billing", "linger.ms": 0})
    producer.init_transactions(PATIENT_SECONDS)
    ends = threading.Event()

    def work() -> None:
        while not ends.is_set():
            if (order := consumer.poll(0.05)) and (value := order.value()) and not order.error():
                producer.begin_transaction()
                producer.produce("invoices", b"invoice for " + value)
                positions = consumer.position(consumer.assignment())
                producer.send_offsets_to_transaction(positions, consumer.consumer_group_metadata(), PATIENT_SECONDS)
                producer.commit_transaction(PATIENT_SECONDS)

    thread = threading.Thread(target=work)
    thread.start()
    kafka_broker_session.wait_for_group("billing", timeout_ms=PATIENT_MS)
    yield
    ends.set()
    thread.join()
    consumer.close()


@pytest.mark.parametrize("turn", [1, 2, 3])
def test_leaves_work_in_flight(kafka_broker: Broker, billing: None, turn: int) -> None:
    kafka_broker.produce("orders", [f"tea {turn}"] * 10)
    invoices = kafka_broker.wait_for_records("invoices", timeout_ms=PATIENT_MS)
    assert {invoice.value for invoice in invoices} == {f"invoice for tea {turn}"}
