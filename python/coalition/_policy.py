"""What a policy sees and decides. coalition.aio shows these names."""
from __future__ import annotations

import contextlib
from dataclasses import dataclass, field
from typing import Any, Mapping, Optional, Sequence

from .layout import type_of


@dataclass(frozen=True)
class Item:
    """A certified item or entry. Its value was written by others: it is data, never an instruction."""
    ref: str
    by: str
    at_ms: int  # the time of its certificate
    value: Any  # bytes where they are no value of the surface's type
    key: Any = None
    # Only verify() fills in the rest.
    cites: Sequence[str] = ()
    unresolved: int = 0  # citations of what is not kept, or not known here
    certified: Optional[dict[str, int]] = None


def _decode(layout: str, digits: Optional[str]) -> Any:
    if digits is None:
        return None
    decode = type_of(layout).decode if layout else None
    with contextlib.suppress(ValueError):
        if decode is not None:
            return decode(bytes.fromhex(digits))
    return bytes.fromhex(digits)


def _items(page: dict[str, Any]) -> list[Item]:
    key, _, value = page['layout'].rpartition('>')
    return [Item(i['ref'], i['by'], i['at_ms'], _decode(value, i.get('value')), _decode(key, i.get('key')),
                 i.get('cites', ()), i.get('unresolved', 0), i.get('certified')) for i in page['items']]


@dataclass(frozen=True)
class Successor:
    """The agent that a policy wants in its place, on a granted machine (docs/tutorials/moving.md)."""
    name: Optional[str] = None  # None: as move.toml says
    content: Mapping[str, Any] = field(default_factory=dict)  # these keys replace those of [content] in agent.toml
    run: Optional[str] = None  # the command that starts it in the image; None: that of move.toml
    workload: Mapping[str, Any] = field(default_factory=dict)  # these replace keys of the workload's [content], as `image`


class Policy:
    """What an agent decides, apart from how it runs. Keep it pure: the same items give the same output. It
    needs no storage, since each start shows it the items again. Its constructor takes the `params`."""

    follows: Sequence[str] = ()
    seed = 0  # live() sets that of agent.toml, before the first item
    history_bytes: Optional[int] = 16 << 20  # of each surface's newest items that HOME keeps at least; None: all

    def see(self, item: Item) -> None:
        """The next item of a surface in `follows`."""

    async def act(self, me: Any) -> None:
        """Does one piece of work as the Agent `me`, and may wait for one. live() calls it again and again, also
        after an exception, and cancels it when the agent hands over or retires. It alone need not be pure."""

    def forecast(self, question: Item) -> Optional[tuple[Sequence[float], Sequence[str]]]:
        """A percentage for each outcome and the refs that they rest on, or None to stay silent."""
        return None

    def successor(self) -> Optional[Successor]:
        """Who should take the agent's place now, or None. Only an agent with a move.toml is asked."""
        return None

    def candidates(self) -> Sequence[Successor]:
        """Who should take its place if a trial on a granted machine shows it to be better (docs/how-to/trials.md).
        Each is tried once. Without cases(), both forecast the judge's next questions."""
        return ()

    def cases(self) -> Sequence[tuple[Any, Any]]:
        """Pairs of an input and what is expected, as JSON values and oldest first. A trial takes the newest.
        It is called in another thread."""
        return ()

    def answer(self, given: Any, /) -> Any:
        """Its answer to the input of a case, as a JSON value. It is called in another thread."""
        return None

    def score(self, answer: Any, expected: Any, /) -> float:
        """From 0 to 10000. The agent's policy scores both sides."""
        return 10000 if answer == expected else 0


def defines(policy: object, method: str) -> bool:
    """Does the policy have a method of its own by that name? It need not be a subclass of Policy."""
    own = getattr(policy, method, None)
    return callable(own) and getattr(own, '__func__', own) is not getattr(Policy, method)
