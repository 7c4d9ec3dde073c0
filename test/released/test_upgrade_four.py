"""Four hosts on Simplex are upgraded from the last release under load, while one of them is down at times. Speaks TAP.

  test_upgrade_four.py PROGRAM

They run a map, and the release's examples/counter.py. A client of each build writes to both throughout. The cases build on each other.
"""
import contextlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

from builds import TREE, built, library, must
from program import PROGRAM, ROOT
from tap import PATIENCE, free_port, note, play, until

WAIT = '--timeout', str(PATIENCE)
HOSTS, FILES = 'abcd', ('notes.toml', 'counter.toml')
COUNTER = 'site', 'counter'
ROUNDS_WHILE_DOWN = 8
# It keeps its copy open from the first step to the last.
READER = '''
import json, sys, time, coalition
with coalition.Agent() as agent:
    totals = agent.bind_file('site').wait(60).open('totals', 60)
    print('open', flush=True)
    wanted = json.load(sys.stdin)
    while dict(totals.items()) != wanted:
        time.sleep(0.05)
'''


class Writer(threading.Thread):
    def __init__(self, name, program):
        super().__init__(name=name)
        self.program, self.rounds, self.failure, self.ending = program, 0, None, threading.Event()

    def run(self):
        try:
            while not self.ending.wait(0.05):
                key = f'{self.name}-{self.rounds}'
                must(self.program, 'put', FILES[0], key, key, *WAIT)
                must(self.program, 'get', FILES[0], key, '--proof', f'{key}.proof', *WAIT)
                total = json.loads(must(self.program, 'call', *COUNTER, 'add', json.dumps({'name': self.name, 'amount': 1}), *WAIT))
                assert total == self.rounds + 1, f'addition {self.rounds + 1} gave {total}'
                self.rounds += 1
        except Exception as error:
            self.failure = error


