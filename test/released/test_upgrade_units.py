"""Hosts that the last release has started restart after only the program was replaced. Speaks TAP.

  test_upgrade_units.py PROGRAM

A script stands in for `systemctl`, and runs a unit's own command line.
"""
import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from builds import TREE, built, library
from frame import PATIENCE, PROGRAM, ROOT, free_port, main, until, write

WAIT = '--timeout', PATIENCE
SYSTEMCTL = r'''#!/bin/sh
if test "$2" = start; then
    eval "set -- $(sed -n 's/^ExecStart=://p' "$HOME/.config/systemd/user/$3")"
    setsid "$@" >/dev/null 2>&1 &
fi
'''
NOTES = ('schema_version = 1\nkind = "organism"\nname = "notes"\n[content]\ntype = "collections"\n'
         '[[surface]]\nkind = "map"\nname = "notes"\nlayout = "str>str"\n')
VISITS = '''import mosaik
from mosaik.organism import Map, Organism, command, u64


class Visits(Organism):
    totals: Map[str, u64]

    @command
    def add(self, name: str) -> u64:
        self.totals[name] = self.totals.get(name, 0) + 1
        return self.totals[name]


assert mosaik.organism.Organism is Organism
Visits.main()
'''
# As a node it first takes its parent with it, which has the old script's environment, and then only fails.
BROKEN = VISITS.replace('import mosaik\n', '''import os, sys
if '--unsupervised' in sys.argv:
    if not os.path.exists(mark := os.path.join(os.environ['HOME'], 'crashed')):
        open(mark, 'w').close()
        os.kill(os.getppid(), 9)
    sys.exit('it is broken here')
''').replace('assert mosaik.organism.Organism is Organism\n', '').replace('mosaik', 'coalition').replace(
    '(Organism):', '(Organism, revision=1):')


class Machine:
    """Its programs are the release's until upgrade()."""

    def __init__(self, folder):
        self.folder = Path(folder).resolve()
        self.program, self.log = self.folder / 'bin/coalition', self.folder / 'node/host.log'
        self.program.parent.mkdir()
        write(folder, 'bin/systemctl', SYSTEMCTL, 0o755)
        write(folder, 'bin/loginctl', '#!/bin/sh\nexit 1\n', 0o755)
        (self.folder / 'bin/python3').symlink_to(sys.executable)
        self.env = {key: value for key, value in os.environ.items() if not key.startswith('XDG_')}
        self.env.update(HOME=str(self.folder), PATH=f'{self.folder}/bin:{os.environ["PATH"]}',
                        PYTHONPATH=str(self.folder / 'python'), MOSAIK_LIBRARY=str(self.folder / 'libmosaik_ffi.so'))
        self.install(built(), TREE / 'python', library())

    def install(self, program, package, its_library):
        Path(shutil.copy(program, self.folder / 'next')).replace(self.program)
        for name, target in ('python', package), ('libmosaik_ffi.so', its_library):
            (self.folder / 'next').symlink_to(target)
            (self.folder / 'next').replace(self.folder / name)

    def upgrade(self):
        self.install(PROGRAM, Path(ROOT, 'python'), os.environ['MOSAIK_LIBRARY'])

    def does(self, *words):
        ran = subprocess.run([self.program, *map(str, words)], cwd=self.folder, env=self.env, stdin=subprocess.DEVNULL,
                             capture_output=True, text=True)
        assert ran.returncode == 0, ran
        return ran.stdout

    def found(self, file, *options):
        write(self.folder, 'own.host', self.does('host', 'init', f'127.0.0.1:{free_port()}', '--dir', 'node'))
        self.does('key', 'new', 'own.key')
        self.does('compose', 'organism', 'own', file, '--key', 'own.key', '--hosts', 'own.host', '-o', 'own.toml')
        return json.loads(self.does('host', 'start', 'own.toml', '--dir', 'node', '--wait', '--json', *options, *WAIT))

    @contextlib.contextmanager
    def starts_again(self):
        before = self.log.read_text().count('listens on')
        yield
        until(lambda: self.log.read_text().count('listens on') > before, 'the restart')

    def crash_and_reboot(self, started, works):
        """First the release's supervisor restarts the host, and then the release's unit does."""
        child, = Path(f'/proc/{started["pid"]}/task/{started["pid"]}/children').read_text().split()
        self.upgrade()
        with self.starts_again():
            os.kill(int(child), signal.SIGKILL)
        works()
        os.kill(started['pid'], signal.SIGTERM)
        until(lambda: not is_running(started['pid']), 'the supervisor to end')
        with self.starts_again():
            subprocess.run(['systemctl', '--user', 'start', started['unit']], env=self.env, check=True)
        works()


