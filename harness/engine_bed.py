"""Four hosts of one WebAssembly module, each with its own engine. They share one cache of machine code."""
import json
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any, Self

from program import PROGRAM, run
from tap import PATIENCE, free_port, note, until

HOSTS = 'north', 'south', 'east', 'west'
WAIT = '--timeout', 4 * PATIENCE  # a host may have to compile the module


class Committee:
    """Its trust is `majority`, so every answer needs the same result from three hosts."""

    def __init__(self, folder: str, module: Path, cache: str | None = None) -> None:
        self.folder = Path(folder)
        self.cache = Path(cache or self.folder / 'cache')
        self.nodes: dict[str, subprocess.Popen[bytes]] = {}
        shown, contacts = self.ask('build', '--show', module), []
        for host in HOSTS:
            home, address = self.folder / host, f'127.0.0.1:{free_port()}'
            home.mkdir()
            contacts.append(f'{host}={self.ask("key", "new", home / "node.key")["peer"]}@{address}')
            (home / 'node.toml').write_text(f'key = "node.key"\nlisten = "{address}"\ndir = "state"\n'
                                            'components = [{ file = "test.toml" }]\n')
            shutil.copy(module, home)
        for host in HOSTS:
            (self.folder / host / 'test.toml').write_text(
                f'schema_version = 1\nkind = "organism"\nname = "test"\nacl = []\ntrust = "majority"\ncommittee = {json.dumps(contacts)}\n'
                f'[content]\ntype = "{shown["type"]}"\ncode = "{shown["hash"]}"\n')
        self.file = self.folder / 'north/test.toml'

    def __enter__(self) -> Self:
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        for host in list(self.nodes):
            self.stop(host)
            for line in (self.folder / f'{host}.log').read_text().splitlines()[-10:] if failure else ():
                note(f'{host}: {line}')

    def ask(self, *words: object) -> Any:
        ran = run(*words, '--json', cwd=self.folder, timeout=5 * PATIENCE)
        assert ran.status == 0, (words, ran)
        return json.loads(ran.out)

    def call(self, command: str) -> Any:
        return self.ask('call', self.file, command, *WAIT)['answer']

    def start(self, host: str, engine: str, *options: str) -> None:
        env = {**os.environ, 'COALITION_WASMTIME': engine, 'COALITION_CODE_CACHE': str(self.cache)}
        with open(self.folder / f'{host}.log', 'a', encoding='utf-8') as log:
            self.nodes[host] = subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', host, *options], cwd=self.folder, env=env,
                                                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def stop(self, host: str) -> None:
        self.nodes[host].terminate()
        self.nodes.pop(host).wait(PATIENCE)

    def wait(self) -> None:
        """Until every member has caught up."""
        until(lambda: run('committee', self.file).status == 0, 'a healthy committee', 4 * PATIENCE)

    def engine(self, host: str) -> str:
        return str(self.ask('status', '--node', host)['nodes'][0]['wasm'][0]['engine'])
