"""Runs an organism as a WebAssembly module."""
from __future__ import annotations

from typing import Any, NoReturn

import _coalition as host

from .._library import text
from ._definition import Definition
from ._kinds import Refusal
from ._native import current, declarations, native
from ._rules import Rules, _c_text

_HANDLE = 1  # the imports need none, but 0 means that no rule is running
_defined: list[Definition] = []
_started: list[Definition] = []


class MainCalled(BaseException):
    """Ends the script, as Organism.main() does natively."""


class BuildError(Exception):
    """Its text is for the author."""


def define(definition: Definition) -> None:
    _defined.append(definition)


def main(*organisms: Any) -> NoReturn:
    _started[:] = [organism._definition for organism in organisms]
    raise MainCalled


def chosen(type_name: str) -> Definition:
    """The organism of this type; without one, the one that the script starts, or else the only one."""
    known = _started + [definition for definition in _defined if definition not in _started]
    fitting = [definition for definition in known if definition.type == type_name][:1] if type_name else _started or known
    if len(fitting) == 1:
        return fitting[0]
    if not known:
        raise BuildError('the script defines no subclass of coalition.organism.Organism')
    raise BuildError(f'a WebAssembly module holds one organism; choose with --type: {", ".join(d.type for d in fitting or known)}')


class Module(Rules):
    organism = _HANDLE

    def __init__(self, definition: Definition) -> None:
        super().__init__(definition)
        self.needs_driver = 'drive' in definition.hooks or 'settings' in definition.forms

    def describe(self) -> None:
        definition = self._definition
        native.organism_new(text(definition.type), text(definition.descriptions()), definition.revision)
        self._declare(definition)
        for function, words in declarations:
            function(*words)
        declarations.clear()
        if self.needs_driver:
            host.define_driver()

    def run(self, kind: int, index: int) -> None:
        """Nothing here depends on the host, so every exception is an ordinary failure."""
        current.kind, current.index = kind, index
        try:
            self._run_rule(_HANDLE)
        except Refusal as refusal:
            raw = _c_text(str(refusal))
            host.refuse(raw, len(raw))
        except BaseException as error:
            try:
                raw = self._describe(error)
            except MemoryError:
                raw = b'MemoryError'
            host.fail(raw, len(raw))
