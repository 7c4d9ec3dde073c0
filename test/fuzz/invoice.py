#!/usr/bin/env python3
"""The invoice parser is in Python, so it gets seeded mutations in place of libFuzzer.

  invoice.py [ROUNDS [SEED]]
"""
import random
import sys

from coalition._account import AMOUNT_MAX
from coalition._invoice import Invoice, parse_invoice

# With what int(), \d or strip() would take for a digit, a sign or a space.
PIECES = ['', *'019afAFgx$.,-+_ \t\r\n\0\x85\xa0\u0663\uff11\u2028\u202e\ud800', '0' * 64, '9' * 5000]


def make(dice):
    def digits(n):
        return '%0*x' % (n, dice.choice([1, dice.randrange(1, 16**n)]))
    amount = dice.choice([1, 10**6, AMOUNT_MAX, dice.randint(1, AMOUNT_MAX)])
    return Invoice(amount, f'rail.evm.v1 {dice.getrandbits(dice.randint(1, 64))} 0x{digits(40)}', '0x' + digits(40).upper(), digits(64))


def feed(text):
    """What is accepted can be paid, and is exactly what a person reads in the last line."""
    if (found := parse_invoice(text)) is not None:
        line = found.line()
        assert line == text.strip().split('\n')[-1].strip() and line.isascii() and line.isprintable(), ascii(text)
        assert 0 < found.microusd <= AMOUNT_MAX, ascii(text)
        for field, size in (found.payee[2:], 20), (found.reference, 32):
            assert len(bytes.fromhex(field)) == size and any(bytes.fromhex(field)), ascii(text)
    return found


def main(rounds=1000, seed=0):
    dice = random.Random(seed)
    for _ in range(rounds):
        invoice = make(dice)
        line = invoice.line()
        assert feed(line) == feed(f'{make(dice).line()}\r\n{line}\r\n') == invoice, line
        for field in {'microusd': 0}, {'microusd': AMOUNT_MAX + 1}, {'payee': '0x' + '0' * 40}, {'reference': '0' * 64}:
            feed(invoice._replace(**field).line())
        for _ in range(16):
            text = line
            for _ in range(dice.randint(1, 3)):
                at = dice.randint(0, len(text))
                text = text[:at] + dice.choice(PIECES) + text[at + dice.choice([0, 1, 1, 64]):]
            feed(text)


main(*map(int, sys.argv[1:]))
