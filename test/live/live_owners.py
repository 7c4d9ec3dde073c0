#!/usr/bin/env python3
"""What owners do with a committee that has, or takes, trust = "majority". Speaks TAP.

  live_owners.py PROGRAM
"""
import json
import shutil
import sys

sys.dont_write_bytecode = True
from live_bed import Up, answered, ask, checked, nodes, run
from owners_bed import WAIT, Owners, play_on_owners, refused
from tap import PATIENCE, until

TRUST = 'trust = "majority"\n'


def keys(o):
    """the keys enter no id, and wrong ones are refused with their line"""
    trusting = o.write('trusting.toml', TRUST)
    assert ask('organism', trusting) == ask('organism', o.file)
    for lines, committee, text in [(TRUST, 'ab', 'at least 3'), ('quorum = "two-thirds"', 'abc', 'needs trust'),
                                   ('trust_since = 2', 'abc', 'needs trust'), ('trust = "most"', 'abc', 'must be "majority" or "all"'),
                                   (TRUST + 'quorum = "half"', 'abc', 'must be "two-thirds"'),
                                   (TRUST + 'trust_since = 0', 'abc', 'trust_since')]:
        refused(text, 'organism', o.write('wrong.toml', lines, committee))
    assert run('organism', o.write('four.toml', TRUST, 'abcd')).err == ''
    assert 'even number' in run('organism', o.write('four.toml', '', 'abcd')).err
    refused('committee --trust', 'diff', o.file, trusting)
    refused('lowers', 'diff', trusting, o.file)
    later = ask('diff', o.file, o.write('later.toml', TRUST + 'trust_since = 2'))
    assert [r['kind'] for r in later['rotations']] == ['member-trust-changed'], later


def anchors(o):
    """a module's trust moves the anchors digest alone, and stands in the handshake"""
    def coalition(name, lines):
        committee = json.dumps([f'{o.peer[host]}@{o.listen[host]}' for host in 'abcde'])
        (o.folder / name).write_text(f'schema_version = 1\ninstance_name = "x"\n[[organism]]\nrole = "r"\nstable_id = "{"1" * 64}"\n'
                                     f'[atlas]\ninstance = "d"\nacl = []\ncommittee = {committee}\n{lines}')
        return ask('freeze', o.folder / name)
    frozen = [coalition('x.toml', lines) for lines in ('', TRUST, TRUST + 'quorum = "two-thirds"')]
    assert len({f['coalition_id'] for f in frozen}) == 1 and len({f['anchors_digest'] for f in frozen}) == 3
    run('handshake', 'x.toml', cwd=o.folder)
    assert '"to_fork":3' in ''.join((o.folder / 'x.json').read_text().split())


def up(o):
    """`up` starts four members, and keeps the keys in its files"""
    source = o.folder / 'local-notes.toml'
    source.write_text(''.join(line for line in o.write('source.toml', TRUST).open()
                              if not line.startswith(('committee', 'operator'))))
    with Up(o.folder, source, name='up') as started:
        assert TRUST in (o.folder / 'up/local.toml').read_text() and len(started.members) == 4
        checked('put', started.file, 'a', 'b', *WAIT)
        assert 'it takes 2 to forge and 2 to fork' in checked('status', started.file)


def two_thirds(o):
    """of five members four sign; their logs replay, and a proof of theirs holds"""
    (o.folder / 'five').mkdir()
    five = Owners(o.folder / 'five', 'abcde', TRUST + 'quorum = "two-thirds"')
    try:
        five.start('abcde', '--found')
        five.put('a', 'b')
        five.healthy()
        five.stop('e')
        five.put('a', 'c')
        checked('get', five.file, 'a', '--proof', five.folder / 'proof', *WAIT)
        checked('check', 'proof', five.folder / 'proof', '--trust', five.file)
        five.stop('d')
        assert run('put', five.file, 'a', 'd', '--timeout', '2').status == 3
        assert run('status', five.file).status == 1
        five.stop('abc')
        checked('replay', five.folder / 'a', '--with', five.folder / 'b')
    finally:
        five.end()


