"""Goal: each option of a start and of the config file has its effect, or says that it has none."""

import json
import socket
from pathlib import Path
from urllib.request import ProxyHandler, Request, build_opener

import pytest
from confluent_kafka.admin import AdminClient

import ottla
from ottla import KafkaError

INI = """
[pytest]
ottla_topics =
    orders:3, audit,plain:1:1:cleanup.policy=delete,compact,retention.ms=1000000,
ottla_config =
    num.partitions = 2
    log.cleanup.policy=compact,delete
ottla_users =
    admin:se:cret
    shop:other
ottla_variables = SHOP_KAFKA, BILLING_KAFKA
ottla_seed = seed.yaml
ottla_brokers = 2
ottla_restore_timeout_ms = 20000
ottla_like_kafka = true
ottla_tls = true
ottla_acls = true
ottla_containers = true
"""

OF_THE_RUN = """
import os, re, pytest
from confluent_kafka import Producer

@pytest.mark.parametrize(("fixture", "brokers"), [("kafka_broker", 1), ("kafka_cluster", 2)])
def test_options(request, fixture, brokers):
    kafka = request.getfixturevalue(fixture)
    assert os.environ["SHOP_KAFKA"] == os.environ["BILLING_KAFKA"] == kafka.bootstrap_servers
    assert len(kafka.bootstrap_servers.split(",")) == brokers
    restore = kafka.restore
    def checked_restore(state, **options):
        assert options["timeout_ms"] == 20000
        return restore(state, **options)
    kafka.restore = checked_restore
    inside = kafka.containers.bootstrap_servers
    assert re.fullmatch(",".join([r"host\\.docker\\.internal:\\d+"] * brokers), inside)
    assert os.environ["OTTLA_CONTAINER_BOOTSTRAP_SERVERS"] == inside
    registry = f"https://{inside.split(',')[0]}"
    assert os.environ["OTTLA_CONTAINER_SCHEMA_REGISTRY_URL"] == kafka.containers.registry_url == registry
    assert "delay.ms=3000" in kafka.run("kafka-configs", "--describe", "--all", "--broker", "1")  # like Kafka
    shapes = re.findall(r"Topic: (\\w+).*PartitionCount: (\\d).*cleanup.policy=([a-z,]*[te])\\b",
                        kafka.run("kafka-topics", "--describe", "--exclude-internal"))
    both = "compact,delete"
    assert sorted(shapes) == [("audit", "2", both), ("orders", "3", both), ("plain", "1", "delete,compact"),
                              ("prices", "2", both)]
    assert [record.value for record in kafka.records("prices")] == ["tea"]
    options, errors = kafka.client_options("shop").librdkafka, []
    assert options["security.protocol"] == "sasl_ssl"
    producer = Producer(options)
    producer.produce("orders", "tea", on_delivery=lambda error, _: errors.append(error.name()))
    producer.flush(60)
    assert errors == ["TOPIC_AUTHORIZATION_FAILED"]
"""


def free_ports(count: int) -> list[int]:
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [each.getsockname()[1] for each in sockets]
    for each in sockets:
        each.close()
    return ports


def test_the_options_of_the_config_file(pytester: pytest.Pytester) -> None:
    pytester.makeini(INI)
    pytester.makefile(".yaml", seed="topics: [{name: prices, records: [{key: a, value: tea}]}]")
    pytester.makepyfile(OF_THE_RUN)
    pytester.runpytest_subprocess().assert_outcomes(passed=2)


@pytest.mark.parametrize(
    "topic",
    [
        "audit:3:1:cleanup.policy=compact,delete",
        ottla.Topic("audit", 3, configs={"cleanup.policy": "compact,delete"}),
        {"name": "audit", "partitions": 3, "configs": {"cleanup.policy": "compact,delete"}},
    ],
)
def test_each_form_of_a_topic(kafka_broker: ottla.Broker, topic: ottla.Topic) -> None:
    assert kafka_broker.create_topic(topic)
    assert not kafka_broker.create_topic("audit", 3, 1, {"cleanup.policy": "compact,delete"})
    with pytest.raises(KafkaError, match="audit"):
        kafka_broker.create_topic("audit:2")


@pytest.mark.parametrize(("topic", "words"), [("a:x", '"x"'), ({"nmae": "a"}, "a dict of name, "), (3, "received 3")])
def test_a_wrong_topic_is_rejected(kafka_broker: ottla.Broker, topic: str, words: str) -> None:
    with pytest.raises(KafkaError, match=words):
        kafka_broker.create_topic(topic)


def test_listeners_win_over_the_port() -> None:
    first, second, unused = free_ports(3)
    config = {
        "listeners": f"PLAINTEXT://127.0.0.1:{first},OTHER://127.0.0.1:{second}",
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,OTHER:PLAINTEXT",
    }
    with pytest.warns(UserWarning, match=f"port={unused} has no effect"):
        broker = ottla.start_broker(config=config, port=unused)
    with broker:
        assert broker.bootstrap_servers == f"127.0.0.1:{first}"
        brokers = AdminClient({"bootstrap.servers": f"127.0.0.1:{second}"}).list_topics(timeout=60).brokers
        assert [node.port for node in brokers.values()] == [second]
    with pytest.raises(KafkaError, match="listeners differs from node to node"):
        ottla.start_cluster(config=config)


def test_a_port_is_obeyed_and_a_directory_is_not(tmp_path: Path) -> None:
    [port] = free_ports(1)
    with pytest.warns(UserWarning, match=r"log\.dirs has no effect"):
        broker = ottla.start_broker(port=port, config={"log.dirs": str(tmp_path)})
    with broker:
        assert (broker.bootstrap_servers, list(tmp_path.iterdir())) == (f"127.0.0.1:{port}", [])


def test_the_address_for_containers_is_that_of_their_listener(kafka_broker: ottla.Broker) -> None:
    with ottla.start_broker(containers=True) as broker:
        assert broker.containers.extra_hosts == ["host.docker.internal:host-gateway"]
        # Docker Desktop forwards a container to the same port on the loopback address.
        url = broker.containers.registry_url.replace("host.docker.internal", "127.0.0.1")
        request = Request(f"{url}/ottla/v1/client-options", headers={"Host": broker.containers.bootstrap_servers})
        with build_opener(ProxyHandler({})).open(request) as answer:
            assert json.load(answer)["properties"]["bootstrap.servers"] == broker.containers.bootstrap_servers
    with pytest.raises(KafkaError, match=r"ottla_containers = true for pytest, or start_broker\(containers=True\)"):
        _ = kafka_broker.containers
    assert "OTTLA_CONTAINER_BOOTSTRAP_SERVERS" not in kafka_broker.variables


def test_a_misspelled_switch_is_rejected() -> None:
    with pytest.raises(TypeError, match=r"start_broker\(\) got an unexpected keyword argument 'tsl'"):
        ottla.start_broker(tsl=True)  # type: ignore[call-arg]
