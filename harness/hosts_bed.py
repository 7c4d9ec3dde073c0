"""Hosts that run the map `notes`, set up with the commands of docs/tutorials/hosts.md. It works in the present directory."""
import contextlib
import json
import os
import pty
import re
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from program import PROGRAM, results, run
from tap import PATIENCE, free_ports, play, until

MAP = 'schema_version = 1\nkind = "organism"\nname = "notes"\nsurface = [{ kind = "map", name = "notes", layout = "str>str" }]\n'
FILE = 'notes.toml'


def must(*words: object) -> str:
    done = run(*words)
    assert done.status == 0, (words, done)
    return str(done.out + done.err)


def ask(*words: object) -> Any:
    done = run(*words, '--json')
    assert results(done.out), (words, done)
    return json.loads(done.out)


def on_terminal(typed: str, *words: str) -> str:
    """What the command prints, and what it asks, while its user types this."""
    ours, theirs = pty.openpty()
    with subprocess.Popen([PROGRAM, *words], stdin=theirs, stdout=subprocess.PIPE, stderr=theirs, text=True) as process:
        os.write(ours, typed.encode())
        said = process.communicate(timeout=2 * PATIENCE)[0]
    os.write(theirs, b'.')  # so that the read never waits
    said += os.read(ours, 65536).decode()
    os.close(ours)
    os.close(theirs)
    assert process.returncode == 0, said
    return said


def fix_writers(file: str | Path) -> None:
    """Turns the clause `listed` of a composed file into `peers`, so that `rotate --admit` is a rotation. Only loopback allows it."""
    Path(file).write_text(Path(file).read_text(encoding='utf-8').replace('require = "listed"', 'require = "peers"'), encoding='utf-8')


def put(value: str) -> None:
    """Returns once a write is certified."""
    until(lambda: run('put', FILE, 'k', value, '--key', 'operator.key', '--timeout', 10).status == 0, f'the write of {value}')


def misbehave(host: str, lies: str) -> None:
    """For a host that runs the program of test/dishonest."""
    with open(f'{host}.log', 'a', encoding='utf-8') as log:
        print('is asked to misbehave:', lies, file=log)
    Path('next.misbehaviour').write_text(lies, encoding='utf-8')
    os.replace('next.misbehaviour', f'{host}.misbehaviour')


def told(host: str) -> set[str]:
    """The lies that it has told since the last misbehave()."""
    return set(re.findall(r'misbehaves: (\w+)', Path(f'{host}.log').read_text(encoding='utf-8').rpartition('is asked to misbehave')[2]))


class Hosts:
    """Each host's directory has its name. A faulty program reads the file HOST.misbehaviour."""

    def __init__(self) -> None:
        self.nodes: dict[str, subprocess.Popen[bytes]] = {}
        self.peer: dict[str, str] = {}
        self.port: dict[str, int] = {}
        self.program: dict[str, str] = {}

    def place(self, host: str) -> tuple[object, ...]:
        return '--dir', host, '--listen', f'127.0.0.1:{self.port[host]}', '--http', self.port[host] + 1

    def found(self, hosts: list[str], *options: str, first: Sequence[str] = (), is_listed: bool = True,
              trusts_all: bool = False, journals: bool = False) -> None:
        """The first hosts of the roster run the programs of `first`. They lead first, and clients dial them first.

        Anybody may read the map, unless an option is --readers."""
        Path('author.toml').write_text(MAP, encoding='utf-8')
        must('key', 'new', 'operator.key')
        contacts = []
        for host in hosts:
            self.port[host] = free_ports(2)
            made = ask('host', 'init', f'127.0.0.1:{self.port[host]}', '--name', host, '--dir', host)
            self.peer[host] = made['peer']
            contacts.append(made['contact'])
        self.program.update(zip(sorted(hosts, key=self.peer.__getitem__), first))
        public = () if '--readers' in options else ('--public',)
        must('compose', 'organism', 'notes', 'author.toml', '--key', 'operator.key', *options, *public, '--hosts', *contacts, '-o', FILE)
        if not is_listed:
            fix_writers(FILE)
        if trusts_all:
            text = re.sub(r'(?m)^quorum = .*\n', '', Path(FILE).read_text(encoding='utf-8'))
            Path(FILE).write_text(text.replace('trust = "majority"', 'trust = "all"'), encoding='utf-8')
        for host in hosts:
            must('host', 'configure', FILE, '--found', *self.place(host), *(['--journal'] if journals else []))
            self.start(host)
        must('committee', FILE, '--wait')
        must('handshake', FILE, '-o', 'site')

    def join(self, host: str, *options: str) -> str:
        """Starts a new host, and returns what `host join` printed, which ends with the proposal's hash."""
        self.port[host] = free_ports(2)
        said = must('host', 'join', 'site', '--at', f'127.0.0.1:{self.port[host]}', '--name', host, *self.place(host), *options)
        self.peer[host] = ask('key', 'show', f'{host}/node.key')['peer']
        self.start(host)
        return said

    def start(self, *hosts: str) -> None:
        for host in hosts:
            with open(f'{host}.log', 'a', encoding='utf-8') as log:
                self.nodes[host] = subprocess.Popen([self.program.get(host, PROGRAM), 'host', 'start', '--unsupervised', host], stdin=subprocess.DEVNULL, stdout=log,
                                                    stderr=log, env={**os.environ, 'MISBEHAVIOUR': os.path.abspath(f'{host}.misbehaviour')})
        until(lambda: all(run('host', 'agree', host, '--list').status == 0 for host in hosts), f'{hosts} to answer')

    def kill(self, *hosts: str) -> None:
        for host in hosts:
            self.nodes[host].kill()
            self.nodes.pop(host).wait()

    def own(self, host: str) -> Any:
        """What that host's member says of itself."""
        return ask('status', '--node', f'{host}/node.toml')['nodes'][0]['components'][0]


@contextlib.contextmanager
def temporary_hosts() -> Iterator[Hosts]:
    """Changes to a new directory meanwhile."""
    hosts = Hosts()
    with tempfile.TemporaryDirectory(prefix='coalition-hosts-') as folder, contextlib.chdir(folder):
        try:
            yield hosts
        finally:
            hosts.kill(*hosts.nodes)


def play_on_hosts(cases: list[Any]) -> int:
    """Each case gets the Hosts, and builds on the cases before it. Returns how many failed."""
    with temporary_hosts() as hosts:
        failed = play(cases, hosts, go_on=False)
        for host in hosts.nodes if failed else ():
            for line in Path(f'{host}.log').read_text(encoding='utf-8').splitlines()[-8:]:
                print(f'# {host}: {line}')
        return int(failed)
