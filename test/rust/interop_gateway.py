#!/usr/bin/env python3
"""The gateway between `coalition up` and a program that is built on the real mosaik alone (rust/mosaik/peer).

  interop_gateway.py PROGRAM

Speaks TAP. The cases share one committee and one peer, and each goes on where the last one ended.
"""
import collections
import contextlib
import os
import signal
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

import mosaik_bed
from program import Up, run
from tap import PATIENCE, Missing, free_port, note, play, until

DESK = Path(__file__).resolve().parents[2] / 'rust/mosaik/example/desk.toml'
LIBRARY = str(Path(os.environ['MOSAIK_LIBRARY']).resolve().parent)
COUNT = 10000
SLOW = 5 * PATIENCE  # after a kill, mosaik takes up to two minutes to subscribe again
CONFIG = '''
file = "{file}"

[mosaik]
network = "mosaik.universe"
listen = "127.0.0.1:{port}"
relay = "{relay}"
peers = ["{peer}@127.0.0.1:{peer_port}"]
dht = false

[[export]]
surface = "news"

[[export]]
surface = "notes"

[[import]]
stream = "sensors"
producers = ["{peer}"]
surface = "readings"
numbered = true

[[import]]
stream = "gossip"
producers = ["{producer}"]
surface = "chat"
'''


def encoded(text: str) -> str:
    """The hex of a short text in postcard."""
    return (bytes([len(text)]) + text.encode()).hex()


def gateway(*args: object, given: str = '') -> subprocess.CompletedProcess[str]:
    return subprocess.run([mosaik_bed.program('coalition-gateway'), *map(str, args)], input=given, text=True,
                          capture_output=True, timeout=SLOW)


class Peer(mosaik_bed.Talker):
    """mosaik-peer. `lines` has the words of what it has printed, by the first of each line."""

    def __init__(self) -> None:
        self.port = free_port()
        super().__init__([mosaik_bed.program('mosaik-peer'), self.port])
        self.id = self.hear()
        self.lines: dict[str, list[list[str]]] = collections.defaultdict(list)
        assert self.stdout
        threading.Thread(target=self.listen, args=[os.dup(self.stdout.fileno())], daemon=True).start()

    def listen(self, fd: int) -> None:
        with open(fd, encoding='ascii') as lines:
            for word, *rest in map(str.split, lines):
                self.lines[word].append(rest)

    def wait_for_items(self, count: int) -> None:
        until(lambda: len(self.lines['item']) >= count, f'{count} items at the peer', SLOW)

    def stored(self) -> int:
        return int(self.lines['stored'][-1][0]) if self.lines['stored'] else 0

    def entries(self) -> dict[str, str]:
        return {key: value for _, key, value, _ in self.lines['entry'] if key}


class Site(contextlib.ExitStack):
    """A committee, a relay, a peer, and the gateway between them."""
    process: subprocess.Popen[bytes] | None = None

    def open(self) -> None:
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.relay = self.enter_context(mosaik_bed.Relay())
        (desk := self.folder / DESK.name).write_text('trust = "all"\n' + DESK.read_text())
        self.up = self.enter_context(Up(self.folder, desk))
        self.peer, self.config = self.enter_context(Peer()), self.folder / 'gateway.toml'
        self.configure(self.peer)
        shown = gateway('show', self.config)
        assert shown.returncode == 0, shown.stderr
        self.ids = {words[-1]: words[1] for words in map(str.split, shown.stdout.splitlines())}
        self.news = 0
        self.callback(self.stop, signal.SIGKILL)

    def configure(self, peer: Peer, producer: Peer | None = None) -> None:
        self.config.write_text(CONFIG.format(file=self.up.dir, port=free_port(), relay=self.relay.url, peer=peer.id,
                                             peer_port=peer.port, producer=(producer or peer).id))

    def start(self) -> None:
        with open(self.folder / 'gateway.log', 'ab') as log:
            self.process = subprocess.Popen([mosaik_bed.program('coalition-gateway'), 'run', self.config], stderr=log)

    def stop(self, signo: signal.Signals) -> int | None:
        if self.process:
            self.process.send_signal(signo)
        return self.process.wait(PATIENCE) if self.process else None

    def log(self) -> str:
        return (self.folder / 'gateway.log').read_text()

    def do(self, *args: object) -> str:
        ran = run(*args)
        assert ran.status == 0, ran
        return ran.out

    def publish(self, last: int) -> None:
        for first in range(self.news + 1, last + 1, 100):
            items = [f'news {n}' for n in range(first, min(first + 100, last + 1))]
            self.do('collection', 'write', self.up.dir, 'desk', 'stream', 'news', 'append', *items, '--timeout', PATIENCE)
        self.news = last

    def tail(self, stream: str, count: int) -> list[str]:
        return self.do('get', self.up.dir, '--stream', stream, '--oldest', '-n', count).splitlines()

    def check(self, *excerpts: str, stream: str = 'news') -> subprocess.CompletedProcess[str]:
        return gateway('check', '--trust', self.up.dir, stream, given='\n'.join(excerpts))


