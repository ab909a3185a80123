"""Common parts of the tests."""

import time
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")
PATIENT_MS = 60_000


def until(condition: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + PATIENT_MS / 1000
    while not (result := condition()):
        assert time.monotonic() < deadline, "the condition has not come true"
        time.sleep(0.01)
    return result
