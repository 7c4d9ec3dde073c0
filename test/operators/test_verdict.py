"""The year's judge accepts a true story of the bank, and rejects each kind of false one. Speaks TAP."""
import math
import sys
from dataclasses import replace
from decimal import Decimal

from bank.verdict import Answered, Command, Sent, judge
from tap import play

ANN, BOB = (1, 1), (1, 2)
ACCOUNTS = {'clerk': (1, 0), 'ann': ANN, 'bob': BOB}
TO_BOB = {'organisation': 1, 'number': 2}
PAID, POOR = {'balance': '96.75', 'fee': '0.25'}, 'balance: you have less than that'
HISTORY = [Command(*fields, 'certified') for fields in (
    ('clerk', 'Enrol', {'number': 1}, None, None),
    ('clerk', 'Enrol', {'number': 2}, None, None),
    ('clerk', 'Deposit', {'number': 1, 'amount': '100.00'}, None, None),
    ('ann', 'Pay', {'to': TO_BOB, 'amount': '3.00'}, PAID, None),
    ('ann', 'Pay', {'to': TO_BOB, 'amount': '500.00'}, None, POOR))]
SENT = [Sent('clerk', 'enrol', None, 'yes'), Sent('clerk', 'enrol', None, 'yes'), Sent('clerk', 'deposit', '100.00', 'yes', began=1, ended=2),
        Sent('ann', 'pay', '3.00', 'yes', None, PAID, 3, 6), Sent('ann', 'pay', '500.00', 'no', POOR, None, 7, 8), Sent('ann', 'pay', '9.00', 'maybe')]


def verdict(history=HISTORY, sent=SENT, queries=(), fee_began=(0, 1)) -> str:
    try:
        assert judge(history, sent, list(queries), ACCOUNTS, fee_began) == {ANN: Decimal('96.75'), BOB: 3}
    except AssertionError as error:
        return str(error) or 'false'
    return 'true'


def with_payment(**fields) -> list[Sent]:
    return [*SENT[:3], replace(SENT[3], **fields), *SENT[4:]]


def commands():
    """a lost, doubled, refused, invented, misreported or reordered command is found"""
    assert verdict() == verdict(sent=with_payment(applied='maybe', answer=None, ended=math.inf)) == 'true'
    assert 'not in the history' in verdict(HISTORY[:3] + HISTORY[4:])
    assert 'not in the history' in verdict(HISTORY[:4])
    assert 'applied twice' in verdict(HISTORY + HISTORY[3:4])
    assert 'although refused' in verdict(sent=with_payment(applied='no'))
    assert 'sent by nobody' in verdict(sent=SENT[:3] + SENT[4:])
    assert 'declined, and sent by nobody' in verdict(sent=SENT[:4])
    assert '1.00' in verdict(sent=with_payment(answer=PAID | {'balance': '1.00'}))
    assert 'sent after its answer' in verdict(sent=with_payment(began=9, ended=10))
    assert 'Pay' in verdict(fee_began=(7, 8))


def queries():
    """a stale, early, torn or incomplete answer is found"""
    def of(ann, bob, began, ended):
        return verdict(queries=[Answered({ANN: Decimal(ann), BOB: Decimal(bob)}, began, ended, 1)])
    assert of(100, 0, 4, 5) == of('96.75', 3, 4, 5) == 'true'
    for false in of(100, 0, 6.5, 7), of('96.75', 3, 2.1, 2.9), of(100, 3, 4, 5), verdict(queries=[Answered({BOB: Decimal(3)}, 7, 8, 1)]):
        assert 'a false answer' in false


sys.exit(play([commands, queries]) > 0)
