"""The ACL clause `map` in files, in `compose` and under `up`."""
import os
import shutil
import tomllib
from pathlib import Path

from club_bed import OPERATOR, exercise, peers, prepare
from live_bed import checked
from rotation_bed import edit, fails
from service_bed import Running
from started_bed import main

COMPOSE = 'compose', 'organism', 'club', 'club.py', *OPERATOR


def composing():
    """`compose --admit-map` writes both clauses, and `--admit` ignores blanks around an id"""
    prepare()
    checked(*COMPOSE, '--admit-map', 'users', '--admit', f'{peers["cat"]} \r', '--public', '-o', 'club.toml')
    listed, by_map = tomllib.loads(Path('club.toml').read_text(encoding='utf-8'))['acl']
    assert set(listed['peers']) == {peers['operator'], peers['cat']} and by_map == {'require': 'map', 'name': 'users'}


def mistakes():
    """a clause that could admit nobody is an error of the file"""
    fails(2, 'has no map members', *COMPOSE, '--admit-map', 'members')
    fails(2, 'whose key is a peer id', *COMPOSE, '--admit-map', 'visits')
    fails(2, 'exclude each other', *COMPOSE, '--admit-map', 'users', '--admit', 'all')
    clause = '{ require = "map", name = "users" }'
    for old, new, complaint in ('"listed"', '"peers"', 'change `peers` to `listed`'), (clause, f'{clause}, {clause}', 'at most one'):
        edit('club.toml', 'wrong.toml', (old, new))
        fails(2, complaint, 'organism', 'wrong.toml')


def running():
    """a Python organism's rules enrol and remove users under `up`"""
    with Running(os.getcwd(), 'club.toml', '--program', 'club.py') as up:
        shutil.copy(Path(up.dir, 'operator.key'), 'operator.key')  # `up` is its own operator
        exercise(up.dir)


main([composing, mistakes, running])
