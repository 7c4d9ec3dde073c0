"""Commands of organisms that observe others (lib/span/README.md)."""
from __future__ import annotations

from ._checked import checked
from .agent import Bond, Outcome
from .codec import MEMBER_ID, sequence, sized

__all__ = ['dismiss', 'enrol', 'execute']

POINTER = '{member:[20]u8,surface:id,clock:u64,commit:id}'  # the layout of an EvidencePointer
_ROLES = ('voice', 'judge', 'ranks', 'market')
_ENROL, _DISMISS, _OWN = b'\2', b'\3', b'\4'


def _send(bond: Bond, command: bytes, timeout: float) -> Outcome:
    return bond.execute(sized(command) + sequence([]), timeout)  # pc(Evidenced) without evidence


@checked
def enrol(bond: Bond, record: bytes, role: str = 'voice', timeout: float = 10) -> None:
    """Adds the member whose Deployment this is. Unless the organism is open to participants, the bond's
    agent must have the key of the organism's operator."""
    if role not in _ROLES:
        raise ValueError(f'enrol(): role: one of {", ".join(_ROLES)}, not "{role}"')
    _send(bond, _ENROL + bytes([_ROLES.index(role)]) + record, timeout)


@checked
def dismiss(bond: Bond, member: str, timeout: float = 10) -> None:
    """Ends a membership, with the key of the organism's operator or of the member's."""
    _send(bond, _DISMISS + MEMBER_ID.encode(member), timeout)


def execute(bond: Bond, command: bytes, timeout: float = 10) -> Outcome:
    """Sends one of the organism's own commands."""
    return _send(bond, _OWN + sized(command), timeout)
