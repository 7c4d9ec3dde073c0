"""The kinds of rules, and how a rule refuses."""
from __future__ import annotations

from .._errors import Refused

COMMAND, QUERY, SOURCE, START, TIMER, UPGRADE, GAP = range(7)  # enum mkf_rule_kind
NEVER = 2**64 - 1  # COA_NEVER
_REFUSED = -11     # MK_EREFUSED


class Refusal(Refused):
    """Raise it in a rule: nothing changes, and the sender gets the text, by convention 'rule: explanation'."""

    def __init__(self, text: str) -> None:
        super().__init__(_REFUSED, text)
