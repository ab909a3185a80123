"""A package with a fixture of its own."""
