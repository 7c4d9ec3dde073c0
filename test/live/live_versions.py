#!/usr/bin/env python3
"""A committee under load, and builds that cannot be of it. test/released has the rolling upgrade.

  live_versions.py PROGRAM BEFORE FAR

BEFORE speaks the protocols of the release before the last, and FAR those of a much later one. `up` is
started from a file of its own, which is replaced: a member that is started again is of what lies
there then. Speaks TAP. Signals only the members of its own `coalition up` (live_bed.py, Up).
"""
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading

sys.dont_write_bytecode = True
from live_bed import MEMBERS, PROGRAM, Up, agree, answered, ask, on_term, run, unharmed
from program import use_program
from tap import note, play, until
from versions_bed import nodes, put, restart, said

BEFORE, FAR = (os.path.abspath(p) for p in sys.argv[2:4])
STEP = 'upgrade the first; its data opens as it is'


class Requests:
    """Updates all the time; each that fails is retried once."""

    def __init__(self, up, entries):
        self.up, self.entries = up, entries
        self.lock = threading.Lock()
        self.count, self.retried, self.failed, self.on = 0, 0, [], True
        self.threads = [threading.Thread(target=self._work, args=(e,)) for e in entries]
        for t in self.threads:
            t.start()

    def _once(self, entry, number):
        return run('atlas', 'publish', self.up.file, '--member', entry, '--key', self.up.key,
                   '--hint', f'versions:{number}', '--timeout', '30')

    def _work(self, entry):
        number = 0
        while self.on:
            number += 1
            status, _, _ = self._once(entry, number)
            again = self._once(entry, number) if status != 0 else None
            with self.lock:
                self.count += 1
                if again is not None:
                    self.retried += 1
                    if again[0] != 0:
                        self.failed.append(again)

    def more(self, n):
        wanted = self.count + n
        until(lambda: self.count >= wanted, f'{n} more updates', 120)

    def stop(self):
        self.on = False
        for t in self.threads:
            t.join()


def is_whole(up):
    view = ask('committee', up.file, '--component', 'atlas')
    return view['settled'] and all(m['linked'] for m in view['members'])


def check(up, *more):
    """The updates are the operator's too: of two links of one key the newer one stays, so again."""
    tried = []

    def done():
        tried[:] = run('committee', up.file, '--component', 'atlas', '--check', '--key', up.key,
                       '--timeout', '40', *more)
        return tried[0] != 3 or 'second link' not in tried[2]
    until(done, 'a moment between two updates', 120)
    return tried


def node_of(up, member):
    peer = up.members[member]['peer']
    return next((n for n in nodes(up) if n.get('peer') == peer), {})


def details(up, of, by):
    """What member `by` says of member `of` in its status."""
    peer = up.members[of]['peer']
    return next((m['detail'] for m in said(node_of(up, by)).get('members', [])
                 if m['peer'] == peer), '')


def log_of(up, member):
    with open(os.path.join(up.dir, member, 'log'), encoding='utf-8', errors='replace') as f:
        return f.read()


def checked(up, load):
    """all members have one state at one entry, while updates go on; strangers may not ask"""
    status, out, err = check(up, '--json')
    assert status == 0, (status, err)
    answer = json.loads(out)
    assert answer['equal'] and answer['answered'] == MEMBERS, answer
    assert len({(m['index'], m['hash']) for m in answer['members']}) == 1, answer
    note(f"entry {answer['members'][0]['index']}: {answer['members'][0]['hash'][:16]}")
    until(lambda: {(said(n)['check']['index'], said(n)['check']['hash']) for n in nodes(up)} ==
          {(answer['members'][0]['index'], answer['members'][0]['hash'])}, 'all to show it')
    stranger = os.path.join(os.path.dirname(up.dir), 'stranger.key')
    assert run('key', 'new', stranger)[0] == 0
    status, _, err = answered('committee', up.file, '--component', 'atlas', '--check', '--key',
                              stranger)
    assert status == 1 and 'only the operator or a member' in err, (status, err)


def refused(up, load, program, behind):
    """The first member runs that program. behind(its key, another's) gives the key of the one to upgrade."""
    victim, *others = sorted(up.members)
    put(up, program)
    restart(up, victim)
    for other in others:
        words = f'node {behind(up.members[victim]["peer"], up.members[other]["peer"])[:16]} speaks protocols up to'
        until(lambda other=other, words=words: words in log_of(up, other), f'{other} to log "{words}"')
    load.more(5)
    return victim, others


def restore(up, victim):
    put(up, PROGRAM)
    restart(up, victim)
    until(lambda: is_whole(up), 'all to be linked and to vote')


def outdated(up, load):
    """a host or client before the last release is told to upgrade, and `status` and `doctor` name the host"""
    victim, others = refused(up, load, BEFORE, lambda own, _: own)
    until(lambda: all(STEP in details(up, victim, other) for other in others), 'the others to report it')
    assert STEP in node_of(up, victim)['error']
    found = [f for f in json.loads(run('doctor', up.file, '--json')[1])['findings'] if STEP in json.dumps(f)]
    assert ('versions', 'problem') in {(f['check'], f['verdict']) for f in found}, found
    client = subprocess.run([BEFORE, 'status', up.file, '--timeout', '3'], capture_output=True, text=True, timeout=60, check=False)
    assert client.stdout.count(STEP) >= len(others), client
    restore(up, victim)


def foreign(up, load):
    """a much later build tells the others to upgrade"""
    victim, _ = refused(up, load, FAR, lambda _, other: other)
    restore(up, victim)


def main():
    signal.signal(signal.SIGTERM, on_term)
    cases = [checked, outdated, foreign]
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
        installed = shutil.copy2(PROGRAM, os.path.join(folder, 'coalition'))
        use_program(installed)
        up = Up(folder)
        up.program = installed
        load = None
        try:
            up.wait(lambda: up.ready, '`up` to be ready')
            agree(up)
            use_program(PROGRAM)
            load = Requests(up, [c['stable_id'] for c in ask('atlas', 'list', up.file)['cards']][:2])
            failed = play(cases, up, load)
            load.stop()
            assert not load.failed, load.failed[0]
            unharmed(up)
        finally:
            if load is not None:
                load.stop()
            if up.process.poll() is None:
                up.stop()
    sys.exit(1 if failed else 0)


main()
