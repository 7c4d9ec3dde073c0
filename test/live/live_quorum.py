#!/usr/bin/env python3
"""Owners raise the quorum of a running committee. Speaks TAP.

  live_quorum.py PROGRAM
"""
import os
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from hosts_bed import FILE, ask, must, play_on_hosts, put
from program import run
from tap import PATIENCE, until

RAISE = 'committee', FILE, '--trust', '--quorum', 'two-thirds'
MAJORITY = 'quorum = "majority"'
FIVE = ['north', 'south', 'east', 'west', 'fifth']


def trust(h, host):
    return tuple(h.own(host)['trust'][key] for key in ('members', 'quorum', 'to_fork'))


def keys(*hosts):
    return (f'--key={host}/node.key' for host in hosts)


def liars(host):
    return [f for f in ask('doctor', host)['findings'] if f['check'] == 'liars']


def state_quorum(line):
    """In the place of the line that `compose --quorum majority` wrote. Returns the former text."""
    text = Path(FILE).read_text(encoding='utf-8')
    assert MAJORITY in text, text
    Path(FILE).write_text(text.replace(MAJORITY, line), encoding='utf-8')
    return text


def found_without_quorum(h, folder):
    """Four hosts of which a majority signs, and whose file does not say so, as release 0.7.0 composed it."""
    h.kill(*h.nodes)
    os.mkdir(folder)
    os.chdir(folder)
    h.found(FIVE[:4], '--quorum', 'majority')
    state_quorum('')
    must('handshake', FILE, '-o', 'site')
    assert h.own('north')['trust']['rule'] == 'majority'


def fifth(h):
    """with quorum = "majority" a fifth host lets one fork, and every command on the way says so; `doctor` fails without that key"""
    h.found(FIVE[:4], '--quorum', 'majority', '--admit', 'all')
    said = h.join('fifth')
    assert '1 of the 5 members can fork' in said, said
    for host in FIVE[:3]:
        told = must('host', 'agree', host, said.split()[-1], '--timeout', PATIENCE)
        assert '1 of the 5 members can fork' in told and 'two thirds of the hosts must sign' not in told, told
    until(lambda: trust(h, 'fifth') == (5, 3, 1), 'the fifth to be a member')
    must('committee', FILE, '--wait')
    must('doctor', 'north')
    assert [f['verdict'] for f in liars('north')] == ['ok']
    text = state_quorum('')
    assert (done := run('doctor', 'north')).status == 1 and 'host quorum NODE two-thirds' in ' '.join(done.out.split()), done
    assert [f['verdict'] for f in liars('north')] == ['problem']
    Path(FILE).write_text(text, encoding='utf-8')
    h.kill('east', 'fifth')  # so that this proof has three signatures
    put('before')
    must('get', FILE, 'k', '--proof', 'before.proof')
    h.start('east', 'fifth')
    must('committee', FILE, '--wait')


def too_few(h):
    """fewer owners than a quorum cannot raise it, nor can the operator"""
    for signers in keys('north', 'south'), ['--key=operator.key']:
        done = run(*RAISE, *signers)
        assert done.status == 1 and '3 of the 5 members must sign' in done.err, done
    first = ask('host', 'quorum', 'north', 'two-thirds')
    until(lambda: ask('host', 'agree', 'south', '--list')['proposals'], 'the proposal to reach South')
    assert ask('host', 'quorum', 'south', 'two-thirds') == {**first, 'missing': 1}
    until(lambda: '2 of the 3 owners' in must('host', 'agree', 'north', '--list'), 'North to count them')
    assert trust(h, 'north') == (5, 3, 1)


def raised(h):
    """a quorum raises it; the ids, the files and the old proof stay"""
    before = h.own('north')
    told = must('host', 'agree', 'east', '--yes', '--timeout', PATIENCE)
    assert '3 to show two histories' in told and 'done in every committee' in told, told
    until(lambda: all(trust(h, host) == (5, 4, 3) for host in FIVE), 'every member to have the quorum')
    assert all(h.own('north')[key] == before[key] for key in ('deployment', 'stable_id', 'roster'))
    said = must('committee', FILE, '--wait')
    assert '4 of 5 sign' in said and 'put these lines' not in said, said
    put('after')
    must('get', FILE, 'k', '--proof', 'after.proof')
    for proof in 'before.proof', 'after.proof':
        must('check', 'proof', proof, '--trust', FILE)
    assert 'already' in must('host', 'quorum', 'west', 'two-thirds')


def enforced(h):
    """after every member has restarted, three of five certify nothing, and four do"""
    h.kill(*FIVE)
    h.start(*FIVE[:3])
    until(lambda: '3 members are linked and the quorum is 4' in h.own('north')['why'], 'the three to be linked')
    assert run('put', FILE, 'k', 'three', '--key', 'operator.key', '--timeout', 3).status != 0
    h.start('west')
    put('four')


def late(h):
    """a member that lost its disk learns the quorum, and a file that states it is refused"""
    shutil.rmtree('fifth/state')
    h.start('fifth')
    must('committee', FILE, '--wait')
    assert trust(h, 'fifth') == (5, 4, 3)
    h.kill('north')
    text = state_quorum('quorum = "two-thirds"')
    assert 'remove `quorum` from the file' in run('host', 'start', '--unsupervised', 'north').err
    Path(FILE).write_text(text, encoding='utf-8')


def unasked(h):
    """without that key, the owners who agree to a fifth host also raise the quorum"""
    found_without_quorum(h, 'again')
    said = h.join('fifth')
    assert 'can fork' not in said, said
    for host in FIVE[:3]:
        told = must('host', 'agree', host, said.split()[-1], '--timeout', PATIENCE)
        assert 'two thirds of the hosts must sign' in told and 'can fork' not in told, told
    until(lambda: trust(h, 'fifth') == (5, 4, 3), 'five members, of which four sign')
    put('five')


def unasked_with_keys(h):
    """`committee --add` raises it too, and makes both in one change"""
    found_without_quorum(h, 'keys')
    h.join('fifth')
    must('committee', FILE, '--add', h.peer['fifth'], '--wait', *keys(*FIVE[:3]))
    assert trust(h, 'fifth') == (5, 4, 3) and h.own('fifth')['epoch'] == 2
    put('five')


def rotated(h):
    """a rotation keeps the data, and founds its committee with the raised quorum"""
    must('key', 'new', 'writer.key')
    with ThreadPoolExecutor(1) as pool:
        rotation = pool.submit(must, 'rotate', 'north', '--component', 'notes', '--admit', 'all', '--key', 'operator.key', '-o', 'july')
        for host in FIVE:
            until(lambda host=host: rotation.done() or 'rotat' in str(ask('host', 'agree', host, '--list')['proposals']), 'the proposal')
            must('host', 'agree', host, '--yes')
        rotation.result()
    until(lambda: run('put', FILE, 'new', 'writer', '--key', 'writer.key', '--timeout', 5).status == 0, 'the new writer')
    assert must('get', FILE, 'k').strip() == 'five'
    running = [c for c in ask('status', '--node', 'north/node.toml')['nodes'][0]['components'] if not c['retired']]
    assert [c['trust']['rule'] for c in running] == ['two-thirds'], running


sys.exit(1 if play_on_hosts([fifth, too_few, raised, enforced, late, unasked, unasked_with_keys, rotated]) else 0)
