"""Four owners, and what happens to them. They use the manual's commands with default settings."""
import contextlib
import itertools

from machines import Machine
from promises import Agent, Promises
from tap import PATIENCE, note, until

NIGHT_HOURS = 10
GUEST_DAYS = 30  # the default


class Owner(Machine):
    """Runs a host in `team`, and an agent whose gateway keeps running."""

    def __init__(self, network, name, wheel, is_laptop):
        super().__init__(network, name, wheel)
        self.is_laptop, self.seat, self.agent = is_laptop, f'{name}-host', Agent(self, name)
        self.gateway = None

    def start_host(self):
        ran = self.run('coalition', 'host', 'start', 'team')
        assert ran.status in (0, 3), ran  # 3: it waits for the others

    def start_gateway(self):
        log = self.home / 'gateway.log'
        log.unlink(missing_ok=True)
        self.gateway = self.start(log.name, 'agent', 'run', self.name)
        until(lambda: 'running' in log.read_text() or self.gateway.poll() is not None, 'the gateway')
        assert self.gateway.poll() is None, log.read_text()

    def hosts(self):
        return {m['name']: m for m in self.ask('society', 'members', 'team')['members'] if m['role'] == 'host'}

    def invite(self, guest, verb, name, *options):
        self.coalition('society', verb, 'team', '--name', name, *options)
        guest.write(f'{name}.invite', (self.home / f'{name}.invite').read_bytes())
        return f'{name}.invite'


