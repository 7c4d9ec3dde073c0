"""The vocabulary of commands. Each row has the first release with the command, its weight, its name, and a function for its words."""
from collections.abc import Callable
from typing import NamedTuple

from .installation import WAIT
from .steps import MINUTES, Step
from .worlds import AGENTS, Collections


class Command(NamedTuple):
    since: tuple
    weight: float | Callable  # of the model
    name: str
    words: Callable
    prints_data: bool = False  # its piped text is compared too
    exact: bool = False  # its ids follow from its arguments, and are compared


def maybe(m, *words):
    return words if m.rng.random() < 0.3 else ()


def home(m):
    return f'<home of {m.caller.agent}>'


SOCIETY = [
    Command((0, 3), 0.2, 'society members', lambda m: ('<society>',)),
    Command((0, 3), 0.1, 'society invite', lambda m: ('<society>', '--name', m.pick('guest', 'ann'), *maybe(m, '--days', 3))),
    Command((0, 3), 0.1, 'society invite', lambda m: ('<society>', '--name', m.pick('guest', 'ann'), '--extend', '--days', 60)),
    Command((0, 3), 0.1, 'society remove', lambda m: ('<society>', m.pick('guest', 'nobody'))),
    Command((0, 3), 0.2, 'artifact get', lambda m: (m.one_of('artifact', 'blake3:' + '0' * 64), '--home', home(m), *WAIT)),
    Command((0, 3), 0.1, 'artifact rm', lambda m: (m.one_of('artifact', 'blake3:' + '0' * 64), '--home', home(m), *WAIT)),
    Command((0, 5), lambda m: 1.5 * bool(m.shown('artifact')), 'artifact rm', lambda m: (m.one_of('artifact', None), '--home', home(m), *WAIT)),
    Command((0, 5), lambda m: 0.4 if m.shown('artifact') else 1, 'artifact put', lambda m: (f'<shared file of {m.caller.agent}>', '--home', home(m), *WAIT)),
    Command((0, 4), 0.2, 'agent check-commit', lambda m: (home(m), *WAIT)),
    Command((0, 5), 0.1, 'society role', lambda m: ('<society>', m.pick('guest', 'nobody'), m.pick('reader', 'member'), *WAIT)),
    Command((0, 5), 0.1, 'agent queue', lambda m: (home(m), *WAIT)),
    Command((0, 5), 0.3, 'agent erase', lambda m: (home(m), m.task(), *m.pick((), ('--text', '--yes'), ('--all', '--yes')), *WAIT)),
    Command((0, 6), lambda m: 0.4 * bool(m.shown('artifact')), 'agent erase', lambda m: (home(m), '--attachment', m.one_of('artifact', None), *m.pick((), ('--yes',), ('--yes',)), *WAIT)),
    Command((0, 6), 0.1, 'society quorum', lambda m: ('<society>', m.pick('two-thirds', 'majority', 'all'))),
]


def chain(m):
    return m.pick(*2 * ('1' * 64, '2' * 64), '3' * 64)


def file(m):
    return m.pick('<first file>', '<first file>', '<renamed file>', '<bad file>', 'missing.toml')


ATLAS = [
    Command((0, 1), 4, 'atlas publish', lambda m: (
        '<file>', '--member', chain(m), '--key', m.pick('<operator key>', '<operator key>', '<key of ann>'),
        *maybe(m, '--hint', m.fresh('https://example.com/')), *maybe(m, '--status', m.pick('Active', 'Retiring', 'Retired', 'Lost')),
        *maybe(m, '--successor', chain(m)), *WAIT)),
    Command((0, 1), 2, 'atlas get', lambda m: ('<file>', chain(m), *WAIT)),
    Command((0, 1), 1, 'atlas list', lambda m: ('<file>', *WAIT)),
    Command((0, 1), 1, 'map list', lambda m: ('<file>', 'atlas', m.pick('cards', 'cards', 'missing'), *WAIT)),
    Command((0, 1), 1, 'id', lambda m: m.some(('a', 'Ünicode', 'two words', '')), True, True),
    Command((0, 1), 1, 'derive', lambda m: (m.pick(chain(m), 'a text'), *m.some(('atlas', 'cards', '7'))), True, True),
    Command((0, 1), 1, 'stable-id', lambda m: (m.pick('oracle', 'a|b', 'x' * 129), *maybe(m, '--network', chain(m))), False, True),
    Command((0, 1), 1, 'freeze', lambda m: (file(m), *maybe(m, '--hex')), False, True),
    Command((0, 1), 1, 'verify', lambda m: (file(m), chain(m)), False, True),
    Command((0, 1), 1, 'diff', lambda m: (file(m), file(m)), False, True),
    Command((0, 1), 0.5, 'key show', lambda m: (m.pick('<key of ann>', '<first file>', 'missing.key'),), True),
    Command((0, 1), 0.5, 'key new', lambda m: (m.pick('<key of ann>', 'new.key'),), True),
]

