"""What the nodes do with the successors of a withdrawn rotation. The cases build on each other."""
import json
import re

from proposals_bed import OPERATOR, OWNERS, adding, admitting, agreed, finish, found, problems, propose, release, says, uses
from live_bed import ask, checked, run
from rotation_bed import WAIT, fails
from started_bed import main, start
from tap import until

CARD = '--member', 'berths', *OPERATOR, *WAIT


def begin(*words: str) -> str:
    proposal = agreed(propose(*words))
    checked('rotate', *words, '--until', 'publish', *WAIT)
    return proposal


def running(name: str) -> set[str]:
    return {c['deployment'] for node in ask('status', name, '--node', name, *WAIT)['nodes'] for c in node['components']}


def lost_writes(said: str) -> int:
    found = re.search(r'new atlas (?:(?:are|would be) lost: (\d+)|has acknowledged no write)', said)
    assert found, said
    return int(found[1] or 0)


def waiting_successor() -> None:
    """one that waits for a state is dropped at once, and can be proposed again"""
    found('atlas')
    words, before = admitting('ann'), running('north')
    begin(*words)
    assert running('north') > before
    checked('rotate', *words, '--withdraw', *WAIT)
    until(lambda: running('north') == before, 'the successor to stop')
    begin(*words[:-1], 'again')
    finish(*words[:-1], 'again')
    uses('ann')


def running_successor() -> None:
    """users of the new Atlas are sent back although a host is down; all drop it, and the change can be made later"""
    words, before = ('--grace', '6s', *adding('tides', '1h')), running('north')
    proposal = begin(*words)
    earlier = lost_writes(checked('rotate', *words, '--withdraw', '--dry-run', *WAIT))
    checked('atlas', 'publish', 'tides/handshake', *CARD)
    writes = lost_writes(checked('rotate', *words, '--withdraw', '--dry-run', *WAIT))
    checked('host', 'stop', 'east')
    status, _, err = run('rotate', *words, '--withdraw', *WAIT)
    assert status == 1 and 'nothing was withdrawn' in err and '--accept-loss' not in err, err
    checked('atlas', 'publish', 'tides/handshake', *CARD)
    said = checked('rotate', *words, '--withdraw', '--accept-loss', *WAIT)
    assert 'still accepts' not in said and lost_writes(said) >= writes > earlier, (said, writes, earlier)  # the Atlas writes by itself too
    fails(1, 'retired, replacement atlas', 'atlas', 'publish', 'tides/handshake', *CARD)
    checked('atlas', 'publish', 'site', *CARD)
    says('north', proposal, 'are dropped')
    start('east')
    for name in OWNERS:
        says(name, proposal, 'are dropped')
    until(lambda: all(running(name) <= before for name in OWNERS), 'the successor to stop')
    assert not problems('east'), problems('east')
    again = ['0' if word == '1h' else word for word in words[:-1]]
    begin(*again, 'later')
    finish(*again, 'later')


def late_withdrawal() -> None:
    """after the window, an absent member may have signed the old marker, so the successor stays until it returns"""
    words = 'north', '--remove', 'tides', '--window', '0', *OPERATOR, '-o', 'less'
    proposal = begin(*words)
    checked('host', 'stop', 'east')
    assert 'still accepts writes' in run('rotate', *words, '--withdraw', '--accept-loss', '--timeout', '4').out
    says('north', proposal, '2 of the 3 members that are needed have confirmed')
    start('east')
    says('north', proposal, 'has retired')
    checked('committee', 'north', '-c', 'atlas', '--wait', *WAIT)
    assert not [line for line in problems('north') if 'tides' not in line], problems('north')


def withheld_marker() -> None:
    """members that have signed the old marker keep the successor, and finish the rotation if that marker turns up"""
    words = adding('winds', '1h')
    proposal = begin(*words)
    for name in 'north', 'south':
        says(name, proposal, 'is still open')
        memory = release(name, proposal).with_name('memory.json')
        memory.write_text(json.dumps({**json.loads(memory.read_text(encoding='utf-8')), 'has_signed': True}), encoding='utf-8')
    assert 'still accepts writes' in run('rotate', *words, '--withdraw', '--accept-loss', '--timeout', '4').out
    says('north', proposal, 'has signed the retirement of an old')
    retire = 'retire', 'winds/old/coalition.toml', 'atlas', '--reason', 'rotation', '--to', 'winds/new/coalition.toml:atlas', '--at', '2020-01-01T00:00:00Z'
    signatures = [checked(*retire, '--message', '--key', f'{name}/node.key').split()[-1] for name in ('north', 'south')]
    checked(*retire, *(f'--signature={signature}' for signature in signatures), *WAIT)
    says('east', proposal, 'the rotation is complete')
    checked('atlas', 'publish', 'east', '--member', 'winds', '--key', 'winds.key', *WAIT)


main([waiting_successor, running_successor, late_withdrawal, withheld_marker])
