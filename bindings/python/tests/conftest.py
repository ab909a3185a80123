"""These tests run against the installed wheel; test/foreign/packages/pytest.test.ts prepares that."""

pytest_plugins = ["pytester"]
