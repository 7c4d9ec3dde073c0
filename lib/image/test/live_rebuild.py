#!/usr/bin/env python3
"""Two people who build this source get the same image.

  live_rebuild.py PROGRAM

Each build is a release from nothing, without a compiler's cache. It is not optimised, to save
time; REBUILD_OPTIMIZATION=3 builds as `make install` does.
"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from image_bed import hashes, lay_out
from tap import play

ROOT = Path(__file__).resolve().parents[3]
PROGRAMS = ['programs/coalition/coalition', 'programs/run/coalition-run']


class Builder:
    """Somebody with a copy of the source, and habits of their own."""

    def __init__(self, home: Path, umask: int, **env: str):
        self.home, self.umask, self.env = home, umask, {**os.environ, 'CCACHE_DISABLE': '1', **env}

    def run(self, *argv: str, status: int = 0) -> str:
        done = subprocess.run(argv, cwd=self.home, env=self.env, umask=self.umask, capture_output=True, text=True)
        assert done.returncode == status, done.stdout[-2000:] + done.stderr[-2000:]
        return done.stdout

    def fetch(self, source: Path) -> None:
        def ours(folder: str, names: list[str]) -> list[str]:
            return [n for n in names if Path(folder) == source and n.startswith(('build', 'dist', '.git', 'guest'))]

        shutil.copytree(source, self.home, ignore=ours, symlinks=True)
        for pinned in *ROOT.glob('build-deps/src/blst-*'), *ROOT.glob('build-deps/src/s2n-bignum-*'):
            shutil.copytree(pinned, self.home / pinned.relative_to(ROOT))
        for file in self.home.rglob('*'):
            os.utime(file, follow_symlinks=False)
        lay_out(self.home / 'guest', 'command = ["coalition", "--version"]\n')

    def image(self, *words: str, status: int = 0) -> Any:
        return json.loads(self.run('build-release/' + PROGRAMS[0], 'image', *words, '--json', status=status))

    def build(self) -> Any:
        self.run('tools/build', 'build-release', '-j', str(os.cpu_count()), '--buildtype=release',
                 '-Doptimization=' + os.environ.get('REBUILD_OPTIMIZATION', '0'), *PROGRAMS)
        return self.image('build', 'guest/image.toml', '-o', 'guest/out')


def same(first: Builder, second: Builder) -> None:
    """builds in two folders, at two times, with another umask, time zone and locale give the same files"""
    first.fetch(ROOT)
    second.fetch(first.home)
    assert first.build() == second.build()
    assert hashes(first.home / 'guest/out') == hashes(second.home / 'guest/out')
    assert second.image('verify', 'guest/image.toml', str(first.home / 'guest/out'))['same']


def changed(first: Builder, second: Builder) -> None:
    """one other byte in the source gives another rtmr2, and `verify` names the program"""
    source = second.home / 'programs/coalition/cli/entry.c'
    source.write_text(source.read_text().replace('a command is missing', 'A command is missing', 1))
    before, after = first.image('measure', 'guest/out'), second.build()
    assert before['mr_td'] == after['mr_td'] and before['rtmr2'] != after['rtmr2']
    verdict = second.image('verify', 'guest/image.toml', str(first.home / 'guest/out'), status=1)
    assert [d['name'] for d in verdict['differences']] == ['/usr/bin/coalition', 'rtmr2'], verdict


if __name__ == '__main__':
    with tempfile.TemporaryDirectory() as top:
        sys.exit(play([same, changed], Builder(Path(top, 'one'), 0o022, TZ='UTC', LC_ALL='C'),
                      Builder(Path(top, 'another/and/deeper'), 0o077, TZ='XYZ-9', LC_ALL='C.UTF-8')) > 0)
