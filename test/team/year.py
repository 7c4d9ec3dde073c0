"""Runs the cases of a year on machines of its own, for this folder and ../operators. The arguments are PROGRAM CLOCK_SHIFT."""
import contextlib
import os
import random
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'released'))
import builds  # noqa: E402
import wheel_bed  # noqa: E402
from machines import Network  # noqa: E402
from program import ROOT  # noqa: E402
from tap import Missing, note, play, skip_all  # noqa: E402

SEED, DAYS, BEGAN = int(os.environ.get('MK_SEED', 1)), 365, time.monotonic()
# The shell is process 1: it collects orphans, and everything ends with it.
ISOLATED = 'unshare', '--net', '--pid', '--mount-proc', '--kill-child', 'sh', '-c', '"$@"; exit', 'sh'


def spent() -> str:
    """The CPU time is that of all processes in this PID namespace, including those that have ended."""
    ticks = 0
    for stat in Path('/proc').glob('[0-9]*/stat'):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            ticks += sum(map(int, stat.read_text().rpartition(')')[2].split()[11:15]))
    return f'{time.monotonic() - BEGAN:.0f} s, {ticks // os.sysconf("SC_CLK_TCK")} s of CPU'


def live_through(people, events):
    """Spreads the events over the year. `people` has `day` and `pass_days`."""
    for i, event in enumerate(events):
        people.pass_days(i * (DAYS - 30) // len(events) - people.day)
        note(f'day {people.day}, {spent()}: {event.__name__}')
        event(people)
    people.pass_days(DAYS - people.day)


def show_logs(people):
    for machine in people.network.machines:
        for log in *machine.home.glob('*.log'), *machine.home.glob('*/host.log'):
            for line in log.read_text(errors='replace').splitlines()[-12:]:
                note(f'day {people.day}, {machine.name}/{log.name}: {line}')


def set_up(make):
    if os.geteuid() != 0 or subprocess.run([*ISOLATED, 'true'], capture_output=True).returncode != 0:
        raise Missing('needs root and namespaces')
    if not os.environ.get('YEAR_ISOLATED'):
        os.execvpe(ISOLATED[0], [*ISOLATED, sys.executable, *sys.argv], {**os.environ, 'YEAR_ISOLATED': '1'})
    os.umask(0o022)
    network = Network(sys.argv[2])
    with tempfile.TemporaryDirectory() as folder:
        given = os.environ.get('YEAR_WHEEL')
        wheels = builds.wheel(), Path(ROOT, given) if given else wheel_bed.of_build(folder)
        return make(network, random.Random(SEED), *map(network.share, wheels))


def main(cases, make):
    """Each case gets make(network, random, the release's wheel, this build's wheel)."""
    try:
        people = set_up(make)
    except Missing as why:
        skip_all(cases, why)
    if failed := play(cases, people, go_on=False):
        show_logs(people)
        if os.environ.get('KEEP'):
            note(f'everything keeps running for {os.environ["KEEP"]} s; enter with `nsenter --all --target PID`')
            time.sleep(int(os.environ['KEEP']))
    sys.exit(failed)
