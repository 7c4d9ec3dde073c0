#!/usr/bin/env python3
"""Stock programs host a WebAssembly module that only one of them was given. Speaks TAP.

  live_code.py PROGRAM

Each owner has a folder, a HOME and a cache of compiled code. The cases build on each other.
"""
import contextlib
import json
import os
import pty
import re
import shutil
import subprocess
import sys
import tempfile
import tomllib
import urllib.request
from pathlib import Path

import wasm_bed
from frame import PATIENCE, PROGRAM, free_port, until
from service_bed import need_python_library
from tap import play

SCRATCH = tempfile.TemporaryDirectory(prefix='coalition-code-')
TOP = Path(SCRATCH.name).resolve()
WAIT = '--timeout', PATIENCE
START = 'host', 'start', 'harbour.json', '--dir', 'node', '--no-systemd'
RESTART = 'host', 'start', 'node', '--no-systemd'
HOSTS = '--hosts', 'east.host', 'north.host', 'south.host', 'west.host'
POLL = '--key', 'south.key', '--public', '--quorum', 'majority', *HOSTS  # a fifth host will fetch the module, and join
OLD_ENGINE = 'WARNING: your node uses Wasmtime 48'  # the pinned one lacks security fixes
hashes = {}


class Owner:
    def __init__(self, name):
        self.name, self.folder = name, TOP / name
        self.node, self.cache = self.folder / 'node', self.folder / 'cache'
        self.address = f'127.0.0.1:{free_port()}'
        (self.folder / 'home').mkdir(parents=True)
        self.env = {key: value for key, value in os.environ.items() if not key.startswith('XDG_')}
        self.env.update(HOME=str(self.folder / 'home'), COALITION_CODE_CACHE=str(self.cache))

    def start(self, *words, stdin=subprocess.DEVNULL, stderr=subprocess.STDOUT, **env):
        return subprocess.Popen([PROGRAM, *map(str, words)], cwd=self.folder, env=self.env | env, text=True,
                                stdin=stdin, stdout=subprocess.PIPE, stderr=stderr)

    def run(self, *words, **how):
        process = self.start(*words, **how)
        out = process.communicate(timeout=3 * PATIENCE)[0]
        return process.returncode, out

    def does(self, *words, status=0, **how):
        got, out = self.run(*words, **how)
        assert got == status, (self.name, words, got, out)
        return out

    def facts(self, *words):
        return json.loads(self.run(*words, '--json', stderr=subprocess.DEVNULL)[1])

    def send(self, name, *others):
        for other in others:
            shutil.copy(self.folder / name, other.folder)

    def code(self, name):
        """What its running node says of that organism's code, for each deployment."""
        node, = self.facts('status', '--node', 'node')['nodes']
        return [(c['state'], c['module'], c['revision']) for c in node.get('wasm', []) if c['component'] == name]

    def runs(self, name, module, revision=0):
        until(lambda: self.code(name)[-1:] == [('running', hashes[module], revision)], f'{module} at {self.name}')

    def has_compiled(self):
        return self.cache.exists() and any(self.cache.iterdir())

    def agrees(self, text):
        """Agrees to the open proposal whose summary has the text, and returns what was shown."""
        def open_ones():
            return [p['hash'] for p in self.facts('host', 'agree', 'node', '--list')['proposals'] if text in p['summary']]
        return self.does('host', 'agree', 'node', until(open_ones, f'a proposal at {self.name}')[-1], '--timeout', 1)


@contextlib.contextmanager
def terminal(answer):
    keyboard, screen = pty.openpty()
    os.write(keyboard, answer)
    try:
        yield keyboard, {'stdin': screen, 'stderr': screen}
    finally:
        os.close(keyboard)
        os.close(screen)


north, south, east, west = founders = [Owner(name) for name in ('north', 'south', 'east', 'west')]
late, *others = [Owner(name) for name in ('late', 'alone', 'guest')]


