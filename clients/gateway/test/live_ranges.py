#!/usr/bin/env python3
"""An ordered map through MCP, which the gateway reads and writes without a copy."""
import json
import re
import shutil
import subprocess
import sys
import tempfile
import types
from pathlib import Path

from door_bed import Door, door_pid
from live_bed import ask, run
from program import Up
from tap import PATIENCE, Missing, play

FILE = 'schema_version = 1\nkind = "organism"\nname = "shop"\ntrust = "all"\n' + ''.join(
    f'[[surface]]\nkind = "{kind}"\nname = "{name}"\nlayout = "{layout}"\n'
    for kind, name, layout in (('ordered', 'paths', 'str>str'), ('ordered', 'owned', 'Key{owner:str,n:u32}>u8'), ('map', 'plain', 'str>str'),
                               ('ordered', 'large', 'str>str')))
PATHS, LONG = 'shop:paths', 'é' * 3000


def put(s, name, *words):
    ask('put', s.up.file, '-m', name, *words, '-t', str(PATIENCE))


def keys(page):
    return [item['untrusted']['key'] for item in page['items']]


def bounds_select_the_entries(s):
    assert keys(s.gateway.tool('read', surface=PATHS, prefix='job/', limit=2, reverse=True)) == ['job/29', 'job/28']
    assert keys(s.gateway.tool('read', surface=PATHS, **{'from': 'job/28', 'to': 'z'})) == ['job/28', 'job/29']
    assert keys(s.gateway.tool('read', surface=PATHS, key='a')) == ['a']
    assert keys(s.gateway.tool('read', surface='shop:owned', prefix='{"owner": "al"}')) == [{'owner': 'al', 'n': 1}]
    empty = s.gateway.tool('read', surface=PATHS, prefix='none')
    assert empty['items'] == [] and not empty['more'], empty
    s.gateway.fails('not_found', 'read', surface=PATHS, key='job')
    assert 'leading fields' in s.gateway.fails('argument', 'read', surface='shop:owned', prefix='al')['what']
    s.gateway.fails('argument', 'read', surface='shop:plain', reverse=True)


def pages_that_are_cut_to_fit_leave_nothing_out(s):
    for reverse in False, True:
        pages = [s.gateway.tool('read', surface=PATHS, prefix='job/', limit=50, reverse=reverse)]
        while pages[-1]['more']:
            pages.append(s.gateway.tool('read', surface=PATHS, prefix='job/', limit=50, reverse=reverse, after=pages[-1]['next']))
        assert len(pages) > 1 and sum(map(keys, pages), []) == sorted((f'job/{n:02}' for n in range(30)), reverse=reverse)


def a_saved_page_is_verified_offline(s):
    def status(text):
        (s.folder / 'answer.json').write_text(text)
        return run('check', 'proof', str(s.folder / 'answer.json'), '--trust', s.up.file)[0]

    for arguments in {'prefix': 'job/', 'limit': 50}, {'prefix': 'none'}:
        assert status(json.dumps(s.gateway.call('read', {'surface': PATHS, **arguments}))) == 0
    saved = json.dumps(s.gateway.call('read', {'surface': PATHS, 'key': 'a'}))
    assert status(saved) == 0 and status(saved.replace('first', 'forst')) == 1


def an_entry_is_verified_and_cited_after_the_map_has_changed(s):
    ref = s.gateway.tool('read', surface=PATHS, prefix='job/', limit=3)['items'][1]['ref']
    put(s, 'paths', 'z', 'changed')
    assert s.gateway.tool('read', surface=PATHS, after=ref, wait_s=50)['items'][0]['ref'] != ref
    item, = s.gateway.tool('verify', ref=ref, key='job/01')['items']
    assert item['untrusted'] == {'key': 'job/01', 'value': LONG} and item['certified']['of'] == 3, item
    said = s.gateway.tool('say', text='See job/01', cites=[ref])['ref']
    assert s.gateway.tool('verify', ref=said)['items'][0]['cites'] == [ref]
    s.gateway.fails('not_found', 'verify', ref=s.gateway.newest(PATHS)['ref'], key='none')
    s.gateway.fails('stale', 'verify', ref=PATHS + '#1~00000000')


def a_read_waits_for_an_entry(s):
    request = s.gateway.send(s.gateway.calling('read', {'surface': PATHS, 'prefix': 'late/', 'wait_s': 50}))
    assert s.gateway.tool('read', surface=PATHS, prefix='late/')['items'] == []
    put(s, 'paths', 'late/1', 'here')
    answer = s.gateway.receive()
    assert answer['id'] == request['id'] and keys(answer['result']['structuredContent']) == ['late/1'], answer


def a_write_is_guarded_by_its_version(s):
    version = s.gateway.tool('write', surface=PATHS, key='mine', value='1', if_version=0)['version']
    assert keys(s.gateway.tool('read', surface=PATHS, prefix='mi')) == ['mine']
    put(s, 'paths', 'mine', 'theirs')
    error = s.gateway.fails('stale', 'write', surface=PATHS, key='mine', value='2', if_version=version)
    assert error['untrusted']['value'] == 'theirs', error
    s.gateway.tool('write', surface=PATHS, key='mine', if_version=error['version'])
    s.gateway.fails('not_found', 'read', surface=PATHS, key='mine')
    s.gateway.fails('argument', 'write', surface=PATHS, key='k' * 600, value='1')


def a_large_map_is_not_downloaded(s):
    def received():
        sockets = subprocess.check_output(['ss', '--tcp', '--info', '--processes', '--oneline', '--numeric'], text=True)
        return sum(map(int, re.findall(rf'pid={door_pid(s.folder / "alice")},.* bytes_received:(\d+)', sockets)))

    if not shutil.which('ss'):
        raise Missing('needs ss (iproute2)')
    for batch in range(10):
        put(s, 'large', *(word for n in range(4) for word in (f'{batch}/{n}', 'x' * 50_000)))
    before = received()
    ref = s.gateway.tool('write', surface='shop:large', key='small', value='1')['ref']
    assert keys(s.gateway.tool('read', surface='shop:large', prefix='2/', limit=1)) == ['2/0']
    assert keys(s.gateway.tool('verify', ref=ref, key='small')) == ['small']
    assert 50_000 < received() - before < 500_000, received() - before


with tempfile.TemporaryDirectory(prefix='coalition-live-') as name:
    s = types.SimpleNamespace(folder=Path(name))
    (s.folder / 'shop.toml').write_text(FILE)
    ask('agent', 'new', 'alice', '-o', str(s.folder / 'alice'))
    (s.folder / 'alice/mandate.toml').write_text(f'[may]\nsay = "60/h"\n[may.write]\n"{PATHS}" = "60/h"\n"shop:large" = "60/h"\n')
    with Up(name, str(s.folder / 'shop.toml')) as s.up:
        put(s, 'paths', 'a', 'first', 'z', 'last', *(word for n in range(30) for word in (f'job/{n:02}', LONG)))
        put(s, 'owned', '{"owner": "al", "n": 1}', '1', '{"owner": "alice", "n": 0}', '2')
        with Door(s.up.file, '--home', str(s.folder / 'alice')) as s.gateway:
            failed = play([bounds_select_the_entries, pages_that_are_cut_to_fit_leave_nothing_out, a_saved_page_is_verified_offline,
                           an_entry_is_verified_and_cited_after_the_map_has_changed, a_read_waits_for_an_entry,
                           a_write_is_guarded_by_its_version, a_large_map_is_not_downloaded], s, go_on=True)
sys.exit(1 if failed else 0)
