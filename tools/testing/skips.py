"""The cases that `tools/run-tests --strict` may skip. Any other skip means that a tool is missing, and fails."""
from collections.abc import Iterator
from typing import NamedTuple

from .results import Test, short_name_of, skips_of


class Allowed(NamedTuple):
    test: str  # its name, or '' for any
    text: str  # a part of the skipped case's line


ALLOWED: tuple[Allowed, ...] = (
)


def unexpected_skips(tests: list[Test]) -> Iterator[tuple[str, str]]:
    """The name of the test, and the line that it printed."""
    for test in tests:
        name = short_name_of(test)
        for line in skips_of(test):
            if not any(allowed.test in ('', name) and allowed.text in line for allowed in ALLOWED):
                yield name, line
