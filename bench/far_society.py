"""A society of four hosts on the network of far_servers.py, and its agents, which are all on the host `desk`."""
import json
import subprocess
from typing import Any

import mcp_client
from far_servers import PATIENCE_S, members
from harness import Bench
from servers import wait_for
from wan import Wan
from wan_bed import component_status

HOSTS = members(4)
FOUNDER = HOSTS[0]
MANDATE = '[may]\n' + ''.join(f'{tool} = "9999/h"\n' for tool in ('import', 'post_task', 'take_task', 'finish_task', 'say', 'mail'))


class Society:
    """A host's directory has the host's name. With three hosts a society takes trust = "majority"."""

    def __init__(self, b: Bench, wan: Wan) -> None:
        self.b, self.wan = b, wan
        self.run(FOUNDER, 'society', 'new', 'team', '--at', wan.ip[FOUNDER], '-o', FOUNDER)
        self.processes = {FOUNDER: self.start(FOUNDER)}
        wait_for('the founder', lambda: 'ready' in wan.log(FOUNDER) or None)
        for host in HOSTS[1:3]:
            self.add_host(host)
        wait_for('majority trust', lambda: 'has taken trust' in wan.log(FOUNDER) or None)
        self.add_host(HOSTS[3])
        wait_for('the proposal', lambda: f'proposes that {HOSTS[3]}' in wan.log(HOSTS[1]) or None)
        self.run(HOSTS[1], 'society', 'add-host', HOSTS[1], '--name', HOSTS[3])
        wait_for('four voting hosts', lambda: all(host['state'] == 'seated' for host in self.hosts()) or None)
        self.contacts = {host['name'].replace('founder', FOUNDER): f'{host["peer"]}@{host["address"]}' for host in self.hosts()}
        self.run(FOUNDER, 'society', 'invite', FOUNDER, '--name', 'agent', '--reusable', '--uses', 250)

    def run(self, host: str, *words: object) -> str:
        ran = self.wan.run(host, self.b.coalition, *words, timeout=5 * PATIENCE_S)
        if ran.status != 0:
            raise RuntimeError(f'{words} ended with {ran.status}: {ran.err.strip()}')
        return ran.out

    def start(self, host: str) -> subprocess.Popen[str]:
        return self.wan.start(host, self.b.coalition, 'host', 'start', '--unsupervised', host)

    def add_host(self, host: str) -> None:
        self.run(FOUNDER, 'society', 'add-host', FOUNDER, '--name', host, '-o', f'{host}.seat')
        self.run(host, 'society', 'host', f'{host}.seat', '--at', self.wan.ip[host], '-o', host, '--yes')
        self.processes[host] = self.start(host)

    def hosts(self) -> list[dict[str, Any]]:
        listed = json.loads(self.run(FOUNDER, 'society', 'members', FOUNDER, '--json'))['members']
        return [member for member in listed if member['role'] == 'host']

    def board_at(self, host: str) -> dict[str, Any]:
        return component_status(self.wan, self.b.coalition, host, self.contacts[host])

    def leader(self) -> str:
        return wait_for('a leader', lambda: next((host for host in HOSTS if self.board_at(host).get('state') == 'leading'), None))


class Agent:
    """A member with its own key, gateway and MCP client."""

    def __init__(self, society: Society, home: str, *invitation: str) -> None:
        self.society, self.home = society, society.wan.dir / home
        joined = society.run('desk', 'agent', 'join', '--no-offline', '--no-keep-tasks', *invitation, '-o', home, '--yes', '--timeout', PATIENCE_S, '--json')
        self.name = json.loads(joined)['name']
        (self.home / 'mandate.toml').write_text(MANDATE)

    def start(self, in_background: bool = False) -> None:
        """`nice` would not do for the background: 200 processes at 19 together weigh as much as three hosts."""
        wan, program = self.society.wan, (*('chrt', '--idle', 0) * in_background, self.society.b.coalition)
        (self.home / 'door.sock').unlink(missing_ok=True)
        self.gateway = wan.start('desk', *program, 'agent', 'run', self.home)
        wait_for('the gateway', lambda: (self.home / 'door.sock').exists() or None)
        self.client = wan.start('desk', *program, 'mcp', '--home', self.home, '--timeout', 60, piped=True)

    def stop(self) -> None:
        for process in self.client, self.gateway:  # in this order, or the client would start another gateway
            process.kill()
            process.wait()

    def call(self, tool: str, **arguments: object) -> Any:
        return mcp_client.call(self.client, tool, **arguments)