def author(owner, name, **how):
    """Writes NAME.wasm, and notes its hash."""
    (owner.folder / f'{name}.wasm').write_bytes(wasm_bed.counter(**how))
    hashes[name] = tomllib.loads(owner.does('compose', 'organism', name, f'{name}.wasm', '--key', f'{owner.name}.key', *HOSTS,
                                            stderr=subprocess.DEVNULL))['content']['code']


def add(file='harbour.json', organism='poll'):
    return int(south.does('call', file, organism, 'add', '--key', 'south.key', *WAIT, stderr=subprocess.DEVNULL))


def no_consent(_):
    """without consent, without the engine or with another hash, nothing is configured or compiled"""
    for owner in founders:
        (owner.folder / f'{owner.name}.host').write_text(
            owner.does('host', 'init', owner.address, '--name', owner.name, '--dir', 'node', stderr=subprocess.DEVNULL))
        owner.send(f'{owner.name}.host', *(other for other in founders if other is not owner))
        owner.does('key', 'new', f'{owner.name}.key')
    author(south, 'poll', fuel=50_000_000)
    south.does('compose', 'organism', 'poll', 'poll.wasm', *POLL, '-o', 'poll.toml')
    file = south.folder / 'poll.toml'
    file.write_text(file.read_text().replace('require = "listed"', 'require = "peers"'))  # so that `rotate --admit` is a rotation
    assert tomllib.loads(file.read_text())['trust'] == 'majority'
    south.send('poll.toml', north)
    north.does('compose', 'coalition', 'harbour', 'poll.toml', '--module', 'atlas', '--key', 'north.key', *HOSTS, '-o', 'harbour.json')
    north.send('harbour.json', south, east, west, late)
    said = south.does(*START, status=2)
    assert f'--accept-code {hashes["poll"]}' in said and '50000000 fuel' in said and 'cannot use this' in said, said
    assert OLD_ENGINE in said and '#update-the-engine' in said, said
    assert 'add --budget' in said and 'budget for its data is 7 MiB' in south.does(*START, '--budget', 'poll=7', status=2)
    assert 'does not name all' in south.does(*START, '--accept-code', '0' * 64, status=2)
    assert 'no terminal' in south.does('host', 'configure', 'poll.toml', '--dir', 'node', status=2)
    with terminal(b'n\n') as (_, how):
        assert hashes['poll'] in south.does(*START, '--program', 'poll.wasm', status=1, **how)
    said = south.does(*START, '--program', 'poll.wasm', status=1, COALITION_WASMTIME=str(TOP / 'absent.so'))
    assert 'install' in said and hashes['poll'] not in said, said
    assert not (south.node / 'node.toml').exists() and not list(south.node.glob('code/*.allowed')) and not south.has_compiled()


def not_sent(_):
    """a call to a host that has no module yet says that the command was not sent"""
    south.send('poll.toml', west)
    shutil.copytree(west.node, west.folder / 'lone')
    call = 'call', 'poll.toml', 'add', '--key', 'south.key', '--timeout', 1
    try:
        west.does('host', 'start', 'poll.toml', '--dir', 'lone', '--no-systemd', '--accept-code', hashes['poll'])
        until(lambda: south.run(*call)[1].endswith('; the command was not sent\n'), 'a call that was not sent')
    finally:
        west.run('host', 'stop', 'lone')


