"""Converts values whose layouts have added fields, through the host."""
from __future__ import annotations

import re

import _coalition as host

FROM_FLAT, TO_FLAT = range(2)  # enum wasm_conversion
_VALUE, _ERROR = 3, 4          # enum wasm_slot


def has_added_fields(layout: str) -> bool:
    return re.search(r'@\d+:', layout) is not None


def convert(layout: str, conversion: int, data: bytes) -> bytes:
    raw = layout.encode()
    if host.convert(raw, len(raw), conversion, data, len(data)) < 0:
        raise ValueError(host.read(_ERROR).decode(errors='replace'))
    return host.read(_VALUE)
