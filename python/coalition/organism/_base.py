"""The class that authors derive from."""
from __future__ import annotations

from typing import TYPE_CHECKING, ClassVar, NoReturn, Optional

from .._datum import _a
from . import _program
from ._definition import Definition, Form
from ._driver import Driver
from ._kinds import COMMAND, GAP, NEVER, SOURCE
from ._native import buffer, native
from ._state import Context, no_assignment


class _Frozen(type):
    if not TYPE_CHECKING:  # a type checker would then allow any assignment
        __setattr__ = no_assignment


class _Id:
    """Unlike a property, it gives way to an author's own map of that name."""

    def __set_name__(self, owner: type, name: str) -> None:
        self._name = name

    def __get__(self, organism: Optional[Organism], owner: object = None) -> str:
        if organism is None:
            raise AttributeError(f'{self._name}: the class itself has none')
        out = buffer(32)
        getattr(native, f'rule_{self._name}')(organism._context.address(), out)
        return bytes(out).hex()


def _form_property(name: str, form: Form) -> property:
    return property(lambda self: form.decode(getattr(self._context, name)()))


def _install(cls: type, definition: Definition) -> None:
    _program.define(definition)
    type.__setattr__(cls, '_definition', definition)
    for name, form in definition.forms.items():
        type.__setattr__(cls, name, _form_property(name, form))


class Organism(metaclass=_Frozen):
    """class VoteBoard(Organism, type='vote-board', revision=0), whose two keywords have these defaults.

    Annotate its Maps and Streams, and optionally `content` and `settings` with frozen dataclasses.
    Every member runs every rule, so a rule may depend only on its arguments and on `self`.
    """

    if TYPE_CHECKING:
        _definition: ClassVar[Definition]
        _context: Context
    else:
        __setattr__ = __delattr__ = no_assignment

    def __init_subclass__(cls, *, type: Optional[str] = None, revision: int = 0) -> None:
        super().__init_subclass__()
        try:
            _install(cls, Definition(cls, Organism, type, revision))
        except (TypeError, ValueError) as e:
            raise TypeError(str(e)) from None  # the traceback then ends near the author's class

    def __init__(self) -> None:
        name = type(self).__name__
        raise TypeError(f'run it with {name}.main(), or test it with Replica({name})')

    def _origin(self, kinds: tuple[int, ...], otherwise: str) -> str:
        call = self._context.call()
        if call.kind not in kinds:
            raise RuntimeError(otherwise)
        return bytes(call.sender).hex()

    @property
    def sender(self) -> str:
        """In a command: the peer id of its sender."""
        return self._origin((COMMAND,), 'only a @command has a sender; in a @query, use self.caller')

    caller = _Id()
    """In a command or a query: the peer id of its sender."""

    @property
    def source(self) -> str:
        """In an observer: the stable id of the observed member."""
        return self._origin((SOURCE, GAP), 'only an @observe method has a source')

    @property
    def from_member(self) -> bool:
        """Whether the sender is on the committee, as a driver is."""
        return bool(self._context.call().from_member)

    @property
    def from_operator(self) -> bool:
        """Whether the sender is the organism's operator."""
        return bool(self._context.call().from_operator)

    @property
    def time_ms(self) -> int:
        """The time that the committee has agreed on, in Unix milliseconds."""
        return int(self._context.call().time_ms)

    @property
    def revision(self) -> int:
        """The revision in force, from 0."""
        return int(self._context.call().revision)

    deployment = _Id()
    """This organism's deployment id, the usual domain of signatures. A rotation changes it."""

    def set_timer(self, name: str, at_ms: int) -> None:
        """Sets or moves a timer: on_timer(name) runs once when time_ms reaches at_ms."""
        if 'on_timer' not in self._definition.hooks:
            raise TypeError('set_timer() needs a method on_timer(self, name)')
        if not 0 <= _a('int', at_ms, int) <= NEVER:
            raise ValueError(f'at_ms: {at_ms} is out of the range of u64')
        raw = _a('str', name, str).encode()
        native.rule_set_timer(self._context.writable(), raw, len(raw), at_ms)

    def cancel_timer(self, name: str) -> None:
        """Does nothing if the timer is not set."""
        self.set_timer(name, NEVER)

    def on_start(self) -> None:
        """A rule that runs once in the organism's life, when its time is first known."""

    def on_timer(self, name: str) -> None:
        """A rule that runs when a timer is due."""

    def on_upgrade(self) -> None:
        """A rule that runs when self.revision has just come into force."""

    def drive(self, io: Driver) -> None:
        """Does I/O, on its own thread on each member. Here, calling a command of `self` commits it,
        and calling a query reads this member's state. After an exception it is started again."""

    @classmethod
    def main(cls, *others: type[Organism]) -> NoReturn:
        """Runs the `coalition` program on sys.argv, with this organism and any others added to its services."""
        _program.main(cls, *others)
