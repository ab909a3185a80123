"""Goal: the seed of a package's fixture is there for each of its tests, once."""

import pytest

from ottla import Broker

from ..clients import values


@pytest.mark.parametrize("turn", [1, 2])
def test_in_the_package(kafka_broker: Broker, turn: int) -> None:
    assert values(kafka_broker, "shelves") == ["of the package"]
    kafka_broker.produce("shelves", ["of a test"])
