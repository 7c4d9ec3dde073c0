#!/usr/bin/env python3
"""Four hosts keep serving while one of them lies, and no owner acts. Speaks TAP.

  live_dishonest.py PROGRAM DISHONEST
"""
import sys
from concurrent.futures import ThreadPoolExecutor

from dishonest_bed import found, honest, serve_beside, write_and_read
from hosts_bed import Hosts, misbehave, must, play_on_hosts, told
from tap import PATIENCE, until


def founded(h: Hosts) -> None:
    """four hosts start"""
    found(h, 4, liars=1)
    serve_beside(h, '')


def leads(h: Hosts) -> None:
    """one claims the lead, signs nothing, and drops writes and admissions; a new writer is served"""
    serve_beside(h, 'leads abstains censors', 'writer0.key')


def raises(h: Hosts) -> None:
    """it logs the next level and revision; the others serve, also after a restart without it"""
    serve_beside(h, 'raises')
    others = honest(h)
    h.kill(*h.nodes)
    h.start(*others)
    write_and_read()
    h.start(*h.program)


def orders(h: Hosts) -> None:
    """it delays or withholds blocks, votes late, equivocates or floods"""
    for lies in 'delays slow_disk slow_pings', 'withholds', 'late', 'equivocates', 'floods':
        serve_beside(h, lies)


def serves(h: Hosts) -> None:
    """it keeps the clients waiting that ask it first"""
    serve_beside(h, 'censors stalls delays', 'writer1.key')
    serve_beside(h, 'mute stalls slow_pings')


def replaced(h: Hosts) -> None:
    """`host join` and `host agree` replace it while it lies; it keeps running, and has no power"""
    (liar,), owners = h.program, honest(h)
    misbehave(liar, 'leads abstains censors stays raises equivocates withholds mute stalls slow_disk slow_pings')
    proposal = h.join('newcomer', '--replaces', liar).split()[-1]
    with ThreadPoolExecutor(len(owners)) as pool:
        agreeing = [pool.submit(must, 'host', 'agree', owner, proposal, '--timeout', PATIENCE) for owner in owners]
        while not all(command.done() for command in agreeing):
            write_and_read()
        for command in agreeing:
            command.result()
    until(lambda: h.own('newcomer')['state'] in ('leading', 'following'), 'the new host to vote')
    until(lambda: 'stays' in told(liar), 'the liar to go on')
    must('committee', owners[0], '--wait')
    h.kill(owners[0])
    write_and_read()
    until(lambda: h.own('newcomer')['leader'] in map(h.peer.get, honest(h)), 'an honest host to lead')


sys.exit(play_on_hosts([founded, leads, raises, orders, serves, replaced]))
