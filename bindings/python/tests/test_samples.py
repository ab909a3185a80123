"""Goal: the suite in samples/ passes in random orders, also on another Kafka. OTTLA_ORDERS=FIRST,COUNT tries more."""

import os
from pathlib import Path

import pytest

import ottla

SAMPLES = Path(__file__).with_name("samples")
FIRST, COUNT = map(int, os.environ.get("OTTLA_ORDERS", "1,2").split(","))


@pytest.mark.parametrize("seed", range(FIRST, FIRST + COUNT))
def test_order(pytester: pytest.Pytester, seed: int) -> None:
    # The four slow tests of the settings do the same in every order, so one order is enough for them.
    options, count = ([], 38) if seed == FIRST else (["-k", "not test_settings"], 34)
    pytester.runpytest_subprocess(SAMPLES, f"--order={seed}", *options).assert_outcomes(passed=count, xfailed=2)


def test_with_ottla_use(pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> None:
    without_start = ["-o", "ottla_users=", "-o", "ottla_acls=false", "-o", "ottla_config="]
    with ottla.start_broker(users={"admin": "secret"}, topics=[ottla.Topic("theirs", records=["kept"])]) as other:
        monkeypatch.setenv("OTTLA_USE", other.bootstrap_servers)
        monkeypatch.setenv("OTTLA_COMMAND_CONFIG", other.variables["OTTLA_COMMAND_CONFIG"])
        chosen = [str(SAMPLES / "test_scopes.py"), "-k", "outside or Cheap or (Dear and price)", f"--order={FIRST}"]
        pytester.runpytest_subprocess(*chosen, *without_start).assert_outcomes(passed=9)
        assert (other.topics(), other.records("theirs")[0].value) == (["theirs"], "kept")
