"""A suite in which each kind of leak fails a test. ../test_samples.py runs it in random orders."""
