"""What an action of coalition.aio.Agent returns if it was queued (docs/how-to/offline.md)."""
from __future__ import annotations

from typing import Any, Mapping


class Queued(str):
    """Stands in for the ref of a change that waits for the hosts. Its value is the task's id, which later calls
    accept, or for a message `change`, the id under which `wait` and `coalition agent queue` report it."""
    change: str


def ref_of(answer: Mapping[str, Any]) -> str:
    if not answer.get('queued'):
        return str(answer['ref'])
    queued = Queued(answer.get('task', answer['change']))
    queued.change = answer['change']
    return queued
