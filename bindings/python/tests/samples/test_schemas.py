"""Goal: a test's subjects end with it, and the id that a serializer of the session knows keeps its meaning."""

import json
from collections.abc import Callable, Iterator

import pytest
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

from ottla import Broker

pytestmark = pytest.mark.ottla(topics=["drinks"])


def schema(name: str, field: str) -> dict[str, object]:
    return {"type": "record", "name": name, "fields": [{"name": field, "type": "string"}]}


@pytest.fixture(scope="session")
def registry(kafka_broker_session: Broker) -> Iterator[SchemaRegistryClient]:
    options = {"url": kafka_broker_session.schema_registry_url, "basic.auth.user.info": "admin:secret"}
    with SchemaRegistryClient(options) as client:
        yield client


@pytest.fixture(scope="session")
def tea(registry: SchemaRegistryClient) -> Callable[[], bytes]:
    """The serializer registers its schema in the first test that uses it, and never again."""
    encode = AvroSerializer(registry, json.dumps(schema("Order", "item")))
    return lambda: encode({"item": "tea"}, SerializationContext("drinks", MessageField.VALUE)) or b""


@pytest.mark.parametrize(
    "subjects",
    [
        [],
        [],
        *(
            pytest.param([name], marks=pytest.mark.ottla(seed={"schemas": [{"subject": name, "schema": content}]}))
            for name, content in (("users-value", schema("User", "name")), ("towns-value", schema("Town", "town")))
        ),
    ],
)
def test_tea(
    kafka_broker: Broker, registry: SchemaRegistryClient, tea: Callable[[], bytes], subjects: list[str]
) -> None:
    assert registry.get_subjects() == subjects
    kafka_broker.produce("drinks", [tea()])
    assert kafka_broker.records("drinks")[0].value == '{"item":"tea"}'
