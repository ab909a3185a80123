"""Puts the tests into a random order."""

import random

import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--order", type=int, default=random.randrange(10**6), help="the seed of the order")


def pytest_report_header(config: pytest.Config) -> str:
    return f"order: repeat it with --order={config.getoption('order')}"


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """An even seed keeps the tests of each class, module and package together. An odd one mixes all."""
    seed = config.getoption("order")

    def place(item: pytest.Item) -> list[float]:
        return [random.Random(f"{seed} {node.nodeid}").random() for node in ([item] if seed % 2 else item.listchain())]

    items.sort(key=place)
