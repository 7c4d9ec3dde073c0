"""The setup for Python clients: collections and an organism, a program, and another one that writes meanwhile."""
import json
import shutil
import sys
from pathlib import Path

from tap import PATIENCE, Missing, free_port

from .compare import Table
from .installation import Installation, Piped

PROGRAM, OTHER = 'program', 'other'
SURFACES = {'stock': ('map', 'str>u64'), 'tags': ('set', 'str'), 'lines': ('vec', 'str'), 'jobs': ('queue', 'str>str'),
            'leader': ('cell', 'str'), 'seed': ('once', 'u64'), 'log': ('stream', 'str'), 'prices': ('ordered', 'str>u64')}
ROOT = Path(__file__).absolute().parents[3]
WAYS_TO_RUN = 'run', 'poll', 'wait'
THINK_SECONDS = 0.05  # what a program spends on other work between two reads, such as a request to another service


def package_of(program):
    """The variables that select the package and the library of the program's own build."""
    build = Path(program).parents[2]
    library, package = build / 'src/ffi/libmosaik_ffi.so', build.parent / 'python'
    if not library.exists():
        raise Missing(f'needs {library}')
    return {'MOSAIK_LIBRARY': str(library), 'PYTHONPATH': str(package if package.exists() else ROOT / 'python')}


class Clients(Installation):
    """Each committee has one member, so a copy is never behind because of the member that it follows."""

    def set_up(self):
        self.write_files('store', ''.join(f'[[surface]]\nkind = "{kind}"\nname = "{name}"\nlayout = "{layout}"\n'
                                          for name, (kind, layout) in SURFACES.items()))
        self.write_files('bank', '[content]\ntype = "bank"\n')
        for name in PROGRAM, OTHER:
            self.new_key(f'{name}.key')
        for script in 'client.py', 'bank.py':  # away from this folder's modules, which would hide the standard library's
            shutil.copy(Path(__file__).with_name(script), self.root)
        self.env |= package_of(self.program)
        assert self.launch('handshake', 'bank.py', 'handshake', 'bank.toml', '-o', 'site', program=sys.executable).wait(PATIENCE) == 0
        self.start('--found')

    def write_files(self, name, rest):
        peer, address = self.new_key(f'{name}.key'), f'127.0.0.1:{free_port()}'
        (self.root / f'{name}.toml').write_text(f'schema_version = 1\nkind = "organism"\nname = "{name}"\nacl = []\n'
                                                f'operator = "{peer}"\ncommittee = ["{peer}@{address}"]\n{rest}')
        (self.root / f'{name}-node.toml').write_text(f'key = "{name}.key"\nlisten = "{address}"\ndir = "{name}-state"\n'
                                                     f'components = [{{ file = "{name}.toml" }}]\n')

    def start(self, *options):
        self.env |= package_of(self.program)
        self.launch('store', 'node', 'store-node.toml', *options)
        self.launch('bank', 'bank.py', 'node', 'bank-node.toml', *options, program=sys.executable)
        for name in PROGRAM, OTHER:
            self.clients[name] = Piped([sys.executable, 'client.py', f'{name}.key', str(PATIENCE)], cwd=self.root, env=self.env, stderr=self.log)
        self.catch_up('wait')

    def disconnect(self):
        while self.clients:
            self.clients.popitem()[1].close()

    def evaluate(self, name, expression):
        try:
            self.clients[name].send(expression)
            return self.clients[name].receive()
        except (AssertionError, OSError) as error:
            error.add_note(self.last_errors())
            raise

    def last_errors(self):
        return ''.join((self.root / f'{name}.log').read_text()[-1000:] for name in ('store', 'bank', 'clients'))

    def value_of(self, name, expression):
        result = self.evaluate(name, expression)
        assert 'value' in result, (expression, result, self.last_errors())
        return result['value']

    def catch_up(self, how):
        versions, amounts = self.value_of(OTHER, 'list(newest())')
        self.value_of(PROGRAM, f'catch_up({how!r}, {json.dumps(versions)}, {json.dumps(amounts)})')

    def python(self, step):
        """How far a copy advances within a blocking call is chance, so the program then waits for the rest."""
        if step.name in WAYS_TO_RUN:
            return None, self.catch_up(step.name)
        if step.name == 'read':
            self.value_of(PROGRAM, f'sleep({THINK_SECONDS})')
        result = self.evaluate(step.caller.agent, *step.words)
        if step.caller.agent == PROGRAM and step.name != 'read':
            self.catch_up('wait')
        return None, result

    def effects(self):
        return {name: Table(value) if isinstance(value, dict) else value for name, value in self.value_of(OTHER, 'contents()').items()}
