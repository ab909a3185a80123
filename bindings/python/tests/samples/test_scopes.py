"""Goal: the changes of a fixture last exactly as long as the fixture."""

import subprocess
from collections.abc import Iterator

import pytest

from ottla import Broker, Topic

from .clients import seed, values


@pytest.mark.parametrize("turn", [1, 2, 3])
def test_outside_of_all(kafka_broker: Broker, turn: int) -> None:
    assert {"prices", "shelves", "by-variables", "dynamic", "marked", "own"} & set(kafka_broker.topics()) == set()
    assert values(kafka_broker, "stock") == ["of the run"]
    seed(kafka_broker, "stock", "of a test")
    kafka_broker.create_topic(f"own:{turn}")
    kafka_broker.delete_topic("settings")


@pytest.mark.ottla(topics=[Topic("marked", records=["first"])], seed={"topics": [{"name": "stock", "records": ["m"]}]})
@pytest.mark.parametrize("turn", [1, 2])
def test_with_a_marker(kafka_broker: Broker, turn: int) -> None:
    assert [values(kafka_broker, topic) for topic in ("marked", "stock")] == [["first"], ["m", "of the run"]]
    assert values(kafka_broker, "settings") == []


@pytest.fixture(scope="session")
def shop(kafka_broker_session: Broker) -> Broker:
    """Other fixtures reach the broker only through this one."""
    return kafka_broker_session


@pytest.fixture(scope="class")
def price(request: pytest.FixtureRequest, shop: Broker) -> Iterator[str]:
    seed(shop, "prices", request.cls.__name__)
    yield request.cls.__name__
    assert "prices" in shop.topics()  # The fixture's own teardown comes first.


@pytest.fixture(scope="session")
def late(shop: Broker) -> None:
    seed(shop, "late", "of the session")


@pytest.fixture(scope="session")
def later(shop: Broker) -> None:
    seed(shop, "later", "of the session")


class TestCheap:
    @pytest.mark.parametrize("turn", [1, 2])
    def test_price(self, kafka_broker: Broker, price: str, turn: int) -> None:
        assert values(kafka_broker, "prices") == [price]
        kafka_broker.produce("prices", ["of a test"])

    def test_a_session_fixture_begins_in_the_class(self, kafka_broker: Broker, price: str, late: None) -> None:
        assert (values(kafka_broker, "prices"), values(kafka_broker, "late")) == ([price], ["of the session"])

    def test_one_begins_in_the_test(self, request: pytest.FixtureRequest, kafka_broker: Broker, price: str) -> None:
        kafka_broker.create_topic("own")
        request.getfixturevalue("later")
        assert (values(kafka_broker, "prices"), values(kafka_broker, "later")) == ([price], ["of the session"])


class TestDear(TestCheap):
    pass


@pytest.fixture(scope="session", params=["euro", "pound"])
def currency(request: pytest.FixtureRequest, shop: Broker) -> str:
    seed(shop, "currency", request.param)
    return str(request.param)


@pytest.fixture(scope="module", params=["small", "large"])
def size(request: pytest.FixtureRequest, shop: Broker) -> str:
    seed(shop, "size", request.param)
    return str(request.param)


def test_parameters_change_beside_each_other(kafka_broker: Broker, currency: str, late: None, size: str) -> None:
    found = [values(kafka_broker, topic) for topic in ("currency", "late", "size")]
    assert found == [[currency], ["of the session"], [size]]


@pytest.fixture(scope="class")
def by_variables() -> None:
    subprocess.run(["ottla", "topics", "--create", "--topic", "by-variables"], check=True)


@pytest.fixture(scope="class")
def by_name(request: pytest.FixtureRequest) -> None:
    seed(request.getfixturevalue("kafka_broker_session"), "dynamic", "of a class")


class TestThroughTheVariables:
    def test_it(self, kafka_broker: Broker, shop: Broker, by_variables: None) -> None:
        assert values(kafka_broker, "by-variables") == []


class TestByName:
    def test_it(self, kafka_broker: Broker, by_name: None) -> None:
        assert values(kafka_broker, "dynamic") == ["of a class"]


class TestWithoutTheFixtureOfATest:
    def test_it(self, shop: Broker, price: str) -> None:
        assert values(shop, "prices") == [price]
