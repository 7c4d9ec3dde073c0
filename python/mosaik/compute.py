"""Renting and selling machines through a Compute module (organisms/compute/README.md).

    market = Compute(agent.bind_file('coalition.toml', 'compute'))
    rental = market.submit_and_await(Workload('my.job', image, millicores=500, ram_mib=256), 3600)

The agent's key signs. `bond.open('grants')` and the like read the certified surfaces.
"""
from __future__ import annotations

from ctypes import byref
from dataclasses import dataclass
from typing import Any, Optional, Sequence

from ._checked import checked
from ._library import OUT, Bytes, check, handle, library, text
from .agent import Agent, Bond, Part, milliseconds, wait_in_slices
from .codec import Type
from .layout import type_of
from .values import decode

__all__ = ['Compute', 'Renter', 'Workload']

_PHASES = ('open', 'expired', 'granted', 'ended', 'closed')
_ZERO, _NO_MEMBER, _UNSIGNED = '00' * 32, '00' * 20, '00' * 64  # the library fills these in
_EXPIRY = 10  # seconds for the module to report that a deadline has passed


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


class Renter(Part):
    """Requests that are under way. It works while the agent's loop runs, until it is closed."""

    def __init__(self, bond: Bond, ask: bytes, renew_ms: int) -> None:
        super().__init__(bond.agent, handle(library.renter_open, bond.agent.handle, bond.handle, OUT,
                                            ask, len(ask), renew_ms))
        self.bond = bond
        bond._on.append(self)

    def _free(self, value: int) -> None:
        if self in self.bond._on:
            self.bond._on.remove(self)
        library.renter_close(value)

    @checked
    def next(self, timeout: float = 60) -> dict[str, Any]:
        """The newest result not yet taken: `grant` and `cost_microusd`. NotFound: a request reached its
        deadline. TimedOut: nothing new yet."""
        out = Bytes()
        wait_in_slices(timeout, lambda ms: check(library.renter_wait, self.agent.handle, self.handle, ms, byref(out)))
        rental = out.take()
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
            'workload': {'image': w.image, 'min_cpu_millicores': w.millicores, 'min_ram_mib': w.ram_mib,
                         'tdx': w.tdx, 'mrtd': w.mrtd, 'region': w.region}})

    def _send(self, command: str, **fields: Any) -> None:
        data = _type(self.agent, 'ComputeCommand').encode({command: {**fields, 'signature': _UNSIGNED}})
        check(library.compute_send, self.agent.handle, self.bond.handle, data, len(data), milliseconds(self.timeout))

    @checked
    def submit_and_await(self, workload: Workload, seconds: int, *, wait: float = 30,
                         settlement: str = _ZERO) -> dict[str, Any]:
        """Rents a machine, as Renter.next() reports it. The request stays open for `wait` seconds."""
        with Renter(self.bond, self._ask(workload, seconds, wait, settlement), 0) as renter:
            return dict(renter.next(wait + _EXPIRY))

    @checked
    def top_up(self, workload: Workload, seconds: int, *, renew: float = 60, wait: float = 30,
               settlement: str = _ZERO) -> Renter:
        """Keeps a machine rented: asks again `renew` seconds before each grant ends, or when its provider
        ends it, and backs off after a miss."""
        return Renter(self.bond, self._ask(workload, seconds, wait, settlement), max(milliseconds(renew), 1))

    @checked
    def jobs(self, request: Optional[str] = None) -> list[dict[str, Any]]:
        """What became of that request; without one, this provider's grants that lack a final log."""
        query = {'provider': self.agent.peer} if request is None else {'request': request}
        answer = self.bond.query(_type(self.agent, 'ComputeQuery').encode(query), self.timeout).answer
        report = decode(self.agent, _type(self.agent, 'ComputeReport'), answer)
        return [{**job, 'phase': _PHASES[job['phase']]} for job in report['jobs']]

    @checked
    def register(self, millicores: int, ram_mib: int, *, core_hour_microusd: int = 0, gib_hour_microusd: int = 0,
                 regions: Sequence[str] = (), tdx: bool = False, backend: str = 'metal') -> None:
        """Posts this agent's card. Repeat it within the module's card_max_age."""
        self._send('Register', provider_id=_ZERO, operator=self.agent.peer, reply=_ZERO, refreshed_at=0, schemes=[],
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