def running(site: Site) -> Site:
    if not site.process:
        mosaik_bed.program('coalition-gateway')
        raise Missing('an earlier case failed')
    return site


def builds(site: Site) -> None:
    """the gateway builds against this library, and starts"""
    mosaik_bed.program('coalition-gateway')
    os.environ['LD_LIBRARY_PATH'] = LIBRARY
    mosaik_bed.cargo('build', '--release', '--workspace', COALITION_LIB_DIR=LIBRARY)
    site.open()
    site.start()
    until(lambda: 'comes in' in site.log(), 'the gateway')
    assert 'public name service' in site.log()
    assert (site.folder / 'gateway.state' / 'mosaik.key').stat().st_mode & 0o777 == 0o600
    assert 'another gateway uses' in gateway('run', site.config).stderr


def mistakes(site: Site) -> None:
    """a mistake in its file is named, and a file with a byte order mark and CRLF is read"""
    good, path = running(site).config.read_text(), site.folder / 'other.toml'
    for right, wrong, said in (('surface = "news"', 'surface = "nwes"', 'the file declares: '),
                               ('dht =', 'dth =', 'unknown field `dth`'),
                               ('surface = "chat"', 'surface = "notes"', 'is not a stream'),
                               ('surface = "chat"', 'surface = "readings"', 'for itself'),
                               ('surface = "notes"', 'surface = "news"', 'twice'),
                               (f'producers = ["{site.peer.id}"]', 'producers = []', 'list their peer ids'),
                               ('@127.0.0.1:', '@nowhere:', 'is not IP:PORT'),
                               ('relay = "http://', 'relay = "', 'expected a URL'),
                               ('file =', 'expect = "00"\nfile =', 'expect: expected 64 hex digits'),
                               ('file =', f'expect = "{"1" * 64}"\nfile =', 'does not have the expected pin')):
        path.write_text(good.replace(right, wrong))
        ran = gateway('show', path)
        assert ran.returncode == 1 and said in ran.stderr and str(path) in ran.stderr, (wrong, ran)
    path.write_text(good, encoding='utf-16')
    assert 'not UTF-8' in gateway('show', path).stderr
    path.write_text(good, encoding='utf-8-sig', newline='\r\n')
    assert site.ids['news'] in gateway('show', path).stdout


def restricted(site: Site) -> None:
    """a surface that only some may read is exported only if the file calls it public"""
    acl = f'acl = [{{ require = "peers", peers = ["{"05" * 32}"] }}, {{ require = "readers" }}]\n'
    (site.folder / 'restricted.toml').write_text(acl + DESK.read_text(encoding='utf-8'), encoding='utf-8')
    path = site.folder / 'other.toml'
    text = 'file = "restricted.toml"\n[mosaik]\nnetwork = "mosaik.universe"\n[[export]]\nsurface = "news"\n'
    path.write_text(text, encoding='utf-8')
    assert (ran := gateway('show', path)).returncode == 1 and 'public = true' in ran.stderr, ran
    path.write_text(text + 'public = true\n', encoding='utf-8')
    assert (ran := gateway('show', path)).returncode == 0, ran


def exchange(site: Site) -> None:
    """10,000 items cross each way, in order and once, although the gateway is killed on the way"""
    peer = running(site).peer
    peer.tell('read', site.ids['news'])
    site.publish(3000)
    peer.wait_for_items(1000)
    peer.tell('write', 'sensors', 6000)
    until(lambda: peer.stored() >= 1000, 'the first readings', SLOW)
    site.stop(signal.SIGKILL)
    note(f'killed after {len(peer.lines["item"])} items out and {peer.stored()} in')
    site.publish(8000)  # further behind the newest certificate than an exhibit reaches
    peer.tell('write', 'sensors', COUNT)
    site.start()
    site.publish(COUNT)
    peer.wait_for_items(COUNT)
    until(lambda: peer.stored() >= COUNT, 'all readings', SLOW)
    numbers = range(1, COUNT + 1)
    assert peer.lines['item'] == [[str(n), encoded(f'news {n}')] for n in numbers]
    assert peer.stored() == COUNT
    for n, line in zip(numbers, site.tail('readings', COUNT), strict=True):
        assert line.startswith(f'{n} ') and f'"reading {n}"' in line, line


