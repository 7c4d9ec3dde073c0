"""The owners change a listed organism's writers and its operator, each by one log entry."""
from pathlib import Path

from live_bed import ask, checked, run
from rotation_bed import WAIT, fails
from started_bed import agree, main, start
from writers_bed import OPERATOR, change, found, listed, peers, propose, writes


def founding():
    """only the listed keys write, and not even a host"""
    found('--listed')
    checked('get', 'site', '7', '--proof', 'first.proof', *WAIT)
    assert listed('north') == listed('site') == {'operator', 'ann'}
    fails(1, f'coalition writers NODE --component NAME --admit {peers["bob"]}', 'put', 'site', '1', 'x', '--key', 'bob.key', *WAIT)
    checked('host', 'stop', 'east')
    assert not writes('east/node')


def needs_a_quorum():
    """the operator and one owner admit nobody; with a second owner, the released command admits"""
    words = 'rotate', 'site', '--component', 'berths', '--admit', peers['bob'], *OPERATOR, '-o', 'july'
    proposal = propose('writers', 'site', '--admit', peers['bob'], *OPERATOR)
    assert f'admits: {peers["bob"]}' in agree('north', proposal)
    fails(3, proposal, *words, '--timeout', '2')
    assert not writes('bob')
    agree('south', proposal)
    checked(*words, *WAIT)
    assert writes('bob') and not Path('july').exists()


def mistakes():
    """a stranger cannot propose, and a withdrawn proposal admits nobody"""
    admit = 'writers', 'north', '--admit', peers['cat']
    assert run(*admit, '--key', 'cat.key', *WAIT).status == 1
    fails(2, 'both admitted and excluded', *admit, '--exclude', peers['cat'])
    fails(2, 'is not a peer id', 'writers', 'north', '--admit', 'cat.key')
    propose(*admit)
    assert 'withdrawn' in checked(*admit, '--withdraw')
    assert not writes('cat')


def old_consent():
    """late consent to an older proposal does not bring an excluded writer back"""
    old = propose('writers', 'north', '--admit', peers['ann'], '--admit', peers['cat'])
    change('writers', 'north', '--exclude', peers['ann'])
    fails(1, 'a later change', 'host', 'agree', 'south', old, '--yes', *WAIT)
    assert not writes('ann')


def new_operator():
    """two owners replace the operator, who can then neither write nor propose"""
    words = 'host', 'operator', 'north', peers['heir'], '--component', 'berths', '--yes'
    fails(3, 'the proposal stays open', *words, '--timeout', '1')
    assert ask('writers', 'north')['operator'] == peers['operator']
    change(*words)
    assert writes('heir') and not writes('operator')
    assert run('writers', 'north', '--admit', peers['cat'], *OPERATOR, *WAIT).status == 1
    propose('writers', 'north', '--admit', peers['cat'], '--key', 'heir.key')


def absent_owner():
    """the host whose owner agreed to nothing follows, and keeps its vote; the first proof holds"""
    start('east')
    assert listed('east') == {'heir', 'bob'}
    checked('host', 'stop', 'north')
    assert writes('bob') and not writes('ann')
    checked('handshake', 'east', '-o', 'later')
    checked('check', 'proof', 'first.proof', '--trust', 'later')
    checked('replay', 'north')


main([founding, needs_a_quorum, mistakes, old_consent, new_operator, absent_owner])
