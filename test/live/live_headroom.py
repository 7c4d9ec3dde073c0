#!/usr/bin/env python3
"""Members that are short of memory or disk space refuse writes that add data, and serve all else. Speaks TAP.

  live_headroom.py PROGRAM
"""
import contextlib
import itertools
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import coalition
from program import PROGRAM, ROOT, Up, run
from tap import PATIENCE, Missing, free_port, play, until
from wire_bed import tmpfs

DISK = 96 << 20
NOTES = '''from coalition.organism import Map, Organism, command

class Notes(Organism):
    notes: Map[str, str]

    @command
    def put(self, key: str, text: str) -> None:
        self.notes[key] = text

    @command
    def drop(self, key: str) -> None:
        del self.notes[key]

if __name__ == '__main__':
    Notes.main()
'''


def done(*words):
    ran = run(*words)
    assert ran.status == 0, (ran.err, words[:3])
    return ran.out


def sole_member(folder):
    port = free_port()
    operator, peer = (done('key', 'new', folder / name).strip() for name in ('operator.key', 'node.key'))
    (folder / 'map.toml').write_text(f'schema_version = 1\nkind = "organism"\nname = "data"\noperator = "{operator}"\n'
                                     f'committee = ["{peer}@127.0.0.1:{port}"]\n'
                                     'surface = [{ kind = "map", name = "notes", layout = "str>str" }]\n')
    (folder / 'node.toml').write_text(f'key = "node.key"\nlisten = "127.0.0.1:{port}"\ndir = "state"\ncomponents = [{{ file = "map.toml" }}]\n')
    return folder / 'map.toml'


@contextlib.contextmanager
def running(folder, *words, before=()):
    with (folder / 'log').open('a') as log, subprocess.Popen([*before, PROGRAM, 'host', 'start', '--unsupervised', folder / 'node.toml', *words],
                                                             stdin=subprocess.DEVNULL, stdout=log, stderr=log) as node:
        try:
            until(lambda: run('get', folder / 'map.toml', 'none').status != 3 or node.poll() is not None, 'the member')
            yield
            assert node.poll() is None, (folder / 'log').read_text()
        finally:
            node.kill()


@contextlib.contextmanager
def notes_of(file):
    with coalition.Agent() as agent:
        notes = agent.bind_file(str(file)).open('notes')
        notes.timeout = PATIENCE
        yield notes


def fill(file, lacking, refusals, stored=0):
    """How many values of 60 KB are stored after so many refusals. A snapshot may make room for a few more."""
    with notes_of(file) as notes:
        while refusals > 0:
            assert stored < 3000, 'nothing was refused'
            try:
                notes.extend({f'k{stored}': 'x' * 60_000})
                stored += 1
            except coalition.MosaikError as refusal:
                assert f'is short of {lacking}, so writes that add data are refused' in str(refusal), refusal
                refusals -= 1
    return stored


def serves_and_recovers(file, stored):
    assert 'x' * 60_000 in done('get', file, f'k{stored - 1}')
    done('put', file, 'k0', 'y' * 60_000)  # it is no larger than before
    assert 'give fewer keys' in run('put', file, *(word for n in range(5) for word in (f'k{n}', 'y' * 60_000))).err
    for first in range(0, stored, 200):
        done('del', file, *(f'k{n}' for n in range(first, first + 200)))
    until(lambda: run('put', file, 'more', 'z').status == 0, 'room')


def memory(folder):
    """a member with 150 MB refuses growth, also after a restart, and takes it again after deletes"""
    limit = ['prlimit', '--data=150000000']
    if not shutil.which('prlimit') or subprocess.run([*limit, PROGRAM, '--version'], capture_output=True).returncode != 0:
        raise Missing('prlimit, and a build without sanitizers')
    file = sole_member(folder)
    with running(folder, '--found', before=limit):
        stored = fill(file, 'memory', refusals=1000)  # their log alone would use up the rest
        assert stored > 700
    with running(folder, before=limit):
        serves_and_recovers(file, fill(file, 'memory', refusals=1, stored=stored))


@contextlib.contextmanager
def small_disk(folder):
    disk = pathlib.Path(tmpfs(folder / 'disk', DISK))
    try:
        yield disk
    finally:
        subprocess.run(['umount', '--lazy', disk], check=True)


def disk(folder):
    """a member refuses growth while its next snapshot and its log still fit"""
    with small_disk(folder) as small:
        file = sole_member(small)
        with running(small, '--found'):
            stored = fill(file, 'disk space', refusals=1000)
            assert stored > 200 and 'is short of disk space' in run('status', file).out
            doctor = run('doctor', small / 'node.toml')
            assert doctor.status == 1 and 'writes that add data are refused' in doctor.out, doctor.out
            serves_and_recovers(file, stored)


@contextlib.contextmanager
def nearly_full(small):
    with (small / 'filler').open('wb') as filler:
        os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(small).free - DISK // 10)
    yield
    (small / 'filler').unlink()


def service(folder):
    """a board refuses new tasks, and lets one be finished"""
    key = folder / 'agent.key'
    done('key', 'new', key)
    (folder / 'board.toml').write_text('trust = "all"\n' + pathlib.Path(ROOT, 'organisms/board/example.toml').read_text())
    with small_disk(folder) as small, Up(small, folder / 'board.toml') as up:
        def post():
            return run('board', 'post', up.file, '--body', 'Work', '--key', key)
        assert post().status == 0
        with nearly_full(small):
            until(lambda: 'is short of disk space' in post().err, 'a refusal')
            done('board', 'claim', up.file, '--key', key)
        until(lambda: post().status == 0, 'room')


def author(folder):
    """an author's commands are refused if they add to its maps"""
    (folder / 'notes.py').write_text(NOTES)
    (folder / 'notes.toml').write_text('schema_version = 1\nkind = "organism"\nname = "notes"\ntrust = "all"\n[content]\ntype = "notes"\n')
    with small_disk(folder) as small, Up(small, folder / 'notes.toml', ['--program', folder / 'notes.py']) as up:
        keys = map(str, itertools.count())

        def put(key, text='text'):
            return run('call', up.dir, 'put', f'{{"key": "{key}", "text": "{text}"}}')
        assert put('first').status == 0
        with nearly_full(small):
            until(lambda: 'is short of disk space' in put(next(keys)).err, 'a refusal')
            assert put('first', 'same').status == 0 and put('first', 'longer').status != 0
            done('call', up.dir, 'drop', '{"key": "first"}')
        until(lambda: put('first').status == 0, 'room')


def in_a_folder(case):
    def run_case():
        with tempfile.TemporaryDirectory(prefix='coalition-headroom-') as folder:
            case(pathlib.Path(folder))
    run_case.__name__, run_case.__doc__ = case.__name__, case.__doc__
    return run_case


if __name__ == '__main__':
    sys.exit(1 if play([in_a_folder(case) for case in (memory, disk, service, author)]) else 0)
