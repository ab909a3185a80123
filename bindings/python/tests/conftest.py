"""These tests run against the installed wheel; test/interop/pytest.test.ts prepares that."""

pytest_plugins = ["pytester"]
