"""A coalition with an Atlas and plain organisms, whose hosts come and go. Its first handshake is the folder `first`."""
import json
import os
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from hosts_bed import fix_writers
from live_bed import ask, checked, run
from rotation_bed import WAIT, key
from started_bed import agree, init, start_all
from tap import until

OPERATOR = '--key', 'operator.key'
MAJORITY = '--quorum', 'majority'  # so three of five owners decide
SURFACES = '{ kind = "ordered", name = "ships", layout = "u16>str" }, { kind = "stream", name = "log", layout = "str" }'


def compose(name: str, hosts: tuple[str, ...], *options: str) -> str:
    """Anybody may read it. Without --listed, only a rotation changes its writers."""
    Path('plain.toml').write_text(f'schema_version = 1\nkind = "organism"\nname = "{name}"\nsurface = [{SURFACES}]\n', encoding='utf-8')
    checked('compose', 'organism', name, 'plain.toml', *OPERATOR, *MAJORITY, '--public', *options,
            '--hosts', *(f'{h}.host' for h in hosts), '-o', f'{name}.toml')
    if '--listed' not in options:
        fix_writers(f'{name}.toml')
    return f'{name}.toml'


def prepare(hosts: tuple[str, ...]) -> None:
    init(*hosts)
    key('operator')


def found(hosts: tuple[str, ...], members: list[str], *options: str) -> None:
    checked('compose', 'coalition', 'harbour', *members, '--module', 'atlas', *OPERATOR, *MAJORITY,
            '--hosts', *(f'{h}.host' for h in hosts), '-o', 'harbour.json')
    start_all(hosts, 'harbour.json', *options, '--dir')
    await_healthy(hosts[0])
    checked('handshake', hosts[0], '-o', 'first')


def place_of(name: str) -> str:
    return Path(f'{name}.host').read_text(encoding='utf-8').strip().split('@')[1]


def launch(name: str) -> None:
    """Starts a host that may not become ready by itself."""
    run('host', 'start', name, '--no-systemd', '--timeout', '1')


def await_healthy(name: str) -> None:
    until(lambda: run('committee', name, '--timeout', '3').status == 0, f'the committees of {name} to be healthy')


def replace(name: str, owners: tuple[str, ...], *options: str) -> None:
    """A new machine takes the host's name and address. It has only the first handshake."""
    checked('host', 'stop', name)
    shutil.rmtree(name)
    with newcomer() as site:
        proposal = ask('host', 'join', site, '--at', place_of(name), '--name', name, '--replaces', name, '--dir', name, *options, *WAIT)['hash']
    launch(name)
    for owner in owners:
        if owner != name:
            agree(owner, proposal)
    await_healthy(name)


def own_status(name: str) -> dict[str, Any]:
    return dict(json.loads(run('status', '--node', name, '--json', '--timeout', '3').out)['nodes'][0])


def await_complete(*names: str) -> None:
    until(lambda: all('Complete' in p.read_text(encoding='utf-8') for name in names for p in Path(name).glob('releases/*/release.json')),
          'the hosts to finish the rotation')


@contextmanager
def newcomer(site: str = 'first') -> Iterator[Path]:
    """A user who remembers nothing, and has a copy of that handshake."""
    before = {name: os.environ[name] for name in ('HOME', 'XDG_STATE_HOME') if name in os.environ}
    os.environ.update(dict.fromkeys(before, tempfile.mkdtemp(dir=Path.cwd())))
    try:
        yield Path(shutil.copytree(site, Path.home() / 'site'))
    finally:
        os.environ.update(before)


def usage(name: str) -> tuple[float, float]:
    """The anonymous memory of the host's processes, and the disk space of its directory without journals, in MiB."""
    folder, memory = str(Path(name).resolve()), 0
    for process in Path('/proc').glob('[0-9]*'):
        with suppress(OSError):
            if any(str(fd.readlink()).startswith(folder + '/') for fd in (process / 'fd').iterdir()):
                memory += int((process / 'status').read_text(encoding='utf-8').split('RssAnon:')[1].split()[0])
    if memory == 0:
        raise ProcessLookupError(name)
    return memory / 1024, sum(p.stat().st_blocks for p in Path(name).rglob('*') if 'journal' not in p.parts) / 2048
