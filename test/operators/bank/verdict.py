"""Compares what the bank's users were told with the auditor's history. Its model of the bank shares no code with the rules."""
import math
from collections import Counter
from collections.abc import Hashable
from dataclasses import dataclass
from decimal import Decimal
from typing import Any, NamedTuple

Account = tuple[int, int]  # organisation and number
Balances = dict[Account, Decimal]
FEE = Decimal('0.25')


class Command(NamedTuple):
    sender: str
    name: str
    arguments: Any
    answer: Any
    refusal: str | None
    origin: str


@dataclass
class Sent:
    """A command, with its retries. `applied` is yes, no or maybe."""
    sender: str
    name: str
    amount: str | None  # no two payments have the same
    applied: str
    words: str | None = None  # of a rule's refusal
    answer: Any = None
    began: float = -math.inf
    ended: float = math.inf


@dataclass
class Answered:
    """A query, whose answer claims that these are all accounts of an organisation, or else some accounts' balances."""
    balances: Balances
    began: float
    ended: float
    organisation: int | None = None


def identity(sender: str, name: str, amount: str | None) -> Hashable:
    return sender, name.replace('_', '').lower(), amount and Decimal(amount)


def identity_of(command: Command | Sent) -> Hashable:
    amount = command.amount if isinstance(command, Sent) else (command.arguments or {}).get('amount')
    return identity(command.sender, command.name, amount)


def missing(history: list[Command], sent: list[Sent]) -> Counter[Hashable]:
    """A rule's refusal is acknowledged too."""
    return Counter(identity_of(s) for s in sent if s.applied == 'yes' or s.words) - Counter(map(identity_of, history))


def check_counts(history: list[Command], sent: list[Sent]) -> None:
    def count(*applied: str) -> Counter[Hashable]:
        return Counter(identity_of(s) for s in sent if s.applied in applied)
    accepted = Counter(identity_of(command) for command in history if command.refusal is None)
    assert not (lost := missing(history, sent) + (count('yes') - accepted)), f'acknowledged, and not in the history: {lost}'
    assert not (extra := accepted - count('yes', 'maybe')), f'applied twice, although refused, or sent by nobody: {extra}'
    users = {s.sender for s in sent}  # a dishonest host may send commands under its own key
    listed = Counter(identity_of(command) for command in history if command.sender in users)
    assert not (extra := listed - count('yes', 'maybe', 'no')), f'declined, and sent by nobody: {extra}'
    assert {command.origin for command in history} <= {'certified'}, history


def apply(before: Balances, command: Command, payer: Account) -> Balances:
    """Returns the balances after it, and checks its outcome."""
    name, arguments, after = identity_of(command)[1], command.arguments, dict(before)
    if name == 'enrol' and command.refusal is None:
        assert (payer[0], arguments['number']) not in before, command
        after[payer[0], arguments['number']] = Decimal(0)
    if name == 'deposit':
        to = payer[0], arguments['number']
        assert (command.refusal is None) == (payer[1] == 0 and to in before), command
        if command.refusal is None:
            after[to] += Decimal(arguments['amount'])
    if name in ('transfer', 'pay') and command.refusal is None:
        to, amount = (arguments['to']['organisation'], arguments['to']['number']), Decimal(arguments['amount'])
        answer = command.answer if name == 'pay' else {'balance': command.answer, 'fee': 0}
        after[payer] -= amount + Decimal(answer['fee'])
        assert after[payer] >= 0, command
        after[to] += amount
        assert Decimal(answer['balance']) == after[payer], (command, after)
    return after


def check_fees(history: list[Command], payments: dict[int, Sent], fee_began: tuple[float, float]) -> None:
    """The fee begins once, between those two times."""
    fees = {i: Decimal(history[i].answer['fee']) for i, sent in payments.items() if sent.name == 'pay' and history[i].refusal is None}
    assert list(fees.values()) == sorted(fees.values()), fees
    for i, fee in fees.items():
        assert fee == 0 and payments[i].began < fee_began[1] or fee == FEE and payments[i].ended > fee_began[0], history[i]


def check_answer(query: Answered, states: list[Balances], placed: dict[int, Sent]) -> None:
    """It is of one moment, after each command that had been answered, and before each that had not been sent."""
    first = max((i + 1 for i, sent in placed.items() if sent.ended < query.began), default=0)
    last = min((i for i, sent in placed.items() if sent.began > query.ended), default=len(states) - 1)
    possible = [{account: balance for account, balance in state.items()
                 if account[0] == query.organisation or query.organisation is None and account in query.balances}
                for state in states[first:last + 1]]
    assert query.balances in possible, f'a false answer: {query}, where the truth is one of {possible}'


def judge(history: list[Command], sent: list[Sent], queries: list[Answered], account_of: dict[str, Account],
          fee_began: tuple[float, float]) -> Balances:
    """Returns the last balances. `account_of` has each key of a user; a clerk's number is 0."""
    check_counts(history, sent)
    states: list[Balances] = [{}]
    for command in history:
        states.append(apply(states[-1], command, account_of.get(command.sender, (0, 0))))
    counts = Counter(map(identity_of, sent))
    unique = {identity_of(s): s for s in sent if counts[identity_of(s)] == 1}
    placed = {i: unique[identity_of(command)] for i, command in enumerate(history) if identity_of(command) in unique}
    latest = -math.inf
    for i, told in placed.items():
        assert told.ended > latest, f'{told} follows a command that was sent after its answer'
        latest = max(latest, told.began)
        if told.amount and told.applied == 'yes':
            assert told.answer == history[i].answer, (told, history[i])
        if told.words:
            assert told.words in (history[i].refusal or ''), (told, history[i])
    check_fees(history, placed, fee_began)
    for query in queries:
        check_answer(query, states, placed)
    return states[-1]