def is_running(pid):
    with contextlib.suppress(OSError):
        return bool(Path(f'/proc/{pid}/cmdline').read_bytes())
    return False


@contextlib.contextmanager
def machine(folder):
    m = Machine(folder)
    try:
        yield m
    finally:
        subprocess.run([m.program, 'host', 'stop', 'node'], cwd=folder, env=m.env, capture_output=True)


def society(folder):
    """a society's host restarts, and its unit then has today's command"""
    with machine(folder) as m:
        m.does('society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}', '-o', 'node')
        started = json.loads(m.does('host', 'start', 'node', '--json', *WAIT))
        unit = m.folder / '.config/systemd/user' / started['unit']
        before = unit.read_text()
        assert '" society start "' in before
        m.crash_and_reboot(started, lambda: m.does('committee', 'node', '--wait', *WAIT))
        assert unit.read_text() == before.replace('society start', 'host start').replace('society stop', 'host stop')
        m.does('host', 'stop', 'node')
        assert not unit.exists()
        with m.starts_again():
            m.does('society', 'start', m.folder / 'node', '--resume')


def notes(m):
    """Founds a map with the release. Returns the report of its start, and a check that it serves."""
    def works():
        assert m.does('get', 'own.toml', 'key', '--key', 'own.key', *WAIT) == 'value\n'

    started = m.found(write(m.folder, 'notes.toml', NOTES))
    m.does('put', 'own.toml', 'key', 'value', '--key', 'own.key', *WAIT)
    return started, works


def check_system_service(m, works):
    """The release's unit and today's, both with the options that an owner wrote for the release."""
    for start in ['node'], ['host', 'start', '--unsupervised']:
        with subprocess.Popen([m.program, *start, '--log', 'json', '--renew-tickets', '-j', 'node.toml'], cwd=m.folder / 'node',
                              env=m.env) as service:
            try:
                works()
            finally:
                service.terminate()
        assert service.returncode == 0


def node(folder):
    """so does any other node, also as the system service with its old options"""
    with machine(folder) as m:
        started, works = notes(m)
        m.crash_and_reboot(started, works)
        m.does('host', 'stop', 'node')
        check_system_service(m, works)


def own_program(folder):
    """so does a system service whose own program is still the release's"""
    with machine(folder) as m:
        _, works = notes(m)  # today's program must not serve it first, or it begins a protocol that the release lacks
        m.does('host', 'stop', 'node')
        config = m.folder / 'node/node.toml'
        config.write_text(f'program = "{built()}"\n{config.read_text()}')
        m.upgrade()
        check_system_service(m, works)


def first_name(folder):
    """so does a node whose copy of a Python organism says `import mosaik`, which it also returns to after a failed upgrade"""
    totals = iter(range(1, 5))

    def works():
        assert m.does('call', 'node', 'add', '{"name": "a"}', '--key', 'own.key', *WAIT) == f'{next(totals)}\n'

    with machine(folder) as m:
        started = m.found(write(folder, 'visits.py', VISITS), '--program', 'visits.py')
        works()
        m.crash_and_reboot(started, works)
        with m.starts_again():
            subprocess.run([m.program, 'upgrade', 'node', write(folder, 'broken.py', BROKEN), '--yes', '--timeout', '5'],
                           cwd=folder, env=m.env)
        assert (m.folder / 'crashed').exists()
        works()


main(society, node, own_program, first_name)
