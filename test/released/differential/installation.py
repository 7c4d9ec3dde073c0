"""One program in a folder of its own: its processes, its clock, and the directories that it is called from."""
import hashlib
import itertools
import json
import os
import re
import select
import subprocess
import time
from pathlib import Path

from clocks import clock_variables, set_clock
from tap import PATIENCE, until

from .compare import Names
from .steps import OUTSIDE, WORKTREES

WAIT = '--timeout', PATIENCE
GIT = 'git', '-c', 'user.name=Test', '-c', 'user.email=test@example.com'


def version_of(program):
    text = subprocess.run([program, '--version'], capture_output=True, text=True, check=True).stdout
    return tuple(map(int, re.search(r'(\d+)\.(\d+)', text).groups()))


class Piped:
    """A process that answers with lines of JSON."""

    def __init__(self, command, **options):
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0, **options)
        self.unread = b''

    def send(self, line):
        self.process.stdin.write(f'{line}\n'.encode())

    def receive(self):
        while b'\n' not in self.unread:
            assert select.select([self.process.stdout], [], [], 2 * PATIENCE)[0], f'{self.process.args} does not answer'
            part = self.process.stdout.read(1 << 16)
            assert part, f'{self.process.args} ended with {self.process.wait()}'
            self.unread += part
        line, self.unread = self.unread.split(b'\n', 1)
        return json.loads(line)

    def close(self):
        self.process.stdin.close()
        self.process.wait(PATIENCE)
        self.process.stdout.close()


class Client(Piped):
    """An MCP client on standard input."""

    def __init__(self, command, **options):
        super().__init__(command, **options)
        self.ids = itertools.count(1)
        self.request('initialize', protocolVersion='2025-11-25', capabilities={}, clientInfo={'name': 'differential', 'version': '1'})

    def request(self, method, **params):
        self.send(json.dumps({'jsonrpc': '2.0', 'id': next(self.ids), 'method': method, 'params': params}))
        while 'method' in (message := self.receive()):
            pass
        return message

    def call(self, tool, **arguments):
        """Whether it failed, and its answer."""
        message = self.request('tools/call', name=f'coalition_{tool}', arguments=arguments)
        if 'error' in message:
            return message['error']['code'], {}
        return message['result'].get('isError', False), message['result']['structuredContent']


