#!/usr/bin/env python3
"""`compute shuffle` at a bridge with a metal host. test_hidden.c compares what the clients send.

  live_hidden.py PROGRAM
"""
import json
import subprocess

from live_bed import ask, run
from market import main
from tap import PATIENCE


def rents(m):
    """a request through the shuffle gives a login under a key of its own, and the client stays"""
    m.open(m.metal(), options=['--hidden'])
    m.login, key = m.folder / 'a login', str(m.folder / 'known.key')
    known = ask('key', 'new', key)['peer']
    m.words = 'compute', 'shuffle', m.up.file, '--workload', m.workload(m.busybox), '--for', '20m', '-o', str(m.login)
    cover = m.start('compute', 'shuffle', m.up.file, '--stay', '3s')
    renter, said = m.start(*m.words, '--within', '1s', '--wait', f'{PATIENCE}s', '--key', key), ''
    for line in renter.stdout:
        said += line
        if 'staying in the shuffle' in line:
            break
    assert 'ready: run' in said, said
    assert subprocess.check_output(['ssh', '-F', 'config', 'grant', 'echo in'], cwd=m.login, input=b'', timeout=PATIENCE) == b'in\n'
    assert json.loads(run('compute', 'list', m.up.file, 'requests', '--json')[1])['requester_key'] != known
    assert renter.poll() is None
    renter.terminate()
    assert renter.wait(PATIENCE) == cover.wait(PATIENCE) == 0


def refuses(m):
    """a used folder and wrong options rent nothing"""
    for words, text in ((m.words, 'a login'), (m.words[:-2], 'go together'), ((*m.words, '--stay', '5s'), 'longer than --within')):
        status, _, said = run(*words)
        assert status != 0 and text in said, said


def keeps_an_acl(m):
    """a module with an ACL gets no shuffle that anybody can join"""
    closed = m.folder / 'closed.toml'
    text = ('schema_version = 1\ninstance_name = "closed"\n[compute]\ninstance = "default"\n'
            f'acl = [{{ require = "reputation", organism = "{"11" * 32}", floor = 0.5 }}]\n')
    closed.write_text(text)
    status, _, said = run('bridge', 'new', '-o', str(m.folder / 'other'), '--join', str(closed), '--hidden')
    assert status != 0 and 'would bypass' in said and closed.read_text() == text, said


main(rents, refuses, keeps_an_acl)
