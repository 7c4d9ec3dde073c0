#!/usr/bin/env python3
"""A user's commands keep the first handshake while the hosts are replaced, rotate and move.

  live_addresses.py PROGRAM

Speaks TAP. The cases build on each other. Signals only the nodes that it started.
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from hosts_bed import fix_writers
from program import PROGRAM, run
from tap import PATIENCE, free_ports, play, until

HOSTS = 'north', 'south', 'east'
WAIT = '--timeout', PATIENCE - 10
nodes: dict[str, subprocess.Popen[bytes]] = {}
ports: dict[str, int] = {}


def must(*words: object) -> str:
    done = run(*words)
    assert done.status == 0, (words, done)
    return str(done.out).strip()


def address(host: str) -> str:
    return f'127.0.0.1:{ports[host]}'


def place(host: str) -> tuple[object, ...]:
    return '--dir', host, '--listen', address(host), '--http', ports[host] + 1


def start(host: str) -> None:
    with open(f'{host}.log', 'a', encoding='utf-8') as log:
        nodes[host] = subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', host], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    until(lambda: run('host', 'agree', host, '--list').status == 0, f'{host} to answer')


def kill(host: str) -> None:
    nodes[host].kill()
    nodes.pop(host).wait()


def await_health(host: str) -> None:
    until(lambda: run('committee', host, '--timeout', 2).status == 0, f'the committee of {host}')


def write() -> None:
    must('put', 'first', 'k', 'v', '--key', 'operator.key', *WAIT)


def stored(owner: str = 'home') -> list[Path]:
    return list(Path(owner).glob('**/addresses/*'))


def replace_all() -> None:
    for host in HOSTS:
        others = [other for other in HOSTS if other != host]
        must('handshake', others[0], '-o', 'newest')
        kill(host)
        shutil.rmtree(host)
        made = must('host', 'join', 'newest', '--at', address(host), '--name', host, '--replaces', host, *place(host), '--json')
        start(host)
        for other in others:
            must('host', 'agree', other, json.loads(made)['hash'], *WAIT)
        await_health(host)


def founded() -> None:
    """nothing is stored while the handshake is right"""
    for host in HOSTS:
        ports[host] = free_ports(2)
        Path(f'{host}.host').write_text(must('host', 'init', address(host), '--name', host, '--dir', host) + '\n')
    Path('map.toml').write_text('schema_version = 1\nkind = "organism"\nname = "notes"\n'
                                'surface = [{ kind = "map", name = "notes", layout = "str>str" }]\n')
    must('key', 'new', 'operator.key')
    must('compose', 'organism', 'notes', 'map.toml', '--key', 'operator.key', '--public', '-o', 'notes.toml',
         '--hosts', *(f'{host}.host' for host in HOSTS))
    fix_writers('notes.toml')
    for host in HOSTS:
        must('host', 'configure', 'notes.toml', '--found', *place(host))
        start(host)
    await_health('north')
    must('handshake', 'north', '-o', 'first')
    write()
    assert not stored()


def replaced() -> None:
    """after a rotation, other keys serve all addresses of the handshake"""
    words = 'rotate', 'north', '--admit', must('key', 'new', 'writer.key'), '--key', 'operator.key', '-o', 'rotation'
    proposed = run(*words, '--timeout', 3)
    for host in HOSTS:
        must('host', 'agree', host, re.findall(r'agree \S+ ([0-9a-f]{64})', proposed.out + proposed.err)[-1])
    must(*words, *WAIT)
    replace_all()
    write()


def damaged() -> None:
    """a damaged store stops no command"""
    assert stored()
    for path in stored():
        path.write_bytes(b'\xff' * 40)
    write()


def move(host: str) -> None:
    def is_stored() -> bool:
        write()
        return all(any(address(host).encode() in path.read_bytes() for path in stored(owner) if not path.suffix)
                   for owner in {'home', *HOSTS} - {host})

    kill(host)
    file, before = Path(host, 'node.toml'), address(host)
    ports[host] = free_ports(2)
    file.write_text(file.read_text().replace(before, address(host)))
    start(host)
    until(is_stored, f'the new address of {host}')


def moved() -> None:
    """commands follow the hosts until no address of the handshake is left"""
    for host in HOSTS:
        move(host)


def main() -> int:
    with tempfile.TemporaryDirectory(prefix='coalition-addresses-') as folder:
        os.chdir(folder)
        os.mkdir('home')
        os.environ['HOME'] = os.path.abspath('home')
        try:
            return int(play([founded, replaced, damaged, moved], go_on=False))
        finally:
            for host in list(nodes):
                kill(host)


if __name__ == '__main__':
    sys.exit(1 if main() else 0)
