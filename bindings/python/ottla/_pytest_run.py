"""The broker or cluster that the tests of one process share, and the work between two tests."""

from __future__ import annotations

import time
from collections.abc import Generator, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from ._broker import LOGIN_VARIABLES, Broker, Cluster, Seed, Topics, start_broker, start_cluster
from ._process import LIMIT_SECONDS
from ._records import Topic, topics_of
from ._results import KafkaError

__tracebackhide__ = True

UNWELL = {"broker-missing", "controller-missing", "partition-without-leader", "too-few-in-sync", "replica-out-of-sync"}
"""The doctor's rules for a cluster that has not recovered yet."""


class Run:
    def __init__(self, config: pytest.Config, kind: str) -> None:
        self._config, self.kind = config, kind
        self._broker: Broker | None = None
        self._borrower: pytest.Item | None = None
        self._topics: list[Topic] = []
        self._is_new = self.is_shared = self.is_handed_over = self._has_own_schemas = False

    def _pairs(self, option: str, separator: str) -> dict[str, str]:
        parts = [line.partition(separator) for line in self._config.getini(option)]
        if not all(found for _, found, _ in parts):
            raise KafkaError("INVALID_CONFIG", f"each line of {option} needs a name, {separator!r} and a value")
        return {name.strip(): value.strip() for name, _, value in parts}

    def _words(self, option: str) -> list[str]:
        return " ".join(self._config.getini(option)).replace(",", " ").split()

    def _running(self) -> Broker:
        """Starts it, also after a test has closed or killed it."""
        if self._broker is None or not self._broker._process.is_running():
            option = self._config.getini
            self._topics = topics_of(self._words("ottla_topics"))
            folder = self._config.inipath.parent if self._config.inipath else self._config.rootpath
            options = {name: option(f"ottla_{name}") for name in ("like_kafka", "tls", "acls")}
            options |= {"config": self._pairs("ottla_config", "="), "users": self._pairs("ottla_users", ":")}
            options |= {"topics": self._topics, "seed": folder / option("ottla_seed") if option("ottla_seed") else None}
            brokers = option("ottla_brokers") or 3
            self._broker = (
                start_broker(**options) if self.kind == "broker" else start_cluster(brokers=brokers, **options)
            )
            self._config.add_cleanup(self._broker.close)
            self._is_new = True
        return self._broker

    def _set_variables(self, broker: Broker) -> pytest.MonkeyPatch:
        patch = pytest.MonkeyPatch()
        for name in LOGIN_VARIABLES:
            patch.delenv(name, raising=False)
        more = dict.fromkeys(self._words("ottla_variables"), broker.bootstrap_servers)
        for name, value in (broker.variables | more).items():
            patch.setenv(name, value)
        return patch

    def share(self) -> Broker:
        """Gives it to code outside of a test, and sets the variables for the rest of the run."""
        broker = self._running()
        self._config.add_cleanup(self._set_variables(broker).undo)
        self._is_new, self.is_shared = False, True
        return broker

    def start_early(self) -> None:
        try:
            if not self.is_shared:
                self.share()
        except KafkaError as error:
            raise pytest.UsageError(error.message) from None

    def hand_over(self) -> Broker:
        self.is_handed_over = True
        return self._running()

    def lend(self, item: pytest.Item) -> Iterator[Run]:
        """Clears it for a test, and removes the test's faults, topics and seeds afterwards."""
        broker = self._running()
        self._borrower, self.is_handed_over = item, False
        topics, seed_count = self._clear(broker), len(broker._seeds)
        patch = self._set_variables(broker)
        try:
            for node, mark in reversed(list(item.iter_markers_with_node("ottla"))):
                marked_topics, seed = _marker(*mark.args, **mark.kwargs)
                is_path = isinstance(seed, str | Path)
                broker._prepare(
                    marked_topics,
                    Path(getattr(node, "path", None) or node.fspath).parent / str(seed) if is_path else seed,
                )
            yield self
        finally:
            patch.undo()
            self._borrower = None
            if broker._process.is_running():
                self._take_back(broker, topics, seed_count)

    def _clear(self, broker: Broker) -> set[str]:
        """Returns the topics with which the test begins."""
        if not self._is_new:
            has_seed = bool(broker._seeds or broker._first_seed)
            broker.clear(schemas=self._has_own_schemas, reseed=has_seed)
        self._is_new = self._has_own_schemas = False
        present = set(broker.topics())
        broker._prepare(topic for topic in self._topics if topic.name not in present)
        return present | {topic.name for topic in self._topics}

    def _take_back(self, broker: Broker, topics: set[str], seed_count: int) -> None:
        try:
            if isinstance(broker, Cluster) and broker._is_own:
                _repair(broker)
            if broker._had_fault:  # Wider fixtures may close their clients before the next clear.
                broker.remove_faults()
                broker._had_fault = False
            for topic in set(broker.topics()) - topics:
                broker.delete_topic(topic)
            broker._seeds, own = broker._seeds[:seed_count], broker._seeds[seed_count:]
            self._has_own_schemas = any(result.schemas > 0 for _, result in own)
            for path in {path for path, _ in own} - {path for path, _ in broker._seeds} - {broker._first_seed}:
                # An empty seed takes the place of the one with this path, so that no reseed brings that one back.
                broker._call("POST /seed", source={"text": "{}", "path": path})
        except BaseException:
            broker.close()  # The next test gets a new one.
            raise

    @pytest.hookimpl(hookwrapper=True)  # Old versions of pluggy have only this kind of wrapper.
    def pytest_runtest_makereport(self, item: pytest.Item) -> Generator[None, Any, None]:
        report = (yield).get_result()
        if report.failed and report.when != "teardown":
            self._explain(item, report)

    def _explain(self, item: pytest.Item, report: pytest.TestReport) -> None:
        """Adds the doctor's words to the report of a failed test."""
        if self._broker is None or not self._broker._is_own or not (self._borrower is item or self.is_shared):
            return
        try:
            # The doctor runs in the brokers, so it says nothing when all are down.
            nodes = self._broker.nodes if isinstance(self._broker, Cluster) else []
            lines = [f"Node {node.id} is {node.state}." for node in nodes if node.state != "running"]
            for finding in self._broker.doctor():
                lines += [f"{finding.severity}: {finding.sentence}", *(f"  {fact}" for fact in finding.evidence)]
            lines = lines or [f"The doctor finds nothing wrong with the {self.kind}."] * (self._borrower is item)
        except KafkaError as error:
            lines = [error.message]
        # A section of the traceback also reaches IDEs and JUnit's XML.
        if lines and (add := getattr(report.longrepr, "addsection", None)):
            add("ottla doctor", "\n".join(lines))
        elif lines:
            report.sections.append(("ottla doctor", "\n".join(lines)))


def _marker(topics: Topics = (), *, seed: Seed | None = None) -> tuple[Topics, Seed | None]:
    return topics, seed


_marker.__qualname__ = "pytest.mark.ottla"  # Python's error for a wrong argument has this name.


def _repair(cluster: Cluster) -> None:
    """Brings back all nodes, and waits until all replicas are in sync."""
    if not cluster._was_disturbed and all(node.state == "running" for node in cluster.nodes):
        return
    nodes = cluster.heal()
    for node in nodes:
        if node.state == "paused":
            cluster.resume(node.id)
    # A start waits for the quorum, which may need the other nodes.
    with ThreadPoolExecutor(len(nodes)) as threads:
        list(threads.map(cluster.start, [node.id for node in nodes if node.state == "stopped"]))
    deadline = time.monotonic() + LIMIT_SECONDS
    while sentences := [finding.sentence for finding in cluster.doctor() if finding.rule in UNWELL]:
        if time.monotonic() > deadline:
            raise KafkaError("REQUEST_TIMED_OUT", " ".join(["The cluster has not recovered.", *sentences]))
        time.sleep(0.05)
    cluster._was_disturbed = False
