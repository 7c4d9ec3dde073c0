"""What the gateway's answers say about a member besides its name (docs/reference/gateway.md)."""
from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Mapping, Optional


@dataclass(frozen=True)
class Member:
    """A member that a message, a task or a note names. For the reading agent itself, only `name` is set."""
    name: str
    sponsor: Optional[str] = None  # whose agent it is; None: it is its own owner
    state: Optional[str] = None  # removed, left, ended or replaced; None: it is a member
    key_changed: bool = False  # the name is pinned to another key, which did not sign the change


def member_in(row: Mapping[str, Any], field: str, prefix: Optional[str] = None) -> Optional[Member]:
    """The member in that field. Its marks begin with the field's name, unless a prefix is given."""
    if row.get(field) is None:
        return None
    prefix = f'{field}_' if prefix is None else prefix
    return Member(row[field].split('/')[0], row.get(f'{prefix}sponsor'), row.get(f'{prefix}state'),
                  bool(row.get(f'{prefix}key_changed')))
