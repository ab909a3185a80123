"""Goal: no test sees what an earlier one has left, and a report has the doctor's words."""

import pytest

import ottla

NEIGHBOURS = """
import os, urllib.request, pytest, ottla
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic

def subjects(broker):
    return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{broker.url}/subjects").read()

@pytest.fixture(scope="module")
def producer(kafka_broker_session):
    kafka_broker_session.create_topic("of-the-module")
    return Producer({"bootstrap.servers": kafka_broker_session.bootstrap_servers, "enable.idempotence": True})

@pytest.fixture
def address():
    return os.environ["KAFKA_BOOTSTRAP_SERVERS"]

@pytest.mark.ottla
def test_the_marker_is_enough(address):
    assert address.startswith("127.0.0.1:")

def test_variables_are_set_for_a_test(address, kafka_broker):
    assert address == kafka_broker.bootstrap_servers
    kafka_broker.close()

def test_and_only_for_it():
    assert "KAFKA_BOOTSTRAP_SERVERS" not in os.environ

@pytest.mark.ottla(topics=["orders:3", ottla.Topic("first", records=["one"])], seed="own.yaml")
def test_leaves_much(kafka_broker, producer):
    assert subjects(kafka_broker) == b'["own-value"]'
    producer.produce("orders", "tea", partition=0)
    assert producer.flush(60) == 0
    admin = AdminClient({"bootstrap.servers": kafka_broker.bootstrap_servers})
    admin.create_topics([NewTopic("by-admin", 2, 1)])["by-admin"].result(60)
    kafka_broker.produce("prices", ["late"])
    kafka_broker.clear(reseed=True)
    assert [kafka_broker.records(topic)[0].value for topic in ("first", "own", "prices")] == ["one", "mine", "seeded"]
    kafka_broker.produce("prices", ["late"])
    kafka_broker.delete_topic("of-the-run")
    kafka_broker.fault(api="Produce", silence=True)

@pytest.mark.ottla(topics=["orders:1"])
def test_finds_nothing(kafka_broker, producer):
    kafka_broker.clear(reseed=True)
    assert kafka_broker.topics() == ["of-the-module", "of-the-run", "orders", "prices"]
    assert [record.value for record in kafka_broker.records("prices")] == ["seeded"]
    assert (kafka_broker.faults(), subjects(kafka_broker)) == ([], b"[]")
    producer.produce("orders", "coffee", partition=0)
    assert producer.flush(60) == 0
    assert [(record.offset, record.value) for record in kafka_broker.records("orders")] == [(0, "coffee")]

@pytest.mark.ottla(topic="orders")
def test_wrong_marker(kafka_broker):
    pass

def test_fails(kafka_broker):
    kafka_broker.seed({"topics": [{"name": "t", "records": ["a"]}], "groups": [{"id": "billing", "offsets": {"t": 0}}]})
    assert False
"""

BROKEN_CLUSTER = """
import time

def test_breaks(kafka_cluster):
    kafka_cluster.create_topic("of-the-test")
    kafka_cluster.partition([[1], [2, 3]])
    kafka_cluster.kill(2)
    kafka_cluster.kill(3)
    kafka_cluster.pause(1)
    assert False

def test_is_whole(kafka_cluster):
    assert [node.state for node in kafka_cluster.nodes] == ["running"] * 3
    assert kafka_cluster.topics() == ["orders"]
    deadline = time.monotonic() + 60  # The broker that answers may not know the newest state yet.
    while kafka_cluster.run("kafka-topics", "--describe", "--under-replicated-partitions"):
        assert time.monotonic() < deadline
    kafka_cluster.produce("orders", [{"partition": partition} for partition in range(3)])
    assert len(kafka_cluster.records("orders")) == 3
"""

WITHOUT_RETURNS = """
import os, pytest

@pytest.fixture(scope="session", autouse=True)
def history(kafka_broker_session):
    kafka_broker_session.produce("history", ["of the session"])

@pytest.fixture(scope="class")
def database():
    pass

@pytest.fixture(scope="class")
def topic(kafka_broker_session):
    kafka_broker_session.create_topic("of-the-class")

class TestFirst:
    def test_makes_a_topic(self, kafka_broker_session, database):
        kafka_broker_session.produce("of-a-test", ["kept"])

class TestSecond:
    def test_has_a_topic(self, kafka_broker_session, topic):
        assert kafka_broker_session.topics() == ["history", "of-a-test", "of-the-class"]

def test_finds_the_records(kafka_broker_session):
    assert [len(kafka_broker_session.records(topic)) for topic in kafka_broker_session.topics()] == [1, 1]

def test_with_a_return_begins_without_records(kafka_broker):
    assert [kafka_broker.records(topic) for topic in kafka_broker.topics()] == [[], []]
"""

