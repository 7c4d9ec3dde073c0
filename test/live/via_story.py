"""The cases of live_via.py and live_via_nat.py: four owners follow docs/tutorials/hosts.md with --via, and no address."""
import json
import os
import re
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

from program import PROGRAM
from tap import PATIENCE, until

OWNERS = 'north', 'south', 'east', 'west'
ORIGIN = 'https://club.example'
MAP = 'schema_version = 1\nkind = "organism"\nname = "notes"\nsurface = [{ kind = "map", name = "notes", layout = "str>str" }]\n'
Done = subprocess.CompletedProcess[str]


class Story:
    """Each owner's node is in the folder of that name. The client works on `desk`, with the first handshake."""

    def __init__(self, folder: Path, command: Callable[..., list[str]], at: dict[str, str],
                 listen: Callable[[], list[str]], organism: list[str]) -> None:
        self.dir, self.command, self.at, self.listen, self.organism = folder, command, at, listen, organism
        self.env = {k: v for k, v in os.environ.items() if not k.lower().endswith('_proxy') and not k.startswith('XDG_')}
        self.env['HOME'] = str(folder)
        self.running: dict[str, subprocess.Popen[bytes]] = {}
        self.via: dict[str, str] = {}
        self.program: list[str] = []
        self.writes = 0

    def run(self, who: str, *words: object) -> Done:
        done = subprocess.run(self.command(who, PROGRAM, *map(str, words)), stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, cwd=self.dir, env=self.env, timeout=3 * PATIENCE)
        assert done.returncode >= 0 and 'Sanitizer' not in done.stderr, done
        return done

    def must(self, who: str, *words: object) -> Done:
        done = self.run(who, *words)
        assert done.returncode == 0, done
        return done

    def refuses(self, why: str, who: str, *words: object) -> None:
        done = self.run(who, *words)
        assert done.returncode != 0 and why in done.stderr, done

    def start(self, who: str, *words: str) -> None:
        with open(self.dir / f'{who}.log', 'wb') as log:
            self.running[who] = subprocess.Popen(self.command(who, 'setpriv', '--pdeathsig', 'TERM', PROGRAM, *words),
                                                 stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.dir, env=self.env)

    def stop(self, *names: str) -> None:
        for who in names:
            self.running[who].terminate()
        for who in names:
            self.running.pop(who).wait(PATIENCE)

    def start_relay(self, name: str) -> None:
        self.start(name, 'relay', name, '--at', self.at[name], '--origin', ORIGIN)
        self.via[name] = until(lambda: re.findall(r'--via (\S+)', (self.dir / f'{name}.log').read_text())[0], name)

    def start_host(self, who: str, *words: str) -> None:
        self.start(who, 'host', 'start', *(words or [who]), '--foreground')

    def options(self) -> list[str]:
        return [word for contact in self.via.values() for word in ('--via', contact)]

    def peer(self, who: str) -> str:
        return self.must(who, 'key', 'show', f'{who}/node.key').stdout.strip()

    def write(self) -> None:
        self.writes += 1
        words = (['call', 'site', 'notes', 'add', json.dumps({'name': f'n{self.writes}', 'amount': 1})] if self.program
                 else ['put', 'site', self.writes, 'value', '--component', 'notes'])
        until(lambda: self.run('desk', *words, '--key', 'operator.key').returncode == 0, 'a write', 2 * PATIENCE)

    def handshake(self, who: str, source: str, *words: str) -> Any:
        self.must(who, 'handshake', source, '-o', 'probe', *words)
        return json.loads((self.dir / 'probe/handshake.json').read_text())

    def carries(self, relay: str, who: str) -> bool:
        """Whether a stranger who knows only that relay gets an answer from the host itself."""
        host = self.peer(who)
        (self.dir / 'one.toml').write_text(f'peers = ["{self.via[relay]}"]\ncommittee = ["{host}@via-relay.invalid:1"]\n{MAP}')
        nodes = json.loads(self.run('desk', 'status', 'one.toml', '--json', '--timeout', 1).stdout)['nodes']
        return any(node['peer'] == host and 'error' not in node for node in nodes)

    def agree(self, said: Done, *owners: str) -> None:
        proposal = re.findall(r'host agree NODE ([0-9a-f]{64})', said.stdout)[0]
        for who in owners:
            until(lambda: self.run(who, 'host', 'agree', who, proposal).returncode == 0, f'{who} to agree')  # noqa: B023

    def join(self, who: str, *words: str) -> Done:
        said = self.must(who, 'host', 'join', 'site', '--name', who, '--dir', who, *self.options(), *self.listen(),
                         *self.program, *words)
        self.start_host(who)
        return said


def found(s: Story, *relays: str) -> None:
    for name in relays:
        s.start_relay(name)
    for who in OWNERS:
        (s.dir / f'{who}.host').write_text(s.must(who, 'host', 'init', *s.options(), '--name', who, '--dir', who).stdout)
    (s.dir / 'map.toml').write_text(MAP)
    s.must('north', 'key', 'new', 'operator.key')
    common = '--key', 'operator.key', '--quorum', 'two-thirds', '--hosts', *(f'{who}.host' for who in OWNERS)
    s.must('south', 'compose', 'organism', 'notes', *s.organism, '--listed', *common, '-o', 'notes.toml')
    s.must('north', 'compose', 'coalition', 'harbour', 'notes.toml', '--module', 'atlas', *common, '-o', 'harbour.json')
    for name in relays:
        s.must(name, 'relay', name, '--allow', 'harbour.json')
    for who in OWNERS:
        s.start_host(who, 'harbour.json', '--dir', who, *s.listen(), *s.program)
    until(lambda: s.run('north', 'committee', 'north', '--component', 'notes').returncode == 0, 'the committee', 2 * PATIENCE)
    s.must('north', 'handshake', 'north', '-o', 'site')
    s.write()


def replacement(s: Story) -> None:
    """a newcomer needs nothing from the relay's owner, and the host that it replaces loses the service"""
    assert s.carries('relay1', 'east')
    said = s.join('five', '--replaces', 'east')
    until(lambda: 'replace' in s.run('north', 'host', 'agree', 'north').stdout, 'the proposal to arrive')
    assert not s.carries('relay1', 'five'), 'a proposal is no seat'
    s.agree(said, 'north', 'south', 'west')
    until(lambda: s.carries('relay1', 'five'), 'the relay to allow the newcomer')
    until(lambda: not s.carries('relay1', 'east'), 'the relay to refuse the former host')
    s.stop('east')
    s.write()
