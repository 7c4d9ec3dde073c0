"""An owner's machine."""
from pathlib import Path

import wasm_bed
from machines import Machine

PROGRAM, KEY = ('--program', 'rules.py'), 'operator.key'
MEMORY = 300_000_000  # bytes for each process of a host


class Host(Machine):
    """An owner's machine, with the node in `node`. Each owner also has an operator's key."""

    def __init__(self, network, owner, wheel):
        super().__init__(network, f'{owner}{len(network.machines)}', wheel)
        self.owner = owner

    def command(self, *words):
        return ['prlimit', f'--data={MEMORY}', '--core=0', *super().command(*words)]

    def install_engine(self, library=wasm_bed.ENGINE):
        """What the wheel's extra `wasm` would download."""
        packages = next(self.home.glob('venv/lib/*/site-packages')).relative_to(self.home)
        self.must('rm', '-rf', *(self.home / packages).glob('wasmtime*'))
        for folder in Path(library).parents[2].glob('wasmtime*'):
            self.receive(folder, packages / folder.name)

    def peer(self):
        return self.coalition('key', 'show', KEY).strip()

    def start_node(self):
        self.coalition('host', 'start', 'node')

    def restart_node(self):
        self.coalition('host', 'stop', 'node')
        self.start_node()

    def move_node(self, address: str | None = None) -> None:
        before = self.address
        self.move(address)
        self.write('node/node.toml', (self.home / 'node/node.toml').read_text().replace(f'{before}:', f'{self.address}:').encode())
        self.restart_node()

    def log(self) -> str:
        return (self.home / 'node/host.log').read_text()

    def agree(self, proposal):
        self.coalition('host', 'agree', 'node', proposal)
