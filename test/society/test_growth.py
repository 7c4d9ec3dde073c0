#!/usr/bin/env python3
"""The verdict of `make day` tells leaks from what is kept by design. Speaks TAP."""
import sys

from growth import MIB, Run
from tap import play

STEADY = {'pid': 7, 'heap': 10 * MIB, 'descriptors': 40, 'store': 4 * MIB, 'journals': 0, 'written': 0, 'entries': 0, 'retained': 0}


def verdict(minutes=1440, **added):
    """Of a node that lives so long in a day. added: what each minute has more than a steady node."""
    other = [{**STEADY, 'name': 'other', 'at_s': 60 * m} for m in range(1440)]
    node = [{**other[m], 'name': 'node', **{key: STEADY.get(key, 0) + more(m) for key, more in added.items()}} for m in range(minutes)]
    return Run(other + node).verdict('node')


def written(minute):
    return minute * MIB


def log(minute):
    return minute % 256 * MIB


def healthy():
    """bursts, warming up, histories and a log between its snapshots are no leaks"""
    assert verdict(descriptors=lambda m: 50 * (m % 7), heap=lambda m: min(m, 200) * MIB) == 'flat'
    assert verdict(retained=lambda m: 10 * m, heap=lambda m: 4000 * m) == 'by design'
    assert verdict(written=written, store=log, heap=log) in ('flat', 'by design')


def agents():
    """an agent may keep its own log and a day's acts, and no more"""
    assert verdict(acts=lambda m: m, heap=lambda m: 5500 * m) == 'by design'
    assert verdict(acts=lambda m: m, heap=lambda m: 9000 * m) == 'FAILED: memory'


def leaks():
    """each kind of leak is named, also beside a busy log"""
    assert verdict(heap=lambda m: 2000 * m) == 'FAILED: memory'
    assert verdict(written=written, store=log, heap=written) == 'FAILED: memory'
    assert verdict(descriptors=lambda m: m // 60) == 'FAILED: descriptors'
    assert verdict(store=lambda m: 20_000 * m) == 'FAILED: store'
    assert verdict(written=written, store=written) == 'FAILED: store'
    assert verdict(journals=written) == 'FAILED: journals'


def endings():
    """a process that ends or is restarted does not pass for flat"""
    assert verdict(minutes=1000) == verdict(pid=lambda m: m > 1000) == 'FAILED: it ended'


sys.exit(play([healthy, agents, leaks, endings]))
