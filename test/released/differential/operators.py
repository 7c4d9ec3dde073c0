"""The setup for the operators' commands: three owners' hosts, which run a map with majority trust."""
import json
import shutil

from tap import free_port, until

from .compare import Table
from .installation import WAIT, Installation
from .reports import EXACT, RANDOM_IN_FORKS, outline

HOSTS = 'north', 'south', 'east'
WRITERS = 'ann', 'bob'
FILE, OPERATOR = 'berths.toml', ('--key', 'operator.key')
MAP = 'schema_version = 1\nkind = "organism"\nname = "berths"\nsurface = [{ kind = "map", name = "ships", layout = "str>u64" }]\n'
REST_STEPS, REST_STEP_SECONDS = 6, 12


class Operators(Installation):
    """Both programs get the same keys, so their ids must be the same too."""
    STEPS_SHARE = 0.6
    COMPOSE_OPTIONS = ()

    def set_up(self):
        (self.root / 'map.toml').write_text(MAP)
        self.addresses = {name: f'127.0.0.1:{free_port()}' for name in (*HOSTS, 'fork')}
        for name in 'operator', *WRITERS:
            self.names.add(self.new_key(f'{name}.key'), name)
        for name in HOSTS:
            (self.root / name).mkdir(0o700)
            self.names.add(self.new_key(f'{name}/node.key'), name)
        contacts = [self.run('host', 'init', self.addresses[name], '--name', name, '--dir', name).strip() for name in HOSTS]
        self.run('compose', 'organism', 'berths', 'map.toml', *OPERATOR, '--hosts', *contacts, '-o', FILE, *self.COMPOSE_OPTIONS)
        for name in HOSTS:
            self.run('host', 'configure', FILE, '--dir', name, '--found', '--listen', self.addresses[name], '--http', free_port())
        self.start()
        self.run('put', FILE, 'first', 1, *OPERATOR, *WAIT)

    def start(self):
        for name in HOSTS:
            self.start_host(name)
        self.await_healthy()

    def start_host(self, name):
        self.launch(name, 'node', f'{name}/node.toml')

    def await_healthy(self):
        until(lambda: self.attempt('committee', HOSTS[0], '--wait', *WAIT).returncode == 0, 'a healthy committee')

    def upgrade(self, program):
        """One host at a time. The switch to Simplex comes by itself, and must not fall between two steps that are compared."""
        self.program = program
        for name in HOSTS:
            self.restart_host(name)
        until(lambda: all(c.get('ordering', 'simplex') == 'simplex' for c in self.components() if not c['retired']), 'the switch to Simplex')
        self.await_healthy()

    def components(self):
        return [c for node in json.loads(self.attempt('status', HOSTS[0], '--json', *WAIT).stdout)['nodes'] for c in node['components']]

    def comparable(self, step, answer):
        if step.kind == 'procedure':
            return answer
        return outline(answer, self.names) if answer and '--json' in step.words else super().comparable(step, answer)

    # --- events

    def restart_host(self, name):
        self.end(name)
        self.start_host(name)
        self.await_healthy()

    def sleep(self, minutes, how):
        super().sleep(minutes, how)
        self.rest()

    def rest(self):
        """About a minute passes, in which the nodes do what they had put off."""
        for _ in range(REST_STEPS):
            self.advance(REST_STEP_SECONDS)
            self.await_healthy()

    # --- procedures, which consist of several commands

    def procedure(self, step):
        return None, getattr(self, step.name.replace(' ', '_'))(*self.names.resolve(step.words))

    def report(self, *words):
        ran = self.attempt(*words, '--json')
        return {'status': ran.returncode, 'answer': outline([json.loads(line) for line in ran.stdout.splitlines()], self.names)}

    def open_proposals(self, host):
        return [row for row in json.loads(self.run('host', 'agree', host, '--list', '--json'))['proposals'] if not row['ended']]

    def propose(self, *words):
        """Ends the command while it waits for the owners, so that it does not race with them. False: it has proposed nothing."""
        process = self.launch('proposal', *words, *WAIT)
        until(lambda: process.poll() is not None or all(map(self.open_proposals, HOSTS)), 'the proposal')
        self.end('proposal')
        return all(map(self.open_proposals, HOSTS))

    def agree(self, host):
        return {'list': self.report('host', 'agree', host, '--list'), 'status': self.attempt('host', 'agree', host, '--yes', *WAIT).returncode}

    def change(self, *words):
        """Proposes, has the owners agree, and repeats the command. A host of 0.5.0 follows only if its own owner agrees."""
        asked = HOSTS if words[0] == 'rotate' else HOSTS[:2]  # a quorum completes any other change
        owners = self.propose(*words) and {host: self.agree(host) for host in asked}
        return self.conclude(owners, self.attempt(*words, '--json', *WAIT))

    def change_detached(self, *words):
        """The command ends once it has proposed, and the nodes do the rest when a quorum has agreed."""
        ran, owners = self.attempt(*words, '--json'), False
        if any(map(self.open_proposals, HOSTS)):
            until(lambda: all(map(self.open_proposals, HOSTS)), 'the proposal')
            undecided = [host for host in HOSTS if not self.open_proposals(host)[0]['decision']]
            owners = {host: self.agree(host) for host in undecided[:-1]}
        return self.conclude(owners, ran)

    def conclude(self, owners, ran):
        events = [json.loads(line) for line in ran.stdout.splitlines()]
        until(lambda: not any(map(self.open_proposals, HOSTS)), 'the proposal to end')
        self.rest()
        return {'owners': owners, 'status': ran.returncode, 'last': outline(events[-1:], self.names)}

    def entries(self, file):
        return Table({row['key']: row['value'] for row in json.loads(self.run('get', file, '--json', *WAIT))['entries']})

    def fork(self, source, *options):
        """Also runs the fork, and reads what it has."""
        shutil.rmtree(self.root / 'fork', ignore_errors=True)
        ran = self.attempt('fork', source, *options, '--at', self.addresses['fork'], '--listen', self.addresses['fork'], '-o', 'fork', '--json', *WAIT)
        if ran.returncode != 0:
            return {'status': ran.returncode}
        answer = json.loads(ran.stdout)
        self.launch('fork', 'node', 'fork/node.toml')
        try:
            return {'status': 0, 'answer': outline(answer, self.names, exact=EXACT - RANDOM_IN_FORKS), 'data': self.entries(f'fork/{answer["components"][0]["file"]}')}
        finally:
            self.end('fork')

    def lose_disk(self, host, backup):
        self.end(host)
        shutil.rmtree(self.root / host)
        result = self.report('restore', backup, host, *WAIT)
        self.start_host(host)
        self.await_healthy()
        return result

    def without(self, host, *words):
        """A command while one host is down."""
        self.end(host)
        written = self.attempt('put', FILE, 'down', 1, *OPERATOR, *WAIT).returncode
        ran = self.attempt(*words, '--json', '--timeout', 2)
        self.start_host(host)
        self.await_healthy()
        return {'put': written, 'status': ran.returncode, 'keys': dict.fromkeys(json.loads(ran.stdout or '{}'), True)}

    def effects(self):
        return {'map': self.entries(FILE)}


class ListedWriters(Operators):
    COMPOSE_OPTIONS = ('--listed',)
