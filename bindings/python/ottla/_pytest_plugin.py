"""The fixtures `kafka_broker` and `kafka_cluster`. A run that uses neither loads only this file."""

from __future__ import annotations

from collections.abc import Generator, Iterator
from typing import TYPE_CHECKING, cast

import pytest

if TYPE_CHECKING:
    from ._broker import Broker, Cluster
    from ._pytest_run import Kind, Run

RUNS: pytest.StashKey[dict[str, Run]] = pytest.StashKey()
LISTS = {
    "topics": "topics for all tests, each as name[:partitions[:replication-factor]]",
    "config": "broker properties, a name=value on each line",
    "users": "the only users who get in, a name:password on each line",
    "variables": "more environment variables that get the address of the brokers",
}
TEXTS = {
    "seed": "a seed file that is written again before each test",
    "brokers": "the number of brokers of kafka_cluster (default: 3)",
    "start_early": "broker or cluster: start it before conftest.py is imported, and set its variables for the run",
}
FLAGS = {"like_kafka": "answer as Apache Kafka does where ottla is friendlier", "tls": "encrypt", "acls": "check ACLs"}


def pytest_addoption(parser: pytest.Parser) -> None:
    for name, text in LISTS.items():
        parser.addini(f"ottla_{name}", text, type="linelist")
    for name, text in TEXTS.items():
        parser.addini(f"ottla_{name}", text)
    for name, text in FLAGS.items():
        parser.addini(f"ottla_{name}", text, type="bool", default=False)


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "ottla(topics=[...], seed=FILE): what kafka_broker or kafka_cluster begins with")


def _run(config: pytest.Config, kind: Kind) -> Run:
    from ._pytest_run import Run

    runs = config.stash.setdefault(RUNS, {})
    if kind not in runs:
        runs[kind] = Run(config, kind)
    return runs[kind]


@pytest.hookimpl(tryfirst=True)  # pytest-django reads the application's settings in this hook.
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    if kind := early_config.getini("ottla_start_early"):
        if kind not in ("broker", "cluster"):
            raise pytest.UsageError(f"ottla_start_early must be broker or cluster, not {kind!r}")
        _run(early_config, kind).start_early()


@pytest.fixture(scope="session")
def kafka_broker_session(pytestconfig: pytest.Config) -> Broker:
    """The broker of `kafka_broker`, for fixtures of a wider scope. This fixture clears nothing."""
    return _run(pytestconfig, "broker").share()


@pytest.fixture(scope="session")
def kafka_cluster_session(pytestconfig: pytest.Config) -> Cluster:
    """The cluster of `kafka_cluster`, for fixtures of a wider scope. This fixture clears nothing."""
    return cast("Cluster", _run(pytestconfig, "cluster").share())


@pytest.fixture
def kafka_broker(request: pytest.FixtureRequest) -> Iterator[Broker]:
    """A Kafka broker, which is cleared for this test."""
    yield from _run(request.config, "broker").lend(request.node)


@pytest.fixture
def kafka_cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A cluster of three Kafka brokers, which is repaired and cleared for this test."""
    yield from cast("Iterator[Cluster]", _run(request.config, "cluster").lend(request.node))


@pytest.fixture(autouse=True)
def _ottla_first(request: pytest.FixtureRequest) -> None:
    """The test's other fixtures may read the variables, so ottla's come first. The marker alone asks for a broker."""
    __tracebackhide__ = True
    names = [name for name in ("kafka_broker", "kafka_cluster") if name in request.fixturenames]
    for name in names or (["kafka_broker"] if request.node.get_closest_marker("ottla") else []):
        request.getfixturevalue(name)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    if report.failed and report.when != "teardown":
        for run in item.config.stash.get(RUNS, {}).values():
            run.explain(item, report)
    return report
