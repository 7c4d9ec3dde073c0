"""A society of `coalition society new` on loopback: its hosts, and agents that have joined it."""
import contextlib
import json
import pathlib
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from typing import Any

from door_bed import Door, stop_gateways
from program import PROGRAM, run
from tap import PATIENCE, free_port, play, until


class Host:
    """`coalition host start --unsupervised`. Inside a `with` block it runs; after it, it has ended well."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder, self.log = folder, folder.with_suffix('.log')
        self.start()

    def start(self) -> None:
        self.killed = False
        with self.log.open('w') as log:
            self.process = subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', self.folder], stdin=subprocess.DEVNULL,
                                            stdout=log, stderr=log)

    def says(self, text: str) -> None:
        try:
            until(lambda: text in self.log.read_text() or self.process.poll() is not None, f'"{text}"')
        finally:
            assert text in self.log.read_text(), self.log.read_text()

    def kill(self) -> None:
        self.process.kill()
        self.process.wait(PATIENCE)
        self.killed = True

    def stop(self) -> None:
        self.process.terminate()
        try:
            assert self.process.wait(PATIENCE) == 0 or self.killed, self.log.read_text()
        finally:
            self.process.kill()

    def __enter__(self) -> 'Host':
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()


class Team:
    """Commands run in `folder`, where the founder's folder is `team`."""

    def __init__(self, folder: pathlib.Path, ticket_life: str = '7d', board: str = '', workspace: str = '') -> None:
        self.folder, self.stack = folder, contextlib.ExitStack()
        self.stack.callback(self.stop_gateways)
        self.fingerprint = self.ask('society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}')['fingerprint']
        (folder / 'team/tickets.toml').write_text(f'ticket_life = "{ticket_life}"\n')
        with (folder / 'team/board.organism.toml').open('a') as content:
            content.write(board)
        with (folder / 'team/workspace.organism.toml').open('a') as content:
            content.write(workspace)
        self.founder = self.stack.enter_context(Host(folder / 'team'))

    def stop_gateways(self) -> None:
        stop_gateways(self.folder)

    def does(self, *words: object, status: int = 0) -> str:
        ran = run(*words, cwd=self.folder)
        assert ran.status == status, (words, ran)
        return ran.out + ran.err

    def ask(self, *words: object) -> Any:
        return json.loads(self.does(*words, '--json'))

    def invite(self, name: str, *options: object) -> pathlib.Path:
        file = self.folder / f'{name}.invite'
        file.unlink(missing_ok=True)
        self.does('society', 'invite', 'team', '--name', name, *options)
        return file

    def long_form(self) -> tuple[str, str]:
        """Options of invite() whose mandate is too long for an invitation of one line."""
        (self.folder / 'long.toml').write_text('# a comment\n' * 700 + '[may]\ntake_task = "1/d"\n')
        return '--mandate', 'long.toml'

    def join(self, name: str, *options: object) -> Any:
        """An agent whose calls fail while the hosts are away, and whose tasks are free once its claims end."""
        return self.ask('agent', 'join', self.invite(name, *options), '--yes', '--no-offline', '--no-keep-tasks', '--timeout', PATIENCE)

    def host(self, name: str, by: str = 'team') -> Host:
        self.does('society', 'add-host', by, '--name', name, '-o', f'{name}.seat')
        self.does('society', 'host', f'{name}.seat', '--at', f'127.0.0.1:{free_port()}', '-o', f'{name}-host', '--yes',
                  '--timeout', PATIENCE)
        return self.stack.enter_context(Host(self.folder / f'{name}-host'))

    def board_at(self, name: str, folder: str = 'team') -> Any:
        """The status of the board's member on that host."""
        host = next(m for m in self.ask('society', 'members', folder)['members'] if m['name'] == name)
        return json.loads(run('status', '--node', f'{host["peer"]}@{host["address"]}', '--json').out)['nodes'][0]['components'][0]

    def states(self, folder: str = 'team', role: str = 'agent') -> dict[str, str]:
        return {m['name']: m['state'] for m in self.ask('society', 'members', folder)['members'] if m['role'] == role}

    @contextlib.contextmanager
    def door(self, name: str, timeout: int = PATIENCE) -> Iterator[Door]:
        with Door(None, '--home', str(self.folder / name), timeout=timeout) as door:
            yield door


@contextlib.contextmanager
def running_team(ticket_life: str = '7d') -> Iterator[Team]:
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
        team = Team(pathlib.Path(folder), ticket_life)
        with team.stack:
            team.founder.says('ready')
            yield team


def play_in_team(*cases: Callable[[Team], None], go_on: bool = True) -> None:
    with running_team() as team:
        failed = play(cases, team, go_on=go_on)
    sys.exit(1 if failed else 0)
