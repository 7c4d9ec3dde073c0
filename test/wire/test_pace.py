#!/usr/bin/env python3
"""The wire holds a datagram for as long as its rules say, and no longer.

  test_pace.py WIRE CLOCK_SHIFT

The wire's clock moves only when the test moves it, so the machine's speed does not matter.
Speaks TAP; skipped where no TUN device or namespace is to be had.
"""
import os
import socket
import sys
import tempfile
from contextlib import closing
from unittest import mock

from clocks import clock_variables, set_clock
from tap import PATIENCE, Missing, play, skip_all, until
from wire_bed import Wire, isolate

PORT, HEADER_BYTES = 4000, 28


def held_for(seconds, rule, size):
    """A datagram of `size` bytes is still queued at nine tenths of `seconds`, and arrives at `seconds`."""
    with tempfile.TemporaryDirectory() as folder:
        clock = os.path.join(folder, 'clock')
        with mock.patch.dict(os.environ, clock_variables(clock, library=os.path.abspath(sys.argv[2]))):
            set_clock(clock, stopped=True)
            wire = Wire(os.path.abspath(sys.argv[1]), 2)

        def queued_at(time):
            set_clock(clock, awake=time, stopped=True)
            wire.facts('show 0 1')  # wakes the wire, which delivers what is due before it reads another command
            return wire.facts('show 0 1')['queued']

        def socket_at(node):
            return wire.call_inside(node, lambda: socket.socket(socket.AF_INET, socket.SOCK_DGRAM))

        with closing(wire), socket_at(0) as sender, socket_at(1) as receiver:
            receiver.bind((wire.nodes[1][0], PORT))
            receiver.settimeout(PATIENCE)
            wire.tell(f'set 0 1 {rule}')
            sender.sendto(bytes(size), (wire.nodes[1][0], PORT))
            until(lambda: wire.facts('show 0 1')['taken'], 'the wire to take the datagram')
            assert queued_at(0.9 * seconds) > 0
            assert queued_at(seconds) == 0
            assert receiver.recv(size + 1) == bytes(size)


def delay():
    """a delay of 50 seconds takes 50 seconds"""
    held_for(50, 'delay=50000000', 64)


def rate():
    """1,400 bytes at one byte a second take 1,400 seconds"""
    held_for(1400, 'rate=1', 1400 - HEADER_BYTES)


CASES = (delay, rate)
try:
    isolate()
except Missing as e:
    skip_all(CASES, e)
sys.exit(1 if play(CASES) else 0)
