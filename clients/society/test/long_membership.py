#!/usr/bin/env python3
"""Three real hosts under a seeded mix of invitations, removals, key changes, restores, sleep and outages.

  [MK_SEED=N] long_membership.py PROGRAM
"""
import concurrent.futures
import functools
import os
import random
import shutil
import signal
import sys
import tempfile

from clocks import DAY, clock_variables, set_clock
from program import run
from tap import PATIENCE, note, play, until
from team_bed import running_team

SEED, ROUNDS = int(os.environ.get('MK_SEED', 1)), 3


class World:
    def __init__(self, team, clock):
        self.team, self.clock, self.slept_s = team, clock, 0
        self.run = functools.partial(run, cwd=team.folder)
        self.random = random.Random(SEED)
        self.hosts = [team.founder, team.host('carol'), team.host('dave')]
        self.down, self.count = None, 0
        self.members, self.removed = {}, []  # names with their directories; directories
        until(lambda: all(team.ask('society', 'members', h.folder)['trust'] == 'majority' for h in self.hosts), 'majority trust')
        for host in self.hosts:
            self.settle()
            team.does('backup', host.folder, '-o', f'{host.folder}.backup', '--with-key')

    def up(self):
        return [host for host in self.hosts if host is not self.down]

    def admin(self, command, *words):
        self.team.does('society', command, self.random.choice(self.up()).folder, *words)

    def settle(self):
        def whole():
            for host in self.hosts:
                if host.process.poll() is not None:
                    host.start()
            return all('ready:' in host.log.read_text() for host in self.hosts) and \
                self.run('committee', 'team/coalition.toml', '--wait', '--timeout', 3).status == 0
        self.down = None
        until(whole, 'all hosts')

    def pass_days(self, days):
        self.slept_s += days * DAY
        set_clock(self.clock.name, asleep=self.slept_s)

    def race(self, name, *options):
        """Two new keys and a removed one use the invitation at once."""
        self.count += 1
        file = f'{self.count}.invite'
        inviter, voter = self.random.sample(self.up(), 2)
        code = self.team.ask('society', 'invite', inviter.folder, '--name', name, '-o', file, *options).get('approval_code')
        if code:
            self.team.does('society', 'approve', voter.folder, name, code, '--timeout', PATIENCE)
        homes = [f'home{self.count}a', f'home{self.count}b', *self.removed[-1:]]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            ran = list(pool.map(lambda home: self.run('agent', 'join', file, '--yes', '-o', home, '--timeout', PATIENCE), homes))
        winners = [home for home, r in zip(homes, ran) if r.status == 0]
        assert len(winners) == 1 and winners[0] not in self.removed, ran
        self.members[name] = winners[0]

    def invite(self):
        self.race(f'agent{self.count}', '--days', 0)

    def remove(self):
        name = self.random.choice(sorted(self.members))
        self.admin('remove', name, '--timeout', PATIENCE)
        self.removed.append(self.members.pop(name))

    def change_key(self):
        name = self.random.choice(sorted(self.members))
        old = self.members[name]
        self.race(name, '--new-key')
        self.removed.append(old)

    def lose_host(self):
        self.settle()
        self.down = self.random.choice(self.hosts)
        self.down.process.kill()
        self.down.process.wait()

    def restore(self):
        self.lose_host()
        shutil.rmtree(self.down.folder)
        until(lambda: self.run('restore', f'{self.down.folder}.backup', self.down.folder).status == 0, 'the restore')
        self.settle()

    def sleep(self):
        for host in self.up():
            host.process.send_signal(signal.SIGSTOP)
        self.pass_days(self.random.randint(1, 20))
        for host in self.up():
            host.process.send_signal(signal.SIGCONT)

    def write(self, home):
        return self.run('put', f'{home}/coalition.toml', '--component', 'memory', '--map', 'notes', home, self.count, '--key', f'{home}/peer.key',
                        '--ticket', f'{home}/tickets/memory.ticket', '-t', PATIENCE)

    def check(self):
        for home in self.members.values():
            until(lambda: self.write(home).status == 0, f'a write of {home}')
        for home in self.removed:
            assert (ran := self.write(home)).status == 1, ran


def mixed(w):
    """a removed key stays out, an invitation admits one key, and a quorum serves"""
    w.invite()
    w.invite()
    for _ in range(ROUNDS):
        steps = [w.invite, w.remove, w.change_key, w.lose_host, w.restore, w.sleep]
        w.random.shuffle(steps)
        for step in steps:
            note(f'seed {SEED}: {step.__name__}')
            step()
            w.check()


def hundred_days(w):
    """all hosts are off for 100 days, and only the two besides the founder return"""
    w.settle()
    for host in w.hosts:
        host.stop()
    w.pass_days(100)
    w.down = w.team.founder
    for host in w.up():
        host.start()
    home = min(w.members.values())
    ticket = w.team.folder / home / 'tickets/board.ticket'
    expired = ticket.read_bytes()
    with w.team.door(home) as gateway:
        until(lambda: 'error' not in gateway.value('post_task', once='1', text='Day 100'), 'a task')
        until(lambda: ticket.read_bytes() != expired, 'new tickets')
    w.invite()
    w.remove()
    w.check()


with tempfile.NamedTemporaryFile() as shift:
    os.environ.update(clock_variables(shift.name))
    with running_team() as society:
        world = World(society, shift)
        if failed := play([mixed, hundred_days], world, go_on=False):
            for each in world.hosts:
                for line in each.log.read_text().splitlines()[-12:]:
                    note(f'{each.folder.name}: {line}')
sys.exit(1 if failed else 0)
