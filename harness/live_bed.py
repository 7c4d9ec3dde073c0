"""What the live tests share: the facts that commands print, a load of cards, cases in TAP on one `up`."""
import json
import os
import signal
import sys
import tempfile
import threading
import traceback

from program import FILE, PROGRAM, ROOT, Up, atlas_on_raft, run, unharmed  # noqa: F401 (tests take them from here)
from tap import PATIENCE, Unanswered, on_term, play, until

MEMBERS = 3


def checked(*args):
    """What it prints. Unanswered: nobody answered in time."""
    status, out, err = run(*args)
    if status == 3:
        raise Unanswered((args, status, err))
    unhealthy = status == 1 and out and args[0] in ('status', 'committee')  # they report all the same
    assert status == 0 or unhealthy, (args, status, err)
    return out


def ask(*args):
    """The facts that it prints."""
    return json.loads(checked(*args, '--json'))


def answered(*args):
    """run(), again while nobody answers in time."""
    return until(lambda: (r := run(*args))[0] != 3 and r, f'an answer to {args}')


def nodes(up, *more):
    """What all say of themselves; waits until all do."""
    def all_answer():
        said = ask('status', up.file, *more)['nodes']
        return not any('error' in n for n in said) and said
    return until(all_answer, 'all nodes to answer')


# Readers and writers of Atlas want a ticket of the coalition's own issuer.
GATED = '''schema_version = 1
instance_name = "gated"
[[lattice]]
name = "some.lattice"
stable_id = "3fec36213c5196c06109ad480c9d6cc989aa2e45913c919d51b1e85ed7caf8c7"
[atlas]
instance = "default"
trust = "all"
acl = [{ require = "own-issuer" }, { require = "readers" }]
[ticket_issuer]
name = "gated.tickets"
acl = []
'''
CLAUSE = 'clause 0 RecogniseOwnIssuer: '  # of a refusal


def gated_file(folder):
    """The file of such a coalition, for play_on_up()."""
    path = os.path.join(folder, 'gated.toml')
    with open(path, 'w', encoding='utf-8') as f:
        f.write(GATED)
    return path


def signers(up, n=2):
    """Options with the keys of n members, who are the issuer's."""
    keys = [os.path.join(up.dir, m, 'node.key') for m in sorted(up.members)][:n]
    return [word for key in keys for word in ('--key', key)]


class Load:
    """A thread an entry, each publishing its card again and again while the load is on."""

    def __init__(self, up, entries):
        self.up, self.entries = up, entries
        self.acknowledged = {e: (0, None) for e in entries}  # version, hint
        self.number, self.count, self.refusals, self.broken = 0, 0, [], []
        self.changed = threading.Condition()
        self.on = False
        self.threads = []

    def publish(self, entry, timeout=20):
        """One card; (status, standard error). Notes what was acknowledged."""
        with self.changed:
            self.number += 1
            hint = f'live:{self.number}'
        status, out, err = run('atlas', 'publish', self.up.file, '--member', entry, '--key',
                               self.up.key, '--hint', hint, '--timeout', str(timeout), '--json')
        with self.changed:
            if status == 0:
                version = json.loads(out)['version']
                assert version > self.acknowledged[entry][0], (
                    f'{entry}: {version} acknowledged after {self.acknowledged[entry][0]}')
                self.acknowledged[entry] = (version, hint)
                self.count += 1
            else:
                assert status == 3 and err.strip(), f'an update ended with {status}: {err}'
                self.refusals.append((status, err.strip()))
            self.changed.notify_all()
        return status, err

    def _work(self, entry):
        try:
            while self.on:
                self.publish(entry)
        except Exception:  # told by check()
            with self.changed:
                self.broken.append(traceback.format_exc())
                self.changed.notify_all()

    def __enter__(self):
        self.on, self.broken = True, []
        self.threads = [threading.Thread(target=self._work, args=(e,)) for e in self.entries]
        for t in self.threads:
            t.start()
        return self

    def __exit__(self, *_):
        self.on = False
        for t in self.threads:
            t.join()

    def more(self, n):
        """Waits until n more cards were acknowledged."""
        with self.changed:
            wanted = self.count + n
            self.changed.wait_for(lambda: self.count >= wanted or self.broken, PATIENCE)
            assert not self.broken, self.broken[0]
            assert self.count >= wanted, (
                f'no {n} more cards in {PATIENCE} s; last refused: {self.refusals[-1:]}')

    def check(self):
        """Each acknowledged card, and all members alike."""
        assert not self.broken, self.broken[0]
        agree(self.up)
        for entry, (version, hint) in self.acknowledged.items():
            card = until(lambda e=entry: ask('atlas', 'get', self.up.file, e), 'a card')
            assert card['version'] >= version, (
                f'{entry}: version {card["version"]}, {version} was acknowledged')
            if card['version'] == version and hint is not None:
                assert card['endpoint_hints'] == [hint], (card, hint)


def agree(up):
    """Waits until all members have the same, and certified: whichever a reader asks serves it. The
    applied index."""
    seen = []

    def same():
        atlas = [c for n in ask('status', up.file)['nodes'] for c in n.get('components', [])
                 if c['component'] == 'atlas']
        seen[:] = [(c['state'], c['applied'], [s['index'] for s in c['surfaces']],
                    [s['certified_index'] or 0 for s in c['surfaces']]) for c in atlas]
        return len(atlas) == MEMBERS and all(
            s[1:] == seen[0][1:] and s[2] == s[3] for s in seen) and seen[0][1]
    try:
        return until(same, 'all members to agree')
    except AssertionError as e:
        raise AssertionError(f'{e}: {seen}') from None


def play_on_up(cases, args=lambda up, folder: (up,), file=atlas_on_raft):
    """A whole test: `up` with file(folder), the cases with args(up, folder), the members' logs."""
    signal.signal(signal.SIGTERM, on_term)
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
        up = Up(folder, file(folder))
        try:
            up.wait(lambda: up.ready, '`up` to be ready')
            agree(up)  # what is published is everywhere
            failed = play(cases, *args(up, folder))
            unharmed(up)
        finally:
            if up.process.poll() is None:
                up.stop()
    sys.exit(1 if failed else 0)
