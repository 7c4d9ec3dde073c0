"""An owner's machine."""
import re
import sys
from pathlib import Path
from typing import NamedTuple

import wasm_bed
from machines import Machine
from tap import note

KEY = 'operator.key'
LOG_SEGMENT_BYTES = 4 << 20


class Hardware(NamedTuple):
    behind_nat: bool = True
    memory_mb: int = 400  # for each process
    has_slow_disk: bool = False
    mbit: int = 0  # 0: no limit


# An owner's next host is like the last one.
HARDWARE = {'north': Hardware(behind_nat=False), 'south': Hardware(has_slow_disk=True), 'east': Hardware(mbit=50), 'west': Hardware(memory_mb=300),
            'centre': Hardware(behind_nat=False, memory_mb=300), 'guest': Hardware()}


class Host(Machine):
    """An owner's machine, with the node in `node`. Each owner also has an operator's key."""

    def __init__(self, network, owner, wheel):
        self.owner, self.hardware, self.excused = owner, HARDWARE[owner], []
        super().__init__(network, f'{owner}{len(network.machines)}', wheel, self.hardware.behind_nat, disk_mb=1000)
        if self.hardware.mbit:
            self.limit_line(self.hardware.mbit)
        if self.hardware.has_slow_disk:
            self.variables['LD_PRELOAD'] = f'{network.clock_shift}:{network.share(sys.argv[3])}'

    def command(self, *words):
        return ['prlimit', f'--data={self.hardware.memory_mb * 10**6}', '--core=0', *super().command(*words)]

    def install_engine(self):
        """What the wheel's extra `wasm` would download."""
        packages = next(self.home.glob('venv/lib/*/site-packages')).relative_to(self.home)
        for folder in Path(wasm_bed.ENGINE).parents[2].glob('wasmtime*'):
            self.receive(folder, packages / folder.name)

    def peer(self):
        return self.coalition('key', 'show', KEY).strip()

    def start_node(self):
        self.coalition('host', 'start', 'node')

    def restart_node(self):
        self.coalition('host', 'stop', 'node')
        self.start_node()

    def move_node(self, address: str | None = None) -> None:
        """Behind NAT, the provider gives the router another address, and the owner does not notice."""
        before = self.address
        self.move(address)
        if not self.behind_nat:
            self.write('node/node.toml', (self.home / 'node/node.toml').read_text().replace(f'{before}:', f'{self.address}:').encode())
            self.restart_node()

    def log(self) -> str:
        return (self.home / 'node/host.log').read_text()

    def excuse_failed_runs(self) -> None:
        self.excused = [text for text, size in re.findall(r'(out of memory \((\d+) bytes)', self.log()) if int(size) <= LOG_SEGMENT_BYTES]
        if self.excused:
            note(f'{self.name} has run out of memory {len(self.excused)} times')

    def check_memory(self) -> None:
        log = self.home / 'node/host.log'
        text = log.read_text() if log.exists() else ''
        for failure in self.excused:
            text = text.replace(failure, '', 1)
        before, found, after = text.partition('out of memory')
        assert not found, f'{self.name}: {before[-3000:]}{found}{after[:3000]}'

    def agree(self, proposal, *options):
        self.coalition('host', 'agree', 'node', proposal, *options)
