"""A team's year, from the wheels of 0.3.0 and of this build. README.md describes it.

  [MK_SEED=N] test_team_year.py PROGRAM CLOCK_SHIFT
"""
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
from machines import PIP, Network  # noqa: E402
from tap import Missing, note, play, skip_all  # noqa: E402
from team import Team  # noqa: E402

SEED, DAYS, BEGAN = int(os.environ.get('MK_SEED', 1)), 365, time.monotonic()
EVENTS = {Team.holiday: 3, Team.laptop_moves: 3, Team.disk_fills: 2, Team.backup_is_restored: 2, Team.host_dies: 1,
          Team.founder_leaves: 1, Team.guest_joins: 3, Team.guest_is_removed: 3, Team.ci_job: 6}
# The shell is process 1: it collects orphans, and everything ends with it.
ISOLATED = 'unshare', '--net', '--pid', '--mount-proc', '--kill-child', 'sh', '-c', '"$@"; exit', 'sh'


def founded(team):
    """four owners start a society on 0.3.0"""
    team.found()


def upgraded(team):
    """they upgrade on four days, one at a time, and import a backlog"""
    for owner in team.random.sample(team.owners, 4):
        note(f'{owner.name} upgrades')
        team.upgrade(owner)
        team.pass_days(1)
    team.promises.import_backlog(team.anyone().agent, 300)
    for owner in team.owners:
        team.back_up(owner)
    team.promises.check(team.anyone().agent)


def year(team):
    """they can work on every day, whatever happens to one host"""
    events = [event for event, times in EVENTS.items() for _ in range(times)]
    team.random.shuffle(events)
    for i, event in enumerate(events):
        team.pass_days(i * (DAYS - 30) // len(events) - team.day)
        note(f'day {team.day}, {time.monotonic() - BEGAN:.0f} s: {event.__name__}')
        event(team)
    team.pass_days(DAYS - team.day)


def kept(team):
    """a new member finds every acknowledged task, note and attachment, and no former member gets in"""
    team.promises.check(team.guest_joins())
    for owner in team.owners:
        team.promises.check_tasks(owner.agent)
    note(f'seed {SEED}: {team.promises.summary()}')


def show_logs(team):
    for machine in team.network.machines:
        for log in *machine.home.glob('*.log'), *machine.home.glob('team/host.log'):
            for line in log.read_text(errors='replace').splitlines()[-12:]:
                note(f'day {team.day}, {machine.name}/{log.name}: {line}')


def set_up():
    if os.geteuid() != 0 or not PIP or subprocess.run([*ISOLATED, 'true'], capture_output=True).returncode != 0:
        raise Missing('needs root, namespaces and python3-venv')
    if not os.environ.get('TEAM_ISOLATED'):
        os.execvpe(ISOLATED[0], [*ISOLATED, sys.executable, *sys.argv], {**os.environ, 'TEAM_ISOLATED': '1'})
    os.umask(0o022)
    network = Network(sys.argv[2])
    with tempfile.TemporaryDirectory() as folder:
        wheels = builds.wheel(Path('f1e0b37b')), wheel_bed.of_build(folder)
        return Team(network, random.Random(SEED), *map(network.share, wheels))


def main():
    cases = founded, upgraded, year, kept
    try:
        team = set_up()
    except Missing as why:
        skip_all(cases, why)
    if failed := play(cases, team, go_on=False):
        show_logs(team)
        if os.environ.get('KEEP'):
            note(f'everything keeps running for {os.environ["KEEP"]} s; enter with `nsenter --all --target PID`')
            time.sleep(int(os.environ['KEEP']))
    return failed


sys.exit(main())
