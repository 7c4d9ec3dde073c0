"""Warnings about calls that succeed."""
from __future__ import annotations

import functools
import logging


@functools.lru_cache(maxsize=None)
def warn_once(warning: str) -> None:
    """Not by warnings.warn(), which would end a program that runs with `-W error`."""
    logging.getLogger('coalition').warning('warning: %s', warning)