def founding(_):
    """hosts that start before the author wait for the module, and then all four run it"""
    said = north.does(*START, '--accept-code', hashes['poll'], '--budget', 'poll=7')
    assert 'poll: 7 MiB' in north.does('host', 'budget', 'node')
    assert 'waits for the module' in said and 'not ready' in said, said
    assert north.code('poll') == [('fetching', hashes['poll'], None)]
    assert 'lacks the code' in north.run('status', 'node', '--timeout', 1)[1]
    until(lambda: re.search(r'1 of its hosts is up, and none runs it: north \(\w+\) lacks the code',
                            north.run('status', 'harbour.json', '--timeout', 1)[1]), 'the reason why nobody runs it')
    with terminal(b'y\n') as (keyboard, how):
        asking, screen = east.start(*START, **how), b''
        while b'north does not have it' not in screen:
            screen += os.read(keyboard, 4096)
        assert b'east is not reachable' not in screen, screen
        assert not east.has_compiled() and not (east.node / 'node.toml').exists()
        south.does(*START, '--program', 'poll.wasm')
        said = asking.communicate(timeout=PATIENCE)[0]
    assert asking.returncode == 0 and hashes['poll'] in said and '50000000 fuel' in said, said
    west.does(*START, '--accept-code', hashes['poll'], '--wait', *WAIT)
    assert add() == 1
    for owner in founders:
        owner.runs('poll', 'poll')


def source_named(_):
    """naming a module's source in place of the module changes nothing"""
    need_python_library()
    (south.folder / 'poll.py').write_text(wasm_bed.NATIVE)
    before = (south.node / 'node.toml').read_text()
    for words in START, RESTART, ('check', 'upgrade', 'node'):
        assert '.wasm file' in south.does(*words, '--program', 'poll.py', status=2, PYTHONPATH=str(wasm_bed.ROOT / 'python'))
    assert (south.node / 'node.toml').read_text() == before


def reports(_):
    """status, doctor and the page name the module in force, and doctor warns only of the engine"""
    short = hashes['poll'][:16]
    assert f'runs the WebAssembly module {short}' in west.does('status', '-v', 'node')
    until(lambda: ['uses Wasmtime 48' in f['what'] for f in west.facts('doctor', 'node')['findings'] if f['verdict'] == 'warning'] == [True] * 4,
          "a warning of each host's engine, and no other")
    assert short in west.does('doctor', 'node')
    http = tomllib.loads((west.node / 'node.toml').read_text())['http']
    request = urllib.request.Request(f'http://{http}/_page/overview', headers={'Authorization': f'Bearer {west.facts("page", "node")["token"]}'})
    with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
        code, = json.load(answer)['wasm']
    assert (code['module'], code['state']) == (hashes['poll'], 'running')


def damaged(_):
    """a host whose copies have a changed byte fetches the module again, and keeps its data"""
    west.does('host', 'stop', 'node')
    copies = list(west.node.rglob(f'{hashes["poll"]}*'))
    assert len(copies) == 2, copies
    for path in copies:
        path.write_bytes(path.read_bytes().replace(b'\x01n', b'\x01m'))
    assert 'is damaged' in west.does('doctor', 'node', '--timeout', 1, status=1)
    assert add() == 2
    west.does(*RESTART, '--wait', *WAIT)
    assert (west.node / f'code/{hashes["poll"]}.wasm').read_bytes() == (south.folder / 'poll.wasm').read_bytes()
    log = (west.node / 'host.log').read_text()
    assert log.count('has arrived') == 2 and log.count('compiles the module') == 1 and 'lost' not in log, log


def no_engine(_):
    """without the engine a node runs its other components, and says what is missing"""
    west.does('host', 'stop', 'node')
    absent = {'COALITION_WASMTIME': str(TOP / 'absent.so')}
    assert 'install' in west.does(*RESTART, **absent)
    assert west.code('poll')[0][0] == 'needs engine'
    assert 'lacks the WebAssembly engine' in north.does('doctor', 'node', status=1)
    until(lambda: re.search(r'atlas +4 of 4', north.run('status', 'node')[1]), 'the Atlas at West')
    west.does('host', 'stop', 'node')
    del west.env['COALITION_WASMTIME']  # as under a service manager
    said = ' '.join(west.does('doctor', 'node', '--timeout', 1, status=1).split())
    assert 'WASMTIME' not in said and said.count('Wasmtime') == said.count('Wasmtime 48') and 'this node uses Wasmtime 48' in said, said
    west.does(*RESTART, '--wait', *WAIT)
    west.env['COALITION_WASMTIME'] = wasm_bed.ENGINE