class Installation:
    """A subclass says what is set up and started, and which effects are looked at."""
    STEPS_SHARE = 1  # less where steps are expensive

    def __init__(self, program, root, clock_library, setting, version):
        """`setting` is the `compatibility` of its agents' mandates, and `version` that of the older program."""
        self.program, self.root, self.setting, self.version = program, Path(root).resolve(), setting, version
        self.root.mkdir()
        self.names, self.processes, self.clients = Names(self.root), {}, {}
        self.shift, self.seen = {'awake': 0, 'asleep': 0}, None
        ours = {name: value for name, value in os.environ.items() if not name.startswith(('COALITION', 'GIT_', 'XDG_'))}
        self.env = ours | clock_variables(self.root / 'clock', library=clock_library) | {'HOME': str(self.root)}
        self.log = (self.root / 'clients.log').open('w')

    # --- processes

    def attempt(self, *words, place=OUTSIDE):
        ran = subprocess.run([self.program, *map(str, words)], cwd=self.directory(place), env=self.env, stdin=subprocess.DEVNULL,
                             capture_output=True, text=True, timeout=3 * PATIENCE)
        assert ran.returncode >= 0, ran
        return ran

    def run(self, *words):
        ran = self.attempt(*words)
        assert ran.returncode == 0, ran
        return ran.stdout

    def new_key(self, file):
        """The same on both sides. Returns its peer id."""
        (self.root / file).touch(0o600)
        (self.root / file).write_text(f'mosaik-ed25519-key-v1 {hashlib.sha256(file.encode()).hexdigest()}\n')
        return json.loads(self.run('key', 'show', file, '--json'))['peer']

    def launch(self, name, *words, program=None):
        with (self.root / f'{name}.log').open('w') as log:
            self.processes[name] = subprocess.Popen([program or self.program, *map(str, words)], cwd=self.root, env=self.env,
                                                    stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return self.processes[name]

    def spawn(self, name, ready, *words):
        process, path = self.launch(name, *words), self.root / f'{name}.log'
        until(lambda: ready in path.read_text() or process.poll() is not None, name, 4 * PATIENCE)
        assert process.poll() is None, path.read_text()

    def end(self, name):
        if process := self.processes.pop(name, None):
            process.terminate()
            try:
                process.wait(PATIENCE)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
                if version_of(self.program) != (0, 1):  # its gossip can loop forever after the clocks jump
                    raise

    def connect(self, caller, *words):
        if caller not in self.clients:
            self.clients[caller] = Client([self.program, 'mcp', *map(str, (*words, *WAIT))], cwd=self.directory(caller.place),
                                          env=self.env, stderr=self.log)
        return self.clients[caller]

    def disconnect(self, agent=None):
        for caller in [caller for caller in self.clients if agent in (None, caller.agent)]:
            self.clients.pop(caller).close()

    def stop(self):
        try:
            self.disconnect()
        finally:
            for name in reversed(list(self.processes)):
                self.end(name)

    def close(self):
        self.stop()
        self.log.close()

    # --- directories

    def git(self, *words):
        subprocess.run([*GIT, *words], cwd=self.root, env=self.env, check=True, capture_output=True)

    def directory(self, place):
        top = place.split('/')[0]
        if place == OUTSIDE:
            return self.root
        if not (self.root / 'origin').exists():
            self.git('init', 'origin')
            self.git('-C', 'origin', 'commit', '--allow-empty', '-m', 'First')
        if top in WORKTREES and not (self.root / top).exists():
            self.git('clone', 'origin', WORKTREES[0])
            for linked in WORKTREES[1:]:
                self.git('-C', WORKTREES[0], 'worktree', 'add', f'../{linked}')
        elif not (self.root / top).exists():
            self.git('clone', 'origin', top)
        (self.root / place).mkdir(exist_ok=True)
        return self.root / place

    # --- steps

    def advance(self, seconds, how='awake'):
        self.shift[how] += seconds
        set_clock(self.root / 'clock', **self.shift)

    def wall_ms(self):
        return 1000 * (time.time() + sum(self.shift.values()))

    def sleep(self, minutes, how):
        """An event: the clocks jump, as after a suspend or when the machine stood still."""
        self.advance(60 * minutes, how)

    def restart(self):
        """An event."""
        self.stop()
        self.start()

    def upgrade(self, program):
        self.stop()
        self.program = program
        self.start()

    def command(self, step):
        """Piped text counts line by line where the command prints data, and else only the status does."""
        words = self.names.resolve([*step.name.split(), *step.words])
        ran = self.attempt(*words, place=step.caller.place if step.caller else OUTSIDE)
        if '--json' in words:
            return ran.returncode, [json.loads(line) for line in ran.stdout.splitlines()]
        return ran.returncode, ran.stdout.splitlines() if step.arguments.get('prints_data') and ran.returncode == 0 else None

    def learn(self, step, answer):
        """Names the ids in an answer that later steps need, and orders what has no order."""
        return answer

    def comparable(self, step, answer):
        return self.names.normalize(self.learn(step, answer), not step.arguments.get('exact'))

    def play(self, step):
        if step.kind == 'event':
            getattr(self, step.name)(*step.words)
            return {}
        status, answer = getattr(self, step.kind)(step)
        return {'status': status, 'answer': self.comparable(step, answer)}

    def stir(self):
        """Lets background work that is due begin."""

    def settled_effects(self):
        """What a third party sees once it has stopped changing."""
        def is_unchanged():
            self.stir()
            before, self.seen = self.seen, self.effects()
            return before == self.seen

        until(is_unchanged, 'the effects to stop changing')
        return self.seen
