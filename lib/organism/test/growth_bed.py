"""A running bank_first.py becomes bank.py, one member at a time. The bank's observer keeps its first types."""
import contextlib
import json
import subprocess
from pathlib import Path
from typing import NamedTuple

import program
from live_bed import nodes
from service_bed import PYTHON, Running
from tap import PATIENCE, until
from versions_bed import restart

HERE = Path(__file__).resolve().parent
WAIT = '--timeout', str(int(PATIENCE))
STOCK = program.PROGRAM


def run(*words, status=0, env=None):
    ran = subprocess.run(list(map(str, words)), capture_output=True, text=True, timeout=4 * PATIENCE, env=env)
    assert status in (None, ran.returncode), (words, ran.returncode, ran.stdout, ran.stderr)
    return ran


def payment(amount, **more):
    return {'amount': amount, **more}


class Bed:
    def __init__(self, folder):
        self.folder, self.script, self.up = Path(folder), Path(folder, 'bank'), None

    def install(self, module):
        """Members that start from now on have this Bank."""
        (self.folder / 'next').write_text(
            f'#!/usr/bin/env -S {" ".join(PYTHON)}\nimport sys\n'
            f'sys.path[:0] = {str(Path(program.ROOT, "python"))!r}, {str(HERE)!r}\n'
            f'from {module} import Bank\nfrom bank_first import Audit\nBank.main(Audit)\n')
        (self.folder / 'next').chmod(0o755)
        (self.folder / 'next').replace(self.script)

    def _files(self):
        def stable_id(name):
            return json.loads(run(self.script, 'organism', self.folder / f'{name}.toml', '--json').stdout)['stable_id']
        head = 'schema_version = 1\nkind = "organism"\nname = "{0}"\n{1}\n[content]\ntype = "{0}"\n'
        operator = run(STOCK, 'key', 'new', self.folder / 'operator.key').stdout.strip()
        (self.folder / 'bank.toml').write_text(head.format('bank', 'trust = "majority"'))
        bank = stable_id('bank')
        (self.folder / 'audit.toml').write_text(
            head.format('audit', 'trust = "all"') + f'members = [{{ stable_id = "{bank}", operator = "{operator}" }}]\n'
            f'[[span.organism]]\nrole = "bank"\nstable_id = "{bank}"\n')
        (self.folder / 'coalition.toml').write_text('schema_version = 1\ninstance_name = "example.test"\n' + ''.join(
            f'[[organism]]\nrole = "{name}"\nstable_id = "{stable_id(name)}"\n' for name in ('bank', 'audit')))
        return self.folder / 'coalition.toml', '--with', self.folder / 'bank.toml', '--with', self.folder / 'audit.toml'

    @contextlib.contextmanager
    def running(self):
        self.install('bank_first')
        program.use_program(str(self.script))
        try:
            with Running(self.folder, *self._files()) as self.up:
                yield self.up
        finally:
            program.use_program(STOCK)

    def members(self, role):
        return sorted(name for name in self.up.members if name.startswith(role))

    def restart(self, members):
        for member in members:
            restart(self.up, member)
            run(STOCK, 'committee', self.up.file, '--component', member.rpartition('-')[0], '--wait', *WAIT)

    def handshake(self, name):
        """Made by the program that is installed."""
        run(self.script, 'handshake', self.up.file, '--out', self.folder / name)
        return self.folder / name

    def agree(self, role):
        """The members have one state, which includes the texts of refusals."""
        key = Path(self.up.dir, 'bank.operator.key') if role == 'bank' else self.up.key
        run(STOCK, 'committee', self.up.file, '--component', role, '--check', '--key', key, *WAIT)

    def wait_for_revision(self):
        def in_force():
            return [r['in_force'] for n in nodes(self.up) for c in n['components'] if c['component'] == 'bank' for r in c['revisions']]
        until(lambda: in_force() == [1] * len(self.members('bank')), 'revision 1')


class Client(NamedTuple):
    """A program without the bank's code, and a handshake."""
    program: str
    handshake: Path

    def run(self, command, *words, status=0):
        return run(self.program, command, self.handshake, *words, *WAIT, status=status)

    def call(self, operation, **arguments):
        return json.loads(self.run('call', 'bank', operation, json.dumps(arguments), '--json').stdout)['answer']

    def refusal(self, operation, **arguments):
        return self.run('call', 'bank', operation, json.dumps(arguments), status=1).stderr.strip()

    def get(self, name, key, role='bank'):
        return self.run('get', '--component', role, '--map', name, key)

    def account(self, name):
        return json.loads(self.get('accounts', name).stdout)

    def audited(self, name):
        ran = subprocess.run([self.program, 'get', self.handshake, '--component', 'audit', '--map', 'balances', name, *WAIT],
                             capture_output=True, text=True)
        return json.loads(ran.stdout) if ran.returncode == 0 else None
