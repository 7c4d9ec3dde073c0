#!/usr/bin/env python3
"""Tells new C and JavaScript files from those that are older than their linters.

  tools/exempt.py [--root DIR] [--follow]

Prints the new files. tools/exempt.txt lists the old ones, each with the hashes of a sample of its
lines. A listed file is exempt whatever becomes of its text. After a move it is recognised by that
sample, without git, so a shallow clone and a source archive get the same answer. An entry exempts
one file only: a copy is new, and so is a part that was split off.

--follow writes the paths of moved files into the list and drops deleted ones; it never adds an
entry. Run it after a move, so that later edits cannot wear the resemblance away.
"""
import argparse
import os
import sys
import zlib
from collections.abc import Iterator

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
LIST = 'tools/exempt.txt'
HEADING = '# Files older than clang-tidy and ESLint, and samples of their lines: see tools/exempt.py.\n'
C = ('.c', '.h')
JAVASCRIPT = ('.js', '.mjs', '.cjs')
SAMPLE = 16  # lines of a file
SHORTEST = 16  # characters; shorter lines are in every file
HINT = 'if one of these is an old file that was moved and rewritten, correct its path in ' + LIST


def sources(root: str) -> Iterator[str]:
    for directory, folders, names in os.walk(root):
        outputs = ('build', 'coalition-', 'demo-run', 'dist') if directory == root else ()
        folders[:] = [f for f in folders if f != 'node_modules' and not f.startswith(('.', *outputs))]
        for name in names:
            if name.endswith(C + JAVASCRIPT):
                yield os.path.relpath(os.path.join(directory, name), root)


def hashes(text: bytes) -> set[str]:
    """Of the lines that tell a file from others. Layout and includes change with a move."""
    lines = {b''.join(line.split()) for line in text.splitlines()}
    telling = {x for x in lines if len(x) >= SHORTEST and not x.startswith(b'#include')}
    return {f'{zlib.crc32(line) & 0xffff:04x}' for line in telling or lines}


def hashes_of(root: str, path: str) -> set[str]:
    with open(os.path.join(root, path), 'rb') as f:
        return hashes(f.read())


def entry(path: str, lines: set[str]) -> str:
    return f'{path} {"".join(sorted(lines)[:SAMPLE])}\n'


def read_list(root: str) -> dict[str, set[str]]:
    with open(os.path.join(root, LIST), encoding='utf-8') as f:
        rows = [line.rstrip('\n').rpartition(' ') for line in f if line.strip() and line[0] != '#']
    return {path: {sample[i:i + 4] for i in range(0, len(sample), 4)} for path, _, sample in rows}


def resemblance(old: str, sample: set[str], path: str, lines: set[str]) -> float:
    """The share of the sample that the file has, and a quarter more for the same name."""
    kept = len(sample & lines)
    if not kept or os.path.splitext(old)[1] != os.path.splitext(path)[1]:
        return 0
    return kept / len(sample) + (os.path.basename(old) == os.path.basename(path)) / 4


def locate(root: str, listed: dict[str, set[str]], present: set[str]) -> dict[str, str]:
    """Where each listed file is today; deleted ones are left out."""
    moves = []
    for path in present - listed.keys():
        lines = hashes_of(root, path)
        for old, sample in listed.items():
            score = resemblance(old, sample, path, lines)
            if score < 0.5:
                continue
            # A file that is still in its place has not moved, unless another took that place.
            if old in present and (len(sample & lines) < 0.75 * len(sample) or
                                   len(sample & hashes_of(root, old)) >= 0.25 * len(sample)):
                continue
            moves.append((old in present, -score, old, path))
    places: dict[str, str] = {}
    for _, _, old, path in sorted(moves):
        if old not in places and path not in places.values():
            places[old] = path
    return {old: old for old in listed if old in present} | places


def new_files(root: str, suffixes: tuple[str, ...]) -> list[str]:
    present = {path for path in sources(root) if path.endswith(suffixes)}
    return sorted(present - set(locate(root, read_list(root), present).values()))


def follow(root: str) -> None:
    listed = read_list(root)
    places = locate(root, listed, set(sources(root)))
    rows = sorted(entry(path, hashes_of(root, path)) for path in places.values())
    with open(os.path.join(root, LIST), 'w', encoding='utf-8') as f:
        f.writelines([HEADING, *rows])
    moved = sum(old != path for old, path in places.items())
    print(f'exempt: {len(places)} files, {moved} moved, {len(listed) - len(places)} dropped')


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--root', default=ROOT)
    parser.add_argument('--follow', action='store_true', help='record moves and deletions in the list')
    options = parser.parse_args()
    if options.follow:
        follow(options.root)
    else:
        for path in new_files(options.root, C + JAVASCRIPT):
            print(path)
    return 0


if __name__ == '__main__':
    sys.exit(main())
