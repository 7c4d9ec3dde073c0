"""The nodes carry out rotations of a coalition with an Atlas and a Chronicle, while East's owner is absent. The cases build on each other."""
import shutil
import time
from pathlib import Path

from proposals_bed import OPERATOR, OWNERS, adding, admitting, agreed, finish, found, problems, propose, release, says, uses
from live_bed import ask, checked, run
from rotation_bed import WAIT, fails, key
from started_bed import main, start_all


def completes(proposal: str) -> None:
    for name in OWNERS:
        says(name, proposal, 'the rotation is complete')


def writer() -> None:
    """nothing starts before a quorum agrees, and the hosts get no Deployment that would move readers"""
    found('atlas', 'chronicle')
    words = *admitting('ann'), '--detach'
    fails(2, 'neither --until', 'rotate', *words, '--until', 'deploy')
    fails(2, 'starts empty', 'rotate', *words, '--empty')
    proposal = propose(*words)
    assert not list(Path('ann').glob('*.deployment'))
    agreed(proposal, 'north')
    assert propose(*words) == proposal
    fails(3, 'waits for the owners', 'rotate', *words[:-1])
    assert not any(release(name, proposal).exists() for name in OWNERS)
    Path('ann').rename('kept')
    completes(agreed(proposal, 'south'))
    uses('ann')


def member() -> None:
    """the nodes wait for the window across a restart of all, and continue the Chronicle"""
    proposal = propose(*adding('tides', '10s'), '--detach')
    shutil.rmtree('tides')
    began = time.monotonic()
    says('north', agreed(proposal), 'is still open')
    checked('handshake', release('north', proposal).with_name('coalition.toml'), '-o', 'next', *WAIT)
    checked('atlas', 'list', 'next', *WAIT)
    checked('atlas', 'publish', 'site', '--member', 'berths', '--hint', 'https://berths.example', *OPERATOR, *WAIT)
    for name in OWNERS:
        checked('host', 'stop', name)
    start_all(OWNERS)
    completes(proposal)
    assert time.monotonic() - began > 10
    assert 'member-added' in checked('chronicle', 'list', 'east', *WAIT)
    assert 'segments 2' in checked('chronicle', 'verify', 'east', '--earlier', f'east/archives/{proposal[:16]}.chronicle', *WAIT)
    assert 'https://berths.example' in checked('atlas', 'list', 'east', *WAIT)
    checked('atlas', 'publish', 'east', '--member', 'tides', '--key', 'tides.key', *WAIT)
    assert not [line for line in problems('east') if 'tides' not in line], problems('east')


def repeated() -> None:
    """afterwards the same command reports the end and records the cutover, and a withdrawal is refused"""
    for words, entry in (admitting('bob'), 'member-rotated'), (('north', '--remove', 'tides', '--window', '0', *OPERATOR, '-o', 'less'), 'module-retired'):
        completes(agreed(propose(*words, '--detach')))
        fails(1, 'have retired', 'rotate', *words, '--withdraw', *WAIT)
        finish(*words, '--detach')
        finish(*words)
        assert entry in checked('chronicle', 'list', 'north', *WAIT)


def excluded() -> None:
    """the first and the newest handshake both work, although the last Deployment names a retired copy"""
    ann = checked('key', 'show', 'ann.key').strip()
    completes(agreed(propose('north', '-c', 'berths', '--exclude', ann, *OPERATOR, '-o', 'out', '--detach')))
    checked('handshake', 'east', '-o', 'newest', *WAIT)
    for site in 'site', 'newest':
        uses('bob', site)
        assert run('put', site, '9', 'Tern', '-c', 'berths', '--key', 'ann.key', *WAIT).status == 1
    checked('status', 'newest', *WAIT)
    finish('north', '-c', 'berths', '--admit', ann, *OPERATOR, '-o', 'kept')
    assert not list(Path('kept').glob('*.deployment')), 'an outdated rotation signs nothing'
    fails(1, 'another rotation has replaced', 'rotate', 'berths.toml', '--end', '--propose', *OPERATOR, '-o', 'stale', *WAIT)


def withdrawn() -> None:
    """the Chronicle records a withdrawal, and its seal hinders neither the same change nor another"""
    words = *adding('winds', '1h'), '--detach'
    for folder in 'first', 'second':
        again = [folder if word == 'winds' else word for word in words]
        proposal = agreed(propose(*again))
        says('north', proposal, 'is still open')
        shutil.rmtree(folder)
        checked('rotate', *again, '--withdraw', '--accept-loss', *WAIT)
        says('east', proposal, 'the new chronicle has retired')
    assert checked('chronicle', 'list', 'north', *WAIT).count('Withdrawn') == 2
    words = *adding('fogs', '0'), '--detach'
    propose(*words)
    checked('rotate', *words, '--withdraw', *WAIT)


def lost_key() -> None:
    """an operator whom the owners name ends the former one's rotation, and can rotate modules that do not list it"""
    former = agreed(propose(*adding('gales', '1h'), '--detach'))
    says('north', former, 'is still open')
    heir = key('heir')
    for module in 'atlas', 'chronicle':
        says('north', agreed(ask('host', 'operator', 'north', heir, '-c', module, '--detach')['text'], 'south'), 'the change is made')
    says('east', former, 'has retired')
    words = [word.replace('operator.key', 'heir.key') for word in adding('swells', '0')]
    completes(agreed(propose(*words, '--detach')))
    finish(*words)


main([writer, member, repeated, excluded, withdrawn, lost_key])
