"""What the shared files need of the C library, which a WebAssembly module does not have."""
from __future__ import annotations

from types import SimpleNamespace
from typing import Optional

from ._errors import Malformed as Malformed, Refused as Refused  # noqa: F401

# The host checks the layouts of the definition when the module is built, and any other when a rule passes it.
library = SimpleNamespace(layout_check=None)


def check(function: None, layout: Optional[bytes]) -> None:
    pass


def text(value: Optional[str]) -> bytes:
    """The imports take an empty text for NULL."""
    if value is not None and '\0' in value:
        raise ValueError('expected a text without NUL')
    return (value or '').encode()
