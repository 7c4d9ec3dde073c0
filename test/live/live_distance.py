#!/usr/bin/env python3
"""A committee whose members are 400 ms apart, one of them behind NAT. Speaks TAP.

  live_distance.py COALITION WIRE

It judges what happens, not how soon: times are rows of `make bench`.
"""
import sys

from program import PROGRAM
from tap import PATIENCE, Missing, play, skip_all
from wan import Wan
from wan_bed import PORT, Committee

RTT_MS = 400


def put(committee, value):
    ran = committee.run('desk', 'put', 'key', value, '--timeout', PATIENCE)
    assert ran.status == 0, ran
    return ran


def founding(wan, committee):
    """it is founded, and commits a far client's write"""
    committee.found()
    assert put(committee, 'first').seconds > 2 * RTT_MS / 1e3, 'the wire does not delay'


def forgetting(wan, committee):
    """the majority needs the member behind NAT, and links to it again when the NAT forgets"""
    leader = committee.leader()
    committee.stop('a' if leader == 'b' else 'b')
    wan.forget('gateway')
    put(committee, 'second')


def main():
    cases = [founding, forgetting]
    try:
        with Wan(sys.argv[2], 'a b gateway desk', RTT_MS) as wan:
            wan.behind('gateway', 'c')
            committee = Committee(wan, PROGRAM, 'a b c', address={'c': f'{wan.ip["gateway"]}:{PORT}'})
            sys.exit(1 if play(cases, wan, committee, go_on=False) else 0)
    except Missing as e:
        skip_all(cases, e)


main()
