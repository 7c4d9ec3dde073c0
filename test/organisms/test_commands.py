#!/usr/bin/env python3
"""The command lines of services, `new organism`, and settings that are wrong.

  test_commands.py PROGRAM

PROGRAM has the services of probe.c and the starter. Speaks TAP.
"""
import os
import shutil
from pathlib import Path

from frame import PATIENCE, ROOT, facts, free_port, main, refused, run, write
from node_bed import Node, toml_lines


def said(line):
    status, out, lines = run(*line.split())
    assert status == 0, (line, lines)
    return ' '.join(out.split())


def grammar(_):
    """words and options go where the usage text says"""
    assert said('probe echo a c --key 1') == 'A=a C=c --key=1 7'
    assert said('probe --key 1 echo a b b c --key=2 --key 3 --for 2m') == (
        'A=a B=b B=b C=c --key=1 --key=2 --key=3 120000')
    assert said('probe echo --url u --once --token t -n1 -n 2 -- -a c') == (
        'A=-a C=c --url=u --token=t --once= -n=2 7')
    assert said('check probe x') == 'A=x 7'
    # A command sees the connection options although its usage omits them.
    assert said('poke-echo a --ticket t b --ticket u --attest q --through r --timeout 2m') == (
        'A=a B=b --attest=q --ticket=t --ticket=u --through=r --timeout=120 7')


def wrong_lines(_):
    """a line that does not fit is told what is missing or too much"""
    for line, part in {
            'probe': 'expected echo or secret copy',
            'probe secret move': 'no command "move"; expected copy',
            'probe echo a --key 1': 'C is missing',
            'probe echo a c': '--key or --url is missing',
            'probe echo a c --url u': '--token T is missing',
            'probe echo a c --key 1 --once': '--key and --once exclude each other',
            'probe echo a c --key 1 --for soon': '--for is "soon"; it must be a time',
            'probe echo a c --key 1 --timeout 1': 'there is no such option',
            'probe -o x echo a c --key 1': '-o: `probe echo` has no such option',
            'poke a b': 'b: one argument too many',
            'poke a --timeout never': '--timeout is',
    }.items():
        refused(2, part, *line.split())
    refused(2, "give the organism's", 'poke', os.path.join(ROOT, 'examples', 'superchain.toml'))


def secrets(folder):
    """a secret is read only from a private file, and written to a new private one"""
    out = Path(folder, 'out')
    copy = ('probe', 'secret', 'copy', '-o', out)
    refused(2, 'make it 0600', *copy, write(folder, 'open', 'one'))
    assert run(*copy, write(folder, 'private', 'two', 0o600))[0] == 0
    refused(1, 'name a new file', *copy, write(folder, 'private', 'three', 0o600))
    assert (out.read_text(), out.stat().st_mode & 0o777) == ('two', 0o600)


def new_organism(folder):
    """`new organism` adds one line to all.c, and writes over nothing"""
    new = ('new', 'organism', '-o', folder)
    refused(2, 'no list of services', *new, 'ballot-box')
    listed = Path(shutil.copy(os.path.join(ROOT, 'organisms', 'all.c'), folder))
    before = listed.read_text().splitlines()
    for name in ('Ballot', '../x', '9', 'a-', ''):
        refused(2, 'lower-case letters', *new, name)
    refused(1, 'it has oracle already', *new, 'oracle')
    os.mkdir(os.path.join(folder, 'taken'))
    refused(1, 'it already exists', *new, 'taken')
    facts(*new, 'ballot-box')
    after = listed.read_text().splitlines()
    assert [s for s in after if 'ADD(ballot_box)' not in s] == before and len(after) == len(before) + 1


def wrong_settings(folder):
    """a node does not start with wrong settings, and names their place"""
    peer, port = facts('key', 'new', 'node.key', cwd=folder)['peer'], free_port()
    head = f'schema_version = 1\nkind = "organism"\nname = "o"\ncommittee = ["{peer}@127.0.0.1:{port}"]\n'
    write(folder, 'probe.toml', head + '[content]\ntype = "probe"\n')
    write(folder, 'board.toml', head + '[content]\ntype = "note-board"\n')
    write(folder, 'set.toml', head + '[[surface]]\nkind = "set"\nname = "s"\nlayout = "str"\n')
    write(folder, 's.toml', '\nwort = "x"\n')
    for component, part in {
            'file = "probe.toml"': 'the service probe needs `settings` (the file has no word',
            'file = "probe.toml", settings = "s.toml"': 's.toml:2:1: unknown key "wort"',
            'file = "probe.toml", settings = "none.toml"': 'none.toml: No such file',
            'file = "probe.toml", settings = 3': 'the name of a file, or a table',
            'file = "board.toml", settings = { every_ms = 1 }': 'node.toml:4:62: heartbeats are at least',
            'file = "board.toml", role = "x"': 'add replica = true',
            'file = "board.toml", role = "x", replica = true': 'has no role "x"',
            'file = "set.toml", settings = {}': 'the service collections has no settings',
    }.items():
        write(folder, 'node.toml', f'key = "node.key"\nlisten = "127.0.0.1:{port}"\ndir = "state"\n'
                                   f'components = [{{ {component} }}]\n')
        status, _, lines = run('host', 'start', '--unsupervised', 'node.toml', cwd=folder)
        assert status == 2 and part in lines[-1], (component, status, lines)


def atelier_without_chain(folder):
    """doctor fails for an atelier without rpc_url, unless it is a trial on loopback"""
    for name in 'proxied', 'trial':
        node = Node(folder, name)
        # A wildcard would not do: it stands for the machine's addresses, and here loopback is the only one.
        node.keys['advertise'] = f'wss://{node.listen}/node' if name == 'proxied' else node.listen
        file = write(node.folder, 'a.toml', toml_lines(committee=[node.contact], public='write') + run('services', 'atelier', '--example')[1])
        with node.running([file], '--found'):
            facts('committee', file, '--wait', '--timeout', int(PATIENCE))
            status, out, _ = run('doctor', node.file)
        assert (status == 1 and 'fit no chain' in out) == (name == 'proxied'), out


main(grammar, wrong_lines, secrets, new_organism, wrong_settings, atelier_without_chain)
