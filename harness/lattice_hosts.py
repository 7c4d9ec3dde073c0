"""Four owners and an aggregator who run a lattice, by the commands of its manual."""
import contextlib
import json
import re
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path

from program import PROGRAM
from tap import PATIENCE, free_ports, until

OWNERS = 'north', 'south', 'east', 'west'
AGGREGATOR = 'hub'


class LatticeHosts(contextlib.ExitStack):
    """Each machine is a folder in which its commands run, with its node in `node`. `commands` has all that were typed."""

    def __init__(self, folder: str, name: str, show: Callable[..., None] = lambda *_, at: None) -> None:
        super().__init__()
        self.folder, self.name, self.show = Path(folder), name, show
        self.commands: list[tuple[object, ...]] = []
        self.nodes: dict[str, subprocess.Popen[bytes]] = {}
        self.port: dict[str, int] = {}
        self.file = ''
        self.callback(lambda: self.stop(*self.nodes))

    def note(self, machine: str, words: tuple[object, ...]) -> list[str]:
        (self.folder / machine).mkdir(exist_ok=True)
        self.commands.append(words)
        self.show(*words, at=machine)
        return [PROGRAM, *map(str, words)]

    def run(self, machine: str, *words: object) -> tuple[int, str]:
        done = subprocess.run(self.note(machine, words), cwd=self.folder / machine, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, check=False, timeout=4 * PATIENCE)
        return done.returncode, done.stdout + done.stderr

    def must(self, machine: str, *words: object) -> str:
        status, said = self.run(machine, *words)
        assert status == 0, (machine, words, said)
        return said

    def send(self, machine: str, name: str, *to: str) -> None:
        source = self.folder / machine / name
        for other in set(to) - {machine}:
            (self.folder / other / name).parent.mkdir(parents=True, exist_ok=True)
            if source.is_dir():
                shutil.copytree(source, self.folder / other / name, dirs_exist_ok=True)
            else:
                shutil.copy(source, self.folder / other / name)

    def address(self, machine: str) -> str:
        self.port.setdefault(machine, free_ports(2))
        return f'127.0.0.1:{self.port[machine]}'

    def prepare(self) -> tuple[str, ...]:
        """Makes the hosts and the owners' deals. Returns the options that north gives to `lattice new`."""
        for who in *OWNERS, AGGREGATOR:
            contact = self.must(who, 'host', 'init', self.address(who), '--name', who, '--dir', 'node')
            (self.folder / who / f'{who}.host').write_text(contact)
            self.send(who, f'{who}.host', *OWNERS)
        for who in OWNERS:
            self.must(who, 'lattice', 'prepare', self.name, '--hosts', *(f'{o}.host' for o in OWNERS), '--dir', 'node', '-o', f'{who}.deal')
            self.send(who, f'{who}.deal', 'north')
        return '--hosts', *(f'{o}.deal' for o in OWNERS), '--aggregator', f'{AGGREGATOR}.host', '--key', 'operator.key'

    def create(self, *options: object) -> None:
        said = self.must('north', 'lattice', 'new', self.name, *options, '-o', self.name)
        self.file = re.findall(r'Wrote (\S+\.toml)', said)[0]
        self.send('north', self.name, *OWNERS, AGGREGATOR)

    def found(self, *options: object) -> None:
        """The options are those of `lattice install`. Each owner moves the copy of its seats to `safe`."""
        for who in OWNERS:
            self.must(who, 'lattice', 'install', self.file, '--dir', 'node', *options, '-o', f'{who}.seats')
            self.seats(who).parent.mkdir(exist_ok=True)
            shutil.move(self.folder / who / f'{who}.seats', self.seats(who))
        for who in *OWNERS, AGGREGATOR:
            self.start(who, self.file, '--dir', 'node', '--http', self.port[who] + 1)
        for who in self.nodes:
            self.await_node(who)

    def seats(self, owner: str) -> Path:
        return self.folder / 'safe' / f'{owner}.seats'

    def start(self, machine: str, *words: object) -> None:
        line = self.note(machine, ('host', 'start', *words, '--foreground'))
        with open(self.folder / f'{machine}.log', 'a', encoding='utf-8') as log:
            self.nodes[machine] = subprocess.Popen(['setpriv', '--pdeathsig', 'TERM', *line], cwd=self.folder / machine,
                                                   stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def await_node(self, machine: str) -> None:
        def answers() -> bool:
            assert self.nodes[machine].poll() is None, (self.folder / f'{machine}.log').read_text()
            return subprocess.run([PROGRAM, 'host', 'agree', self.folder / machine / 'node', '--list'], capture_output=True,
                                  check=False).returncode == 0
        until(answers, f'{machine} to answer')

    def stop(self, *machines: str) -> None:
        for machine in machines:
            self.nodes[machine].terminate()
        for machine in machines:
            self.nodes.pop(machine).wait(PATIENCE)

    def members(self) -> list[str]:
        return [machine for machine in self.nodes if not machine.startswith(AGGREGATOR)]

    def lose(self, machine: str) -> None:
        self.stop(machine)
        shutil.rmtree(self.folder / machine)

    def join(self, machine: str, replaces: str, *options: object) -> tuple[int, str]:
        """The new machine's host takes the name of the one that it replaces."""
        self.must(self.members()[0], 'handshake', 'node', '-o', 'site')
        self.send(self.members()[0], 'site', machine)
        return self.run(machine, 'host', 'join', 'site', '--at', self.address(machine), '--name', replaces, '--replaces', replaces,
                        '--dir', 'node', '--http', self.port[machine] + 1, *options)

    def replace(self, machine: str, owner: str) -> str:
        """Returns what `host join` and the last `host agree` printed."""
        status, said = self.join(machine, owner, '--seats', self.seats(owner))
        assert status == 0, said
        digest = re.findall(r'host agree NODE (\w+)', said)[0]
        others = self.members()
        self.start(machine, 'node')
        self.await_node(machine)
        for who in others:
            agreed = self.must(who, 'host', 'agree', 'node', digest, '--timeout', 2 * PATIENCE)
        assert 'done in every committee' in agreed, agreed
        return said + agreed

    def findings(self, machine: str) -> str:
        """What the services report of their health."""
        status = subprocess.run([PROGRAM, 'status', self.folder / machine / 'node', '--json', '--timeout', '3'], capture_output=True,
                                text=True, check=False).stdout
        return ' '.join(json.loads(f'"{text}"') for text in re.findall(r'"what": ?"((?:[^"\\]|\\.)*)"', status))
