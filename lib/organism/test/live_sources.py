"""A revision adds sources to running organisms: live_sources.py REVISED. Speaks TAP."""
import contextlib
import os
import re
import subprocess
import sys
from pathlib import Path

from frame import PATIENCE, PROGRAM, facts, free_port, main, refused, run, until, write
from live_bed import nodes
from revised_bed import call, eventually, install, members, replays_alike, restart, wait_for_revision
from service_bed import coalition_of, organism


def listing(folder, **roles):
    """Lines of [content] that list these files' organisms."""
    key = os.path.join(folder, 'operator.key')
    operator = facts('key', 'show' if os.path.exists(key) else 'new', key)['peer']
    ids = {role: facts('organism', file)['stable_id'] for role, file in roles.items()}
    rows = ', '.join(f'{{ stable_id = "{id}", operator = "{operator}", role = "{role}" }}' for role, id in ids.items())
    return f'members = [{rows}]\n' + ''.join(f'[[span.organism]]\nrole = "{role}"\nstable_id = "{id}"\n' for role, id in ids.items())


def enrol(up, observer, member, *more, key=None):
    return ('enrol', up.file, observer, os.path.join(up.dir, member + '.deployment'), *more, '--key', key or up.key,
            '--timeout', int(PATIENCE))


def expect(up, role, **sums):
    wanted = {'first': 0, 'second': 0, 'council': 0, **sums}
    try:
        until(lambda: call(up, role, 'sums') == wanted, f'{role} to have {wanted}')
    except AssertionError as e:
        states = [c for n in nodes(up) for c in n['components'] if c['component'] == role]
        raise AssertionError(f'{e}; the members say {states}, and the sums are {call(up, role, "sums")}') from e


def ids(file):
    return {name: value for name, value in facts('organism', file).items() if name.endswith(('_id', '_hash'))}


def same_state(up, role):
    """Members with different programs have the same state, including the texts of refusals."""
    eventually('committee', up.file, '--component', role, '--check', '--key', up.key)


def first_source(folder):
    """an organism without sources gains one, and keeps its ids, commands and data"""
    install(folder, '0')
    token = organism(folder, 'token', 'token', keys='trust = "majority"')
    before = ids(token)
    with coalition_of(folder, [token, organism(folder, 'multisig', 'multisig')]) as up:
        call(up, 'token', 'mint', n=5)
        call(up, 'multisig', 'approve', n=7)
        install(folder, '1')
        assert ids(token) == before
        restart(up, members(up, 'token')[:2])
        refused(1, 'is observed only once', *enrol(up, 'token', 'multisig'))
        same_state(up, 'token')
        restart(up, members(up, 'token')[2:])
        wait_for_revision(up, 'token', 1)
        facts('key', 'new', stranger := os.path.join(folder, 'stranger.key'))
        refused(1, "only this organism's operator adds a council", *enrol(up, 'token', 'multisig', key=stranger))
        facts(*enrol(up, 'token', 'multisig', '--as', 'council'))
        call(up, 'token', 'pair', a=1, b=0)
        expect(up, 'token', first=5, second=1, council=7)
        restart(up, members(up, 'token'))
        call(up, 'multisig', 'approve', n=10)
        expect(up, 'token', first=5, second=1, council=17)
        assert all(c['driver'] for n in nodes(up) for c in n['components'] if c['component'] == 'token')
        replays_alike(up)
    refused(2, 'use `coalition enrol`', 'organism', write(folder, 'edited.toml', Path(token).read_text() + 'enrol = "curated"\n'))


def further_sources(folder):
    """a composite with fixed members gains a surface and a role, which its operator fills"""
    install(folder, '0')
    payer, council = organism(folder, 'payer', 'multisig'), organism(folder, 'council', 'multisig')
    books = organism(folder, 'books', 'books', listing(folder, payer=payer))
    before = ids(books)
    with coalition_of(folder, [payer, council, books]) as up:
        call(up, 'payer', 'approve', n=1)
        call(up, 'council', 'approve', n=100)
        install(folder, '1')
        assert ids(books) == before
        restart(up, members(up, 'books')[:2])
        call(up, 'payer', 'approve', n=2)
        expect(up, 'books', first=3)
        refused(1, 'only a role that a revision added', *enrol(up, 'books', 'council', '--as', 'council'))
        same_state(up, 'books')
        expect(up, 'books', first=3)
        restart(up, members(up, 'books')[2:])
        wait_for_revision(up, 'books', 1)
        refused(1, 'members are fixed', *enrol(up, 'books', 'council', '--as', 'payer'))
        facts(*enrol(up, 'books', 'council', '--as', 'council'))
        expect(up, 'books', first=3, second=6, council=100)
        replays_alike(up)
    edited = organism(folder, 'edited', 'books', listing(folder, payer=payer, council=council))
    status, _, lines = run('up', edited, '--dir', os.path.join(folder, 'edited'))
    assert status != 0 and 'the role council came with revision 1' in ' '.join(lines), lines


@contextlib.contextmanager
def serving(config, *options):
    with subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', config, *options], stdout=sys.stderr) as node:
        try:
            yield
        finally:
            node.terminate()


def without_an_operator(folder):
    """an organism without an operator cannot fill an added role, and the fork that the refusal advises can"""
    def path(name):
        return os.path.join(folder, name)

    def enrol_in(file, key, role='token'):
        return 'enrol', path(file), role, path('multisig.deployment'), '--as', 'council', '--key', path(key)
    install(folder, '1')
    os.mkdir(path('node'))
    peer, listen = facts('key', 'new', path('node/peer.key'))['peer'], f'127.0.0.1:{free_port()}'
    committee = f'committee = ["{peer}@{listen}"]'
    organism(path('node'), 'token', 'token', keys=committee)
    multisig = organism(folder, 'multisig', 'multisig', keys=f'{committee}\noperator = "{peer}"')
    facts('deploy', multisig, '--component', 'multisig', '--key', path('node/peer.key'), '-o', path('multisig.deployment'))
    write(folder, 'node/node.toml', f'key = "peer.key"\nlisten = "{listen}"\ndir = "state"\ncomponents = [{{ file = "token.toml" }}]\n')
    with serving(path('node/node.toml'), '--found'):
        facts('key', 'new', path('any.key'))
        until(lambda: 'without one' in ' '.join(run(*enrol_in('node/token.toml', 'any.key'))[2]), 'the added role to be in force')
        refused(1, '`coalition fork --force` makes a copy that has one', *enrol_in('node/token.toml', 'any.key'))
        facts('fork', path('node'), '-o', path('fork'), '--force', '--at', f'127.0.0.1:{free_port()}')
    with serving(path('fork/node.toml')):
        role = re.search(r'token\.fork-\w+', ''.join(file.read_text() for file in Path(path('fork')).rglob('*.toml')))[0]
        eventually(*enrol_in('fork', 'fork/operator.key', role))


main(first_source, further_sources, without_an_operator)
