"""A coalition and two providers on one machine, in network namespaces that have no way out. It needs root.

A workload cannot reach the machine that it runs on, so each provider gets a network of its own. One node at HUB
runs the judge and the Compute module.
"""
from __future__ import annotations

import asyncio
import contextlib
import ctypes
import json
import os
import subprocess
import sys
from collections.abc import Coroutine
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
HUB = '192.0.2.1'
LOG_LINES = 30
NEW_MOUNTS_AND_NETWORK = 0x20000 | 0x40000000
HUB_NETWORK = f'''
mount --make-rprivate /; mount -t tmpfs -o mode=755 run /run
ip link set lo up; ip link add hub type bridge; ip address add {HUB}/24 dev hub; ip link set hub up'''
PROVIDER_NETWORK = '''
ip netns add {0}; ip link add name {0} master hub up type veth peer name eth0 netns {0}
ip -n {0} address add {1}/24 dev eth0; ip -n {0} link set eth0 up; ip -n {0} link set lo up
ip netns exec {0} sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward' '''
WORLD = '''schema_version = 1
instance_name  = "example.moving"

[compute]
instance     = "default"
public       = "write" # the lab has a network of its own
clearing     = "lowest-rate"
card_max_age = 120000
committee    = ["{0}"]

[[organism]]
role      = "weather"
config    = "weather.toml"
stable_id = "{1}"
'''
WORKLOAD = '''schema_version = 1
kind = "organism"
name = "{0}.image"
acl = []

[content]
type = "workload"
image = "{1}"
min_cpu_millicores = 1000
min_ram_mib = 512
'''


def output(*words: object) -> str:
    return subprocess.run(list(map(str, words)), check=True, stdout=subprocess.PIPE, text=True).stdout


def leave_the_network() -> bool:
    """From now on this process has a network and mounts of its own. False: it may not."""
    return os.geteuid() == 0 and ctypes.CDLL(None).unshare(NEW_MOUNTS_AND_NETWORK) == 0


class Lab(contextlib.ExitStack):
    """Works in the current folder, after leave_the_network(). All that it started ends with it."""

    def __init__(self) -> None:
        super().__init__()
        self.logged: dict[str, subprocess.Popen[bytes]] = {}

    def check(self) -> None:
        """Ends the story if a process has failed, since whatever it waits for would never come."""
        for log, process in self.logged.items():
            if process.poll():
                lines = Path(log).read_text(errors='replace').splitlines()[-LOG_LINES:]
                sys.exit('\n  '.join([f'A process has ended with status {process.returncode}. Its {log} ends with:', *lines]))

    async def watch(self, story: Coroutine[Any, Any, None]) -> None:
        """Plays the story, unless a process fails first."""
        task = asyncio.create_task(story)
        while not (await asyncio.wait([task], timeout=0.2))[0]:
            self.check()
        await task

    def start(self, log: str | None, *words: object) -> subprocess.Popen[bytes]:
        out = self.enter_context(open(log, 'ab')) if log else None
        process = subprocess.Popen(list(map(str, words)), stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                                   start_new_session=True)
        self.callback(process.wait)
        self.callback(process.terminate)
        if log:
            self.logged[log] = process
        return process

    def host(self, address: str) -> str:
        """Makes the hub's key, and the judge's file weather.toml. Returns the hub's contact."""
        os.mkdir('hub')
        contact = output('coalition', 'host', 'init', address, '--dir', 'hub').strip()
        Path('weather.toml').write_text(f'committee = ["{contact}"]\npublic = "write"\n' + (HERE.parent / 'prophet/weather.toml').read_text())
        return contact

    def run_hub(self, file: str) -> None:
        output('coalition', 'host', 'configure', file, '--dir', 'hub', '--found')
        self.start('hub.log', 'coalition', 'host', 'start', 'hub', '--unsupervised')
        output('coalition', 'committee', file, '--wait', '--timeout', 60)

    def describe(self, contact: str) -> str:
        """The coalition's file, for a hub with that contact."""
        return WORLD.format(contact, output('coalition', 'stable-id', 'example.weather').split()[0])

    def open(self) -> None:
        """Runs the coalition, and writes its handshake as coalition.json."""
        output('sh', '-ec', HUB_NETWORK)
        Path('world.toml').write_text(self.describe(self.host(HUB)))
        self.run_hub('world.toml')
        output('coalition', 'handshake', 'world.toml', '-o', 'handshake')
        os.rename('handshake/handshake.json', 'coalition.json')

    def provide(self, name: str, number: int, core_hour: str, *options: str) -> None:
        address, inside = f'192.0.2.{number}', ('nsenter', f'--net=/run/netns/{name}')
        output('sh', '-ec', PROVIDER_NETWORK.format(name, address))
        output('coalition', 'key', 'new', name + '.key')
        self.callback(lambda: [output(*inside, 'coalition-run', '--dir', '/run/' + name, 'remove', workload['grant'])
                               for workload in self.workloads(name)])
        self.start(name + '.log', *inside, 'coalition', 'compute', 'provide', 'coalition.json', '--key', name + '.key',
                   '--cpu', 4000, '--ram', 2048, '--core-hour', core_hour, '--images', os.path.abspath('store'),
                   '--listen', address, '--dir', '/run/' + name, *options)

    def workloads(self, provider: str) -> list[Any]:
        return list(map(json.loads, output('coalition-run', '--dir', '/run/' + provider, 'list').splitlines()))

    def make_agent(self, name: str, image: str, *, career: int, grant: str, move: str, window: str = '1s') -> None:
        """A HOME of that name for nomad.py. move: more lines for move.toml."""
        output('coalition', 'agent', 'new', name, '-o', name, '--public', '--judge', 'example.weather')
        with open(f'{name}/agent.toml', 'a') as file:
            file.write(f'params = {{ sure = 75, career = {career} }}\n\n[life]\nwindow = "{window}"\nlinger = "1s"\n'
                       f'capital = "1.00"\nworkload = "workload.toml"\ngrant = "{grant}"\n')
        Path(name, 'workload.toml').write_text(WORKLOAD.format('nomad', image))
        Path(name, 'mandate.toml').write_text('may = { say = "60/h", forecast = "3600/h", move = "20/h" }\n')
        Path(name, 'move.toml').write_text(f'run = "python3 /app/nomad.py coalition.json home"\n{move}\n')
