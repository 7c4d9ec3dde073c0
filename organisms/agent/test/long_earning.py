#!/usr/bin/env python3
"""`make demo-life` with kill -9 after each kind of step, on each of the agent's three machines.

  long_earning.py PROGRAM
"""
import asyncio
import contextlib
import shutil
import sys
from pathlib import Path

from earning_bed import Economy, play
from tap import note

CRASHING = Path(__file__).resolve().with_name('crashing.py')
RESTARTING = 'trap \'kill $!; exit 1\' TERM; while :; do "$@" & wait $!; status=$?; [ $status = 137 ] || exit $status; done'
EARNING = {'tool finish_task', 'command claim', 'ledger invoice received'}
MOVING = {'command pay', 'tool rent', 'command award', 'command shell start.tar', 'tool retire', 'command shell inheritance.tar'}


class Killed(Economy):
    def set_up(self):
        Path('packer.py').write_text(self.app['packer.py'].read_text().replace('import json\n', 'import crashing\nimport json\n'))
        self.app.update({'packer.py': Path('packer.py'), 'crashing.py': Path(shutil.copy(CRASHING, '.'))})
        super().set_up()

    def start_agent(self):
        self.agent = self.start('packer.log', 'sh', '-c', RESTARTING, 'sh', sys.executable, 'packer.py', 'coalition.json', 'packer')

    def expect(self, folder, steps):
        killed = {line.strip() for line in (folder / 'killed').read_text().splitlines()}
        note(f'killed {len(killed)} times: {", ".join(sorted(killed))}')
        assert steps <= killed, steps - killed

    async def retire(self, reading):
        self.expect(Path(), EARNING | MOVING)
        self.expect(*self.machines('cheap'), EARNING | MOVING)
        await super().retire(reading)
        self.expect(*self.machines('dear'), EARNING | {'tool retire'})


def whole_life(economy):
    """killed after each step, it pays three grants, has one successor at a time, and ends with books that equal the chain"""
    economy.open()
    economy.set_up()
    with contextlib.redirect_stdout(sys.stderr):
        asyncio.run(economy.play())


play(Killed(grant_s=240), whole_life)
