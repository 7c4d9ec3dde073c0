#!/usr/bin/env python3
"""Errors as data: `--json`, and that an author's words decide nothing in a command, `up` or `doctor`.

  test_errors.py PROGRAM

Real processes on loopback. Speaks TAP.
"""
import json
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import frame
import program
from frame import on_terminal, until, write
from program import Up

STOCK = program.PROGRAM
SHOP = '''
import os, signal
from coalition.organism import Map, Organism, Refusal, command, query, u64

class Shop(Organism):
    counts: Map[str, u64]

    @command
    def refuse(self, why: str) -> None:
        raise Refusal(why)

    @query
    def doubt(self, why: str) -> u64:
        raise Refusal(why)

    @command
    def crash(self, why: str) -> None:
        raise RuntimeError(why)

    @command
    def hold(self, flag: str) -> None:
        if os.path.exists(flag):
            os.kill(os.getpid(), signal.SIGSTOP)

Shop.main()
'''
HEAD = 'schema_version = 1\nkind = "organism"\nacl = []\n'
NOTES = HEAD + 'name = "notes"\n[[surface]]\nkind = "map"\nname = "notes"\nlayout = "str>str"\n'
LATER_REVISION = 'the group works by revision 2 of shop; this build knows revisions up to 1: upgrade it'


def error_of(status, *args, cwd=None):
    got, out, err = program.run(*args, '--json', cwd=cwd)
    assert got == status, (args, got, out, err)
    error = json.loads(out)['error']
    assert error['message'] in err and ('words' in error) == (error['cause'] == 'rule'), (error, err)
    return error


def verdict(status, *args, cwd=None):
    error = error_of(status, *args, cwd=cwd)
    return error['cause'], error['applied']


def start_shop(folder):
    script = write(folder, 'shop.py', f'#!{sys.executable}{SHOP}', 0o755)
    program.use_program(script)
    try:
        return Up(folder, write(folder, 'shop.toml', HEAD + 'name = "shop"\n[content]\ntype = "shop"\n'))
    finally:
        program.use_program(STOCK)


def every_command(folder):
    """every command takes --json, in any spelling, and then prints its error as JSON"""
    names = re.findall(r'(?m)^  (.+?)  ', program.run('help', '--all').out)
    assert len(names) > 300
    for line in [f'{name} --nonsense' for name in names if name != 'version'] + ['nonsense', 'key show absent', 'atlas list absent', 'agent do absent nonsense']:
        assert verdict(2, *line.split(), cwd=folder) == ('invalid', 'no'), line
    for line in 'status absent', 'atlas list absent':
        ran = {program.run(*line.split(), *spelling.split(), cwd=folder) for spelling in ('--json', '--json=errors', '-j', '--js', '-o json')}
        assert len(ran) == 1 and json.loads(ran.pop().out)['error']['cause'], (line, ran)
    assert program.run('collection', 'lock', 'absent', 'x', 'cell', 'x', 'tool', '--json', cwd=folder)[:2] == (2, '')  # the tool's option
    assert program.run('version', '--json=errors') == program.run('version', '--json')
    assert program.run('get', 'absent', '--', '--json=errors', cwd=folder)[:2] == (2, '')
    assert '`coalition agent setup DIR git`' in error_of(2, 'agent', 'do', 'tasks', cwd=folder)['message']
    unknown = error_of(2, 'organism', write(folder, 'x.toml', HEAD + 'name = "x"\n[content]\ntype = "x"\n'))
    assert unknown['cause'] == 'unknown_content' and 'name it with --program' in unknown['message'], unknown


def reports(folder):
    """a report that ends in a failure stays one object, and after several the error has its own line"""
    file, proof = write(folder, 'x.toml', 'schema_version = 1\ninstance_name = "x"\n'), write(folder, 'proof.json', '{}')
    for words, key in (('verify', file, '0' * 64), 'differences'), (('check', 'merkle', proof), 'verdict'):
        ran = program.run(*words, '--json')
        assert ran.status == 1 and json.loads(ran.out).keys() >= {key, 'error'} and json.loads(ran.out)['error']['message'], ran
    lines = program.run('check', 'merkle', proof, proof, '--json').out.splitlines()
    assert ['error' in json.loads(line) for line in lines] == [False, False, True], lines


def terminal(folder):
    """a terminal and a pipe get the same words"""
    assert program.run('agent', 'new', 'ann', '-o', f'{folder}/ann').status == 0
    with Up(folder, write(folder, 'notes.toml', NOTES)) as up:
        for words in (('status', up.dir), ('status', '--node', f'{up.dir}/{next(iter(up.members))}'), ('committee', up.dir, '--wait'),
                      ('handshake', up.file, '-o', f'{folder}/site'), ('agent', 'stop', f'{folder}/ann')):
            until(lambda words=words: set(re.findall('[a-z]{3,}', re.sub('[0-9a-f]{8,}', '', on_terminal(*words)))) ==
                  set(re.findall('[a-z]{3,}', re.sub('[0-9a-f]{8,}', '', program.run(*words).out))), f'the same from {words}')


