"""The parts of tools/run-tests and tools/nightly, on the standard library alone."""
