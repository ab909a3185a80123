"""Goal: no ACL, config, quota, user, partition, fault or leader outlives its test. Each test looks, then changes."""

from typing import Any

import confluent_kafka.admin
import pytest
from confluent_kafka import Producer

from ottla import Broker, Cluster

from .clients import PATIENT_SECONDS, settings

admin: Any = confluent_kafka.admin  # Its types do not export all of its classes.


def send(kafka: Broker, user: str, size: int) -> str | None:
    """Returns the name of the error."""
    errors = []
    producer = Producer(settings(kafka, user))
    producer.produce("settings", "x" * size, partition=0, on_delivery=lambda error, _: errors.append(error))
    producer.flush(PATIENT_SECONDS)
    return errors[0].name() if errors[0] else None


@pytest.mark.parametrize("turn", [1, 2])
def test_a_broker(kafka_broker: Broker, turn: int) -> None:
    client = admin.AdminClient(settings(kafka_broker))
    assert (send(kafka_broker, "shop", 1), send(kafka_broker, "admin", 1000)) == ("TOPIC_AUTHORIZATION_FAILED", None)
    assert len(client.list_topics("settings", PATIENT_SECONDS).topics["settings"].partitions) == 1
    assert "guest" not in client.describe_user_scram_credentials().result()
    assert kafka_broker.run("kafka-configs", "--describe", "--entity-type", "clients") == ""
    assert kafka_broker.faults() == []

    for kind, name, config, value in [
        ("topic", "settings", "max.message.bytes", "200"),
        ("broker", "1", "log.retention.ms", "3600000"),
        ("group", "readers", "consumer.session.timeout.ms", "50000"),
    ]:
        [described] = client.describe_configs([admin.ConfigResource(kind, name)]).values()
        assert described.result()[config].value != value
        entry = admin.ConfigEntry(config, value, incremental_operation=admin.AlterConfigOpType.SET)
        resource = admin.ConfigResource(kind, name, incremental_configs=[entry])
        client.incremental_alter_configs([resource])[resource].result()
    acl = admin.AclBinding("topic", "settings", "literal", "User:shop", "*", "all", "allow")
    client.create_acls([acl])[acl].result()
    client.create_partitions([admin.NewPartitions("settings", 4)])["settings"].result()
    scram = admin.ScramCredentialInfo(admin.ScramMechanism.SCRAM_SHA_256, 4096)
    client.alter_user_scram_credentials([admin.UserScramCredentialUpsertion("guest", scram, b"word")])["guest"].result()
    kafka_broker.run("kafka-configs", "--alter", "--client", "slow", "--add-config", "producer_byte_rate=1024")
    kafka_broker.fault(api="Produce", error="NOT_ENOUGH_REPLICAS")


@pytest.fixture(scope="session")
def first_leaders() -> list[object]:
    return []


@pytest.mark.parametrize("turn", [1, 2])
def test_a_cluster(kafka_cluster: Cluster, first_leaders: list[object], turn: int) -> None:
    topic = admin.AdminClient(settings(kafka_cluster)).list_topics("spread", PATIENT_SECONDS).topics["spread"]
    places = [(partition.leader, partition.replicas) for _, partition in sorted(topic.partitions.items())]
    first_leaders.append(places)
    assert (sorted(leader for leader, _ in places), places) == ([1, 2, 3], first_leaders[0])
    kafka_cluster.move_leader("spread", 0)
    if len(first_leaders) == 1:  # Each return of a node takes seconds.
        kafka_cluster.stop(1)
