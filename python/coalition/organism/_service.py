"""Gives a definition to the library, and runs its rules when the library calls back."""
from __future__ import annotations

import ctypes
from typing import Optional

from .._library import ERR_ROOM, OUT, MosaikError, handle, text
from . import _limits
from ._definition import Definition
from ._driver import reports_of, run_driver
from ._kinds import Refusal
from ._native import DONE, DRIVER_CALLBACK, RULE_CALLBACK, native
from ._rules import Rules, _c_text

# These depend on the host. A refusal for one of them could differ from the other members' outcome.
_HOST_ERRORS = (OSError, ImportError, SystemError)


class Service(Rules):
    """`error` is the first exception that a rule raised since it was last cleared, for tests.
    A node does not keep it, since its traceback holds all that the rule has allocated."""

    def __init__(self, definition: Definition, in_node: bool = False) -> None:
        super().__init__(definition)
        reports = reports_of(definition)
        self._in_node = in_node
        self.error: Optional[BaseException] = None
        self._callbacks = RULE_CALLBACK(self._run), DRIVER_CALLBACK(self._drive) if 'drive' in definition.hooks else None
        self.organism = native.organism_new(text(definition.type), text(definition.descriptions()), definition.revision,
                                            *self._callbacks, None)
        self._declare(definition)
        if reports is not None:
            native.organism_report(self.organism, None, 0)
            for name, since in reports:
                native.organism_report(self.organism, text(name), since)
        if in_node:
            _limits.enforce(self.organism, Service._run_rule.__code__)
        try:
            self.handle = handle(native.organism_service, self.organism, OUT)
        except MosaikError as e:
            self.close()
            raise TypeError(f'{definition.cls.__name__}: {e}') from None

    def close(self) -> None:
        native.organism_free(self.organism)

    def _run(self, _: object, address: int) -> int:
        try:
            self._run_rule(address)
        except Refusal as refusal:
            native.rule_refuse(address, _c_text(str(refusal)))
        except BaseException as error:
            self._report(address, error)
        finally:
            self._address = 0
        return DONE

    def _report(self, address: int, error: BaseException) -> None:
        why = self._describe(error)
        if not self._in_node:
            self.error = self.error or error
        if isinstance(error, (MemoryError, RecursionError)):
            native.rule_exhausted(address, isinstance(error, RecursionError), why)
        elif isinstance(error, Exception) and not isinstance(error, _HOST_ERRORS):
            native.rule_fail(address, why)
        else:
            native.rule_halt(address, why)

    def _drive(self, _: object, io: int, content: int, n_content: int, settings: int, n_settings: int, fault: int) -> int:
        try:
            run_driver(self._definition, io, ctypes.string_at(content, n_content), ctypes.string_at(settings, n_settings))
        except BaseException as error:
            why = self._describe(error)[:ERR_ROOM - 1] + b'\0'
            ctypes.memmove(fault, why, len(why))
            return 0
        return DONE
