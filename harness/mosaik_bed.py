"""Programs on the real mosaik (rust/mosaik), beside a relay of their own.

Every mosaik endpoint announces itself to a public name service, so nothing here starts unless loopback is the only
interface (apart.py).
"""
import os
import select
import socket
import subprocess
from collections.abc import Sequence
from pathlib import Path

from stock import outside
from tap import PATIENCE, Missing


def program(name: str) -> Path:
    """A program of rust/mosaik, as last built."""
    if [interface for _, interface in socket.if_nameindex()] != ['lo']:
        raise Missing('needs a network namespace with nothing but loopback, since mosaik calls out')
    return outside('mosaik') / 'target' / 'release' / name


def build() -> None:
    """Brings the programs that need mosaik alone up to date; tools/outside has built what they depend on."""
    cargo('build', '--release', '--workspace', '--bin', 'mosaik-*')


def cargo(command: str, *args: str, **env: str) -> None:
    """Runs cargo in rust/mosaik."""
    target = str(outside('mosaik').resolve() / 'target')
    p = subprocess.run(['cargo', '--offline', '--locked', command, *args], capture_output=True, text=True,
                       cwd=Path(__file__).resolve().parents[1] / 'rust' / 'mosaik',
                       env={**os.environ, 'CARGO_TARGET_DIR': target, **env})
    assert p.returncode == 0, f'cargo {command}: {p.stdout[-4000:]}{p.stderr[-4000:]}'


class Silent(RuntimeError):
    """A program did not answer in time."""


class Talker(subprocess.Popen[bytes]):
    """A program that answers each line with another."""

    def __init__(self, command: Sequence[object], **env: str) -> None:
        super().__init__([str(word) for word in command], env={**os.environ, **env}, bufsize=0,
                         stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.name, self.said = Path(str(command[0])).name, 'its start'

    def tell(self, *words: object) -> None:
        assert self.stdin
        self.said = ' '.join(map(str, words))
        self.stdin.write(self.said.encode() + b'\n')

    def hear(self, seconds: float = PATIENCE) -> str:
        assert self.stdout
        if not select.select([self.stdout], [], [], max(seconds, 0))[0]:
            raise Silent(f'{self.name} was silent for {seconds:.0f} s after {self.said}')
        line = self.stdout.readline()
        if not line:
            raise RuntimeError(f'{self.name} ended with {self.wait()} after {self.said}')
        return line.decode().strip()

    def ask(self, *words: object, seconds: float = PATIENCE) -> str:
        self.tell(*words)
        return self.hear(seconds)

    def __exit__(self, *_: object) -> None:
        self.kill()
        super().__exit__(None, None, None)


class Relay(Talker):
    """iroh's relay. Programs that are started later find it in the variable MOSAIK_RELAY."""

    def __init__(self) -> None:
        super().__init__([program('mosaik-relay')])
        self.url = os.environ['MOSAIK_RELAY'] = self.hear()

    def forwarded(self) -> int:
        """The bytes that peers have sent through it."""
        return int(self.ask().removeprefix('bytes='))
