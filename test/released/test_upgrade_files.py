#!/usr/bin/env python3
"""A society of 0.4.0 with attachments is upgraded, and serves the gateways of 0.3.0 and 0.4.0. Speaks TAP.

  test_upgrade_files.py PROGRAM CLOCK_SHIFT
"""
import contextlib
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import program
import team_bed
from builds import built, date_of
from clocks import DAY, clock_variables, set_clock
from tap import PATIENCE, Missing, play, until

RELEASES, NEW = {'three': Path('f1e0b37b'), 'four': Path('12b695db')}, program.PROGRAM
HOSTS = 'team', 'bea-host', 'cem-host'


def use(path):
    team_bed.PROGRAM = path
    program.use_program(path)


class SmallTeam(team_bed.Team):
    """Each agent is named after the release of its gateway. The quota can only be set before the first start."""

    def ask(self, *words):
        answer = super().ask(*words)
        if words[:2] == ('society', 'new'):
            with open(self.folder / 'team/workspace.organism.toml', 'a') as f:
                f.write('quota_mib = 1\n')
        return answer

    def run_as(self, agent, *words):
        command = [built(RELEASES[agent]) if agent in RELEASES else NEW, *map(str, words)]
        return subprocess.run(command, cwd=self.folder, capture_output=True, timeout=3 * PATIENCE)

    def do(self, agent, *words):
        """A call is repeated while the hosts start."""
        once = [] if words[0] == 'read' else ['--once', os.urandom(8).hex()]

        def attempt():
            ran = self.run_as(agent, 'agent', 'do', agent, *words, *once, '--json')
            return ran.returncode == 0 and json.loads(ran.stdout)
        return until(attempt, f'{agent}: {words}')

    def attach(self, agent, size):
        content = os.urandom(size)
        (self.folder / agent / 'outbox').mkdir(exist_ok=True)
        (self.folder / agent / 'outbox/data.bin').write_bytes(content)
        artifact = self.do(agent, 'attach', 'data.bin')['artifact']
        self.files[artifact] = content
        return artifact

    def fetch_all(self, agent):
        for artifact, content in self.files.items():
            path = self.folder / self.do(agent, 'fetch', artifact)['path']
            assert path.read_bytes() == content
            path.unlink()

    def stored(self, host, artifact):
        return [path for path in (self.folder / host / 'state').rglob(f'*{artifact[-40:]}*') if path.is_file()]

    def are_all_stored(self):
        return all(self.stored(host, artifact) for host in HOSTS for artifact in self.files)

    def restart(self, day):
        self.stop_gateways()
        for host in self.hosts:
            host.stop()
        set_clock(os.environ['CLOCK_SHIFT'], day * DAY)
        for host in self.hosts:
            host.start()


def old_hosts(team):
    """the hosts of 0.4.0 serve a new gateway, and move a file to their archives"""
    team.files, team.hosts = {}, [team.founder, team.host('bea'), team.host('cem')]
    team.founder.says('has taken trust')
    for agent in 'three', 'four', 'new':
        invitation = team.invite(agent, '--days', 0, *(['--long'] if agent == 'three' else []))
        ran = team.run_as(agent, 'agent', 'join', invitation, '--yes', '--timeout', PATIENCE)
        assert ran.returncode == 0, ran
    team.archived = team.attach('four', 750_000)
    team.attach('three', 100_000)
    team.attach('new', 100_000)
    team.fetch_all('new')
    team.restart(day=8)
    until(lambda: team.archived[7:] not in str(team.do('four', 'read', 'workspace:artifacts')), 'the archiving')


def upgrade(team):
    """every host turns the chunks into files, and the archived file returns to its owner"""
    use(NEW)
    team.restart(day=8)
    until(team.are_all_stored, 'the files')
    until(lambda: not team.do('new', 'read', 'workspace:pending')['items'], 'the reports')
    until(lambda: all(path.with_suffix('.adopted').exists() for path in team.folder.glob('*/archive/artifacts/*.json')), 'the adoption')
    for agent in 'three', 'four', 'new':
        team.fetch_all(agent)
    ran = team.run_as('four', 'artifact', 'rm', team.archived, '--home', 'four')
    assert ran.returncode == 0, ran
    del team.files[team.archived]
    until(lambda: not any(team.stored(host, team.archived) for host in HOSTS), 'the deletion')


def old_gateways(team):
    """each gateway fetches what the others attach"""
    for agent in 'three', 'four', 'new':
        team.attach(agent, 200_000)
    until(team.are_all_stored, 'the files')
    for agent in 'three', 'four', 'new':
        team.fetch_all(agent)


def host_lacks_file(team):
    """they also do when the host that answers has lost the files"""
    for index, agent in (0, 'three'), (1, 'four'), (2, 'four'):  # one of them leads
        for artifact in team.files:
            team.stored(HOSTS[index], artifact)[0].unlink()
        team.fetch_all(agent)
        team.hosts[index].stop()
        team.hosts[index].start()
        team.hosts[index].says('ready:')
        until(team.are_all_stored, 'the files')


with contextlib.ExitStack() as stack:
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix='coalition-live-')))
    os.environ.update(clock_variables(str(folder / 'clock'), library=os.path.abspath(sys.argv[2])))
    try:
        for release in RELEASES.values():
            date_of(release)
    except Missing as e:
        print(f'1..0 # SKIP {e}')
        sys.exit(0)
    use(built(RELEASES['four']))
    bed = SmallTeam(folder)
    stack.enter_context(bed.stack)
    bed.founder.says('ready')
    failed = play([old_hosts, upgrade, old_gateways, host_lacks_file], bed, go_on=False)
sys.exit(1 if failed else 0)