def upgraded(_):
    """a host that joins after an upgrade must accept both modules, and then runs the newer"""
    author(south, 'next', revision=1, step=10)
    proposing = south.start('upgrade', 'node', 'next.wasm', '--component', 'poll', '--wait', *WAIT)
    until(lambda: 'the hash of its proposal' in north.run('host', 'agree', 'node', hashes['next'])[1], "the proposal's hash")
    for owner in north, west:
        assert OLD_ENGINE in owner.agrees('upgrade')
    said = proposing.communicate(timeout=2 * PATIENCE)[0]
    assert proposing.returncode == 0 and OLD_ENGINE in said, said
    until(lambda: east.run('host', 'agree', 'node', hashes['next'], '--timeout', 1)[0] == 0, "East's late consent")
    for owner in founders:
        owner.runs('poll', 'next', 1)
    join = 'host', 'join', 'harbour.json', '--at', late.address, '--name', 'late', '--component', 'poll', '--dir', 'node', *WAIT
    said = late.does(*join, '--accept-code', hashes['poll'], status=2)
    assert f'add --accept-code {hashes["next"]}' in said and not (late.node / 'node.toml').exists(), said
    with terminal(b'y\n') as (_, how):
        said = late.does(*join, **how)
    assert hashes['poll'] in said and hashes['next'] in said and not late.has_compiled(), said
    late.does(*RESTART)
    for owner in founders[:3]:
        owner.agrees('late')
    late.does(*RESTART, '--wait', *WAIT)
    late.runs('poll', 'next', 1)
    assert add() == 12


def kept(_):
    """a rotation that keeps the data keeps the module in force, and cannot name another"""
    old = (south.folder / 'poll.toml').read_text()
    south.does('compose', 'organism', 'poll', 'next.wasm', *POLL, '-o', 'swapped.toml')
    said = south.run('rotate', 'poll.toml', 'swapped.toml', '--dry-run', '--key', 'south.key', '-o', 'swap')[1]
    assert 'cannot be kept' in said and 'coalition upgrade' in said and old == (south.folder / 'poll.toml').read_text(), said
    rotating = south.start('rotate', 'node', '--component', 'poll', '--admit', east.does('key', 'show', 'east.key').strip(),
                           '--key', 'south.key', '-o', 'july', '--grace', '1h', *WAIT)
    for owner in *founders, late:
        said = owner.agrees('rotation')  # three of the five can complete it
        assert 'keeps the WebAssembly module' in said or (owner not in founders[:3] and re.search('has followed the quorum|has ended', said)), said
    said = rotating.communicate(timeout=3 * PATIENCE)[0]
    assert rotating.returncode == 0, said
    assert east.does('call', 'node', 'poll', 'add', '--key', 'east.key', *WAIT, stderr=subprocess.DEVNULL) == '22\n'
    until(lambda: late.code('poll') == [('running', hashes['next'], 1)] * 2, 'both deployments at the late host')


