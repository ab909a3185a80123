"""These tests run against the installed wheel; test/e2e/interop/packages/pytest.test.ts prepares that."""

pytest_plugins = ["pytester"]