class Hosts:
    def __init__(self):
        self.processes, self.writers, self.builds, self.levels_before = {}, [], {}, None

    def environment(self, build):
        package, its_library = self.builds[build]
        return os.environ | {'PYTHONPATH': str(package), 'MOSAIK_LIBRARY': str(its_library)}

    def script(self, build, *words):
        return must(sys.executable, 'counter.py', *words, env=self.environment(build))

    def stop(self, host):
        self.processes[host].terminate()
        assert self.processes.pop(host).wait(PATIENCE) == 0

    def start(self, host, build, *options):
        with open(f'{host}.log', 'a') as log:
            # As a supervisor of the release starts it.
            self.processes[host] = subprocess.Popen([sys.executable, 'counter.py', 'node', '--join', '--renew-tickets', f'{host}/node.toml', *options],
                                                    env=self.environment(build), stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def replace(self, host, build):
        if host in self.processes:
            self.stop(host)
        self.start(host, build)
        self.await_healthy()
        assert str(self.builds[build][1].resolve()) in Path(f'/proc/{self.processes[host].pid}/maps').read_text()
        self.write(3)

    def await_healthy(self):
        for file in FILES:
            self.script('new', 'committee', file, '--wait', *WAIT)

    def compare_states(self):
        for file in FILES:
            assert json.loads(self.script('new', 'committee', file, '--check', '--key', 'operator.key', '--json', *WAIT))['answered'] == len(HOSTS)

    def write(self, rounds):
        for writer, wanted in [(writer, writer.rounds + rounds) for writer in self.writers]:
            until(lambda: writer.failure or writer.rounds >= wanted, f'the {writer.name} client', 4 * PATIENCE)
            assert not writer.failure, writer.failure

    def nodes(self):
        return [json.loads(self.script('new', 'status', '--node', host, '--json', *WAIT))['nodes'][0] for host in HOSTS if host in self.processes]

    def levels(self):
        """The last release reports its level as `optional_protocol`."""
        return {(c['component'], c['ordering'], c['epoch'], c.get('optional_protocol', c['protocol']))
                for node in self.nodes() for c in node['components']}

    def stop_writers(self):
        for writer in self.writers:
            writer.ending.set()
            writer.join()


def founded(h):
    """the release founds both committees on Simplex"""
    old = built()
    h.builds = {'old': (TREE / 'python', library()), 'new': (Path(ROOT, 'python'), Path(os.environ['MOSAIK_LIBRARY']))}
    shutil.copy(TREE / 'examples/counter.py', '.')
    operator, *peers = (must(old, 'key', 'new', f'{name}.key', text=True).strip() for name in ('operator', *HOSTS))
    addresses = [f'127.0.0.1:{free_port()}' for _ in HOSTS]
    shared = (f'schema_version = 1\nkind = "organism"\nacl = []\ntrust = "majority"\noperator = "{operator}"\n'
              f'committee = {json.dumps([f"{peer}@{address}" for peer, address in zip(peers, addresses)])}\n')
    Path(FILES[0]).write_text(shared + 'name = "notes"\nsurface = [{ kind = "map", name = "notes", layout = "str>str" }]\n')
    Path(FILES[1]).write_text(shared + 'name = "counter"\n[content]\ntype = "counter"\nlimit = 1000000\n')
    h.script('old', 'handshake', FILES[1], '-o', COUNTER[0])
    for host, address in zip(HOSTS, addresses):
        Path(host).mkdir()
        components = ', '.join(f'{{ file = "../{file}" }}' for file in FILES)
        Path(host, 'node.toml').write_text(f'key = "../{host}.key"\nlisten = "{address}"\ndir = "state"\ncomponents = [{components}]\n')
        h.start(host, 'old', '--found')
    h.await_healthy()
    reader = h.processes['reader'] = subprocess.Popen([sys.executable, '-c', READER], env=h.environment('old'), text=True,
                                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert reader.stdout.readline() == 'open\n'
    h.writers = [Writer('old', old), Writer('new', PROGRAM)]
    for writer in h.writers:
        writer.start()
    h.write(3)
    h.levels_before = until(lambda: len(levels := h.levels()) == len(FILES) and levels, 'one level')
    assert {ordering for _, ordering, *_ in h.levels_before} == {'simplex'}


def half(h):
    """two hosts are upgraded, and one of them goes back in between"""
    for host, build in ('a', 'new'), ('a', 'old'), ('a', 'new'), ('b', 'new'):
        h.replace(host, build)
    h.compare_states()


def one_down(h):
    """each quorum needs both builds while a host is down, and a host of either build catches up"""
    for host, build in ('d', 'old'), ('a', 'new'):
        h.stop(host)
        h.write(ROUNDS_WHILE_DOWN)
        h.replace(host, build)
        h.compare_states()


def last_down(h):
    """the upgraded hosts keep the protocol while the last old one is down, so it can return as it was"""
    h.replace('c', 'new')
    h.stop('d')
    h.write(ROUNDS_WHILE_DOWN)
    assert h.levels() == h.levels_before
    h.replace('d', 'old')
    h.compare_states()
    assert h.levels() == h.levels_before


def all_upgraded(h):
    """the last host is upgraded while it is behind; the committees reach the newest protocol, and serve with a host down"""
    h.stop('d')
    h.write(ROUNDS_WHILE_DOWN)
    h.replace('d', 'new')
    newest = max(member['protocol'] for node in h.nodes() for c in node['components'] for member in c['members'])
    until(lambda: {level for *_, level in h.levels()} == {newest}, 'the newest protocol')
    note(f'protocol {max(level for *_, level in h.levels_before)} to {newest}')
    h.stop('b')
    h.write(ROUNDS_WHILE_DOWN)
    h.replace('b', 'new')
    h.compare_states()


def nothing_lost(h):
    """no write has failed, is lost or has acted twice; each build verifies the other's proofs; no host is blamed; the logs replay"""
    h.stop_writers()
    h.write(0)
    totals = {writer.name: writer.rounds for writer in h.writers}
    note(f'rounds: {totals}')
    h.processes['reader'].communicate(json.dumps(totals), PATIENCE)
    assert h.processes.pop('reader').returncode == 0
    for writer, other in h.writers, h.writers[::-1]:
        stored = {row['key']: row['value'] for row in json.loads(must(other.program, 'get', FILES[0], '--json', *WAIT))['entries']}
        for key in (f'{writer.name}-{n}' for n in range(writer.rounds)):
            assert stored[key] == key
            must(other.program, 'check', 'proof', f'{key}.proof', '--trust', FILES[0])
    assert not any(c.get(key) for node in h.nodes() for c in node['components'] for key in ('conflicts', 'results_differ'))
    for host in HOSTS:
        h.script('new', 'status', host, *WAIT)
    for host in HOSTS:
        h.stop(host)
        h.script('new', 'replay', host)


with tempfile.TemporaryDirectory(prefix='coalition-upgrade-') as folder, contextlib.chdir(folder):
    hosts = Hosts()
    try:
        if failed := play([founded, half, one_down, last_down, all_upgraded, nothing_lost], hosts, go_on=False):
            for path in sorted(Path().glob('*.log')):
                for line in path.read_text().splitlines()[-8:]:
                    note(f'{path.stem}: {line}')
    finally:
        hosts.stop_writers()
        for process in hosts.processes.values():
            process.kill()
            process.wait()
sys.exit(1 if failed else 0)
