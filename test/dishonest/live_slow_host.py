#!/usr/bin/env python3
"""Every write completes beside a liar, although the third honest signature comes from a slow disk. Speaks TAP.

  live_slow_host.py PROGRAM DISHONEST FAULT_DISK
"""
import contextlib
import os
import sys

from dishonest_bed import found, honest, serve_beside, write_and_read
from hosts_bed import Hosts, temporary_hosts
from tap import Missing, note, play, skip_all
from wire_bed import FaultDisk, isolate

SYNC_US = 200000
WRITES = 12
disks: dict[str, FaultDisk] = {}


def founded(h: Hosts) -> None:
    """four hosts start, and the syncs of an honest one take 200 ms"""
    found(h, 4, liars=1)
    slow = disks[honest(h)[0]]
    slow.tell(f'set sync delay={SYNC_US}')
    serve_beside(h, '')
    assert os.listdir(slow.folder), 'the host keeps its log elsewhere'


def outruns(h: Hosts) -> None:
    """the liar votes, keeps reads under way, hides its signatures and serves no client; no write fails"""
    serve_beside(h, 'hides reads mute')
    write, read = map(max, zip(*(write_and_read() for _ in range(WRITES))))
    note(f'the slowest of {WRITES} more writes took {write:.2f} s, and of the reads {read:.2f} s')


def main() -> int:
    cases = [founded, outruns]
    try:
        isolate()
        with temporary_hosts() as h, contextlib.ExitStack() as stack:
            for host in (f'host{i}' for i in range(4)):
                disk = FaultDisk(sys.argv[3], os.path.abspath(f'{host}/state'))
                disks[host] = stack.enter_context(contextlib.closing(disk))
            stack.callback(lambda: h.kill(*h.nodes))
            return int(play(cases, h, go_on=False) > 0)
    except Missing as e:
        skip_all(cases, e)
        return 0


sys.argv[3] = os.path.abspath(sys.argv[3])
sys.exit(main())
