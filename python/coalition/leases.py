"""Leases that keep themselves alive, and locks and elections made of them.

    with Lease(bond, ttl=10) as lease:
        workers.insert('w1', '10.0.0.7:80', lease=lease)   # gone when this process is
        ...

    with Lock(locks, 'nightly') as lock:
        work(lock.token)
"""
from __future__ import annotations

import json
import math
import time
from contextlib import suppress
from ctypes import byref, c_uint64
from dataclasses import dataclass
from typing import Any, Optional, Union

from ._checked import checked, whole
from ._library import Bytes, MosaikError, NotFound, TimedOut, Unreachable, check, library
from .agent import Bond, Part, milliseconds, opening
from .collections import Cell, Map
from .transactions import Transaction

__all__ = ['Lease', 'LeaseInfo', 'Lock', 'lease_info', 'revoke_lease']

_WAIT_SLICE = 0.2  # seconds; Ctrl-C is heard between two
_IN_USE, _TIMED_OUT = -27, -7


@dataclass(frozen=True)
class LeaseInfo:
    """ttl: seconds as granted. remaining: an estimate of those left. entries: how many end with it."""
    id: int
    holder: str
    ttl: float
    remaining: float
    entries: int


@checked
def lease_info(bond: Bond, id: int, timeout: float = 10) -> LeaseInfo:
    """Of anybody's lease. NotFound: it has ended."""
    out = Bytes()
    check(library.lease_ttl, bond.agent.handle, bond.handle, whole('lease_info', 'id', id),
          milliseconds(timeout), byref(out))
    said = json.loads(out.take())
    return LeaseInfo(id, said['holder'], said['ttl_ms'] / 1000, said['remaining_ms'] / 1000,
                     said['entries'])


@checked
def revoke_lease(bond: Bond, id: int, timeout: float = 10) -> None:
    """Ends anybody's lease, and removes its entries. NotFound: it has ended already."""
    check(library.lease_revoke, bond.handle, whole('revoke_lease', 'id', id), milliseconds(timeout))


class Lease(Part):
    """Granted when it is made, kept alive in the background, revoked when it is closed.

    ttl: seconds for which its entries outlive a holder that dies. id: takes over a lease that was
    granted to this agent's key, and keeps its ttl. timeout: seconds for each request.
    """

    @checked
    @opening
    def __init__(self, bond: Bond, ttl: float = 10, *, id: int = 0, timeout: float = 10) -> None:
        super().__init__(bond.agent, library.lease_open(bond.handle, milliseconds(ttl),
                                                        whole('Lease', 'id', id)))
        bond._on.append(self)
        self.bond, self.timeout, self.id = bond, timeout, id
        try:
            self.agent._background.count('duties', +1)
            self.wait(timeout)
        except BaseException:
            self.detach()
            raise

    def _free(self, value: int) -> None:
        if self in self.bond._on:
            self.bond._on.remove(self)
        library.lease_close(value)
        self.agent._background.count('duties', -1)

    @property
    def held(self) -> bool:
        """Did the committee confirm it within its ttl? If not, others may have its locks."""
        with suppress(ValueError):  # it was closed
            return bool(library.lease_held(self.handle))
        return False

    @checked
    def wait(self, timeout: float = 10) -> None:
        """Until it is held, as it may be again after an outage. NotFound: it has ended."""
        granted, deadline = c_uint64(), time.monotonic() + milliseconds(timeout) / 1000
        while True:
            until = min(time.monotonic() + _WAIT_SLICE, deadline)
            try:
                check(library.lease_wait, self.handle, milliseconds(until - time.monotonic() + 0.001), byref(granted))
                break
            except MosaikError:
                if until == deadline or time.monotonic() < until:  # the second: it has ended
                    raise
        self.id = granted.value

    def info(self) -> LeaseInfo:
        """Its time to live, as the committee has it."""
        return lease_info(self.bond, self.id, self.timeout)

    def detach(self) -> None:
        """Stops keeping it alive: its entries stay until the ttl is over."""
        super().close()

    def revoke(self) -> None:
        """Ends it now, or raises why not."""
        self.detach()
        revoke_lease(self.bond, self.id, self.timeout)

    def close(self) -> None:
        """Revokes it if the committee can be reached; else it runs out."""
        if self._handle and self.agent._may_free(self.close):
            with suppress(MosaikError, ValueError):  # another thread may close the bond meanwhile
                self.revoke()


