#!/usr/bin/env python3
"""Common mistakes of operators are named, with their remedy.

  test_mistakes.py PROGRAM
"""
import contextlib
import os
import subprocess
from pathlib import Path

import frame
from frame import PATIENCE, PROGRAM, ROOT, facts, free_port, refused, run, until, write

MEMBER = 'ab' * 32


@contextlib.contextmanager
def node(listen, files, *options):
    """Yields a function that reads its log."""
    components = ', '.join(f'{{file = "{f}", component = "atlas", deployment = "old.deployment"}}' for f in files)
    write('.', 'node.toml', f'key = "a.key"\nlisten = "{listen}"\ndir = "state"\n'
                            f'tickets = ["a.ticket"]\ncomponents = [{components}]\n')
    log = Path('log')
    with log.open('w') as out, subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', *options, 'node.toml'], stderr=out) as process:
        try:
            until(lambda: 'listens on' in log.read_text(), 'the node to start')
            yield log.read_text
        finally:
            process.terminate()


def added_module(folder):
    """a module is added to the file of a running coalition"""
    os.chdir(folder)
    a, b, operator = (facts('key', 'new', f'{n}.key')['peer'] for n in ('a', 'b', 'operator'))
    listen = f'127.0.0.1:{free_port()}'
    here, gone = [f'{a}@{listen}'], [f'{p}@127.0.0.1:{free_port()}' for p in (b, operator)]
    for name, committee, more in ('old', here, ''), ('new', gone, '[almanac]\ninstance = "default"\nacl = []\n'):
        write('.', f'{name}.toml',
              f'schema_version = 1\ninstance_name = "test"\noperator = "{operator}"\npeers = {here}\n'
              f'[[lattice]]\nname = "chain"\nstable_id = "{MEMBER}"\n'
              f'[atlas]\ninstance = "default"\nacl = [{{require = "own-issuer"}}]\ncommittee = {committee}\n'
              f'[ticket_issuer]\nname = "tickets"\nacl = []\ncommittee = {gone}\n{more}')
    old = facts('deploy', 'old.toml', '-c', 'atlas', '--key', 'operator.key', '-o', 'old.deployment')['deployment'][:16]
    facts('tickets', 'issue', 'old.toml', '--key', 'b.key', 'operator.key', '--scope', 'read write', '--sub', a, '--aud', 'atlas', '-o', 'a.ticket')

    with node(listen, ['old.toml'], '--found') as log:
        until(lambda: 'atlas: leading' in log(), 'the founding')
        refused(1, '--ticket FILE', 'atlas', 'publish', 'old.toml', '--member', MEMBER, '--key', 'operator.key', '-t', PATIENCE)
        for command, text in (('atlas list', 'other peers answer, but do not run'), ('status', '`peers` answer'),
                              ('committee -c atlas', '`peers` answer')):
            until(lambda: text in run(*command.split(), 'new.toml', '-t', 1)[2][0], text)
        assert 'restore' not in log()
    with node(listen, ['new.toml']) as log:
        until(lambda: f'holds state of another deployment ({old})' in log(), 'the warning')
        assert '`coalition deploy`' in log() and '`coalition tickets issue`' in log(), log()
    with node(listen, ['old.toml', 'new.toml']) as log:
        until(lambda: f'atlas@{old}: leading' in log(), 'the old state to be run again')
        assert f'atlas@{old} leading' in run('status', '--node', 'node.toml', '-t', PATIENCE)[1]
        assert 'holds state' not in log()
    os.chdir(ROOT)


def file_for_directory(_):
    """a command gets the file that `up` was given, and not its directory"""
    for command in 'almanac tail', 'status':
        assert "give up's directory" in run(*command.split(), f'{ROOT}/examples/superchain.toml', '-t', '100ms')[2][0]


frame.main(added_module, file_for_directory)
