#!/usr/bin/env python3
"""An agent earns, pays its rent, renews itself and retires, with money on a local chain: `make demo-life`.

It needs root and anvil, runs in namespaces of its own, and takes about four minutes.
"""
from __future__ import annotations

import argparse
import asyncio
import json
import os
import random
import shutil
import signal
import sys
import tempfile
import time
from pathlib import Path
from typing import Any, Callable

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parents[2] / folder) for folder in ('python', 'harness')]

from coalition import MosaikError  # noqa: E402
from coalition.aio import OLDEST, Agent  # noqa: E402
from demo_bed import perform, tell  # noqa: E402
from evm_bed import Anvil  # noqa: E402
from image import pack  # noqa: E402
from lab import HUB, WORKLOAD, Lab, leave_the_network, output  # noqa: E402
from packer import PRICE  # noqa: E402
from rail_bed import Rail  # noqa: E402
from tap import Missing, until  # noqa: E402

RENTS = {'cheap': 100_000, 'dear': 120_000}  # micro-dollars for a grant, by provider
DEPOSIT = 1_000_000  # the buyer's
FIRST_TASKS = 8
BOARD = ('schema_version = 1\nkind = "organism"\nname = "example.board"\npublic = "write"\ncommittee = ["{}"]\n'
         '[content]\ntype = "board"\nreview = "1d"\nkeep = "7d"\n')
LIFE = f'''
[life]
window   = "1s"
linger   = "3s"
patience = 10
share    = 0.6
least    = {FIRST_TASKS}
workload = "workload.toml"
'''
MOVE = 'run = "python3 /app/packer.py coalition.json home"\nwhen = "asked"\nkeep_name = true\n'
MANDATE = '''may = { say = "60/h", post_task = "60/h", take_task = "60/h", finish_task = "60/h", move = "9/h", pay = "60/h" }
spend = { per_act = "0.20", per_day = "2.00", confirm_over = "0.20" }
'''


def dollars(microusd: int) -> str:
    return f'${microusd / 1e6:.6f}'


