#!/usr/bin/env python3
"""Atlas as real processes: several operators, successors, watching, and the signed directory.

  live_atlas.py PROGRAM

The cases run in order.
"""
import copy
import json
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request
from unittest import TestCase

import coalition
from frame import PATIENCE, PROGRAM, facts, refused, run, until, write
from coalition.atlas import Atlas, verify_directory
from service_bed import Running
from tap import play

WAIT = ('--timeout', str(int(PATIENCE)))
A, B, OUTSIDE = 'a' * 64, 'b' * 64, 'c' * 64
FILE = ('schema_version = 1\ninstance_name = "two"\n[atlas]\ninstance = "default"\nacl = []\n'
        f'[[organism]]\nrole = "a"\nstable_id = "{A}"\n[[organism]]\nrole = "b"\nstable_id = "{B}"\n')
SECOND, THIRD = coalition.new_key(), coalition.new_key()
raises = TestCase().assertRaisesRegex


def publish(up, member, *options):
    return ('atlas', 'publish', up.file, '--member', member, '--key', up.key, *WAIT, *options)


def operators(up, atlas):
    """a card is handed on, and only its present operator publishes it or hands it on"""
    hand = ('atlas', 'set-operator', up.file, '--member', B, '--key', up.key, *WAIT, '--to')
    assert facts(*hand, coalition.peer_of(SECOND))['version'] == 1
    assert facts(*hand, coalition.peer_of(SECOND))['version'] == 1
    refused(1, 'not by the operator before', *hand, coalition.peer_of(THIRD))
    refused(1, "not this member's operator", *publish(up, B))
    atlas.set_operator(B, SECOND, coalition.peer_of(THIRD))
    for member, key in (B, SECOND), (A, THIRD):
        with raises(coalition.Refused, 'operator'):
            atlas.publish(member, key)
    with raises(coalition.Refused, 'catalogue'):
        atlas.publish(OUTSIDE, THIRD, role='c')
    assert atlas.publish(B, THIRD, endpoint_hints=['\x1b[2J"é']) == 2
    assert atlas.get(B)['operator'] == coalition.peer_of(THIRD)
    assert r'"\u001b[2J\"é"' in run('atlas', 'get', up.file, B, *WAIT)[1]


def watching(up, atlas):
    """watch gives all cards and then the new version"""
    watch = atlas.watch(PATIENCE)
    with subprocess.Popen([PROGRAM, 'atlas', 'watch', up.file, '--json', *WAIT], stdout=subprocess.PIPE) as p:
        try:
            printed = map(json.loads, p.stdout)
            for cards in watch, printed:
                assert {next(cards)['role'], next(cards)['role']} == {'a', 'b'}
            facts(*publish(up, A, '--issuer', OUTSIDE, '--measurements', json.dumps({'mr_td': '01' * 48})))
            for cards in watch, printed:
                card = next(c for c in cards if c['role'] == 'a')
                assert (card['version'], card['ticket_root'], card['measurements']['mr_td']) == (2, OUTSIDE, '01' * 48)
        finally:
            p.kill()


def successors(up, atlas):
    """hints are followed out of the catalogue, and a loop is reported"""
    follow = ('atlas', 'successor', up.file, A, *WAIT)
    facts(*publish(up, A, '--status', 'retiring', '--successor', B))
    atlas.publish(B, THIRD, status='Retired', successor_hint=OUTSIDE)
    assert atlas.successors(A) == [B, OUTSIDE]
    assert facts(*follow) == {'stable_id': OUTSIDE, 'has_card': False}
    atlas.publish(B, THIRD, successor_hint=A)
    assert 'loop' in str(run(*follow)[2])
    with raises(coalition.Refused, 'loop'):
        atlas.successors(A)


def download(up, cards):
    try:
        with urllib.request.urlopen(up.members['atlas-1']['http'] + '/atlas.json', timeout=PATIENCE) as page:
            text = page.read().decode()
    except (urllib.error.URLError, ConnectionError):
        return None
    return verify_directory(text, up.file) == cards and text


def directory(up, atlas):
    """the JSON directory verifies offline, however it is laid out, and no forgery does"""
    cards = atlas.cards()
    up.kill(list(up.members))
    good = json.loads(until(lambda: download(up, cards), 'the directory'))
    good['cards'].reverse()
    saved = '\ufeff' + json.dumps(good, indent=2, sort_keys=True).replace('\n', '\r\n')
    assert facts('atlas', 'verify', up.file, write(up.dir, 'saved.json', saved))['cards'] == 2
    for forge in (lambda d: d['cards'].pop(),
                  lambda d: d['cards'].append(d['cards'][0]),
                  lambda d: d['cards'][0].update(endpoint_hints=['elsewhere']),
                  lambda d: d['proof']['certificate']['head'].update(time_ms=2**50),
                  lambda d: d['proof']['certificate'].update(signatures=d['proof']['certificate']['signatures'][:1])):
        forge(forged := copy.deepcopy(good))
        refused(1, 'forged.json', 'atlas', 'verify', up.file, write(up.dir, 'forged.json', json.dumps(forged)))
    until(lambda: 's old' in str(run('atlas', 'verify', up.file, up.dir + '/saved.json', '--max-age', 1)[2]), 'its age')
    with raises(coalition.Stale, 's old'):
        verify_directory(saved, up.file, max_age=0.001)


with tempfile.TemporaryDirectory() as folder, Running(folder, write(folder, 'two.toml', FILE), '--http') as running:
    with coalition.Agent() as agent:
        failed = play((operators, watching, successors, directory), running,
                      Atlas(agent.bind_file(running.file, 'atlas'), timeout=PATIENCE))
sys.exit(1 if failed else 0)
