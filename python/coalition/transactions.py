"""Transactions: if these comparisons hold, then these steps, else those; whole or not at all.

    seen = read(stock, 'apples')
    result = (Transaction(bond).if_version(stock, 'apples', '==', seen.version)
              .then(stock).insert('apples', seen.value - 1)
              .then(orders).push_back('one apple')
              .otherwise(stock).get('apples')
              .commit())

A key is that of a map or queue, the element of a set, and None for a cell or once.
"""
from __future__ import annotations

from dataclasses import dataclass
from types import MethodType
from typing import TYPE_CHECKING, Any, Callable, Optional, Union

from ._builder import ELSE, THEN, Builder
from ._checked import checked, whole
from ._library import library
from .agent import Bond, Surface
from .codec import sequence
from .collections import SHAPES, Collection, Written
from .streams import Feed
from .values import decode

if TYPE_CHECKING:
    from .leases import Lease

__all__ = ['Entry', 'Result', 'Steps', 'Transaction', 'read']

Target = Union[Collection, Feed, Surface]

# The numbers of mosaik/transaction.h.
_KEY_VERSION, _KEY_LEASE, _SURFACE_VERSION, _SURFACE_COUNT = range(4)
_RELATIONS = ('==', '!=', '<', '<=', '>', '>=')
_APPEND = 19

# The methods of the shapes that only encode, and end in _write().
_BORROWED = frozenset('''add clear compare_exchange extend insert pop_back pop_front push_back
    push_front remove remove_range set swap truncate update_priority update_value write
    _key _optional _put'''.split())


@dataclass(frozen=True)
class Entry:
    """A key as the committee has it. version: when it last changed; 0, and false, where it is
    absent. lease: the id of its lease, or 0."""
    value: Any
    version: int
    lease: int

    def __bool__(self) -> bool:
        return self.version != 0


@dataclass(frozen=True)
class Result:
    """True where `then` ran. steps: of that branch, a Written for each write, an Entry for each get."""
    succeeded: bool
    steps: tuple[Any, ...]

    def __bool__(self) -> bool:
        return self.succeeded


class Steps:
    """One surface in one branch. It has the writing methods of the surface's shape, and get();
    each adds a step and returns the transaction."""

    def __init__(self, transaction: Transaction, branch: int, surface: Surface) -> None:
        self._transaction, self._branch, self.surface = transaction, branch, surface

    def __getattr__(self, name: str) -> Callable[..., Any]:
        shape = SHAPES.get(self.surface.kind, Collection)
        if name not in _BORROWED or not hasattr(shape, name):
            raise AttributeError(f'a {self.surface.kind} has no step "{name}"')
        return MethodType(getattr(shape, name), self)

    def append(self, *items: Any) -> Transaction:
        """To a stream."""
        return self._write(_APPEND, sequence([self._put(i) for i in items]))

    @checked
    def get(self, key: Any = None, *, value: bool = True) -> Transaction:
        """Reads a key as the steps before have left it. value=False: its version and lease alone."""
        t, encoded = self._transaction, self.surface.encode_lookup(key)
        library.txn_get(t._handle, self._branch, self.surface.handle, encoded, len(encoded), value)
        t._reads[self._branch].append(self.surface)
        return t

    def _write(self, tag: int, payload: bytes, lease: Union[Lease, int, None] = None) -> Transaction:
        t = self._transaction
        t._add_write(self._branch, self.surface, tag, payload, lease)
        t._reads[self._branch].append(None)
        return t


class Transaction(Builder):
    """Built call by call, over surfaces of one component. Nothing is sent before commit()."""

    @checked
    def __init__(self, bond: Bond) -> None:
        super().__init__(bond)
        self._surfaces: set[Surface] = set()  # the library borrows them
        self._reads: list[list[Optional[Surface]]] = [[], []]  # by branch and step; None: a write

    def _surface(self, target: Target) -> Surface:
        if isinstance(target, (Collection, Feed)):
            if target.bond is not self.bond:
                raise ValueError(f'"{target.surface.name}" is open on another bond than the transaction')
            target = target.surface
        self._surfaces.add(target)
        return target

    def _if(self, target: Target, key: Any, what: int, relation: str, number: int) -> Transaction:
        if relation not in _RELATIONS:
            raise ValueError(f'"{relation}" is none of {" ".join(_RELATIONS)}')
        surface = self._surface(target)
        encoded = surface.encode_lookup(key) if what in (_KEY_VERSION, _KEY_LEASE) else b''
        library.txn_if(self._handle, surface.handle, encoded, len(encoded), what,
                       _RELATIONS.index(relation), whole('Transaction', 'number', number))
        return self

    @checked
    def if_absent(self, target: Target, key: Any = None) -> Transaction:
        return self._if(target, key, _KEY_VERSION, '==', 0)

    @checked
    def if_present(self, target: Target, key: Any = None) -> Transaction:
        return self._if(target, key, _KEY_VERSION, '!=', 0)

    @checked
    def if_version(self, target: Target, key: Any, relation: str, version: int) -> Transaction:
        """The version of the surface at which the key last changed; 0 while it is absent."""
        return self._if(target, key, _KEY_VERSION, relation, version)

    @checked
    def if_lease(self, target: Target, key: Any, relation: str,
                 lease: Union[Lease, int, None]) -> Transaction:
        return self._if(target, key, _KEY_LEASE, relation, self._lease_id(lease))

    @checked
    def if_surface_version(self, target: Target, relation: str, version: int) -> Transaction:
        return self._if(target, None, _SURFACE_VERSION, relation, version)

    @checked
    def if_count(self, target: Target, relation: str, count: int) -> Transaction:
        return self._if(target, None, _SURFACE_COUNT, relation, count)

    @checked
    def if_value(self, target: Target, key: Any, relation: str, value: Any) -> Transaction:
        """relation: == or !=. Neither holds for an absent key."""
        if relation not in _RELATIONS[:2]:
            raise ValueError('values are compared with == or !=')
        surface = self._surface(target)
        k, v = surface.encode_lookup(key), surface.encode_value(value)
        library.txn_if_value(self._handle, surface.handle, k, len(k), relation == '==', v, len(v))
        return self

    @checked
    def then(self, target: Target) -> Steps:
        """For a step that runs when all comparisons hold."""
        return Steps(self, THEN, self._surface(target))

    @checked
    def otherwise(self, target: Target) -> Steps:
        """For a step that runs when one does not."""
        return Steps(self, ELSE, self._surface(target))

    @checked
    def commit(self, timeout: float = 10, *, certified: bool = True) -> Result:
        """Refused (a step) and NotFound (its lease): nothing changed. TimedOut: not known."""
        answer = self._send(timeout, certified)
        reads = self._reads[THEN if answer['succeeded'] else ELSE]
        return Result(answer['succeeded'], tuple(map(self._step, reads, answer['steps'])))

    def _step(self, surface: Optional[Surface], step: dict[str, Any]) -> Union[Written, Entry]:
        if surface is None:
            return Written(int(step['version']), step['changed'])
        value = step['value']
        if value is not None:
            value = decode(self.bond.agent, surface.value, bytes.fromhex(value))
        return Entry(value, int(step['version']), int(step['lease']))


@checked
def read(collection: Collection, key: Any = None) -> Entry:
    """A key's value, version and lease, behind every write that has returned; without a proof."""
    result = Transaction(collection.bond).then(collection).get(key).commit(collection.timeout)
    entry: Entry = result.steps[0]
    return entry
