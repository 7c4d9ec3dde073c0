#!/usr/bin/env python3
"""Owners raise the quorum of a running committee. Speaks TAP.

  live_quorum.py PROGRAM PREVIOUS

PREVIOUS speaks the protocols of release 0.5.0.
"""
import os
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from hosts_bed import FILE, ask, must, on_terminal, play_on_hosts, put
from program import run
from tap import PATIENCE, until

PREVIOUS = os.path.abspath(sys.argv[2])
RAISE = 'committee', FILE, '--trust', '--quorum', 'two-thirds'
FIVE = ['north', 'south', 'east', 'west', 'fifth']


def trust(h, host):
    return tuple(h.own(host)['trust'][key] for key in ('members', 'quorum', 'to_fork'))


def keys(*hosts):
    return (f'--key={host}/node.key' for host in hosts)


def fifth(h):
    """a fifth host lets one fork, and every command on the way says so"""
    h.program['west'] = PREVIOUS
    h.found(FIVE[:4])
    said = h.join('fifth')
    assert '1 of the 5 members can fork' in said, said
    for host in FIVE[:3]:
        told = must('host', 'agree', host, said.split()[-1], '--timeout', PATIENCE)
        assert '1 of the 5 members can fork' in told and f'host quorum {host} two-thirds' in told, told
    until(lambda: trust(h, 'fifth') == (5, 3, 1), 'the fifth to be a member')
    must('committee', FILE, '--wait')
    assert 'host quorum NODE two-thirds' in must('doctor', 'north')
    h.kill('east', 'fifth')  # so that this proof has three signatures
    put('before')
    must('get', FILE, 'k', '--proof', 'before.proof')
    h.start('east', 'fifth')
    must('committee', FILE, '--wait')


def older(h):
    """a member of the previous release prevents the raise, and is named"""
    for words in ('host', 'quorum', 'north', 'two-thirds'), (*RAISE, *keys(*FIVE)):
        done = run(*words)
        assert done.status == 1 and 'runs release 0.5.0 or earlier' in done.err, done
    h.kill('west')
    done = run(*RAISE, *keys(*FIVE))
    assert done.status == 1 and 'needs every member' in done.err, done
    del h.program['west']
    h.start('west')
    until(lambda: all(h.own(host)['ordering'] == 'simplex' for host in FIVE), 'the switch to Simplex')
    must('committee', FILE, '--wait')
    assert h.own('north')['protocol'] == 6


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
    text = Path(FILE).read_text(encoding='utf-8')
    Path(FILE).write_text(text.replace('trust = "majority"', 'trust = "majority"\nquorum = "two-thirds"'), encoding='utf-8')
    assert 'remove `quorum` from the file' in run('node', 'north').err
    Path(FILE).write_text(text, encoding='utf-8')


def offered(h):
    """on a terminal, the owners who agree to a fifth host raise the quorum by pressing Enter"""
    h.kill(*h.nodes)
    os.mkdir('again')
    os.chdir('again')
    h.found(FIVE[:4])
    proposal = h.join('fifth').split()[-1]
    for host in FIVE[:3]:
        assert '[Y/n]' in on_terminal('\n', 'host', 'agree', host, proposal, '--timeout', str(PATIENCE))
    until(lambda: trust(h, 'fifth') == (5, 4, 3), 'five members, of which four sign')
    put('five')


def offered_with_keys(h):
    """`committee --add` offers it too, and makes both in one change"""
    h.kill(*h.nodes)
    os.mkdir('keys')
    os.chdir('keys')
    h.found(FIVE[:4])
    h.join('fifth')
    assert '[Y/n]' in on_terminal('\n', 'committee', FILE, '--add', h.peer['fifth'], '--wait', *keys(*FIVE[:3]))
    assert trust(h, 'fifth') == (5, 4, 3) and h.own('fifth')['epoch'] == 2
    put('five')


def rotated(h):
    """a rotation keeps the data, and founds its committee with the raised quorum"""
    writer = ask('key', 'new', 'writer.key')['peer']
    with ThreadPoolExecutor(1) as pool:
        rotation = pool.submit(must, 'rotate', 'north', '--component', 'notes', '--admit', writer, '--key', 'operator.key', '-o', 'july')
        for host in FIVE:
            until(lambda host=host: rotation.done() or 'rotat' in str(ask('host', 'agree', host, '--list')['proposals']), 'the proposal')
            must('host', 'agree', host, '--yes')
        rotation.result()
    until(lambda: run('put', FILE, 'new', 'writer', '--key', 'writer.key', '--timeout', 5).status == 0, 'the new writer')
    assert must('get', FILE, 'k').strip() == 'five'
    running = [c for c in ask('status', '--node', 'north/node.toml')['nodes'][0]['components'] if not c['retired']]
    assert [c['trust']['rule'] for c in running] == ['two-thirds'], running


sys.exit(1 if play_on_hosts([fifth, older, too_few, raised, enforced, late, offered, offered_with_keys, rotated]) else 0)
