#!/usr/bin/env python3
"""What `committee` refuses, warns of and cancels in a roster change. Speaks TAP.

  live_roster_changes.py PROGRAM
"""
import sys

from live_bed import answered, checked, run
from owners_bed import WAIT, play_on_owners, refused
from tap import until


def committee(o, *words):
    return ('committee', o.file, *words, *(f'--key={o.key(host)}' for host in 'abd'))


def strangers(o):
    """removing a peer that is no member is refused, also by force"""
    o.start('abcd', '--found')
    o.healthy()
    change = ('--add', o.peer['e'], '--remove', o.peer['operator'])
    refused('is not a member', *committee(o, *change))
    refused('is not a member', 'committee', o.file, *change, '--force', '--yes', '--key', o.key('a'))


def warnings(o):
    """an owner is warned before it signs a change that lowers fault tolerance, and only then"""
    def said(*change):
        status, _, err = answered('committee', o.file, *change, '--message', '--key', o.key('a'))
        assert status == 0, err
        return err
    assert 'warning' not in said('--add', o.peer['e'])  # it raises the quorum
    text = o.file.read_text()
    o.file.write_text(text + 'quorum = "majority"\n')
    assert '1 of the 5 members can fork' in said('--add', o.peer['e'])
    o.file.write_text(text)
    assert 'can spare 0 of its 2' in said('--remove', o.peer['c'], '--remove', o.peer['d'])
    until(lambda: 'warning' not in said('--add', o.peer['e'], '--remove', o.peer['c']), 'no warning')


def cancelled(o):
    """a new member that cannot catch up stops no write, and its change is cancelled"""
    text = o.file.read_text()
    o.file.write_text(text.replace('trust = "majority"', 'trust = "majority"\nquorum = "two-thirds"'))
    o.start('e')  # the members refuse it for that quorum
    until(lambda: 'listens' in (o.folder / 'e.log').read_text(), 'e to read its file')
    o.file.write_text(text)
    change = committee(o, '--add', o.peer['e'], '--remove', o.peer['c'], '--timeout', '3')

    def cancels():
        return '--cancel' in run(*change).err and run(*committee(o, '--cancel')).status == 0
    until(cancels, 'a change to be accepted and cancelled')
    o.put('k', 'v')
    assert o.healthy()['epoch'] == 1
    refused('nothing was cancelled', *committee(o, '--cancel'))


def replaced(o):
    """a member is replaced while another is down"""
    o.stop('ce')
    o.start('e')
    checked(*committee(o, '--add', o.peer['e'], '--remove', o.peer['d'], *WAIT))
    o.stop('d')
    o.put('k', 'w')
    o.shows('k', 'w')


sys.exit(1 if play_on_owners([strangers, warnings, cancelled, replaced], 'abcd', 'trust = "majority"\n') else 0)
