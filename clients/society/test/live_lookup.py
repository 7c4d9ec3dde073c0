#!/usr/bin/env python3
"""A newcomer refuses hosts that do not match its one-line invitation, and a host refuses an altered invitation.

  live_lookup.py PROGRAM
"""
import base64
import re

from coalition.agent import hash_of
from tap import PATIENCE
from team_bed import play_in_team

BEGIN, END = 'BEGIN-COALITION-INVITATION-', '-END-COALITION-INVITATION'
MANDATE, EXPIRY, MAJORITY, ROSTER = 65, 134, 139, 140  # offsets in the encoded line, with a name of three letters
LONG_EXPIRY = 6


def join(team, offset, change, *options, timeout=PATIENCE, status=1):
    """Joins with a new invitation in which change() has replaced one byte."""
    text = re.split('(?:BEGIN|END).COALITION.INVITATION', team.invite('bob', *options).read_text())[1]
    line = bytearray(base64.b64decode(text + '==')[:-8])
    line[offset:offset + 1] = change(line[offset])
    text = base64.b64encode(line + bytes.fromhex(hash_of(bytes(line)))[:8]).decode()
    return team.does('agent', 'join', BEGIN + text + END, '--yes', '--timeout', timeout, status=status)


def mandate(team):
    """the host's mandate has another hash"""
    assert 'do not match' in join(team, MANDATE, lambda byte: [byte ^ 1])


def trust(team):
    """the line states majority trust, and the host's files do not"""
    assert 'do not match' in join(team, MAJORITY, lambda _: [1])


def roster(team):
    """the founder's answer does not count if it cannot prove the line's roster"""
    assert 'does not answer' in join(team, ROSTER, lambda _: [1] * 33, timeout=5, status=3)


def altered(team):
    """the host refuses either form with another expiry date and a matching checksum"""
    for offset, *options in (EXPIRY,), (LONG_EXPIRY, *team.long_form()):
        assert 'was altered after it was written' in (said := join(team, offset, lambda byte: [byte ^ 1], *options)), said
        assert team.states()['bob'] == 'invited'


def unchanged(team):
    """the same line works without a change"""
    join(team, MANDATE, lambda byte: [byte], status=0)


play_in_team(mandate, trust, roster, altered, unchanged)