def applied(folder):
    """`applied` is no before a write is sent and for a command that only reads, and yes for the `else` of a transaction"""
    with Up(folder, write(folder, 'notes.toml', NOTES)) as up:
        assert program.run('put', up.dir, 'a', 'b', '--json=errors').out.startswith('{"version":')
        assert verdict(1, 'get', up.dir, 'absent') == ('not_found', 'no')
        ran = program.run('collection', 'txn', up.dir, 'notes', *'--if map notes absent a --else map notes put c d --json'.split())
        error = json.loads(ran.out)['error']
        assert ran.status == 1 and error['applied'] == 'yes' and '`else` steps ran' in error['message'], ran
        assert program.run('get', up.dir, 'c').out == 'd\n'
        assert all(json.loads(program.run('get', up.dir, *key, '--json').out)['time_ms'] > 0 for key in ([], ['c']))
        for member in up.members:
            up.signal(member, signal.SIGSTOP)
        for words in (['put', up.dir, 'a', 'c'], ['del', up.dir, 'a']):
            assert verdict(3, *words, '--timeout', '300ms')[1] == 'no', words
        for words in 'status', 'doctor', 'committee', 'atlas list', 'history':
            ran = program.run(*words.split(), up.dir, '--timeout', '300ms', '--json')
            error = json.loads(ran.out.splitlines()[-1])['error']
            assert error['applied'] == 'no' and error['message'], (words, ran)


def words(folder):
    """a rule's words come unchanged and without advice, and those of a failure mislead neither `up` nor `doctor`"""
    with start_shop(folder) as up:
        def call(status, name, why):
            return error_of(status, 'call', up.dir, 'shop', name, json.dumps({'why': why}))

        for why in ('unknown content type x', 'clause 1 PeerList: the peer is not listed', 'the peer shows no ticket', 'x: not a ticket',
                    'retired, replacement x', 'no majority: 2 members refused; x', '~x: No such file or directory',
                    'command: the arguments do not fit', up.members['shop-1']['peer'][:16]):
            assert call(1, 'refuse', why) == {'message': why, 'cause': 'rule', 'applied': 'no', 'words': why}
        assert [verdict(2, 'call', up.dir, 'shop', *call)[0] for call in (['absent'], ['refuse', '{"why": 1}'])] == ['not_found', 'bad_arguments']
        assert verdict(1, 'call', up.dir, 'shp', 'refuse', '{}') == ('not_found', 'no')
        assert call(1, 'refuse', '')['words'] == call(1, 'doubt', '')['words'] == ''
        why = f'x: outside, term 1: failed, term 1: failed: {LATER_REVISION}'
        assert call(1, 'crash', why)['cause'] == 'rule_failed'
        until(lambda: why in up.said(), '`up` to report the failure')
        assert 'has stopped' not in program.run('doctor', up.dir).out
    said = Path(folder, 'up.stderr').read_text()
    assert 'later revision' not in said and 'not on the roster' not in said, said


def unanswered(folder):
    """`applied` is maybe for a command that the members have, but do not answer"""
    flag = write(folder, 'flag', '')
    with start_shop(folder) as up:
        up.stopped |= set(up.members)
        until(lambda: verdict(3, 'call', up.dir, 'shop', 'hold', json.dumps({'flag': flag}), '--timeout', '1s')[1] == 'maybe', 'it to be sent')
        os.remove(flag)


def without_majority(folder):
    """a member that lacks the others gives the cause `no_majority`, and Ctrl-C gives `canceled`"""
    with start_shop(folder) as up:
        call = ['call', up.dir, 'shop', 'refuse', '{"why": ""}']
        assert verdict(1, *call) == ('rule', 'no')
        for member in list(up.members)[1:]:
            up.signal(member, signal.SIGSTOP)
        until(lambda: verdict(3, *call, '--timeout', '2s') == ('no_majority', 'maybe'), 'the member to miss the others')

        def interrupted():
            ran = subprocess.run(['timeout', '-s', 'INT', '2', STOCK, *call, '--json=errors'], capture_output=True, text=True, check=False)
            return ran.stdout and json.loads(ran.stdout)['error']
        error = until(interrupted, 'the command to be sent')
        assert (error['cause'], error['applied']) == ('canceled', 'maybe'), error


frame.main(every_command, reports, terminal, applied, words, unanswered, without_majority)
