"""A committee of nodes on the hosts of a Wan. It keeps one map, `notes`.

    committee = Committee(wan, program, 'a b c', address={'c': f'{wan.ip["gateway"]}:{PORT}'})
    committee.found()
    committee.run('desk', 'put', 'key', 'value')
"""
import json
import subprocess
import tomllib
from collections.abc import Mapping
from typing import Any

from tap import PATIENCE, until
from wan import Ran, Wan

PORT = 7700
MAP = 'kind = "organism"\nname = "far"\nsurface = [{ kind = "map", name = "notes", layout = "str>str" }]\n'
CHOICES = {'trust': 'all', 'public': 'write'}


def component_status(wan: Wan, program: str, host: str, contact: str) -> dict[str, Any]:
    """What a node says of its first component, asked on its own host; empty if it does not answer."""
    out = wan.run(host, program, 'status', '--node', contact, '--json', '--timeout', 5).out
    nodes = json.loads(out or '{}').get('nodes', [{}])
    return dict((nodes[0].get('components') or [{}])[0])


class Committee:
    """address: what the file says of a host, if not its own. node: more lines for every node file.
    choices: keys that the file gets unless `organism` has them. Release 0.7.0 reads none of them."""

    def __init__(self, wan: Wan, program: str, hosts: str, address: Mapping[str, str] | None = None, node: str = '',
                 organism: str = MAP, choices: Mapping[str, str] = CHOICES) -> None:
        self.wan, self.program, self.hosts = wan, program, hosts.split()
        self.file, self.key = wan.dir / 'far.toml', wan.dir / 'operator.key'
        self.process: dict[str, subprocess.Popen[str]] = {}
        self.peer: dict[str, str] = {}
        for host in self.hosts:
            (wan.dir / host).mkdir()
            self.peer[host] = self._new_key(f'{host}/node.key')
            (wan.dir / host / 'node.toml').write_text(f'key = "node.key"\nlisten = "0.0.0.0:{PORT}"\ndir = "state"\n'
                                                      f'components = [{{ file = "../far.toml" }}]\n{node}')
        where = {host: f'{wan.ip[host]}:{PORT}' for host in self.hosts} | dict(address or {})
        roster = json.dumps([f'{self.peer[host]}@{where[host]}' for host in self.hosts])
        stated = ''.join(f'{key} = "{word}"\n' for key, word in choices.items() if key not in tomllib.loads(organism))
        self.file.write_text(f'schema_version = 1\noperator = "{self._new_key(self.key.name)}"\ncommittee = {roster}\n{stated}{organism}')

    def _new_key(self, name: str) -> str:
        return subprocess.check_output([self.program, 'key', 'new', self.wan.dir / name], text=True).strip()

    def start(self, host: str, *options: str, program: str | None = None, env: Mapping[str, str] | None = None) -> None:
        self.process[host] = self.wan.start(host, program or self.program, 'host', 'start', '--unsupervised', f'{host}/node.toml', *options, env=env)

    def found(self, program: str | None = None) -> str:
        """Starts all members for the first time, and returns the leader."""
        for host in self.hosts:
            self.start(host, '--found', program=program)
        return self.leader()

    def stop(self, host: str) -> None:
        """Ends a member, which must end well."""
        process = self.process.pop(host)
        process.terminate()
        assert process.wait(PATIENCE) == 0, self.wan.log(host)

    def run(self, host: str, verb: str, *words: object, env: Mapping[str, str] | None = None) -> Ran:
        """`coalition VERB FILE WORDS...` on that host."""
        return self.wan.run(host, self.program, *verb.split(), self.file, *words, env=env)

    def status(self, host: str) -> dict[str, Any]:
        return component_status(self.wan, self.program, host, f'{self.peer[host]}@127.0.0.1:{PORT}')

    def leader(self) -> str:
        """Waits for a member that leads and has committed its whole log."""
        def leads(host: str) -> bool:
            status = self.status(host)
            return status.get('state') == 'leading' and status['commit'] == status['last']
        return str(until(lambda: next(filter(leads, self.process), None), 'a leader', 2 * PATIENCE))

    def lead(self, host: str) -> None:
        """Moves the lead to that member."""
        def moved() -> bool:
            if (leader := self.leader()) != host:
                self.run(leader, 'committee', '--transfer', self.peer[host], '--key', self.key)
            return leader == host
        until(moved, f'{host} to lead', 2 * PATIENCE)
