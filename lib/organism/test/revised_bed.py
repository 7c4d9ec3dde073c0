"""What the tests of revised.c share: choosing its version, and restarting members with it."""
import json
import os

from frame import PATIENCE, facts, run, until, write
from live_bed import nodes


def install(folder, version):
    """Processes that start from now on have this version."""
    os.environ['REVISED'] = os.path.join(folder, 'version')
    os.replace(write(folder, 'version.new', version), os.environ['REVISED'])


def members(up, role):
    return [name for name in up.members if name.startswith(role)]


def restart(up, names):
    """Restarts them together, and waits until they have read their version."""
    def starts():
        return {name: log.count('listens on') for name, log in up.logs()}
    before = starts()
    up.kill(names)
    until(lambda: all(starts()[name] > before[name] for name in names), f'{names} to start')


def call(up, role, operation, **arguments):
    return facts('call', up.dir, role, operation, json.dumps(arguments), '--timeout', int(PATIENCE)).get('answer')


def revisions(up, role):
    """What each member's status says of the organism's own revisions."""
    return [r for n in nodes(up) for c in n['components'] if c['component'] == role
            for r in c['revisions'] if '+' not in r['machine']]


def wait_for_revision(up, role, revision):
    until(lambda: [r['in_force'] for r in revisions(up, role)] == [revision] * len(members(up, role)),
          f'revision {revision} of {role}')


def eventually(*words):
    """Repeats a command until it succeeds."""
    said = []

    def succeeds():
        said[:] = run(*words)
        return said[0] == 0
    try:
        until(succeeds, f'`{words[0]}` to succeed')
    except AssertionError as e:
        raise AssertionError(said) from e


def replays_alike(up):
    eventually('replay', up.dir, '--snapshots')
