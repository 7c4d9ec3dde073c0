"""What owners and an auditor see when they use a program, a map or a handshake from before an upgrade."""
import re
import time
import tomllib
from pathlib import Path

from club_bed import OPERATOR, call, peers, prepare, visits
from live_bed import ask, checked, run
from node_bed import fetch
from rotation_bed import WAIT, fails
from started_bed import address, agree, init, main, name_program, rotate, start, start_all
from tap import until

OWNERS = 'north', 'south', 'east', 'west'
LATE_S = 7  # `history` mentions the host's own time if the certificate is over five seconds later
REVISED = '''
from typing import Annotated

import club
from coalition.organism import Map, Peer, Since, command


class Club(club.Club, revision=1):
    guests: Annotated[Map[Peer, str], Since(1)]

    @command(since=1)
    def invite(self, key: Peer) -> None:
        self.guests[key] = 'guest'


Club.main()
'''
times: dict[str, float] = {}


def upgrading():
    """a revision adds a map of guests"""
    prepare()
    Path('revised.py').write_text(REVISED, encoding='utf-8')
    init(*OWNERS)
    checked('compose', 'organism', 'club', 'club.py', '--admit-map', 'users', *OPERATOR, '--hosts', *(f'{name}.host' for name in OWNERS),
            '--public', '-o', 'club.toml')
    start_all(OWNERS, 'club.toml', '--program', 'club.py', '--no-journal', '--dir')
    checked('handshake', 'north', '-o', 'first')
    call('first', 'operator', 'enrol', key=peers['ann'], name='ann')
    times['enrolled'] = time.time()
    proposal = ask('upgrade', 'north', 'revised.py', '--yes')['hash']
    for name in OWNERS[1:]:
        agree(name, proposal)
    assert ask('upgrade', 'north', 'revised.py', '--yes', '--wait', *WAIT)['in_force']
    checked('handshake', 'north', '-o', 'site')
    call('site', 'operator', 'invite', key=peers['bob'])


def history():
    """a journal that begins late says that its times are bounds, and an old handshake is called old"""
    until(lambda: time.time() > times['enrolled'] + LATE_S, 'the first command to be old')
    checked('host', 'stop', 'south')
    start('south', '--journal', '--wait')
    _, out, err = until(lambda: (r := run('history', 'first', *OPERATOR, '--complete', *WAIT))[0] == 0 and r, 'the whole history')
    bound, claimed = re.findall(r"^(\S+) \w+ Enrol .*\n +\(that is the latest possible time; by the host's word, it was (\S+)\)$", out, re.M)[0]
    assert claimed < bound and err.count('get the handshake again') == 1, (out, err)
    status, out, err = run('history', 'site', *OPERATOR, *WAIT)
    assert status == 0 and 'put guests' in out and 'handshake' not in err, (out, err)


def admit(name, folder):
    rotate(OWNERS, 'north', '--component', 'club', *OPERATOR, '--admit-map', name, '-o', folder)
    until(lambda: all('Complete' in p.read_text(encoding='utf-8') for p in Path().glob('*/releases/*/release.json')),
          'the nodes to finish the rotation')


def other_map():
    """another map replaces the first, with a warning, and the first can return"""
    words = 'rotate', 'north', '--component', 'club', *OPERATOR, '--admit-map', 'guests', '-o', 'trial', '--dry-run'
    fails(2, 'at most 1 time', *words, '--admit-map', 'users')
    status, _, err = run(*words)
    assert status == 0 and 'only in users will be refused' in err, err
    admit('guests', 'to-guests')
    fails(1, 'not in the map guests', 'call', 'site', 'visit', '--key', 'ann.key', *WAIT)
    checked('call', 'site', 'visit', '--key', 'bob.key', *WAIT)
    admit('users', 'to-users')
    assert visits('site', 'ann') and not visits('site', 'bob')


def readiness(name):
    http = tomllib.loads(Path(name, 'node.toml').read_text(encoding='utf-8'))['http']
    return fetch(f'http://{http}/readyz')[0]


def older_program():
    """a node whose program is too old for its data is not ready, and says why"""
    checked('host', 'stop', 'east')
    fails(1, 'keeps the one that it has', 'host', 'start', 'east', '--program', 'club.py', '--no-systemd')
    name_program('east', 'club.py')
    fails(3, 'knows revisions up to 0', 'host', 'start', 'east', '--no-systemd', '--wait', '--timeout', 5)
    for command in 'status', 'doctor':
        assert re.search(r'club\W.*cannot run the code(?s:.*)revisions\s+up\s+to\s+0', run(command, 'east')[1]), run(command, 'east')
    assert re.search('east.* cannot run the code', run('status', 'north')[1])
    assert readiness('east') == 503
    assert 'club: ready' in start('east', '--program', 'revised.py', '--wait')
    assert readiness('east') == 200


def older_newcomer():
    """a new host with the first program says why it cannot catch up"""
    checked('handshake', 'north', '-o', 'latest')
    said = checked('host', 'join', 'latest', '--at', address(), '--name', 'new', '--replaces', 'west', '--dir', 'new', '--program', 'club.py')
    proposal = re.findall(r'host agree NODE (\w+)', said)[-1]
    start('new')
    for name in OWNERS[:3]:
        until(lambda name=name: run('host', 'agree', name, proposal, '--yes', '--timeout', 1)[0] in (0, 3), f'{name} to agree')
    until(lambda: 'snapshot of a later revision' in ' '.join(run('doctor', 'new')[1].split()), '`doctor` to explain')
    assert 'snapshot of a later revision' in start('new')
    assert 'club: ready' in start('new', '--program', 'revised.py', '--wait')
    assert visits('latest', 'ann')


main([upgrading, history, other_map, older_program, older_newcomer])
