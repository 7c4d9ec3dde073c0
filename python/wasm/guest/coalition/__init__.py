"""The package coalition in a WebAssembly module: only what rules use.

Each file of this folder replaces the native file of the same name.
"""
from ._errors import (BadSignature, Closed, Malformed, MosaikError, NotFound, Refused, Stale, TimedOut,  # noqa: F401
                      Unreachable)
from .layout import type_of  # noqa: F401


def __getattr__(name: str) -> object:
    if name.startswith('_') or name in ('codec', 'crypto', 'organism'):
        raise AttributeError(name)  # `from coalition import crypto` then imports the submodule
    raise ImportError(f'coalition.{name} is not available in a WebAssembly module; move code for clients to another file')
