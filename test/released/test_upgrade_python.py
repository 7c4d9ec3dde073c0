"""A Python organism of the last release gets this build's package and library, one member at a time. Speaks TAP.

  test_upgrade_python.py PROGRAM

The class is the release's examples/counter.py, and does not change. Clients of both builds write at every step.
"""
import json
import os
import sys
import tempfile
from pathlib import Path

from builds import TREE, built, library, must
from program import PROGRAM, ROOT, Up, unharmed, use_program
from tap import PATIENCE, play
from versions_bed import restart

WAIT = '--timeout', str(PATIENCE)


def install(folder, package, its_library):
    """Members load these from their next start on."""
    for name, target in ('python', package), ('libmosaik_ffi.so', its_library):
        (folder / 'next').symlink_to(target)
        (folder / 'next').replace(folder / name)


def use(up, clients, total):
    """Each member leads once, and all have one state. Returns the counter's new total."""
    for member in up.members.values():
        must(PROGRAM, 'committee', up.file, '--transfer', member['peer'], '--key', up.key, *WAIT)
        for client in clients:
            total += 1
            assert json.loads(must(client, 'call', up.file, 'counter.example', 'add', '{"name": "a", "amount": 1}', *WAIT)) == total
    must(PROGRAM, 'committee', up.file, '--check', '--key', up.key, *WAIT)
    return total


def upgrade(folder):
    """no write fails, a member can go back to the release, and the new build replays the whole log"""
    clients = built(), PROGRAM
    old, new = (TREE / 'python', library()), (Path(ROOT, 'python'), Path(os.environ['MOSAIK_LIBRARY']))
    script = folder / 'counter.py'
    script.write_text(f'#!{sys.executable}\n' + (TREE / 'examples/counter.py').read_text())
    script.chmod(0o755)
    env = os.environ | {'PYTHONPATH': str(folder / 'python'), 'MOSAIK_LIBRARY': str(folder / 'libmosaik_ffi.so')}
    install(folder, *old)
    use_program(str(script))
    with Up(folder, TREE / 'examples/counter.toml', env=env) as up:
        total = use(up, clients, 0)
        first, second, last = sorted(up.members)
        for member, build in (first, new), (first, old), (first, new), (second, new), (last, new):
            install(folder, *build)
            restart(up, member)
            must(PROGRAM, 'committee', up.file, '--wait', *WAIT)
            total = use(up, clients, total)
            assert str(build[1].resolve()) in Path(f'/proc/{up.pid(member)}/maps').read_text()
        must(PROGRAM, 'status', up.file, *WAIT)
    unharmed(up)
    must(script, 'replay', up.dir, env=env)


with tempfile.TemporaryDirectory(prefix='coalition-upgrade-') as home:
    sys.exit(1 if play([upgrade], Path(home)) else 0)