WRITES = {  # K is a key, V a value and N a number
    'map': ('put K V', 'put K V K V', 'remove K', 'exchange K V V', 'exchange K - V', 'clear'),
    'set': ('add V', 'add V V', 'remove V', 'clear'),
    'cell': ('write V', 'exchange V V', 'clear'),
    'once': ('write V',),
    'vec': ('push-back V V', 'push-front V', 'insert N V', 'set N V', 'remove-at N', 'swap N N', 'pop-back', 'pop-front', 'truncate N'),
    'queue': ('enqueue N K V', 'enqueue N K V', 'reprioritise K N', 'update K V', 'exchange K V V', 'remove K', 'remove-range N -'),
}
COMPARISONS = 'absent K', 'present K', 'value K = V', 'value K != V', 'version K > N', 'count < N'
STORE = '<file>', 'store'


def filled(m, pattern):
    values = {'K': ('job/1', 'job/2', 'owner'), 'V': ('open', 'done', 'two words'), 'N': (0, 1, 2)}
    return [m.pick(*values.get(word, [word])) for word in pattern.split()]


def write(m, shape=None):
    shape = shape or m.pick(*Collections.SHAPES)
    return shape, shape, *filled(m, m.pick(*WRITES[shape]))


def look_up(m):
    shape = m.pick(*Collections.SHAPES)
    return shape, shape, *filled(m, {'map': 'K', 'queue': 'K', 'set': 'V', 'vec': 'N'}.get(shape, ''))


def lease(m):
    return m.one_of('lease', '999')


def holder(m):
    return '--key', f'<key of {m.pick(*AGENTS)}>'


COLLECTIONS = [
    Command((0, 2), 3, 'put', lambda m: ('<file>', '--map', 'map', *filled(m, 'K V'), *maybe(m, '--lease', lease(m)), *WAIT), True),
    Command((0, 2), 1, 'del', lambda m: ('<file>', '--map', 'map', *filled(m, 'K'), *WAIT), True),
    Command((0, 2), 2, 'get', lambda m: ('<file>', '--map', 'map', *filled(m, m.pick('K', 'K', '', '--prefix job/')), *WAIT), True),
    Command((0, 2), 8, 'collection write', lambda m: (*STORE, *write(m), *WAIT), True),
    Command((0, 2), 2, 'collection get', lambda m: (*STORE, *look_up(m), *WAIT), True),
    Command((0, 2), 3, 'collection list', lambda m: (*STORE, *look_up(m)[:2], *WAIT)),
    Command((0, 2), 3, 'collection txn', lambda m: (*STORE, *WAIT, '--if', 'map', 'map', *filled(m, m.pick(*COMPARISONS)),
                                                    '--then', *write(m), '--else', 'map', 'map', *filled(m, 'get K'))),
    Command((0, 2), 1.5, 'collection lease grant', lambda m: (*STORE, f'{m.pick(*MINUTES)}m', *holder(m), '--json', *WAIT)),
    Command((0, 2), 0.7, 'collection lease keep-alive', lambda m: (*STORE, lease(m), *holder(m), '--once', *WAIT)),
    Command((0, 2), 0.7, 'collection lease ttl', lambda m: (*STORE, lease(m), *WAIT)),
    Command((0, 2), 0.5, 'collection lease revoke', lambda m: (*STORE, lease(m), *WAIT)),
]


def step_of(m, command):
    words = tuple(command.words(m))
    as_json = ('--json',) if '--json' not in words and m.rng.random() < (0.5 if command.prints_data else 0.9) else ()
    flags = {name: True for name in ('prints_data', 'exact') if getattr(command, name)}
    return Step('command', command.name, m.caller, flags, words + as_json)


def choices(m, commands):
    for command in commands:
        if command.since <= m.version:
            yield command.name, command.weight(m) if callable(command.weight) else command.weight, lambda command=command: step_of(m, command)