class Economy(Lab):
    """The lab with a board, a chain, a buyer and a reader. An agent moves on when half of its grant is over."""

    def __init__(self, grant_s: int) -> None:
        super().__init__()
        self.grant_s, self.random, self.sales = grant_s, random.Random(1), 0
        self.wait_s: float = grant_s
        self.app = {path.name: path for path in HERE.glob('packer*.py')}
        self.acts: list[bytes] = []  # that the reader has seen

    # --- setting up

    def describe(self, contact: str) -> str:
        Path('board.toml').write_text(BOARD.format(contact))
        board = output('coalition', 'stable-id', 'example.board').split()[0]
        return super().describe(contact) + f'\n[[organism]]\nrole = "board"\nconfig = "board.toml"\nstable_id = "{board}"\n'

    def set_up(self) -> None:
        chain = self.enter_context(Anvil('--host', HUB))
        chain.url = f'http://{HUB}:{chain.port}'
        self.rail = Rail.with_token(chain, Path.cwd())
        self.parties = {name: self.rail.party(name) for name in RENTS}
        pack(Path('image.tar'), {'app/' + name: path for name, path in self.app.items()})
        image = output('coalition-run', 'add', 'image.tar', 'store').strip()
        for number, (name, rent) in enumerate(RENTS.items(), 2):
            self.provide(name, number, dollars(rent * 3600 // self.grant_s)[1:], '--rail', self.parties[name].file)
        for name, money in ('buyer', DEPOSIT), ('packer', 0):
            output('coalition', 'agent', 'new', name, '-o', name, '--public')
            Path(name, 'mandate.toml').write_text(MANDATE)
            self.parties[name] = self.rail.equip(Path(name).resolve(), money)
        with open('packer/agent.toml', 'a') as file:
            file.write(f'{LIFE}grant    = "{self.grant_s}s"\n')
        Path('packer/workload.toml').write_text(WORKLOAD.format('packer', image))
        Path('packer/move.toml').write_text(f'{MOVE}lead = "{self.grant_s // 2}s"\nboot = "{self.grant_s // 2 - 1}s"\n')
        until(self.has_providers, "the providers' cards")

    def start_agent(self) -> None:
        self.agent = self.start('packer.log', sys.executable, self.app['packer.py'], 'coalition.json', 'packer')

    # --- watching

    def listed(self, what: str) -> list[Any]:
        return list(map(json.loads, output('coalition', 'compute', 'list', 'coalition.json', what, '--json').splitlines()))

    def has_providers(self) -> bool:
        self.check()
        return len(self.listed('providers')) == len(RENTS)

    def machines(self, provider: str) -> list[Path]:
        """The agent's folder on each of a provider's machines. A provider can read its sandboxes."""
        folders = [Path('/proc', pid.read_text().strip(), 'root/agent') for pid in Path('/run', provider).glob('*/pid')]
        return [folder for folder in folders if os.path.exists(folder)]

    def balance(self, name: str) -> int:
        return self.rail.balance(self.parties[name])

    async def until(self, condition: Callable[[], object], what: str) -> None:
        deadline = time.monotonic() + self.wait_s
        while not condition():
            assert time.monotonic() < deadline, f'waited {self.wait_s} s for {what}'
            await asyncio.sleep(0.2)

    async def read(self) -> None:
        """The reader has only the agent's first file, and is never told of a move."""
        async with Agent('coalition.json', others=['packer/agent.toml'], timeout=60) as reader:
            try:
                async for act in reader.follow('packer:acts', after=OLDEST):
                    self.acts.append(body := act.value['body'])
                    print(f'  the reader sees {act.ref}:', 'a trial\'s report' if body.startswith(b'trial') else body.decode(), flush=True)
            except MosaikError as end:
                print(f'  the stream ends: {end}', flush=True)
                assert end.details and end.details['code'] == 'retired'

    async def arrival(self, number: int) -> None:
        await self.until(lambda: sum(act.startswith(b'arrived') for act in self.acts) >= number, 'the reader to follow the move')

    # --- the story

    async def buy(self, buyer: Agent) -> None:
        sizes = [self.random.randint(10, 70) for _ in range(40)]
        ref = await buyer.post_task(json.dumps(sizes), tags=['pack'])
        async with asyncio.timeout(self.wait_s):
            async for trace in buyer.follow('board:traces', after=ref):
                if trace.value['event'] == 'Done':
                    break
        boxes = json.loads(trace.value['body'].splitlines()[0])
        assert sorted(size for box in boxes for size in box) == sorted(sizes), boxes
        await buyer.wallet.pay_task(ref, at_most=PRICE)
        self.sales, self.fill = self.sales + 1, sum(sizes) // len(boxes)
        print(f'  task {self.sales}: {len(boxes)} boxes, {self.fill} % full, for {dollars(PRICE)}', flush=True)

    async def income(self) -> None:
        await self.until(lambda: self.rail.earned(self.parties['packer']) == self.sales * PRICE, 'the agent to claim its pay')

    async def earn(self, buyer: Agent) -> None:
        tell(f'The agent starts here, with gas money and {dollars(self.balance("packer"))}. A buyer posts tasks.')
        await buyer.purse.earn('deposit', DEPOSIT, share=0)
        self.start_agent()
        for _ in range(FIRST_TASKS):
            await self.buy(buyer)

    async def renew(self, buyer: Agent) -> None:
        tell('It rents a machine for each of two candidates, and scores them on those tasks.')
        for number, verdict in enumerate(('Reject', 'Adopt'), 1):
            record = Path(f'packer/trials/{number}.json')
            await self.until(record.exists, f'trial {number}')
            checked = output('coalition', 'check', 'trial', record, '--file', 'coalition.json', '--with', 'packer', '--least', FIRST_TASKS)
            print(f'  coalition check trial {record}\n    ' + checked.strip().replace('\n', '\n    '), flush=True)
            assert verdict in checked, checked
        await self.arrival(1)
        await self.until(lambda: self.agent.poll() == 0, 'the first process to end')
        tell('The better one has taken over, and the first process has ended.')
        before = self.fill
        await self.buy(buyer)
        assert self.fill > before
        await self.income()

    async def move_on(self, buyer: Agent) -> None:
        tell(f'After {self.grant_s // 2} s half of its grant is over, so it pays for a third at the other provider.')
        await self.arrival(2)
        await self.buy(buyer)
        await self.income()

    async def retire(self, reading: asyncio.Task[None]) -> None:
        tell('The buyer stops. The agent will not be able to pay for a fourth grant.')
        await self.until(reading.done, 'the retirement marker')
        await reading
        assert self.acts[-1].startswith(b'retired: broke'), self.acts
        machine, = self.machines('dear')
        await self.until(lambda: 'still locked' in (machine / 'log').read_text(), 'the agent to close its books')
        shutil.copytree(machine / 'home', 'last', ignore=shutil.ignore_patterns('*.sock', 'state'))

    async def audit(self) -> None:
        tell('When the last grant has ended, its accounts are compared with the chain.')
        await self.until(lambda: self.balance('dear'), 'the last claim')
        async with Agent('coalition.json', home='last') as last:
            await last.wallet.sync()
            books, purse = await last.wallet.books(), await last.purse.free()
        rows = {'earned': (books['earned'], DEPOSIT - self.balance('buyer')), 'rent': (books['spent'], sum(map(self.balance, RENTS))),
                'in escrow': (books['locked'], DEPOSIT - sum(map(self.balance, self.parties))),
                'left': (sum(purse.values()), self.balance('packer'))}
        print(f'  {"":10} {"its books":10} the chain')
        for name, (booked, held) in rows.items():
            print(f'  {name:10} {dollars(booked):10} {dollars(held)}', flush=True)
        assert all(booked == held for booked, held in rows.values()) and books['earned'] == self.sales * PRICE
        assert len(self.listed('grants')) == 3 and self.balance('cheap') > RENTS['cheap'] * 0.9 and not books['locked']

    async def play(self) -> None:
        async with Agent('coalition.json', home='buyer', timeout=60) as buyer:
            reading = asyncio.create_task(self.read())
            await self.earn(buyer)
            await self.renew(buyer)
            await self.move_on(buyer)
            await self.retire(reading)
        await self.audit()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--grant', metavar='SECONDS', type=int, default=120, help='the length of a grant; raise it on a slow machine')
    parser.add_argument('--keep', metavar='DIR', type=Path, help='a new folder that keeps the files and logs')
    args = parser.parse_args()
    if args.grant < 60 or (args.keep and args.keep.exists()):
        parser.error('--grant must be at least 60, and the folder of --keep must not exist yet')
    if not leave_the_network():
        raise Missing('sandboxes need root and namespaces')
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    os.environ['PYTHONPATH'] = str(HERE.parents[2] / 'python')
    with tempfile.TemporaryDirectory(prefix='coalition-life-') as folder, Economy(args.grant) as economy:
        os.makedirs(args.keep or folder, exist_ok=True)
        os.chdir(args.keep or folder)
        tell('Starting a coalition with a board, a chain with a dollar token, and two providers.')
        economy.open()
        economy.set_up()
        asyncio.run(economy.watch(economy.play()))


if __name__ == '__main__':
    perform(main)
