"""Encodes which range of an ordered map to read, for clients and for rules."""
from __future__ import annotations

from ._datum import sequence, sized, varint

_PREFIX, _FROM, _AFTER, _BEFORE = b'\0', b'\1', b'\2', b'\4'  # enum mk_range_cut


def _query(cuts: list[bytes], reverse: bool, limit: int) -> bytes:
    return varint(int(reverse)) + varint(limit) + sequence([sized(cut) for cut in cuts])
