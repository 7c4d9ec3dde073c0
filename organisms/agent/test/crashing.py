"""Imported before a policy, this kills its process with SIGKILL the first time that each kind of step has taken effect.

A step is a decision in the journal, a change of the wallet's ledger, a tool call that acts, or a command. The file `killed`
lists them. A candidate is spared, since one that ends is given up.
"""
import os
import signal
import sys
from pathlib import Path

from coalition import _machine, aio  # noqa: F401 (it loads the modules that run commands)
from coalition._door import Door
from coalition._heir import arrival_of
from coalition._ledger import Ledger
from coalition._memory import Memory

KILLED = Path('killed')
ACTS = 'take_task', 'finish_task', 'say', 'pay', 'rent', 'move', 'retire'


def after(*words):
    step = ' '.join(map(str, words))
    if step not in KILLED.read_text().splitlines():
        with KILLED.open('a') as file:
            print(step, file=file)
        os.kill(os.getpid(), signal.SIGKILL)


def commit(self, kind, real=Memory.commit, /, **fields):
    real(self, kind, **fields)
    after('journal', kind, *list(fields)[:1])


def add(self, entry, real=Ledger.add):
    entry = real(self, entry)
    after('ledger', entry.kind)
    return entry


def update(self, entry, real=Ledger.update, /, **fields):
    real(self, entry, **fields)
    if list(fields) != ['due_ms']:
        after('ledger', entry.kind, fields.get('state', next(iter(fields))))


async def call(self, tool, arguments, *more, real=Door.call, **options):
    answer = await real(self, tool, arguments, *more, **options)
    if 'error' not in answer[0] and (tool in ACTS or 'do' in arguments):
        after('tool', tool, arguments.get('do', ''), arguments.get('share_bps', ''))
    return answer


async def program(*words, real=_machine.program, **options):
    output = await real(*words, **options)
    if words[0] == 'compute' and words[1] not in ('incoming', 'payment'):
        after('command', words[1], *[mark for mark in ('agent new', 'start.tar', 'inheritance.tar') if mark in str(words[-1])][:1])
    return output


arrival = arrival_of(Path(sys.argv[2]))
if not arrival or 'purse' in arrival:
    KILLED.touch()
    Memory.commit, Ledger.add, Ledger.update, Door.call = commit, add, update, call
    for module in [m for name, m in sys.modules.items() if name.startswith('coalition._') and hasattr(m, 'program')]:
        module.program = program
