#!/usr/bin/env python3
"""Three, five and seven hosts keep serving beside as many liars as they tolerate. Speaks TAP.

  live_dishonest_sizes.py PROGRAM DISHONEST
"""
import sys

from dishonest_bed import found, serve_beside
from hosts_bed import temporary_hosts
from tap import play

CENSORING = 'leads abstains censors stalls'
OTHERS = 'raises equivocates', 'withholds late', 'mute delays slow_disk slow_pings', 'floods'


def serve(n: int, liars: int, *mixes: str) -> None:
    with temporary_hosts() as h:
        found(h, n, liars)
        for lies in mixes:
            serve_beside(h, lies)


def three() -> None:
    """three hosts, of which one censors"""
    serve(3, 1, CENSORING)


def five() -> None:
    """five hosts with a quorum of four, of which one lies"""
    serve(5, 1, CENSORING, *OTHERS)


def seven() -> None:
    """seven hosts with a quorum of five, of which two lie"""
    serve(7, 2, CENSORING, *OTHERS)


sys.exit(play([three, five, seven]))
