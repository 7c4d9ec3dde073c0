"""The library's transaction, for Transaction and for a collection's write under a lease."""
from __future__ import annotations

import json
import weakref
from ctypes import byref
from typing import TYPE_CHECKING, Any, Union

from ._checked import whole
from ._library import Bytes, check, library
from .agent import Bond, Surface, milliseconds
from .codec import varint

if TYPE_CHECKING:
    from .leases import Lease

THEN, ELSE = range(2)  # the branches, as mosaik/transaction.h numbers them


class Builder:
    """A part of Transaction. It borrows the surfaces of its steps."""

    def __init__(self, bond: Bond) -> None:
        self.bond = bond
        self._handle: int = library.txn_new()
        weakref.finalize(self, library.txn_free, self._handle)

    def _lease_id(self, lease: Union[Lease, int, None]) -> int:
        if lease is None or isinstance(lease, int):
            return whole('Transaction', 'lease', lease or 0)
        if lease.bond is not self.bond:  # its id might be that of somebody's lease here
            raise ValueError('the lease is of another bond; if the component is the same, give lease.id')
        return lease.id

    def _add_write(self, branch: int, surface: Surface, tag: int, payload: bytes,
                   lease: Union[Lease, int, None]) -> None:
        op = varint(tag) + payload
        check(library.txn_write, self._handle, branch, surface.handle, op, len(op), self._lease_id(lease))

    def _send(self, timeout: float, certified: bool) -> Any:
        out = Bytes()
        check(library.txn_commit, self.bond.agent.handle, self.bond.handle, self._handle, certified,
              milliseconds(timeout), byref(out))
        return json.loads(out.take())