def added(_):
    """owners see the module that a rotation adds, and a release that was copied by hand waits for consent"""
    author(north, 'tides', step=3, memory_mib=16)
    north.does('compose', 'organism', 'tides', 'tides.wasm', '--key', 'north.key', '--public', *HOSTS, '-o', 'tides.toml')
    north.does('compose', 'coalition', 'harbour', 'poll.toml', 'tides.toml', '--module', 'atlas', '--key', 'north.key', *HOSTS,
               '-o', 'next.toml')
    rotating = north.start('rotate', 'node', 'next.toml', '--propose', '--window', 0, '--key', 'north.key', '-o', 'june', *WAIT)
    for owner in south, east, north:
        said = owner.agrees('rotation')
        assert hashes['tides'] in said and '16 MiB of memory' in said and OLD_ENGINE in said, said
    until((north.folder / 'june/release.json').exists, "the rotation's folder")
    shutil.copytree(north.folder / 'june', west.node / 'releases/june', ignore=shutil.ignore_patterns('*.new'))  # `rotate` still writes
    until(lambda: west.code('tides') == [('needs consent', hashes['tides'], None)], 'West to wait for consent')
    assert '16 MiB of memory' in west.does('host', 'agree', 'node', '--list')
    west.run('host', 'agree', 'node', hashes['tides'], '--refuse')
    assert not list(west.node.glob(f'code/*{hashes["tides"]}.allowed'))
    assert 'starts tides' in west.does('host', 'agree', 'node', hashes['tides'], '--yes')
    said = rotating.communicate(timeout=3 * PATIENCE)[0]
    assert rotating.returncode == 0, said
    assert north.does('call', 'node', 'tides', 'add', '--key', 'north.key', *WAIT, stderr=subprocess.DEVNULL) == '3\n'
    for owner in founders:
        owner.runs('tides', 'tides')


def private(_):
    """a private organism's module goes to no stranger, and consent does not cover a file that is changed later"""
    alone, guest = others
    (alone.folder / 'alone.host').write_text(
        alone.does('host', 'init', alone.address, '--name', 'alone', '--dir', 'node', stderr=subprocess.DEVNULL))
    alone.does('key', 'new', 'own.key')
    south.send('poll.wasm', alone)
    (alone.folder / 'other.wasm').write_bytes(wasm_bed.counter(step=7))
    for name in 'poll', 'other':
        text = alone.does('compose', 'organism', 'notes', f'{name}.wasm', '--key', 'own.key', '--hosts', 'alone.host',
                          stderr=subprocess.DEVNULL)
        (alone.folder / f'{name}.toml').write_text(text)
        hashes[name] = tomllib.loads(text)['content']['code']
    shutil.copy(alone.folder / 'poll.toml', alone.folder / 'notes.toml')
    alone.does('host', 'configure', 'notes.toml', '--dir', 'node', '--found', '--http', free_port(), '--accept-code', hashes['poll'])
    alone.does(*RESTART, '--wait', *WAIT)
    alone.send('notes.toml', guest)
    join = 'host', 'join', 'notes.toml', '--at', guest.address, '--name', 'guest', '--dir', 'node', '--accept-code', hashes['poll']
    until(lambda: 'alone does not give it to this key' in guest.run(*join, '--timeout', 3)[1], 'the refusal')
    assert not list(guest.node.glob('code/*'))
    alone.send('poll.wasm', guest)
    assert 'its upgrades are not known yet' in guest.does(*join, '--program', 'poll.wasm', *WAIT)
    alone.does('host', 'stop', 'node')
    shutil.copy(alone.folder / 'other.toml', alone.folder / 'notes.toml')
    assert 'waits for consent' in alone.does(*RESTART)
    assert alone.code('notes') == [('needs consent', hashes['other'], None)]
    assert 'waits for your consent' in alone.does('host', 'agree', 'node', '--yes', '--timeout', '100ms')
    assert not list(alone.node.glob(f'code/*{hashes["other"]}.allowed'))
    assert 'You agree' in alone.does('host', 'agree', 'node', hashes['other'])


def main():
    if wasm_bed.ENGINE is None:
        print(f'1..0 # SKIP {wasm_bed.MISSING}')
        return 0
    try:
        failed = play([no_consent, not_sent, founding, source_named, reports, damaged, no_engine, added, private, upgraded, kept], None, go_on=False)
        for log in TOP.glob('*/node/host.log') if failed else ():
            print(*(f'# {log.parent.parent.name}: {line}' for line in log.read_text().splitlines()[-8:]), sep='\n')
        return int(failed)
    finally:
        for owner in *founders, late, *others:
            owner.run('host', 'stop', 'node')


sys.exit(main())
