"""The parts of scripts/run-tests."""
