"""Declares a definition and runs its rules, in the same way natively and in a WebAssembly module."""
from __future__ import annotations

import os
from typing import Callable

from .._datum import _Reader
from .._library import text
from ..layout import _put_at
from ._definition import Definition
from ._hints import OwnKey
from ._kinds import COMMAND, GAP, QUERY, SOURCE, START, TIMER, UPGRADE
from ._native import Call, native
from ._state import Context, OrderedMap

_CLOSED, _OWN_KEY = 1, 2  # enum mk_closure


def _c_text(message: str) -> bytes:
    return message.replace('\0', '?').encode(errors='replace')


def _with_fixed_context(run: Callable[[int], None]) -> Callable[[int], None]:
    """Decimal arithmetic follows the thread's context, which any code in the process can change."""
    import decimal
    # The sum or product of two stored amounts has at most 78 digits, so it is exact.
    fixed = decimal.Context(prec=100, rounding=decimal.ROUND_HALF_EVEN, Emin=-999999, Emax=999999, capitals=1, clamp=0, flags=[],
                            traps=[decimal.InvalidOperation, decimal.DivisionByZero, decimal.Overflow, decimal.FloatOperation])

    def run_in_context(address: int) -> None:
        with decimal.localcontext(fixed):
            run(address)
    return run_in_context


class Rules(Context):
    organism: int  # the handle to declare to

    def __init__(self, definition: Definition) -> None:
        self._definition, self._rules, self._instance = definition, definition.rules, definition.instance(self)
        self._address = self._kind = 0
        if definition.has_decimals():
            setattr(self, '_run_rule', _with_fixed_context(self._run_rule))

    def _declare(self, definition: Definition) -> None:
        if form := definition.forms.get('content'):
            native.organism_content(self.organism, text(form.shape.layout), form.defaults, form.n_added)
        if form := definition.forms.get('settings'):
            native.organism_settings(self.organism, text(form.shape.layout), form.defaults)
        for surface in definition.surfaces:
            layout = '>'.join(shape.layout for shape in surface.shapes)
            native.organism_surface(self.organism, text(surface.name), text(layout), surface.since)
            if surface.view is OrderedMap or surface.plan:
                native.organism_ordered(self.organism, False)
            if surface.closed:
                native.organism_closed(self.organism, _OWN_KEY if isinstance(surface.closed, OwnKey) else _CLOSED,
                                       surface.closed.revision)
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

    def _run_hook(self, index: int, data: bytes) -> None:
        if self._kind == START:
            self._instance.on_start()
        elif self._kind == TIMER:
            self._instance.on_timer(data.decode())
        elif self._kind == UPGRADE:
            for name in dict.fromkeys(plan.on.map for plan in self._definition.plans):
                getattr(self._instance, name)._fill_new_indexes()
            self._instance.on_upgrade()
        elif self._kind == GAP and (rule := self._definition.gaps.get(index)):
            rule.method(self._instance, *rule.arguments.read(_Reader(data)))

    def _describe(self, error: BaseException) -> bytes:
        """One line, with the innermost place in the author's own modules."""
        modules = {cls.__module__ for cls in self._definition.cls.__mro__ if not cls.__module__.startswith(f'{__package__}.')}
        place, entry = '', error.__traceback__
        while entry is not None:
            if entry.tb_frame.f_globals.get('__name__') in modules:
                place = f' ({os.path.basename(entry.tb_frame.f_code.co_filename)}:{entry.tb_lineno})'
            entry = entry.tb_next
        try:
            message = ' '.join(str(error)[:200].split())
        except Exception:  # such as a KeyError of an int with too many digits to print
            message = ''
        while len(ascii(message)) > 202 and not (message.isascii() and message.isprintable()):
            message = message[:-10]  # the host escapes and cuts the line, which must keep its place
        return _c_text(f'{type(error).__name__}: {message}{place}')
