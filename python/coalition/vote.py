"""What a majority of participants says of an input (organisms/vote/README.md)."""
from __future__ import annotations

from typing import Any, Optional, Union

from ._checked import checked
from ._society import Recent, entry, poll
from .agent import Bond

__all__ = ['Vote']


class Vote:
    """The vote behind a bond of bind_file(). Each call waits `timeout` seconds for the verdict."""

    @checked
    def __init__(self, bond: Bond, timeout: float = 30) -> None:
        self.bond, self.timeout = bond, timeout
        self._dissents = Recent(bond, 'dissents')

    @checked
    def verdict(self, input: Union[str, bytes]) -> dict[str, Any]:
        """The fields `label`, `spoke`, `voices` and `votes`, with a proof. TimedOut: the input is not decided."""
        return poll(self.bond, lambda: entry(self.bond, 'labels', input, self.timeout), self.timeout,
                    'this input has no verdict')

    @checked
    def label(self, input: Union[str, bytes]) -> Optional[int]:
        """None: no label got enough votes."""
        label: Optional[int] = self.verdict(input)['label']
        return label

    @checked
    def dissents(self, input: Union[str, bytes]) -> list[dict[str, Any]]:
        """member, label and evidence of each participant that said something else, among the last 4,096 dissents."""
        self.verdict(input)
        digits = input.lower() if isinstance(input, str) else input.hex()
        return [d for d in self._dissents.items(self.timeout) if d['input'] == digits]
