"""A module on four hosts takes the ACL clause `map` by a rotation."""
from pathlib import Path

from build_bed import build, use_python
from club_bed import OPERATOR, call, exercise, peers, prepare, visits
from hosts_bed import fix_writers
from live_bed import checked
from rotation_bed import WAIT, fails
from started_bed import agree, init, main, rotate, start_all
from tap import until
from writers_bed import propose

OWNERS = 'north', 'south', 'east', 'west'


def founding():
    """under a fixed list, a key in the map is refused"""
    use_python()
    prepare()
    code = build('club.py', '-o', 'club.wasm')['hash']
    init(*OWNERS)
    checked('compose', 'organism', 'club', 'club.wasm', *OPERATOR, '--public', '--hosts', *(f'{name}.host' for name in OWNERS), '-o', 'club.toml')
    fix_writers('club.toml')
    start_all(OWNERS, 'club.toml', '--accept-code', code, '--dir')
    checked('handshake', 'north', '-o', 'site')
    call('site', 'operator', 'enrol', key=peers['cat'], name='cat')
    fails(1, 'not listed', 'call', 'site', 'visit', '--key', 'cat.key', *WAIT)


def conversion():
    """a rotation adds the clause and keeps the data, so that key can write"""
    words = 'north', '--component', 'club', *OPERATOR
    fails(2, 'has no map members', 'rotate', *words, '--admit-map', 'members', '-o', 'wrong')
    rotate(OWNERS, *words, '--admit-map', 'users', '-o', 'open')
    until(lambda: all('Complete' in p.read_text(encoding='utf-8') for p in Path().glob('*/releases/*/release.json')),
          'the nodes to finish the rotation')
    checked('handshake', 'north', '-o', 'later')
    assert visits('later', 'cat') and visits('site', 'cat')


def rules():
    """the module's rules enrol and remove users"""
    exercise('later')


def owners():
    """the owners admit a key that is not in the map, and can exclude the operator"""
    words = 'writers', 'north', '--admit', f'{peers["ann"]}\r', '--exclude', peers['operator']
    proposal = propose(*words)
    for name in 'south', 'east':
        agree(name, proposal)
    checked(*words, *WAIT)
    assert visits('later', 'ann') and not visits('later', 'operator')


def replaying():
    """a replay decides alike"""
    checked('host', 'stop', 'north')
    checked('replay', 'north')


main([founding, conversion, rules, owners, replaying])
