"""Goal: the public methods pass test/services/test-api/scenarios.json, on one broker and on three."""

import base64
import contextlib
import dataclasses
import json
import re
import threading
import uuid
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from confluent_kafka import Consumer, Producer

from ottla import Broker, Fault, KafkaError, Record

SCENARIOS = json.loads(Path(__file__).with_name("scenarios.json").read_text(encoding="utf-8"))["scenarios"]


def snake_case(name: str) -> str:
    return re.sub("[A-Z]", lambda match: f"_{match[0].lower()}", name)


def check(found: Any, expected: Any) -> None:
    """An object may have more members than expected, and a list has exactly that length."""
    if dataclasses.is_dataclass(found):
        for name, value in expected.items():
            check(getattr(found, snake_case(name)), value)
    elif isinstance(expected, dict):
        for name, value in expected.items():
            check(found[name], value)
    elif isinstance(expected, list):
        for item, value in zip(found, expected, strict=True):
            check(item, value)
    else:
        assert (base64.b64encode(found).decode() if isinstance(found, bytes) else found) == expected


def record_of(fields: Any) -> Record | str:
    if isinstance(fields, str):
        return fields
    exact: Any = {name[:-5]: base64.b64decode(value) for name, value in fields.items() if name.endswith("Bytes")}
    return Record(**{name: value for name, value in fields.items() if not name.endswith("Bytes")}, **exact)


class Player:
    def __init__(self, broker: Broker, consumers: contextlib.ExitStack) -> None:
        self.broker, self.consumers = broker, consumers
        self.producers: list[Producer] = []
        self.settings: dict[str, Any] = {**broker.client_options().librdkafka, "client.id": "app"}
        self.faults: dict[int, Fault] = {}

    def call(self, name: str, given: dict[str, Any]) -> Any:
        fields = {snake_case(field): value for field, value in given.items()}
        match name:
            case "produce":
                return self.broker.produce(fields["topic"], map(record_of, fields["records"]))
            case "records":
                read: Any = self.broker.wait_for_records if "count" in fields else self.broker.records
                return {"records": read(**fields)}
            case "seed":
                return self.broker.seed(given)
            case "remember":
                return SimpleNamespace(state=self.broker.remember(**fields))
            case "restore":
                return {"notes": self.broker.restore(**fields)}
            case "fault":
                fault = self.broker.fault(**fields)
                self.faults[fault.id] = fault
                return fault
            case "waitForHits":
                return self.faults[fields.pop("id")].wait_for_hits(fields.pop("hits"), **fields)
            case "removeFault":
                return self.faults[fields["id"]].remove()
        member = getattr(self.broker, snake_case(name))
        answer = member(**fields) if callable(member) else member
        return {name: answer} if isinstance(answer, list) else answer

    @contextlib.contextmanager
    def member(self, group: str, topic: str) -> Iterator[None]:
        quick = {"heartbeat.interval.ms": 100, "auto.commit.interval.ms": 100, "fetch.wait.max.ms": 50}
        consumer = Consumer({**self.settings, **quick, "group.id": group, "auto.offset.reset": "earliest"})
        consumer.subscribe([topic])
        leaves = threading.Event()

        def poll() -> None:
            while not leaves.is_set():
                consumer.poll(0.05)

        thread = threading.Thread(target=poll)
        thread.start()
        try:
            yield
        finally:
            leaves.set()
            thread.join()
            consumer.close()

    def client(self, step: dict[str, Any]) -> None:
        if step["client"] == "join":
            return self.consumers.enter_context(self.member(step["group"], step["topic"]))
        if step["client"] == "leave":
            return self.consumers.close()
        transaction = {"transactional.id": step["transactionalId"]} if step["client"] == "begin" else {}
        producer = Producer({**self.settings, "acks": "all", **transaction})
        self.producers.append(producer)
        if transaction:
            producer.init_transactions(60)
            producer.begin_transaction()
        errors = []
        producer.produce(step["topic"], step["value"], on_delivery=lambda error, _: errors.append(error))
        producer.flush(60)
        assert [error is not None for error in errors] == [step.get("fails", False)], errors


@pytest.mark.parametrize(
    ("fixture", "steps"),
    [
        pytest.param(fixture, scenario["steps"], id=f"{fixture}: {scenario['name']}")
        for fixture, brokers in (("kafka_broker", 1), ("kafka_cluster", 3))
        for scenario in SCENARIOS
        if scenario.get("brokers", 1) <= brokers
    ],
)
def test_scenario(request: pytest.FixtureRequest, fixture: str, steps: list[Any]) -> None:
    variables: dict[str, Any] = {}
    name = f"scenario-{uuid.uuid4().hex[:8]}"
    with contextlib.ExitStack() as consumers:
        player = Player(request.getfixturevalue(fixture), consumers)
        for written in steps:
            text = json.dumps(written).replace("$name", name)
            step = json.loads(re.sub(r'"\$(\w+)"', lambda match: json.dumps(variables[match[1]]), text))
            if "client" in step:
                player.client(step)
            elif "error" in step:
                with pytest.raises(KafkaError, match=re.escape(step["error"]["message"])) as caught:
                    player.call(step["call"], step["input"])
                assert caught.value.error_name == step["error"]["errorName"]
            else:
                answer = player.call(step["call"], step["input"])
                check(answer, step.get("result", {}))
                for variable, field in step.get("save", {}).items():
                    variables[variable] = getattr(answer, snake_case(field))
