"""Adapts the standard library to a module, and closes the gaps where a missing clock or entropy would go unnoticed."""
from __future__ import annotations

import _random
import errno
import importlib
import os
import sys
import time
from types import CodeType, ModuleType
from typing import Any, Callable, NoReturn

import _boot
from coalition.organism._native import current


def _no_clock(*_: object) -> NoReturn:
    raise OSError(errno.ENOTCAPABLE, 'a WebAssembly module has no clock; a rule reads self.time_ms')


def _needs_time(function: Callable[..., str], n_arguments: int) -> Callable[..., str]:
    return lambda *arguments: function(*arguments) if len(arguments) >= n_arguments else _no_clock()


class _SeededRandom(_random.Random):
    """`import random` seeds a generator from the system. Here that succeeds, and using the generator fails."""
    _has_seed = False

    def __init__(self, seed: Any = None) -> None:
        self.seed(seed)

    def seed(self, seed: Any = None) -> None:
        self._has_seed = seed is not None
        super().seed(0 if seed is None else seed)

    def setstate(self, state: Any) -> None:
        super().setstate(state)
        self._has_seed = True

    def _check(self) -> None:
        if not self._has_seed:
            raise OSError(errno.ENOTCAPABLE, 'a WebAssembly module has no entropy; use random.Random(seed)')

    def random(self) -> float:
        self._check()
        return super().random()

    def getrandbits(self, k: int) -> int:
        self._check()
        return super().getrandbits(k)


def _load_logging(code: CodeType, names: dict[str, Any]) -> None:
    """Its records get the machine time, or 0 during the build."""
    clock = ModuleType('time')
    vars(clock).update(vars(time), time_ns=lambda: 0 if _boot.folders else current.time_ms * 1_000_000)
    sys.modules['time'] = clock
    try:
        exec(code, names)
    finally:
        sys.modules['time'] = time


def _load_importlib_util(code: CodeType, names: dict[str, Any]) -> None:
    """find_spec() must return None where our finder explains a missing module."""
    exec(code, names)
    find = names['_find_spec']

    def find_or_none(*arguments: Any) -> Any:
        try:
            return find(*arguments)
        except ModuleNotFoundError:
            return None

    names['_find_spec'] = find_or_none


def install() -> None:
    _boot.adapters.update({'logging/__init__.py': _load_logging, 'importlib/util.py': _load_importlib_util})
    importlib.__path__.append('guest')
    for name in 'prefix', 'base_prefix', 'exec_prefix', 'base_exec_prefix', 'executable':
        setattr(sys, name, '')
    vars(sys).setdefault('path', [])
    for name in 'time', 'monotonic', 'perf_counter', 'process_time':
        setattr(time, name, _no_clock)
        setattr(time, f'{name}_ns', _no_clock)
    setattr(os, 'times', _no_clock)
    setattr(time, 'strftime', _needs_time(time.strftime, 2))
    setattr(time, 'asctime', _needs_time(time.asctime, 1))
    setattr(_random, 'Random', _SeededRandom)
