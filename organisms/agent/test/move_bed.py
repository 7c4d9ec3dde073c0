"""What the tests of moving agents share: the example's lab, with the test as the judge."""
import asyncio
import contextlib
import itertools
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from live_bed import PROGRAM, ROOT
from service_bed import PYTHON_ENV
from tap import PATIENCE, note, play, skip_all, until

import coalition
from coalition import aio
from coalition._memory import events_of

EXAMPLE = Path(ROOT, 'examples/agents/move')
PROGRAMS = Path(PROGRAM).resolve().parent.parent
sys.path.insert(0, str(EXAMPLE))
os.environ['PATH'] = f'{PROGRAMS}/coalition:{PROGRAMS}/run:{os.environ["PATH"]}'

from lab import Lab, leave_the_network  # noqa: E402


class Bed(Lab):
    home, patience, options = Path('nomad'), 3 * PATIENCE, ()
    numbers = itertools.count(1)

    def publish(self, stream, **fields):
        with coalition.Agent() as judge:
            bond = judge.bind_file('weather.toml', 'example.weather').wait(PATIENCE)
            coalition.append(bond, bond.surface(stream), {'seq': next(self.numbers), **fields}, timeout=PATIENCE)

    def ask(self):
        question = coalition.id_of(str(next(self.numbers)))
        self.publish('questions', question=question,
                     event={'Ask': {'outcomes': 2, 'closes_ms': int(time.time() * 1000) + 3_600_000, 'text': ''}})
        return question

    def live(self):
        self.agent = self.start('nomad.log', sys.executable, EXAMPLE / 'nomad.py', 'coalition.json', self.home, *self.options)

    def kill_after(self, condition):
        self.live()
        until(condition, 'the step at which to kill the agent', self.patience)
        self.agent.kill()
        self.agent.wait()

    def plan(self):
        """Of the attempt that is under way."""
        plan = {}
        for kind, fields in events_of(self.home / 'life.jsonl'):
            plan = {} if kind == 'stayed' else {**plan, **fields} if kind in ('move', 'rental') else plan
        return plan

    def find(self, file, surface, wanted):
        """Follows an agent from its oldest item on, as a stranger with its file does."""
        async def follow():
            async with aio.Agent('coalition.json', others=[file], timeout=self.patience) as reader:
                async for item in reader.follow(surface, after=aio.OLDEST):
                    if wanted(item.value):
                        return item
        return asyncio.run(asyncio.wait_for(follow(), self.patience))


def main(bed, cases, lacks=lambda: None):
    """lacks: says what else is missing."""
    missing = None
    if 'LD_PRELOAD' in PYTHON_ENV:
        missing = 'an image has no sanitizer for its Python'
    if missing is None and not leave_the_network():
        missing = 'it needs root and namespaces'
    if missing is None and os.path.exists('/sys/fs/cgroup/cgroup.controllers'):
        missing = 'cgroup v2 needs systemd, which these namespaces hide'
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
        os.chdir(folder)
        if missing is None and subprocess.run(f'type busybox ssh && coalition-run --dir {folder}/check check',
                                              shell=True, stdout=subprocess.DEVNULL).returncode != 0:
            missing = 'it needs writable cgroups and `tools/setup sandbox`'
        if missing := missing or lacks():
            skip_all(cases, missing)
        with bed:
            failed = play(cases, bed, go_on=False)
            inside = [Path('/proc', pid.read_text(), 'root/agent/log') for pid in Path('/run').glob('*/*/pid')]
            for log in (*Path().glob('*.log'), *Path().glob('state/*bridge*/log'), *inside) if failed else ():
                with contextlib.suppress(OSError):
                    note(f'{log}: {log.read_text()[-3000:]}')
    sys.exit(1 if failed else 0)
