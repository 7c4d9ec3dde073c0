"""The two programs of live_wallet.py. Each kills itself after every kind of step that it has not yet been killed after.

  paid_agents.py FILE HOME          a living worker; a task's text is its price
  paid_agents.py FILE HOME TASK     pays for that task
"""
import asyncio
import os
import pathlib
import signal
import sys

from coalition import aio
from coalition._account import Account
from coalition._ledger import Ledger
from coalition._memory import Memory

FILE, HOME, *TASK = sys.argv[1:]
KILLS = pathlib.Path(HOME, 'kills')


def die_after(owner, method, name_of):
    def die(step):
        KILLS.touch()
        if step and f'{method} {step}' not in KILLS.read_text().splitlines():
            with KILLS.open('a') as file:
                print(method, step, file=file)
            os.kill(os.getpid(), signal.SIGKILL)

    def plain(self, *args, **named):
        result = original(self, *args, **named)
        die(name_of(*args, **named))
        return result

    async def waiting(self, *args, **named):
        result = await original(self, *args, **named)
        die(name_of(*args, **named))
        return result

    original = getattr(owner, method)
    setattr(owner, method, waiting if asyncio.iscoroutinefunction(original) else plain)


def effect(tool, do=None, id=None, **_):
    if do:
        return ' '.join([do, *(entry.kind for entry in Ledger(pathlib.Path(HOME)).select('id = ?', id))])
    return tool in ('pay', 'rent', 'settle') and tool


die_after(Account, 'command', lambda verb, *_: verb not in ('incoming', 'payment') and verb)
die_after(Ledger, 'add', lambda entry: entry.state == 'new' and entry.kind)
die_after(Ledger, 'update', lambda entry, **changes: {'state', 'settlement'} & set(changes) and f'{entry.kind} {changes.get("state", "sent")}')
die_after(Memory, 'commit', lambda kind, **_: kind in ('rental', 'rented') and kind)
die_after(aio.Agent, '_call', effect)


class Worker(aio.Policy):
    async def act(self, me):
        held = [task.task for task in await me.tasks('held')]  # before it was killed
        async with me.task(*held[:1]) as task:
            await task.done('done', price=int(task.text))


async def main():
    async with aio.Agent(FILE, home=HOME, timeout=60) as me:
        print(await (me.wallet.pay_task(TASK[0], at_most=10**6) if TASK else me.live(Worker)))


asyncio.run(main())