def proofs(site: Site) -> None:
    """every item is proven offline, and an altered one is not"""
    excerpts = [words[0] for words in running(site).peer.lines['excerpt']]
    checked = site.check(*excerpts)
    assert checked.returncode == 0, checked.stderr
    assert set(checked.stdout.splitlines()) == {' '.join(words) for words in site.peer.lines['item']} != set()
    honest = next(excerpt for excerpt in excerpts if encoded('news 777') in excerpt)
    forged = site.check(honest.replace(encoded('news 777'), encoded('news 778')))
    assert forged.returncode == 1 and not forged.stdout and 'item 777 is not what was certified' in forged.stderr, forged
    assert 'another stream' in site.check(honest, stream='chat').stderr
    assert site.check('').returncode == 1


def maps(site: Site) -> None:
    """a map's entries, changes and removals go out with proofs"""
    def proven(proof: str) -> tuple[int, str]:
        (site.folder / 'proof').write_text(proof)
        return run('check', 'proof', site.folder / 'proof', '--trust', site.up.dir)[:2]

    peer = running(site).peer
    for key in ('kept', 'gone'):
        site.do('put', site.up.dir, key, 'old')
    peer.tell('watch', site.ids['notes'])
    until(lambda: len(peer.entries()) == 2, 'the entries', SLOW)
    site.do('put', site.up.dir, 'kept', 'changed')
    site.do('del', site.up.dir, 'gone')
    until(lambda: peer.entries() == {encoded('kept'): encoded('changed'), encoded('gone'): '-'}, 'the changes')
    proof = next(proof for _, _, value, proof in peer.lines['entry'] if value == encoded('changed'))
    status, said = proven(proof)
    assert status == 0 and '"changed"' in said, said
    assert proven(proof.replace(encoded('changed'), encoded('chanted')))[0] != 0
    peer.tell('look-up', site.ids['notes'], encoded('never'))
    assert 'absent' in proven(until(lambda: peer.lines['found'], 'the look-up', SLOW)[0][3])[1]


def plain(site: Site) -> None:
    """a plain stream comes in as it is, without the items that are too large or not of its layout"""
    running(site).peer.tell('tell', 'gossip', encoded('one'), '05ff', '61' * 140000, encoded('two'))
    assert site.tail('chat', 2) == ['1 "one"', '2 "two"']
    assert 'dropped an item' in site.log() and 'too large' in site.log()


def resumes(site: Site) -> None:
    """after SIGTERM it goes on where it was, a latecomer gets everything, and only the listed producer is heard"""
    def hears_more() -> bool:
        site.publish(site.news + 1)
        return any(int(first) > COUNT for first, in site.peer.lines['heard'])

    running(site)
    until(hears_more, 'an item that nobody asked for', SLOW)
    assert site.stop(signal.SIGTERM) == 0
    with Peer() as late:
        site.configure(late, producer=site.peer)
        late.tell('tell', 'gossip', encoded('unlisted'))
        late.tell('read', site.ids['news'])
        late.tell('watch', site.ids['notes'])
        site.start()
        late.wait_for_items(site.news)
        assert late.lines['item'] == [[str(n), encoded(f'news {n}')] for n in range(1, site.news + 1)]
        until(lambda: late.entries() == {encoded('kept'): encoded('changed')}, 'the map', SLOW)
        assert int(site.log().rpartition('from item ')[2].split()[0]) > COUNT
        site.do('collection', 'write', site.up.dir, 'desk', 'stream', 'chat', 'append', 'three')
        assert site.tail('chat', 3)[2] == '3 "three"'
    assert not site.peer.lines['error'] and not late.lines['error']


def lints(_: Site) -> None:
    """rustfmt and clippy have nothing to say"""
    mosaik_bed.cargo('fmt', '--all', '--check')
    mosaik_bed.cargo('clippy', '--release', '--workspace', '--', '-D', 'warnings', COALITION_LIB_DIR=LIBRARY)


with Site() as shared:
    failed = play([builds, mistakes, restricted, exchange, proofs, maps, plain, resumes, lints], shared)
    if failed and shared.process:
        for logged in shared.log().splitlines():
            note(logged)
sys.exit(1 if failed else 0)
