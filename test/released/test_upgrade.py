#!/usr/bin/env python3
"""Rolling upgrades from each released build to each later one, and to this one. Speaks TAP.

  test_upgrade.py PROGRAM [COMMIT...]      only these releases

A release is a commit with a file COMMIT.endpoints.json here; an empty one is filled in.
Clients of the older build write throughout.
"""
import itertools
import json
import shutil
import sys
import tempfile
import tomllib
from pathlib import Path

from builds import built, commit_of, date_of, must, replace
from endpoints import RELEASES, check_served, offered
from live_bed import MEMBERS, PROGRAM, Load, Up, agree, ask, unharmed
from program import use_program
from tap import Missing, free_port, note, play, skip_all, until
from versions_bed import levels, protocols


def serve_http(up, program):
    for member in up.members:
        port, config = free_port(), Path(up.dir, member, 'node.toml')
        config.write_text(f'http = "127.0.0.1:{port}"\n' + config.read_text())
        replace(up, member, program)
        yield f'http://127.0.0.1:{port}/'


def roll(up, load, old, new):
    first, second, last = sorted(up.members)
    level = until(lambda: max(levels(up)), 'the protocol')
    for member, program in (first, new), (first, old), (first, new), (second, new):
        with load:
            replace(up, member, program)
            load.more(2)
    for leader in (last, first):  # each build leads the other
        must(PROGRAM, 'committee', up.file, '-c', 'atlas', '--transfer', up.members[leader]['peer'], '--key', up.key)
        with load:
            load.more(2)
        must(PROGRAM, 'committee', up.file, '-c', 'atlas', '--check', '--key', up.key, '--timeout', '60')
    until(lambda: levels(up) == [level] * MEMBERS, 'the mixed committee to keep its protocol')
    with load:
        replace(up, last, new)
        until(lambda: levels(up) == [newest for _, newest in protocols(up)] != [], 'the newest protocol')
        load.more(2)
    note(f'protocol {level} to {levels(up)[0]}: {load.count} writes, {len(load.refusals)} failed')


def upgrade(release, new, folder):
    old = built(release)
    use_program(installed := shutil.copy2(old, folder))
    up = Up(folder)
    up.program = installed
    use_program(old)
    try:
        up.wait(lambda: up.ready, '`up` to be ready')
        urls = list(serve_http(up, old))
        address = tomllib.loads(Path(up.dir, min(up.members), 'node.toml').read_text())['listen']
        agree(up)
        if not release.read_text():
            release.write_text(json.dumps(sorted(offered(urls)), indent=0) + '\n')
        until(lambda: check_served(release, urls, address), f'the release to serve what {release.name} says')
        load = Load(up, [ask('atlas', 'list', up.file)['cards'][0]['stable_id']])
        roll(up, load, old, new)
        load.check()
        assert not load.refusals, load.refusals
        until(lambda: check_served(release, urls, address), 'the endpoints to be as before')
    finally:
        up.stop()
    unharmed(up)
    must(new, 'replay', up.dir)


def case(older, newer):
    def run():
        with tempfile.TemporaryDirectory(prefix='coalition-upgrade-') as folder:
            upgrade(older, built(newer) if newer else PROGRAM, folder)
    run.__doc__ = f'{commit_of(older)} to {commit_of(newer) if newer else "this build"}: no write fails or is lost'
    return run


def main():
    """rolling upgrades"""
    try:
        builds = [*sorted((r for r in RELEASES if commit_of(r) in sys.argv[2:] or not sys.argv[2:]), key=date_of), None]
    except Missing as e:
        skip_all([main], e)
    sys.exit(1 if play([case(*pair) for pair in itertools.combinations(builds, 2)]) else 0)


main()
