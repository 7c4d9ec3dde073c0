"""The programs of clients/, which follow the streams all year. Every line that they print without `#` counts as an item."""
import os
import subprocess
from pathlib import Path

from builds import must
from machines import Machine
from program import ROOT
from stock import node_modules
from tap import Missing, until


def npm_package(folder: Path) -> Path:
    if given := os.environ.get('YEAR_CLIENT'):
        return Path(ROOT, given)
    if not Path(ROOT, 'build-deps/client/client.wasm').exists():
        raise Missing('run `tools/client-wasm build-deps/client`')
    must('tools/pack-npm', 'build-deps/client', folder, cwd=ROOT)
    return folder / 'coalition-client.tgz'


def install_clients(machine: Machine) -> None:
    for file in *Path(__file__).with_name('clients').iterdir(), node_modules('web') / 'ws':  # the machine has no registry
        machine.receive(file)
    machine.receive(npm_package(machine.network.folder), 'client.tgz')
    machine.must('npm', 'install', '--offline', '--no-audit', '--no-update-notifier', '--install-links', './ws', './client.tgz')


class Followers:
    """They have a machine of their own, so no other client stores addresses or rosters for them."""

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.running: dict[str, dict[str, subprocess.Popen[bytes]]] = {}  # by organism and log
        install_clients(machine)

    def start(self, site: Path, organisms: tuple[str, ...]) -> None:
        self.machine.receive(site, 'site')
        self.start_gateway()
        programs = {'python': ('python3', 'follower.py', 'site'), 'node': ('node', 'follower.mjs', 'site'), 'http': ('python3', 'http_follower.py')}
        for organism in organisms:
            self.running[organism] = {(log := f'{name}-{organism}.log'): self.machine.start(log, *words, organism, program=program)
                                      for name, (program, *words) in programs.items()}

    def start_gateway(self) -> None:
        self.gateway = self.machine.start('gateway.log', 'gateway', 'site')

    def kill_gateway(self) -> None:
        self.gateway.kill()
        self.gateway.wait()

    def printed(self, log: str) -> list[str]:
        return [line for line in (self.machine.home / log).read_text().split('\n')[:-1] if not line.startswith('#')]

    def wait_for(self, organism: str, names: set[str]) -> None:
        for log, process in self.running[organism].items():
            until(lambda: process.poll() is not None or names.issubset(self.printed(log)), f'the items in {log}')
            assert process.poll() is None, log

    def order(self, organism: str, names: set[str]) -> list[str]:
        """Each must have printed exactly these names, once, and all in one order."""
        self.wait_for(organism, names)
        orders = {log: self.printed(log) for log in self.running[organism]}
        first = next(iter(orders.values()))
        for log, order in orders.items():
            assert len(order) == len(names), (log, [name for name in order if name not in names or order.count(name) > 1])
            assert order == first, (log, [pair for pair in zip(order, first) if pair[0] != pair[1]])
        return first
