"""Renting and selling machines through a Compute module (organisms/compute/README.md).

    market = Compute(agent.bind_file('coalition.toml', 'compute'))
    rental = market.submit_and_await(Workload('my.job', image, millicores=500, ram_mib=256), 3600)

The agent's key signs. `bond.open('grants')` and the like read the certified surfaces.
"""
from __future__ import annotations

import warnings
from ctypes import byref
from dataclasses import dataclass
from typing import Any, Optional, Sequence

from ._checked import checked, whole
from ._library import OUT, Bytes, MosaikError, check, handle, library, text
from .agent import Agent, Bond, Part, milliseconds, opening, wait_in_slices
from .codec import Type
from .layout import type_of
from .values import decode

__all__ = ['Compute', 'Renter', 'Workload']

_PHASES = ('open', 'expired', 'granted', 'ended', 'closed')
_ZERO, _NO_MEMBER, _UNSIGNED = '00' * 32, '00' * 20, '00' * 64  # the library fills these in
_EXPIRY = 20  # seconds to learn the module's time, and that a deadline has passed
_WITHDRAW_MS = 5000


def _type(agent: Agent, name: str) -> Type:
    out = Bytes()
    check(library.compute_layout, agent.handle, text(name), byref(out))
    return type_of(out.take().decode())


@dataclass(frozen=True)
class Workload:
    """What a workload file with an empty ACL says. image: the BLAKE3 of a tar, in hex."""
    name: str
    image: str
    millicores: int
    ram_mib: int
    region: Optional[str] = None
    tdx: bool = False
    mrtd: Optional[str] = None
    rtmr1: Optional[str] = None  # these two go together, and with mrtd
    rtmr2: Optional[str] = None


class Renter(Part):
    """Requests that are under way. It works while the agent's loop runs, until it is closed.
    Closing withdraws an open request; a RuntimeWarning says if that came too late or failed."""

    @opening
    def __init__(self, bond: Bond, ask: bytes, renew_ms: int, needs: bytes = b'', limits: bytes = b'') -> None:
        super().__init__(bond.agent, handle(library.renter_open, bond.agent.handle, bond.handle, OUT,
                                            ask, len(ask), renew_ms))
        self.bond = bond
        bond._on.append(self)
        try:
            if needs:
                check(library.renter_need, self.handle, needs, len(needs))
            if limits:
                check(library.renter_limit, self.handle, limits, len(limits))
        except MosaikError:
            self.close()
            raise

    def _free(self, value: int) -> None:
        try:
            check(library.renter_withdraw, value, _WITHDRAW_MS)
        except MosaikError as e:
            warnings.warn(str(e), RuntimeWarning)
        finally:
            library.renter_close(value)
            if self in self.bond._on:
                self.bond._on.remove(self)
        self.bond.time_ms()  # it names a clock that is far off

    @checked
    def next(self, timeout: float = 60) -> dict[str, Any]:
        """The newest result not yet taken: `grant` and `cost_microusd`. NotFound: a request reached its
        deadline. TimedOut: nothing new yet."""
        out = Bytes()
        wait_in_slices(timeout, lambda ms: check(library.renter_wait, self.agent.handle, self.handle, ms, byref(out)))
        rental = out.take()
        self.bond.time_ms()  # it names a clock that is far off
        return dict(decode(self.agent, _type(self.agent, 'ComputeRental'), rental))


