"""What a member does on the club's page, as steps of driver.cjs."""
from typing import Any

from club_bed import Bed
from tap import until


class Device:
    def __init__(self, bed: Bed, name: str) -> None:
        self.bed, self.name = bed, name

    def __call__(self, step: str, *arguments: object) -> Any:
        return self.bed.drive(step, self.name, *arguments)

    def join(self, link: str, name: str) -> None:
        self('open', link)
        self('fill', 'Your name', name)
        self('fill', 'Name of this device', self.name)
        self('keyboard', 'I have printed it or written it down', ' ')
        self('click', 'Join')
        self('sees', 'You are settled up')

    def make_link(self, button: str) -> str:
        self('click', 'Account')
        self('click', button)
        link = str(self('value', 'Link'))
        self('click', 'Close')
        self('click', 'Expenses')
        return link

    def accept(self, link: str) -> None:
        self('open', link)
        self('fill', 'Name of this device', self.name)
        self('click', 'Add this device')
        self('sees', 'Add an expense')

    def spend(self, what: str, amount: str) -> None:
        self('fill', 'What for', what)
        self('fill', 'You paid', amount)
        self('click', 'Add expense')

    def rows(self) -> list[str]:
        """The titles of the verified entries."""
        return list(self('texts', '[aria-label=Activity] li:not(.pending) strong'))

    def shows(self, selector: str, *texts: str) -> None:
        try:
            until(lambda: self('texts', selector) == list(texts), f'{texts} in {selector}')
        except AssertionError as e:
            raise AssertionError(self('texts', 'body')) from e

    def has_balances(self, *amounts: str) -> None:
        self.shows('[aria-label=Balances] .amount', *amounts)
        self.shows('.pending')

    def has_note(self, text: str) -> None:
        self('click', 'Account')
        self.shows('textarea:read-write', '')
        until(lambda: self('value', 'Private note') == text, f'the note {text!r}')
