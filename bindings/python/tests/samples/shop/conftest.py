import pytest

from ottla import Broker

from ..clients import seed


@pytest.fixture(scope="package", autouse=True)
def shelves(kafka_broker_session: Broker) -> None:
    seed(kafka_broker_session, "shelves", "of the package")
