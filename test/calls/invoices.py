"""The organism behind live_logical.py."""
from dataclasses import dataclass
from datetime import date, datetime
from decimal import Decimal
from typing import Annotated, Optional
from uuid import UUID

from coalition.organism import AddedIn, Index, Map, On, OrderedMap, Organism, Places, Refusal, Since, command, query

Money = Annotated[Decimal, Places(2)]
Rate = Annotated[Decimal, Places(4)]


@dataclass(frozen=True)
class Content:
    fee: Money = Decimal('0.25')
    opens: date = date(2000, 1, 1)


@dataclass(frozen=True)
class Invoice:
    amount: Money
    due: date
    sent: datetime
    rate: Annotated[Optional[Rate], AddedIn(1)] = None


class Invoices(Organism, revision=1):
    content: Content
    invoices: Map[UUID, Invoice]
    amounts: OrderedMap[Money, datetime]
    by_due: Annotated[Index[date, UUID], On('invoices', 'due'), Since(1)]

    @command
    def add(self, id: UUID, invoice: Invoice, tip: Money = Decimal('1.5')) -> Money:
        if max(abs(invoice.amount), abs(tip)) > 10**12:
            raise Refusal('amount: too large')
        self.invoices[id] = invoice
        self.amounts[invoice.amount] = invoice.sent
        return invoice.amount + tip + self.content.fee

    @query
    def echo(self, invoice: Invoice) -> Invoice:
        return invoice

    @query(since=1)
    def opens(self) -> date:
        return self.content.opens


if __name__ == '__main__':
    Invoices.main()