class Compute:
    """A bound Compute module. Refused names the rule that a command broke."""

    @checked
    def __init__(self, bond: Bond, timeout: float = 10) -> None:
        self.bond, self.agent, self.timeout = bond.wait(timeout), bond.agent, timeout

    def _ask(self, w: Workload, seconds: int, wait: float, settlement: str) -> bytes:
        out = Bytes()
        library.workload_ids(self.agent.handle, text(w.name), byref(out))
        ids = out.take().hex()
        return _type(self.agent, 'ComputeAsk').encode({
            'stable_id': ids[:len(_ZERO)], 'acl_fp': ids[len(_ZERO):], 'duration_sec': seconds,
            'settlement': settlement, 'patience_ms': milliseconds(wait),
            'registers': None if w.rtmr1 is None and w.rtmr2 is None else {'rtmr1': w.rtmr1, 'rtmr2': w.rtmr2},
            'workload': {'image': w.image, 'min_cpu_millicores': w.millicores, 'min_ram_mib': w.ram_mib,
                         'tdx': w.tdx, 'mrtd': w.mrtd, 'region': w.region}})

    def _needs(self, schemes: Sequence[str], avoid: Sequence[str], avoid_unserved: bool) -> bytes:
        return _type(self.agent, 'ComputeNeeds').encode({
            'schemes': list(schemes), 'avoid': [bytes.fromhex(p) for p in avoid], 'avoid_unserved': avoid_unserved})

    def _limits(self, max_price: Optional[int], rail: str) -> bytes:
        return _type(self.agent, 'ComputeLimits').encode({'max_price': max_price, 'rail': rail})

    def _send(self, command: str, **fields: Any) -> None:
        data = _type(self.agent, 'ComputeCommand').encode({command: {**fields, 'signature': _UNSIGNED}})
        check(library.compute_send, self.agent.handle, self.bond.handle, data, len(data), milliseconds(self.timeout))

    @checked
    def submit_and_await(self, workload: Workload, seconds: int, *, wait: float = 30,
                         settlement: str = _ZERO, schemes: Sequence[str] = (), avoid: Sequence[str] = (),
                         avoid_unserved: bool = True, max_price_microusd: Optional[int] = None,
                         on_rail: str = '') -> dict[str, Any]:
        """Rents a machine, as Renter.next() reports it. The request stays open for `wait` seconds, at most
        seven days. schemes: the card must have one of these names. avoid: providers, as a grant names them.
        avoid_unserved: one that has served this key nothing wins only if no other can.
        max_price_microusd: for the whole time. on_rail: as cards name it, 'rail.evm.v1 CHAIN_ID CONTRACT'."""
        needs, limits = self._needs(schemes, avoid, avoid_unserved), self._limits(max_price_microusd, on_rail)
        with Renter(self.bond, self._ask(workload, seconds, wait, settlement), 0, needs, limits) as renter:
            return dict(renter.next(wait + _EXPIRY))

    @checked
    def top_up(self, workload: Workload, seconds: int, *, renew: float = 60, wait: float = 30,
               settlement: str = _ZERO, schemes: Sequence[str] = (), avoid: Sequence[str] = (),
               avoid_unserved: bool = True, max_price_microusd: Optional[int] = None, on_rail: str = '') -> Renter:
        """Keeps a machine rented: asks again `renew` seconds before each grant ends, or when its provider
        ends it, and backs off after a miss. The rest is as in submit_and_await()."""
        return Renter(self.bond, self._ask(workload, seconds, wait, settlement), max(milliseconds(renew), 1),
                      self._needs(schemes, avoid, avoid_unserved), self._limits(max_price_microusd, on_rail))

    @checked
    def withdraw(self, request: str) -> bool:
        """Ends an open request, as its requester or as the operator. False: it was granted, or is unknown."""
        self._send('Withdraw', requests=[request], signer=self.agent.peer)
        return any(job['phase'] == 'expired' for job in self.jobs(request))

    @checked
    def jobs(self, request: Optional[str] = None) -> list[dict[str, Any]]:
        """What became of that request; without one, this provider's grants that lack a final log."""
        query = {'provider': self.agent.peer} if request is None else {'request': request}
        answer = self.bond.query(_type(self.agent, 'ComputeQuery').encode(query), self.timeout).answer
        report = decode(self.agent, _type(self.agent, 'ComputeReport'), answer)
        return [{**job, 'phase': _PHASES[job['phase']]} for job in report['jobs']]

    @checked
    def register(self, millicores: int, ram_mib: int, *, core_hour_microusd: int = 0, gib_hour_microusd: int = 0,
                 regions: Sequence[str] = (), tdx: bool = False, backend: str = 'metal',
                 schemes: Sequence[str] = (), max_seconds: Optional[int] = None) -> None:
        """Posts this agent's card. Repeat it within the module's card_max_age. schemes: its ways in, each a
        name and perhaps a space and an address. max_seconds: the longest grant that it takes."""
        longest = [] if max_seconds is None else [f'max_duration_sec {whole("register", "max_seconds", max_seconds, 32)}']
        self._send('Register', provider_id=_ZERO, operator=self.agent.peer, reply=_ZERO, refreshed_at=0,
                   schemes=[*schemes, *longest],
                   capabilities={'regions': list(regions), 'tdx_capable': tdx,
                                 'max_cpu_millicores': millicores, 'max_ram_mib': ram_mib},
                   declared_rates=[{'backend': backend, 'core_hour_microusd': core_hour_microusd,
                                    'gib_hour_microusd': gib_hour_microusd}])

    def deregister(self) -> None:
        """Withdraws the card; its grants stay valid."""
        self._send('Deregister', provider=_ZERO, refreshed_at=0)

    @checked
    def log(self, grant: str, start: int, end: int, *, final: bool = False, cpu_core_seconds: int = 0,
            ram_mib_seconds: int = 0, net_bytes: int = 0) -> None:
        """Signs a grant's usage in a window of the module's clock. A final log frees its capacity."""
        self._send('Log', grant_id=grant, provider=_NO_MEMBER, start=start, end=end, final=final,
                   usage={'cpu_core_seconds': cpu_core_seconds, 'ram_mib_seconds': ram_mib_seconds,
                          'net_bytes': net_bytes})
