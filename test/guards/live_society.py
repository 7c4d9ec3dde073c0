#!/usr/bin/env python3
"""What a society's member refuses: forged mail (mail_forger.c), a forged key change (member_forger.c), an altered address.

  live_society.py FORGER
"""
import json
import sys
from typing import Any

from owner_bed import Page, join_alice_and
from tap import PATIENCE, play, until
from team_bed import running_team


def do(home: str, *words: str) -> Any:
    return team.ask('agent', 'do', home, *words, '--timeout', PATIENCE)


def forged_mail() -> None:
    """neither the page nor `verify` shows a message that the hosts altered or repeated"""
    do('alice', 'say', 'swordfish', '--to', 'bob', '--private')
    page = Page(team, 'bob')
    until(lambda: page.call('page_view')['mail']['total'] == 3, 'the forgeries')
    assert [item['text'] for item in page.call('page_view')['mail']['items']] == ['swordfish']
    refs = [item['ref'] for item in do('bob', 'read', 'workspace:mail')['items']]
    assert ['swordfish' in json.dumps(do('bob', 'verify', ref)) for ref in refs] == [False, True, False]


def forged_key_change() -> None:
    """a change that the old key did not sign moves no pin, and gives a newcomer no earlier key"""
    def pin(home: str) -> Any:
        do(home, 'overview')
        pins = (json.loads(path.read_bytes()) for path in (team.folder / home).glob('private/pins/*.json'))
        return next((found for found in pins if 'alice' in found), None)
    before = until(lambda: pin('bob'), 'the pin')
    team.does('agent', 'join', 'alice', '-o', 'alice2', '--name', 'alice', '--new-key', '--yes', '--timeout', PATIENCE)
    until(lambda: any(m.get('key_changed') for m in do('bob', 'overview')['team']['members']) or pin('bob') != before, 'the change')
    assert pin('bob') == before
    team.join('carol')
    team.stack.callback(team.does, 'agent', 'stop', 'carol')
    assert until(lambda: pin('carol'), 'the pin') == {'alice': team.ask('agent', 'keys', 'alice2')['key']}


def altered_address() -> None:
    """an address line needs its host's signature"""
    line = team.ask('society', 'address', 'team')['line']
    altered = line[:-20] + ('b' if line[-20] == 'a' else 'a') + line[-19:]
    assert 'was altered' in team.does('society', 'address', 'bob', '--follow', altered, status=1)
    team.does('society', 'address', 'bob', '--follow', line)


with running_team() as team:
    join_alice_and(team, 'bob')
    failed = play([forged_mail, forged_key_change, altered_address])
sys.exit(1 if failed else 0)
