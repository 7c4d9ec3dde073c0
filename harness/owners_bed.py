"""A map whose members have an owner each: the operator has a key of its own, and no member's."""
import json
import subprocess
import tempfile
from pathlib import Path

from live_bed import PROGRAM, answered, ask, checked, run
from tap import PATIENCE, free_port, play, until

WAIT = ('--timeout', str(PATIENCE - 10))


class Owners:
    """Hosts a to e, of which `first` are the first roster. `lines` stand beside it in the file."""

    def __init__(self, folder: str, first: str, lines: str) -> None:
        self.folder, self.first = Path(folder), first
        self.running: dict[str, subprocess.Popen[bytes]] = {}
        self.peer = {name: ask('key', 'new', self.key(name))['peer'] for name in (*'abcde', 'operator')}
        self.listen = {host: f'127.0.0.1:{free_port()}' for host in 'abcde'}
        self.operator = ('--key', self.key('operator'))
        self.file = self.write('notes.toml', lines)

    def key(self, name: str) -> Path:
        return self.folder / f'{name}.key'

    def write(self, name: str, lines: str, committee: str | None = None) -> Path:
        contacts = [f'{self.peer[host]}@{self.listen[host]}' for host in committee or self.first]
        (self.folder / name).write_text(
            f'schema_version = 1\nkind = "organism"\nname = "notes"\noperator = "{self.peer["operator"]}"\nacl = []\n'
            f'committee = {json.dumps(contacts)}\nsurface = [{{ kind = "map", name = "notes", layout = "str>str" }}]\n{lines}')
        return self.folder / name

    def start(self, hosts: str, *options: str) -> None:
        for host in hosts:
            config = self.folder / host / 'node.toml'
            config.parent.mkdir(exist_ok=True)
            config.write_text(f'key = "../{host}.key"\nlisten = "{self.listen[host]}"\ndir = "state"\n'
                              'components = [{ file = "../notes.toml" }]\n')
            with open(self.folder / f'{host}.log', 'a', encoding='utf-8') as log:
                self.running[host] = subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', *options, config],
                                                      stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def stop(self, hosts: str) -> None:
        for host in hosts:
            self.running[host].terminate()
            assert self.running.pop(host).wait(PATIENCE) == 0

    def end(self) -> None:
        for process in self.running.values():
            process.kill()
            process.wait()

    def healthy(self) -> dict[str, object]:
        status, out, err = run('committee', self.file, '--wait', '--json', *WAIT)
        assert status == 0, (out, err)
        return dict(json.loads(out))

    def put(self, key: str, value: str) -> None:
        until(lambda: checked('put', self.file, key, value, *WAIT) is not None, 'a write')

    def shows(self, key: str, value: str) -> None:
        until(lambda: checked('get', self.file, key, *WAIT).strip() == value, value)

    def signed(self, hosts: str, *words: object) -> tuple[object, ...]:
        """The command, with what each of these owners signed for it with its own member's key."""
        for host in hosts:
            status, out, err = answered(*words, '--message', '--key', self.key(host))
            assert status == 0, err
            (self.folder / f'{host}.sig').write_text(out)
        return (*words, *(f'--signature={self.folder}/{host}.sig' for host in hosts))


def refused(text: str, *words: object) -> None:
    status, out, err = answered(*words)
    assert status in (1, 2) and text in out + err, (words, status, out, err)


def play_on_owners(cases: list[object], first: str, lines: str = 'trust = "all"\n') -> int:
    """Each case gets the Owners, and builds on the cases before it. Returns how many failed."""
    with tempfile.TemporaryDirectory(prefix='coalition-owners-') as folder:
        owners = Owners(folder, first, lines)
        try:
            failed = play(cases, owners, go_on=False)
            for host in owners.running if failed else ():
                for line in (owners.folder / f'{host}.log').read_text().splitlines()[-8:]:
                    print(f'# {host}: {line}')
            return int(failed)
        finally:
            owners.end()
