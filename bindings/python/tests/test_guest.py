"""Goal: the installed wheel changes nothing for a project that does not use it, and starts no broker without need."""

import os
import re
import sys
from pathlib import Path

import pytest

from ottla.__main__ import command

STRANGER = {
    "early_plugin": """
        import pytest
        @pytest.fixture(scope="session")
        def kafka_cluster():
            return "of a plugin"
    """,
    "conftest": """
        import os, pytest
        @pytest.fixture(autouse=True)
        def settings(monkeypatch):
            monkeypatch.setenv("SHOP_KAFKA", "of the project")
        @pytest.fixture
        def kafka_broker():
            return os.environ["SHOP_KAFKA"]
        @pytest.fixture(scope="module")
        def kafka_broker_session(kafka_cluster):
            return kafka_cluster
    """,
    "test_stranger": """
        '''
        >>> 1
        1
        '''
        import sys, unittest, pytest
        @pytest.mark.parametrize("turn", [1, 2])
        def test_own(request, kafka_broker, kafka_broker_session, turn):
            assert (kafka_broker, kafka_broker_session) == ("of the project", "of a plugin")
            assert [name for name in request.fixturenames if "ottla" in name] == []
        class TestOfAClass:
            @pytest.fixture
            def kafka_cluster_session(self):
                return "of a class"
            def test_own(self, kafka_cluster_session):
                assert kafka_cluster_session == "of a class"
        class Old(unittest.TestCase):
            def test_modules(self):
                loaded = {name for name in sys.modules if "ottla" in name}
                assert loaded <= {"ottla", "ottla._pytest_plugin", "ottla._pytest_fixtures"}
    """,
}

USER = """
import os, pytest

@pytest.fixture(autouse=True)
def address():
    return os.environ.get("KAFKA_BOOTSTRAP_SERVERS")

def test_comes_first(kafka_broker, address):
    assert address == kafka_broker.bootstrap_servers

@pytest.mark.parametrize("is_marked", [False, pytest.param(True, marks=pytest.mark.ottla), False])
def test_one_case_has_the_marker(address, is_marked):
    assert (address is not None) == is_marked

def test_fails(kafka_broker):
    assert False

@pytest.mark.ottla(topics=["orders"], seed="seed.yaml")
class TestMarked:
    class TestOverride:
        @pytest.fixture
        def kafka_broker(self, kafka_broker):
            return kafka_broker.topics()
        def test_it(self, kafka_broker, address):
            assert (kafka_broker, address is None) == (["orders", "prices"], False)

    class TestForeign:
        @pytest.fixture
        def kafka_broker(self):
            return "of the project"
        def test_is_rejected(self, kafka_broker):
            pass
        def test_reaches_ottla(self, kafka_broker, kafka_broker_session):
            assert (kafka_broker, kafka_broker_session.topics()) == ("of the project", ["orders", "prices"])
"""


@pytest.fixture(params=["6.2.5", "7.2.1", pytest.__version__])
def strict_options(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Makes the inner runs use one version of pytest."""
    if request.param != pytest.__version__:
        monkeypatch.setenv("PYTHONPATH", str(Path(os.environ["OLD_PYTEST"], request.param[0])))
    options = "--strict-markers --strict-config -W error --assert=plain"
    others = [f"-pno:{name}" for name in ("xdist", "xdist.looponfail", "anyio")]
    # From Python 3.12 on, unittest warns of the old versions of pytest, also without ottla.
    others.append("-Wignore:TestResult has no addDuration method:RuntimeWarning")
    return [*options.split(), *others, f"--override-ini=minversion={request.param}"]


def test_a_stranger_notices_nothing(pytester: pytest.Pytester, strict_options: list[str]) -> None:
    pytester.makepyfile(**STRANGER)
    version = strict_options[-1].split("=")[-1]
    # Before version 8, a doctest gets its fixtures after the collection, and so it runs an empty one of ottla.
    doctests = ["--doctest-modules"] if version == pytest.__version__ else []

    def story(*more: str) -> list[str]:
        options = ["-p", "early_plugin", *doctests, "--setup-show", *strict_options, *more]
        result = pytester.runpytest_subprocess(*options)
        result.assert_outcomes(passed=4 + len(doctests))
        result.stdout.fnmatch_lines([f"platform * pytest-{version},*"])
        return [line for line in result.outlines if re.search("SETUP|TEARDOWN|::", line)]

    assert story() == story("-p", "no:ottla") != []


def test_the_fixtures_work_beside_those_of_the_project(pytester: pytest.Pytester, strict_options: list[str]) -> None:
    pytester.makepyfile(USER)
    pytester.makefile(".yaml", seed="topics: [prices]")
    result = pytester.runpytest_subprocess(*strict_options)
    result.assert_outcomes(passed=6, failed=1, errors=1)
    result.stdout.fnmatch_lines(["*setup of *test_is_rejected*", "The marker ottla * another fixture kafka_broker. *"])
    result.stdout.fnmatch_lines(["*_ test_fails _*", "*- ottla doctor -*"])


def test_the_list_of_fixtures_has_the_four_public_ones(pytester: pytest.Pytester) -> None:
    names = re.findall(r"^(\w+).* -- .*ottla/_pytest", str(pytester.runpytest("--fixtures").stdout), re.MULTILINE)
    assert sorted(names) == ["kafka_broker", "kafka_broker_session", "kafka_cluster", "kafka_cluster_session"]


@pytest.mark.parametrize(
    ("options", "has_conftest", "count"),
    [("--help", True, 0), ("-VV", True, 0), ("-n1", False, 1), ("-n1", True, 2), ("-n0", False, 1)],
)
def test_an_early_start_needs_a_reader(
    pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch, options: str, has_conftest: bool, count: int
) -> None:
    starts = pytester.makefile(".log", starts="")
    node = pytester.makefile(".sh", node=f'#!/bin/sh\necho start >> "{starts}"\nexec "{command()[0]}" "$@"')
    node.chmod(0o755)
    monkeypatch.setenv("OTTLA_NODE", str(node))
    reads = "import os; os.environ['KAFKA_BOOTSTRAP_SERVERS']\n"
    files = {"tests/test_it": f"{reads}def test_it(): pass"} | ({"tests/conftest": reads} if has_conftest else {})
    pytester.makepyfile(**files)
    assert pytester.run(sys.executable, "-m", "pytest", "-o", "ottla_start_early=broker", options).ret == 0
    assert len(starts.read_text().split()) == count
