#!/usr/bin/env python3
"""What `coalition up` does while the Atlas is slow to take a card.

  test_up_cards.py PROGRAM

Real processes on loopback. Speaks TAP.
"""
import contextlib
import signal
import subprocess

import frame
from frame import facts, run, until, write
from program import PATIENCE, Up

CARDS = 3000  # so many that the Atlas is paused while `up` still publishes
EXTRAS = 8
PAUSE_S = 22  # longer than `up` waits for an Atlas alone, and 14 s less than with these extras
ATLAS = ('atlas-1', 'atlas-2', 'atlas-3')


def coalition_file(folder):
    organisms = ''.join(f'[[organism]]\nrole = "o{i}"\nstable_id = "{i + 1:08x}{0:056}"\n' for i in range(CARDS))
    return write(folder, 'c.toml', f'schema_version = 1\ninstance_name = "up"\n{organisms}[atlas]\ninstance = "default"\ntrust = "all"\nacl = []\n')


def extra(folder, name):
    return write(folder, name + '.toml', f'schema_version = 1\nkind = "organism"\nname = "{name}"\n'
                                         '[[surface]]\nkind = "map"\nname = "notes"\nlayout = "str>str"\n')


def count_cards(up):
    return len(facts('atlas', 'list', up.file)['cards'])


def pause_atlas_between_cards(up):
    until(lambda: run('atlas', 'get', up.file, 'o0')[0] == 0, 'the first card')
    up.process.send_signal(signal.SIGSTOP)
    try:
        assert count_cards(up) < CARDS - 1, 'the pause came too late'
        for member in ATLAS:
            up.signal(member, signal.SIGSTOP)
    finally:
        up.process.send_signal(signal.SIGCONT)


def slow_card(folder):
    """with nine committees, `up` becomes ready although one card takes more than 20 s"""
    up = Up(folder, coalition_file(folder), [arg for i in range(EXTRAS) for arg in ('--with', extra(folder, f'notes{i}'))])
    try:
        up.wait(lambda: all(member in up.members for member in ATLAS), 'the Atlas to start')
        pause_atlas_between_cards(up)
        with contextlib.suppress(subprocess.TimeoutExpired):
            up.process.wait(PAUSE_S)
        assert up.process.poll() is None, up.said()
        for member in ATLAS:
            up.signal(member, signal.SIGCONT)
        up.wait(lambda: up.ready, '`up` to be ready', 240)
        assert count_cards(up) == CARDS
    finally:
        up.stop()


def interrupted_card(folder):
    """while a card waits, `up` restarts a member that ends, and stops on Ctrl-C without an error"""
    up = Up(folder, coalition_file(folder))
    try:
        up.wait(lambda: all(member in up.members for member in ATLAS), 'the Atlas to start')
        pause_atlas_between_cards(up)
        up.kill(ATLAS[:1])
        up.stopped.clear()  # they stay paused until `up` ends them
        up.process.send_signal(signal.SIGINT)
        assert up.process.wait(PATIENCE) == 0, up.said()
        assert 'card of' not in up.said(), up.said()
    finally:
        up.stop()


frame.main(slow_card, interrupted_card)
