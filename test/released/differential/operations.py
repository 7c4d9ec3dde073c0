"""The vocabulary of operators. A procedure is a method of `Operators`, which runs several commands."""
import itertools

from .commands import Command, maybe
from .installation import WAIT
from .operators import FILE, HOSTS, OPERATOR, WRITERS
from .steps import Step

ROTATIONS_MAX = 3


def host(m):
    return m.pick(*HOSTS)


def any_file(m):
    """The first file, which a rotation outdates, or a node's directory."""
    return m.pick(FILE, host(m), host(m))


def writer(m):
    return '--key', f'{m.pick("operator", "operator", *WRITERS)}.key'


def ship(m):
    return m.pick('first', 'quay', 'dock')


def made(m, name, word):
    """What earlier steps of this name have written, and named after this word."""
    return [turn.step.words[turn.step.words.index(word) + 1] for turn in m.turns
            if turn.step.name == name and word in turn.step.words and turn.old['status'] == 0]


def backups(m):
    return made(m, 'backup', '-o')


def proofs(m):
    return made(m, 'get', '--proof')


COMMANDS = [
    Command((0, 5), 3, 'put', lambda m: (FILE, ship(m), m.rng.randrange(100), *writer(m), *WAIT), True),
    Command((0, 5), 0.5, 'del', lambda m: (FILE, ship(m), *writer(m), *WAIT), True),
    Command((0, 5), 0.7, 'get', lambda m: (FILE, ship(m), '--proof', m.fresh('proof-'), *WAIT), True),
    Command((0, 5), lambda m: 1.5 * bool(proofs(m)), 'check proof', lambda m: (m.pick(*proofs(m)), '--trust', FILE)),
    Command((0, 5), 1.5, 'status', lambda m: (any_file(m), *maybe(m, '--node', host(m)), *WAIT)),
    Command((0, 5), 1, 'committee', lambda m: (any_file(m), *m.pick((), ('--wait',), ('--trace',)), *WAIT)),
    Command((0, 5), 0.5, 'committee', lambda m: (host(m), *m.pick(('--check',), ('--cancel',), ('--remove', '<ann>', '--yes')), *writer(m), *WAIT)),
    Command((0, 5), 1, 'doctor', lambda m: (m.pick(any_file(m), any_file(m), *backups(m)[-1:]), *WAIT)),
    Command((0, 5), 1.5, 'replay', lambda m: (host(m), *maybe(m, '--snapshots'))),
    Command((0, 5), 1.5, 'backup', lambda m: (host(m), '-o', m.fresh('backup-'), *m.pick((), *3 * [('--with-key',)]))),
    Command((0, 5), lambda m: 1 * bool(backups(m)), 'restore', lambda m: (m.pick(*backups(m)), '--check')),
    Command((0, 5), 0.7, 'handshake', lambda m: (any_file(m), '-o', m.fresh('site-'), *maybe(m, '--strict'), *WAIT)),
    Command((0, 5), 0.4, 'trust export', lambda m: (FILE,), True),
    Command((0, 5), 0.3, 'host agree', lambda m: (host(m), m.pick('--list', '--yes', 'no hash'), *WAIT)),
    Command((0, 5), 0.3, 'conflicts', lambda m: (host(m), *writer(m), *WAIT)),
    Command((0, 5), 0.4, 'rotate', lambda m: (host(m), '--component', 'berths', m.pick('--admit', '--exclude'), f'<{m.pick(*WRITERS)}>',
                                              *writer(m), '-o', m.fresh('plan-'), '--dry-run', *WAIT)),
    Command((0, 6), 0.3, 'failures', lambda m: (host(m), *writer(m), *WAIT)),
    Command((0, 6), 0.7, 'writers', lambda m: (host(m), *WAIT)),
    Command((0, 6), 0.4, 'host budget', lambda m: (host(m), *m.pick((), ('64',), ('berths=32',), ('none',), ('much',)))),
    Command((0, 6), 0.4, 'host origins', lambda m: (host(m), *m.pick((), ('https://app.example',), ('https://app.example', '--remove'), ('app',)))),
    Command((0, 6), 0.4, 'handshake', lambda m: (m.pick(*made(m, 'handshake', '-o'), FILE), '--follow', '-o', m.fresh('site-'), *WAIT)),
]


def rotations(m):
    return [step for step in m.steps('change', 'change detached') if step.words[0] == 'rotate']


def change_of_writers(m):
    return m.pick('--admit', '--admit', '--admit', '--exclude'), f'<{m.pick(*WRITERS)}>'


def rotation(m):
    return ('rotate', host(m), '--component', 'berths', *change_of_writers(m), *m.pick((), *3 * [('--keep-state',)]), *OPERATOR,
            '-o', m.fresh('rotation-'), *m.pick((), (), ('--grace', '30m'), ('--grace', '0')))


def detached(m):
    by_owner = [('host', 'quorum', host(m), 'two-thirds'), ('host', 'operator', host(m), '<ann>', '--component', 'berths', '--detach', *WAIT)]
    return m.pick(*by_owner, *2 * [(*rotation(m), '--detach', *WAIT)] * (len(rotations(m)) < ROTATIONS_MAX))


def fork(m):
    return m.pick(host(m), host(m), *backups(m)[-1:]), *m.pick((), ('--force',), ('--retired',), *2 * [('--retired',)] * bool(rotations(m)))


def choices(m, is_listed):
    def procedure(name, weight, words):
        return name, weight, lambda: Step('procedure', name, words=tuple(words(m)))

    # The directory of an older backup names only a retired committee, so it cannot be used to wait for the present one.
    recent = itertools.takewhile(lambda turn: turn.step not in rotations(m), reversed(m.turns))
    restorable = [turn.step.words for turn in recent if turn.step.name == 'backup' and '--with-key' in turn.step.words and turn.old['status'] == 0]
    yield procedure('change', 2.5 * (len(rotations(m)) < ROTATIONS_MAX) * (0.2 if is_listed else 1), rotation)
    yield procedure('change', 3 * is_listed, lambda m: ('writers', host(m), *change_of_writers(m), *OPERATOR))
    yield procedure('change detached', 1 * (m.version >= (0, 6)), detached)
    yield procedure('fork', 2 if rotations(m) else 0.7, fork)
    yield procedure('lose disk', 1.5 * bool(restorable), lambda m: m.pick(*restorable)[0:3:2])
    yield procedure('without', 0.4, lambda m: (HOSTS[-1], m.pick('status', 'committee', 'doctor'), HOSTS[0]))
