#!/usr/bin/env python3
"""The data and the programs of released builds work with an installation of this one.

  test_released.py PROGRAM BUILD SANITIZERS CC...

Every case runs for every archive in this folder (or in MK_RELEASED).
The archives name their ports, so run it through harness/apart.py. Speaks TAP.
"""
import contextlib
import functools
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
ROOT = Path(__file__).resolve().parents[2]
from installation import CC, flags, must, python_environment
from live_bed import FILE, Up, agree, ask, checked, unharmed
from tap import PATIENCE, free_port, play

ARCHIVES = Path(os.environ.get('MK_RELEASED') or ROOT / 'test/released')
EXAMPLES = ROOT / 'examples'
CARDS = 4
# What `coalition replay run` of the released build prints: each hash covers a surface's history.
COMMITS = {'ecab3b9': {'cards': 'eb9d6ac3acd9ae42a613cf392c13e597469f28d422262fe0759a508440686a60',
                       'EUR/USD': 'be50085500b9059d377d8b713f18599094b7224a28c89a4b707dc5d8f7d81502'}}
# The warnings that the released programs were built with. Public structs grow at their end.
WARNINGS = ('-Wall', '-Wextra', '-Wshadow', '-Werror')
SCRATCH = tempfile.TemporaryDirectory(prefix='coalition-released-')
PROGRAMS = {}


def python(folder, *args):
    return must(sys.executable, *args, cwd=folder, env=python_environment())


def compiled(folder, name):
    """Several archives have the same program, which is compiled once."""
    sources = tuple(path.read_bytes() for path in (folder / f'programs/{name}.c', *folder.glob('superchain.h')))
    key = sources if b'superchain.h' in sources[0] else sources[0]
    if key not in PROGRAMS:
        program = Path(SCRATCH.name, f'{name}-{len(PROGRAMS)}')
        must(*CC, *WARNINGS, '-I.', f'programs/{name}.c', *flags('--cflags', '--libs'), '-o', program, cwd=folder)
        PROGRAMS[key] = program
    return PROGRAMS[key]


@contextlib.contextmanager
def running(folder, *command):
    with subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def coalition_up(folder):
    # The archived feed has a silent source.
    node, source = folder / 'run/price-feed.eur-1/node.toml', f'exec:{EXAMPLES / "prices"}'
    node.write_text(re.sub("exec:[^']*", source, node.read_text()))
    up = Up(folder, name='run', more=('--with', EXAMPLES / 'price-feed.toml', '--source',
                                      f'price-feed.eur={source}'))
    try:
        up.wait(lambda: up.ready, '`up` to be ready')
        agree(up)
        yield up
    finally:
        status = up.stop()
    assert status == 0, up.said()
    unharmed(up)


def replayed(folder):
    """The newest commit of each surface in run/, by its name."""
    said = ask('replay', folder / 'run')
    assert said['ok'], said
    surfaces = [s for member in said['replays'] for s in member['surfaces']]
    return {s['name']: s for s in sorted(surfaces, key=lambda s: s['index'])}


def board(folder):
    """board/ is served, and a reader sees the same bytes"""
    seen = folder / 'seen.json'
    released = seen.read_bytes()
    seen.unlink()
    python(folder, 'board.py')
    assert seen.read_bytes() == released, seen.read_text()


def board_transacts(folder):
    """board/ takes transactions and leases"""
    python(folder, Path(__file__).with_name('board_transacts.py'), PATIENCE)


def run_goes_on(folder):
    """`up` goes on with run/: the cards have their versions, the feed's seq goes on"""
    stored = b''.join(path.read_bytes() for path in folder.glob('run/*/state/log/*.seg'))
    before = replayed(folder)
    for name, commit in COMMITS.get(folder.name, {}).items():
        assert before[name]['commit'] == commit, before
    count, began_ms = before['EUR/USD']['index'] + 3, time.time() * 1000
    with coalition_up(folder) as up:
        cards = ask('atlas', 'list', up.file)['cards']
        lines = checked('stream', 'tail', up.file, 'oracle', 'EUR/USD', '--oldest', '-n', str(count),
                        '--json').splitlines()
    assert len(cards) == CARDS and all(bytes.fromhex(c['signature']) in stored for c in cards), cards
    assert replayed(folder)['cards'] == before['cards']
    ticks = [json.loads(line) for line in lines]
    assert [t['seq'] for t in ticks] == list(range(1, count + 1)), ticks
    assert all(t['pair'] == 'EUR/USD' and re.fullmatch(r'1\.\d{5}', t['price']) for t in ticks), ticks
    assert ticks[-4]['timestamp_ms'] < began_ms <= ticks[-3]['timestamp_ms'], ticks


