#!/usr/bin/env python3
"""The CPU time of `make test` in a new clone and after one edit, for HEAD and for release 0.7.0.

  bench/test_runs.py

It takes about half an hour on two cores, so `make bench` leaves it out. Run `make test` once first: both clones use
this checkout's downloads and the system's packages. Neither uses a compiler cache.
"""
import ctypes
import os
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from harness import LINE, ROOT

RELEASE = '2ab77541c'
PR_SET_CHILD_SUBREAPER = 36


def cpu_seconds(tree: Path, *arguments: str) -> float:
    before = os.times()
    compilers = {'CC': os.environ.get('CC', 'cc'), 'CXX': os.environ.get('CXX', 'c++')}  # else Meson looks for ccache
    done = subprocess.run(['make', 'test', 'SETUP=no', *arguments], cwd=tree, env={**os.environ, **compilers},
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    try:
        while os.waitpid(-1, os.WNOHANG)[0]:  # daemons that tests started and stopped count too
            pass
    except ChildProcessError:
        pass
    after = os.times()
    ending = done.stdout.splitlines()[-60 if done.returncode else -2:]
    print(f'{tree.name}: make test', *arguments, '\n  ' + '\n  '.join(ending), file=sys.stderr, flush=True)
    return after.children_user + after.children_system - before.children_user - before.children_system


def first_and_again(folder: Path, commit: str) -> tuple[float, float]:
    tree = folder / commit
    subprocess.run(['git', 'clone', '--quiet', '--no-checkout', ROOT, tree], check=True)
    subprocess.run(['git', '-C', tree, 'checkout', '--quiet', '--detach', commit], check=True)
    (tree / 'build-deps').mkdir()
    for name in 'npm', 'src':
        (tree / 'build-deps' / name).symlink_to(ROOT / 'build-deps' / name)
    first = cpu_seconds(tree)
    with (tree / 'clients/gateway/tools/hold.c').open('a') as source:
        source.write('\n__attribute__((used)) static const char hold_edited[] = "edited";\n')
    return first, cpu_seconds(tree, 'SUBJECT=team')


def main() -> None:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    with tempfile.TemporaryDirectory(prefix='coalition-bench-') as name:
        folder = Path(name)
        (folder / 'shared').symlink_to(ROOT.parent / 'shared')  # the public test data, if it is there
        ours = first_and_again(folder, 'HEAD')
        released = first_and_again(folder, RELEASE)
    print(LINE.format('row', 'ours', 'baseline', 'ratio', 'needed', ''))
    rows = ('a first `make test` (CPU s)', 1.05), ('after an edit of the gateway, with `SUBJECT=team` (CPU s)', 1.05)
    for (row, most), mine, theirs in zip(rows, ours, released):
        print(LINE.format(row, round(mine), round(theirs), f'{mine / theirs:.2f}', f'<= {most}', 'ok' if mine <= most * theirs else 'SHORT'))


if __name__ == '__main__':
    main()