class Team:
    def __init__(self, network, random, old_wheel, wheel):
        self.network, self.random, self.wheel, self.promises = network, random, wheel, Promises(random)
        self.numbers, self.day = itertools.count(1), 0
        self.owners = [Owner(network, f'owner{next(self.numbers)}', old_wheel, laptop) for laptop in random.sample((True, False) * 2, 4)]
        self.founder, self.outsider = self.owners[0], Machine(network, 'outsider', wheel)
        self.founder.seat = 'founder'
        self.absent = self.ci_inviter = None
        self.guests = {}  # agents, with the day on which each one's membership ends

    def present(self):
        return [owner for owner in self.owners if owner is not self.absent]

    def anyone(self):
        return self.random.choice(self.present())

    def pass_days(self, days):
        for _ in range(days):
            laptops = [owner for owner in self.present() if owner.is_laptop]
            self.network.pass_hours(24 - NIGHT_HOURS)
            for laptop in laptops:
                laptop.sleep()
            self.network.pass_hours(NIGHT_HOURS)
            for laptop in laptops:
                laptop.wake()
            self.day += 1
            guests = [guest for guest, end in self.guests.items() if self.day < end]
            self.promises.work(self.random.choice([owner.agent for owner in self.present()] + guests))
            for guest in [guest for guest, end in self.guests.items() if self.day > end]:
                self.has_ended(guest)

    def has_ended(self, agent):
        self.guests.pop(agent, None)
        self.promises.former.append(agent)
        self.promises.check_refused(agent)

    def wait_for_hosts(self):
        """The manual promises to tolerate one absent host, so the next may fail only after this."""
        seats = {owner.seat for owner in self.owners}
        for owner in self.owners:
            until(lambda: {name for name, host in owner.hosts().items() if host['state'] == 'seated' and host.get('answers', True)} == seats,
                  f'{owner.name} to reach {seats}')
        until(lambda: owner.run('coalition', 'committee', 'team/coalition.toml', '--wait').status == 0, 'every host to vote')

    @contextlib.contextmanager
    def without(self, owner):
        note(f'without {owner.name}')
        self.absent = owner
        yield owner
        self.absent = None
        self.wait_for_hosts()
        if owner in self.owners:
            self.promises.check_tasks(owner.agent)
            self.promises.work(owner.agent)

    def add_host(self, owner, voters):
        invitation = voters[0].invite(owner, 'add-host', owner.seat)
        owner.coalition('society', 'host', invitation, '--at', owner.address, '-o', 'team', '--yes')
        for voter in voters[1:]:
            until(lambda: owner.seat in voter.hosts(), 'the proposal')
            voter.coalition('society', 'add-host', 'team', '--name', owner.seat)
        owner.start_host()
        until(lambda: owner.hosts()[owner.seat]['state'] == 'seated', f'a seat for {owner.name}')

    # --- the first days ---

    def found(self):
        founder = self.founder
        founder.coalition('society', 'new', 'team', '--at', founder.address)
        founder.start_host()
        founder.coalition('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', founder.name)
        for i, owner in enumerate(self.owners[1:], 1):
            if i == 3:
                until(lambda: all(o.ask('society', 'members', 'team')['trust'] == 'majority' for o in self.owners[:i]), 'majority trust')
            self.add_host(owner, self.owners[:2 if i == 3 else 1])
            owner.coalition('agent', 'join', '--no-offline', '--no-keep-tasks', founder.invite(owner, 'invite', owner.name, '--days', 0), '--yes')
        self.wait_for_hosts()
        for owner in self.owners:
            owner.start_gateway()
            for work in self.promises.attach, self.promises.post, self.promises.finish, self.promises.write_note:
                work(owner.agent)

    def upgrade(self, owner):
        owner.gateway.terminate()
        assert owner.gateway.wait(PATIENCE) == 0
        owner.coalition('host', 'stop', 'team')
        owner.upgrade(self.wheel)
        owner.start_host()
        owner.start_gateway()
        self.wait_for_hosts()

    def back_up(self, owner):
        for folder in 'team', owner.name:
            owner.coalition('backup', folder, '-o', f'{folder}.backup', '--with-key')

    # --- events ---

    def laptop(self):
        return self.random.choice([owner for owner in self.owners if owner.is_laptop])

    def holiday(self):
        with self.without(self.laptop()) as owner:
            owner.sleep()
            self.pass_days(self.random.randint(3, 20))
            owner.wake()

    def laptop_moves(self):
        with self.without(self.laptop()) as owner:
            owner.sleep()
            self.pass_days(1)
            owner.move()
            owner.wake()
            self.publish_address(owner)

    def publish_address(self, owner):
        if 'restart' in owner.coalition('society', 'address', 'team', '--at', owner.address).lower():
            owner.coalition('host', 'stop', 'team')
            owner.start_host()

    def disk_fills(self):
        with self.without(self.anyone()) as owner, owner.full_disk():
            self.promises.attach(self.anyone().agent)
            self.pass_days(self.random.randint(1, 9))

    def backup_is_restored(self):
        """The backups are as old as the owner's upgrade or arrival."""
        with self.without(self.anyone()) as owner:
            owner.lose_power()
            self.pass_days(2)
            owner.wake()
            owner.must('rm', '-rf', 'team', owner.name, '.local')
            owner.coalition('restore', 'team.backup', 'team')
            owner.coalition('restore', f'{owner.name}.backup', owner.name, '--accept-loss')
            if owner.address not in (owner.home / 'team/node.toml').read_text():
                self.publish_address(owner)
            owner.start_host()
            owner.start_gateway()

    def replace(self, leaver):
        self.owners.remove(leaver)
        self.anyone().coalition('society', 'remove', 'team', leaver.name)
        for owner in self.owners:
            owner.coalition('host', 'remove', 'team', leaver.seat)
        self.wait_for_hosts()
        self.pass_days(2)
        newcomer = Owner(self.network, f'owner{next(self.numbers)}', self.wheel, leaver.is_laptop)
        self.add_host(newcomer, self.random.sample(self.owners, 2))
        self.owners.append(newcomer)
        self.wait_for_hosts()
        newcomer.coalition('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', newcomer.name)
        newcomer.start_gateway()
        self.back_up(newcomer)

    def host_dies(self):
        with self.without(self.random.choice([owner for owner in self.owners if owner is not self.founder])) as owner:
            owner.lose_power()
            self.pass_days(self.random.randint(1, 12))
            self.replace(owner)

    def founder_leaves(self):
        """The founder's host and gateway keep running."""
        with self.without(self.founder):
            self.replace(self.founder)
            self.has_ended(self.founder.agent)

    def guest_joins(self):
        guest = Agent(self.outsider, f'guest{next(self.numbers)}')
        self.outsider.coalition('agent', 'join', '--no-offline', '--no-keep-tasks', self.anyone().invite(self.outsider, 'invite', guest.folder), '--yes')
        self.guests[guest] = self.day + GUEST_DAYS
        self.promises.work(guest)
        return guest

    def guest_is_removed(self):
        guest = self.guest_joins()
        self.pass_days(self.random.randint(0, 5))
        self.outsider.coalition('backup', guest.folder, '-o', f'{guest.folder}.backup', '--with-key')
        self.anyone().coalition('society', 'remove', 'team', guest.folder)
        self.has_ended(guest)
        self.outsider.coalition('restore', f'{guest.folder}.backup', f'{guest.folder}-copy', '--accept-loss')
        self.has_ended(Agent(self.outsider, f'{guest.folder}-copy'))

    def ci_job(self):
        if self.ci_inviter not in self.owners:  # a removed host's invitations are withdrawn
            self.ci_inviter = self.anyone()
            self.ci_inviter.invite(self.outsider, 'invite', 'ci', '--reusable')
            for awaited in self.ci_inviter.ask('society', 'members', 'team').get('approvals', []):
                for owner in self.owners:
                    if owner not in (self.ci_inviter, self.absent):
                        owner.coalition('society', 'approve', 'team', 'ci', awaited['code'])
        job = Agent(self.outsider, f'job{next(self.numbers)}')
        self.outsider.coalition('agent', 'join', 'ci.invite', '--yes', '-o', job.folder)
        self.promises.work(job)
        self.outsider.coalition('agent', 'stop', job.folder)
        self.pass_days(1)
        self.has_ended(job)
