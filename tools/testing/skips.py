"""The cases that `tools/run-tests --strict` may skip. Any other skip means that a tool is missing, and fails."""
from collections.abc import Iterator

from .meson import ROOT
from .results import Test, short_name_of, skips_of

VECTORS = ROOT.parent / 'shared/vectors'  # public data, which is not in the repository
# A test, and a part of the skipped case's line.
ALLOWED = {
    ('install', 'this Python searches nowhere below the prefix'),  # the case applies only to the system's own Python
    ('live_broker', 'apertium-eng-spa is missing'),  # `make nightly` installs that translator, and runs the case
    ('live_gateway_http', 'needs TEST_LONG=1'),  # `make nightly` runs it
}


def unexpected_skips(tests: list[Test]) -> Iterator[tuple[str, str]]:
    """The name of the test, and the line that it printed."""
    for test in tests:
        name = short_name_of(test)
        if not VECTORS.is_dir() and 'vectors' in (test.get('stdout') or '').lower():
            continue
        yield from ((name, line) for line in skips_of(test) if not any(name == allowed and part in line for allowed, part in ALLOWED))
