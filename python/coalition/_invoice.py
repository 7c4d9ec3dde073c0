"""The line of text by which a seller asks for a payment (docs/reference/wallet.md)."""
from __future__ import annotations

import re
from typing import NamedTuple, Optional

from ._account import AMOUNT_MAX, dollars

_LINE = re.compile(r'Invoice: \$(0|[1-9][0-9]{0,6})\.([0-9]{6}) to (rail\.evm\.v1 [0-9]{1,20} 0x[0-9a-fA-F]{40}) (0x[0-9a-fA-F]{40}) for ([0-9a-f]{64})')


class Invoice(NamedTuple):
    microusd: int
    rail: str
    payee: str
    reference: str

    def line(self) -> str:
        return f'Invoice: ${dollars(self.microusd)} to {self.rail} {self.payee} for {self.reference}'


def parse_invoice(text: str) -> Optional[Invoice]:
    """None: the last line is not an invoice that the rail could pay."""
    if (found := _LINE.fullmatch(text.strip().rpartition('\n')[2].strip())) is None:
        return None
    invoice = Invoice(int(found[1] + found[2]), found[3], found[4], found[5])
    return invoice if 0 < invoice.microusd <= AMOUNT_MAX and int(invoice.payee, 16) and int(invoice.reference, 16) else None