def readers(folder):
    """integrator.c and agent.py read the cards and follow the feed"""
    (folder / 'superchain.h').write_text(checked('freeze', '--c', FILE))
    integrator = compiled(folder, 'integrator')
    fingerprint = (folder / 'run' / 'coalition.id').read_text().strip()
    members = r'(member +(lattice|oracle), version \d+\n){%d}' % CARDS
    with coalition_up(folder) as up:
        out = must(integrator, up.file)
        assert re.fullmatch(members + r'(EUR/USD 1\.\d{5}, seq \d+\n){3}', out), out
        out = python(folder, 'programs/agent.py', up.file, '--expect', fingerprint, '--ticks', 5,
                     '--step', 0)
        assert re.fullmatch(f'coalition {fingerprint}\n{members}' +
                            r'(act +\w+ at 1\.\d+ \(tick \d+\)\n){5}done +5 ticks; a busy feed\n', out), out


def shelf(folder):
    """shelf.c serves a map, and writes, compares and reads it"""
    program, port = compiled(folder, 'shelf'), free_port()
    peer = checked('key', 'new', folder / 'shelf.key').strip()
    (folder / 'shelf.toml').write_text(
        'schema_version = 1\nkind = "organism"\nname = "example.shelf"\n'
        f'committee = ["{peer}@127.0.0.1:{port}"]\n'
        '[[surface]]\nkind = "map"\nname = "stock"\nlayout = "str>u64"\n')
    (folder / 'node.toml').write_text(f'key = "shelf.key"\nlisten = "127.0.0.1:{port}"\ndir = "state"\n'
                                      'components = [{ file = "shelf.toml" }]\n')
    with running(folder, program, 'serve', 'node.toml', '--found') as member:
        for verb, words, status, out in (('set', ['-', '5'], 0, 'apples 5, version 1\n'),
                                         ('set', ['4', '6'], 1, ''),
                                         ('add', ['3'], 0, 'apples 8, version 2\n'),
                                         ('wait', ['8'], 0, 'apples, at least 8, version 2\n'),
                                         ('get', [], 0, 'apples 8\n')):
            p = subprocess.run([program, verb, 'shelf.toml', 'apples', *words], cwd=folder,
                               capture_output=True, text=True, timeout=PATIENCE)
            assert (p.returncode, p.stdout) == (status, out), p
        member.terminate()
        assert member.wait(PATIENCE) == 0


def ticks(folder):
    """ticks.c produces a stream and consumes it"""
    program = compiled(folder, 'ticks')
    with running(folder, program, 'produce', '600') as producer:
        address = producer.stdout.readline().strip()
        out = must(program, 'consume', address, 3)
    assert out.splitlines() == [f'{address[:8]} {i}: {i} tick tock' for i in (1, 2, 3)], out


def python_component(folder):
    """board.py runs a component of its own"""
    out = python(folder, '-W', 'error', 'programs/board.py')
    assert out == ('wrote   version 1\nrefused notes: another value is there than was expected\n'
                   "copy    {'today': 'sun'}\nproof   sun\n"), out


def covered(folder):
    """each of its programs has a case here"""
    names = {path.name for path in (folder / 'programs').iterdir()}
    assert names == {'agent.py', 'board.py', 'integrator.c', 'shelf.c', 'ticks.c'}, names


@functools.cache
def pristine(archive):
    """Without stored/, which is most of an archive and which only the release's own check reads."""
    folder = Path(SCRATCH.name, archive.name)
    folder.mkdir()
    must('tar', '--no-same-owner', '--anchored', '--exclude=./stored', '-xzf', archive, '-C', folder)
    return folder


def unpacked(archive, case):
    """The case, on a fresh copy of the archive."""
    @functools.wraps(case)
    def run():
        with tempfile.TemporaryDirectory(prefix='coalition-released-') as parent:
            folder = Path(parent, archive.name.removesuffix('.tar.gz'))
            shutil.copytree(pristine(archive), folder, symlinks=True)
            case(folder)
    run.__doc__ = f'{archive.name}: {case.__doc__}'
    return run


def main():
    cases = (covered, board, board_transacts, run_goes_on, readers, shelf, ticks, python_component)
    archives = sorted(ARCHIVES.glob('*.tar.gz'))
    assert archives, f'no archive in {ARCHIVES}'
    sys.exit(1 if play([unpacked(archive, case) for archive in archives for case in cases]) else 0)


main()
