"""Gives a definition to the library, and runs its rules when the library calls back."""
from __future__ import annotations

import ctypes
import os
import traceback
from typing import Optional

from .._datum import _Reader
from .._library import ERR_ROOM, OUT, MosaikError, handle, text
from ..layout import _put_at
from . import _limits
from ._definition import Definition
from ._driver import run_driver
from ._native import (COMMAND, DONE, DRIVER_CALLBACK, GAP, QUERY, RULE_CALLBACK, SOURCE, START, TIMER, UPGRADE, Call,
                      Refusal, native)
from ._state import Context, OrderedMap

# These depend on the host. A refusal for one of them could differ from the other members' outcome.
_HOST_ERRORS = (OSError, ImportError, SystemError)


def _c_text(message: str) -> bytes:
    return message.replace('\0', '?').encode(errors='replace')


class Service(Context):
    """`error` is the first exception that a rule raised since it was last cleared, for tests.
    A node does not keep it, since its traceback holds all that the rule has allocated."""

    def __init__(self, definition: Definition, in_node: bool = False) -> None:
        self._in_node = in_node
        self._definition, self._rules, self._instance = definition, definition.rules, definition.instance(self)
        self._address = self._kind = 0
        self.error: Optional[BaseException] = None
        self._callbacks = RULE_CALLBACK(self._run), DRIVER_CALLBACK(self._drive) if 'drive' in definition.hooks else None
        self.organism: int = native.organism_new(text(definition.type), text(definition.about), definition.revision,
                                                 *self._callbacks, None)
        self._declare(definition)
        if in_node:
            _limits.enforce(self.organism, Service._run_rule.__code__)
        try:
            self.handle = handle(native.organism_service, self.organism, OUT)
        except MosaikError as e:
            self.close()
            raise TypeError(f'{definition.cls.__name__}: {e}') from None

    def close(self) -> None:
        native.organism_free(self.organism)

    def _declare(self, definition: Definition) -> None:
        if form := definition.forms.get('content'):
            native.organism_content(self.organism, text(form.shape.layout), form.defaults, form.n_added)
        if form := definition.forms.get('settings'):
            native.organism_settings(self.organism, text(form.shape.layout), form.defaults)
        for surface in definition.surfaces:
            layout = '>'.join(shape.layout for shape in surface.shapes)
            native.organism_surface(self.organism, text(surface.name), text(layout), surface.since)
            if surface.view is OrderedMap:
                native.organism_ordered(self.organism, False)
        for kind, declare in (COMMAND, native.organism_command), (QUERY, native.organism_query):
            for rule in definition.rules[kind]:
                declare(self.organism, text(rule.variant), text(rule.variant + rule.fields.layout) if rule.shapes else None,
                        text(rule.answer.layout) if rule.answer else None, rule.mark.since)
        for rule in definition.rules[SOURCE]:
            layout = '>'.join(shape.layout for shape in rule.shapes.values())
            native.organism_source_since(self.organism, text(rule.mark.role), text(rule.mark.surface), text(layout),
                                         rule.mark.since)
            if rule.mark.ordered:
                native.organism_ordered(self.organism, True)
            for source_revision, since in rule.mark.adopts:
                native.organism_adopt(self.organism, source_revision, since)
        if definition.gaps:
            native.organism_gaps(self.organism)

    def address(self) -> int:
        return self._address or super().address()

    def writable(self) -> int:
        if self._kind == QUERY:
            raise RuntimeError('a @query cannot change the state; make it a @command')
        return self._address or super().writable()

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

    def _run_rule(self, address: int) -> None:
        call = Call.from_address(address)
        self._address, self._kind = address, call.kind
        data = call.input[:call.n_input]
        if self._kind > SOURCE:
            self._run_hook(call.index, data)
            return
        rule = self._rules[self._kind][call.index]
        answer = rule.method(self._instance, *rule.arguments.read(_Reader(data)))
        if rule.answer is not None:
            raw = _put_at(f'the answer of {rule.name}()', rule.answer.codec, answer)
            native.rule_answer(address, raw, len(raw))
        elif answer is not None:
            raise TypeError(f'{rule.name}() is declared "-> None", but returned {type(answer).__name__}')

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

    def _run_hook(self, index: int, data: bytes) -> None:
        if self._kind == START:
            self._instance.on_start()
        elif self._kind == TIMER:
            self._instance.on_timer(data.decode())
        elif self._kind == UPGRADE:
            self._instance.on_upgrade()
        elif self._kind == GAP and (rule := self._definition.gaps.get(index)):
            rule.method(self._instance, *rule.arguments.read(_Reader(data)))

    def _drive(self, _: object, io: int, content: int, n_content: int, settings: int, n_settings: int, fault: int) -> int:
        try:
            run_driver(self._definition, io, ctypes.string_at(content, n_content), ctypes.string_at(settings, n_settings))
        except BaseException as error:
            why = self._describe(error)[:ERR_ROOM - 1] + b'\0'
            ctypes.memmove(fault, why, len(why))
            return 0
        return DONE

    def _describe(self, error: BaseException) -> bytes:
        """One line, with the innermost place in the author's own modules."""
        modules = {cls.__module__ for cls in self._definition.cls.__mro__ if not cls.__module__.startswith(f'{__package__}.')}
        places = [f' ({os.path.basename(frame.f_code.co_filename)}:{line})'
                  for frame, line in traceback.walk_tb(error.__traceback__) if frame.f_globals.get('__name__') in modules]
        try:
            message = ' '.join(str(error)[:200].split())
        except Exception:  # such as a KeyError of an int with too many digits to print
            message = ''
        return _c_text(f'{type(error).__name__}: {message}{"".join(places[-1:])}')