class Lock:
    """A key of a Map, or a Cell, that one holder at a time sets under a lease.

    value: what others read there meanwhile, such as a leader's address; None: our peer id.
    lease: one to share with other entries; None: one of its own, with this ttl.
    timeout: seconds that `with` waits for another holder before TimedOut; None: for ever.
    token: while it is taken, a number that is greater with each holder.
    """

    @checked
    def __init__(self, collection: Union[Map, Cell], key: Any = None, value: Any = None, *,
                 ttl: float = 10, lease: Optional[Lease] = None,
                 timeout: Optional[float] = None) -> None:
        if lease is not None and lease.bond is not collection.bond:
            raise ValueError('the lease is of another bond than the collection')
        self.collection, self.key, self.lease, self.token = collection, key, lease, 0
        self._ttl, self._timeout, self._shared = ttl, timeout, lease
        self._key = collection.surface.encode_lookup(key)
        self._value = collection.surface.encode_value(collection.agent.peer if value is None else value)

    def __enter__(self) -> Lock:
        if not self.acquire(self._timeout):
            raise TimedOut(_TIMED_OUT, f'{self.collection.surface.name}: somebody else holds the lock')
        return self

    def __exit__(self, *_: object) -> None:
        if self.collection.agent._may_free(self.release):
            self.release()

    @property
    def held(self) -> bool:
        """Was it taken, and is its lease held?"""
        return self.token != 0 and self.lease is not None and self.lease.held

    @checked
    def acquire(self, timeout: Optional[float] = None) -> bool:
        """False: somebody else held it for so many seconds. 0 tries once."""
        if self.token:
            raise RuntimeError('the lock is taken already; release it first')
        deadline = time.monotonic() + (math.inf if timeout is None else timeout)
        self.lease = self._shared or Lease(self.collection.bond, self._ttl,
                                           timeout=self.collection.timeout)
        try:
            while True:
                seen = self.collection.version
                if self._try(self.lease) or not self._await_release(seen, deadline):
                    return self.token != 0
        finally:
            if not self.token:
                self.release()

    def _try(self, lease: Lease) -> bool:
        token = c_uint64()
        try:
            check(library.lock, lease.handle, self.collection.surface.handle, self._key,
                  len(self._key), self._value, len(self._value), byref(token))
        except MosaikError as e:
            if e.code != _IN_USE:
                raise
        self.token = token.value
        return self.token != 0

    def _await_release(self, seen: int, deadline: float) -> bool:
        """Until the copy lacks the key at a version after the one it had before the attempt."""
        while (left := deadline - time.monotonic()) > 0:
            version = self.collection.version
            if version > seen and self.collection._lacks(self._key):
                return True
            with suppress(TimedOut, Unreachable):
                self.collection.wait(version + 1, min(left, _WAIT_SLICE))
        return False

    def release(self) -> None:
        """Lets the next one have it; does nothing to a lock that somebody else has by now."""
        if self._shared is None and self.lease is not None:
            self.lease.close()
        elif self._shared is not None and self._shared._handle and self.token:
            with suppress(NotFound):
                check(library.unlock, self._shared.handle, self.collection.surface.handle, self._key,
                      len(self._key), milliseconds(self.collection.timeout))
        self.token = 0

    def transaction(self) -> Transaction:
        """A transaction whose `then` runs only while this holder has the lock."""
        if not self.token:
            raise RuntimeError('the lock is not taken')
        return Transaction(self.collection.bond).if_lease(self.collection, self.key, '==', self.lease)