def omitted(o):
    """no node founds a committee whose trust or quorum rests on an omission"""
    (o.folder / 'omitted').mkdir()
    for first, lines, advice in ('abc', '', 'state trust = "majority"'), ('abcde', TRUST, 'state quorum = "two-thirds"'):
        (o.folder / 'omitted' / first).mkdir()
        new = Owners(o.folder / 'omitted' / first, first, lines)
        try:
            new.start('a', '--found')
            assert new.running['a'].wait(PATIENCE) == 2 and advice in (new.folder / 'a.log').read_text()
        finally:
            new.end()


def third_member(o):
    """`committee --add` takes majority trust with the third member, unasked"""
    (o.folder / 'two').mkdir()
    two = Owners(o.folder / 'two', 'ab', '')
    try:
        two.start('ab', '--found')
        two.put('before', 'kept')
        assert two.healthy()['trust']['rule'] == 'all'
        two.start('c')
        checked('committee', two.file, '--add', two.peer['c'], '--wait', *two.operator, *WAIT)
        assert two.healthy()['trust'].items() >= {'rule': 'majority', 'members': 3, 'to_forge': 2}.items()
        two.shows('before', 'kept')
    finally:
        two.end()


def taken(o):
    """a running committee takes the trust together with a fourth member, and keeps its data"""
    o.start('abc', '--found')
    o.put('before', 'kept')
    until(lambda: run('committee', o.file, '--trust', '--message').status == 0, 'protocol 4')
    assert o.healthy()['trust']['to_forge'] == 1
    refused('at least 3', 'committee', o.file, '--trust', '--remove', o.peer['c'], *o.operator)
    o.start('d')
    out = checked('committee', o.file, '--trust', '--add', o.peer['d'], '--wait', *o.operator, *WAIT)
    assert out.endswith(TRUST + 'trust_since = 2\n'), out
    assert 'trust_since = 2' in checked('committee', o.file, '--trust', *o.operator)
    refused('3 of the 4 members must sign', 'committee', o.file, '--trust', '--quorum', 'two-thirds', *o.operator)
    o.shows('before', 'kept')
    o.put('old', 'file')  # the writer learns the trust from the chain
    o.write('notes.toml', TRUST + 'trust_since = 2')
    o.put('after', 'signed')
    assert o.healthy()['trust'] == {'rule': 'majority', 'since': 2, 'members': 4, 'quorum': 3, 'to_forge': 2, 'to_fork': 2}
    o.stop('abcd')
    o.start('abcd')
    o.shows('after', 'signed')


def not_the_operator(o):
    """the operator and two members change no roster and retire nothing; three members do the former"""
    o.healthy()
    o.start('e')
    change = ('committee', o.file, '--add', o.peer['e'], '--remove', o.peer['d'], *WAIT)
    for words in (change, ('retire', o.file, 'notes', '--reason', 'retired')):
        refused('3 of the 4 members must sign', *words, *o.operator)
        refused('3 of the 4 members must sign', *o.signed('ab', *words), *o.operator)
    checked(*o.signed('abc', *change), '--wait')
    o.stop('d')
    assert o.healthy()['epoch'] == 3


def recovered(o):
    """after two of four lost their data, three members' signatures recover it, once"""
    def lose():
        o.stop('ce')
        for host in 'ce':
            shutil.rmtree(o.folder / host)
        o.start('ce')
        until(lambda: 'nothing was changed' in run(*recover).err, 'a plan')
        # A leader's log would still grow, and the owners could then sign for different survivors.
        assert all(c['state'] != 'leading' for node in nodes(o) for c in node['components'])
    recover = ('committee', o.file, '--recover', *WAIT)
    o.put('last', 'certified')
    o.healthy()
    lose()
    refused('3 of the 4 members must sign', *recover, '--accept-loss', *o.operator)
    words = o.signed('ace', *recover)
    status, out, err = answered(*words, '--accept-loss')
    assert status == 0, (out, err)
    o.shows('last', 'certified')
    o.put('last', 'recovered')
    lose()
    for text in 'another message', 'signatures again':
        refused(text, *words, '--accept-loss')
    checked(*o.signed('abe', *recover), '--accept-loss')
    o.shows('last', 'recovered')


def retired(o):
    """three members' signatures retire it"""
    assert 'is retired' in checked(*o.signed('bce', 'retire', o.file, 'notes', '--reason', 'retired', *WAIT))


sys.exit(1 if play_on_owners([keys, anchors, up, two_thirds, omitted, third_member, taken, not_the_operator, recovered, retired], 'abc') else 0)