NOTES = """
import os, pytest
from confluent_kafka import Consumer

@pytest.fixture(scope="module")
def stuck(request):
    kafka = request.getfixturevalue("kafka_broker_session")
    kafka.create_topic("orders")
    consumer = Consumer({"bootstrap.servers": kafka.bootstrap_servers, "group.id": "billing"})
    consumer.subscribe(["orders"])
    while not consumer.assignment():
        consumer.poll(0.01)
    yield
    consumer.close()

def test_asks_late(request, kafka_broker):
    request.getfixturevalue("stuck")

def test_has_the_variables():
    assert "KAFKA_BOOTSTRAP_SERVERS" in os.environ

def test_leaves_work(kafka_broker):
    kafka_broker.produce("orders", ["tea"])

def test_suffers(kafka_broker):
    kafka_broker.produce("orders", ["tea"])
    assert False
"""

HEALTHY_GROUPS = """
import pytest
from confluent_kafka import Consumer

@pytest.fixture
def readers(kafka_broker):
    kafka_broker.create_topic("quiet")
    consumers = [Consumer({"bootstrap.servers": kafka_broker.bootstrap_servers, "group.id": f"g{n}"}) for n in range(4)]
    for consumer in consumers:
        consumer.subscribe(["quiet"])
    for n, consumer in enumerate(consumers):
        while not consumer.assignment():
            consumer.poll(0.01)
        kafka_broker.wait_for_group(f"g{n}", timeout_ms=60_000)
    yield
    for consumer in consumers:
        consumer.close()

def test_alone(readers):
    assert False

def test_with_problems(kafka_broker, readers):
    kafka_broker.seed({"topics": [{"name": "t", "records": ["a"]}], "groups": [{"id": "billing", "offsets": {"t": 0}}]})
    assert False
"""


def test_problems_come_before_a_few_notes_on_healthy_groups(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(HEALTHY_GROUPS)
    result = pytester.runpytest_subprocess()
    result.assert_outcomes(failed=2)
    notes = [*["note: Group g? is caught up."] * 3, "note: doctor() has the notes on 1 more of the groups."]
    problems = ["warning: Group billing has no active members. Lag: 1*", "  in t-0"]
    for first in (["The doctor finds nothing wrong with the broker."], problems):
        lines = result.outlines[next(i for i, line in enumerate(result.outlines) if line.startswith(first[0][:20])) :]
        pytest.LineMatcher(lines).fnmatch_lines([*first, *notes], consecutive=True)


def test_neighbours(pytester: pytest.Pytester) -> None:
    pytester.makeini("[pytest]\nottla_topics = of-the-run:2\nottla_seed = run.yaml")
    own = "topics: [{name: own, records: [mine]}]\nschemas: [{subject: own-value, schema: '\"string\"'}]"
    pytester.makefile(".yaml", run="topics: [{name: prices, records: [seeded]}]", own=own)
    pytester.makepyfile(NEIGHBOURS)
    result = pytester.runpytest_subprocess("--strict-markers", "-W", "error")
    result.assert_outcomes(passed=5, failed=1, errors=1)
    result.stdout.fnmatch_lines(["*pytest.mark.ottla() got an unexpected keyword argument 'topic'*"])
    result.stdout.fnmatch_lines(["*_ test_fails _*", "*- ottla doctor -*", "*billing*"])


def test_a_cluster_is_repaired(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(BROKEN_CLUSTER)
    result = pytester.runpytest_subprocess("-o", "ottla_topics=orders:3")
    result.assert_outcomes(failed=1, passed=1)
    result.stdout.fnmatch_lines(["*- ottla doctor -*", "Node 1 is paused.", "Node 2 is stopped."])


def test_the_session_fixture_alone_removes_no_records(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(WITHOUT_RETURNS)
    pytester.runpytest_subprocess().assert_outcomes(passed=4)


def test_a_busy_group_is_named_once_and_in_the_next_failure(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(NOTES)
    result = pytester.runpytest_subprocess("-n1", "-W", "error")
    result.assert_outcomes(passed=3, failed=1)
    note = "After *::test_leaves_work: *billing*"
    result.stdout.fnmatch_lines(["*_ test_suffers _*", "*- ottla notes -*", note, "*= ottla notes =*", note])
    result.stdout.no_fnmatch_line("After *::test_suffers: *")


def test_ottla_use_leaves_other_topics_alone(pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> None:
    pytester.makepyfile("""
        import pytest
        @pytest.mark.ottla(topics=["orders:2"])
        @pytest.mark.parametrize("value", ["tea", "coffee"])
        def test_guest(kafka_broker, value):
            kafka_broker.produce("orders", [value])
            assert [record.value for record in kafka_broker.records("orders")] == [value]
            assert kafka_broker.client_options().aiokafka["sasl_plain_username"] == "admin"
            assert kafka_broker.run("kafka-topics", "--list").split() == ["orders", "theirs"]
    """)
    with ottla.start_broker(users={"admin": "secret"}, topics=[ottla.Topic("theirs", records=["kept"])]) as other:
        monkeypatch.setenv("OTTLA_USE", other.bootstrap_servers)
        monkeypatch.setenv("OTTLA_COMMAND_CONFIG", other.variables["OTTLA_COMMAND_CONFIG"])
        pytester.runpytest_subprocess().assert_outcomes(passed=2)
        assert (other.topics(), other.records("theirs")[0].value) == (["theirs"], "kept")
