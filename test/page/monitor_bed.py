"""Nodes with something in every section of the page.

a, b and c run an Atlas that wants tickets, a correlator and an oracle over two feeds, and a map
with markup for a name. The nodes east and west run a feed each, and west also a replica of east's.
"""
import json
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request
from pathlib import Path

from live_bed import PROGRAM, answered, ask, checked
from tap import PATIENCE, free_port, play, until
from wire_bed import dies_with_us

MEMBERS, FEEDS = ('a', 'b', 'c'), ('east', 'west')
MARKUP = '<b>notes & more'
PAIR = 'pairs = [{ base = "EUR", quote = "USD", scale = 5 }]'
TICKS = '''exec:while echo '{"pair":"EUR/USD","price":"1.08421","time_ms":'$(date +%s%3N)'}'; do sleep 0.5; done'''


class Node:
    def __init__(self, folder):
        folder.mkdir()
        self.folder, self.port, self.process = folder, free_port(), None
        self.url = f'http://127.0.0.1:{self.port}/'
        self.contact = ask('host', 'init', f'127.0.0.1:{free_port()}', '--dir', folder)['contact']
        self.peer, self.address = self.contact.split('@')

    def configure(self, *args):
        checked('host', 'configure', *args, '--dir', self.folder, '--listen', self.address, '--http', str(self.port), '--found')
        self.token = ask('page', self.folder)['token']

    def start(self):
        with open(self.folder / 'log', 'ab') as log:
            self.process = subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', self.folder / 'node.toml'], stdin=subprocess.DEVNULL,
                                            stderr=log, preexec_fn=dies_with_us)

    def stop(self):
        if self.process is not None:
            self.process.terminate()
            assert self.process.wait(PATIENCE) == 0, (self.folder / 'log').read_text()

    def data(self, path):
        status, text = fetch(f'{self.url}_page/{path}', self.token)
        assert status == 200, (path, status, text)
        return json.loads(text)

    def component(self, name):
        return next(c for c in self.data('overview')['components'] if c['name'] == name)


def fetch(url, token=None):
    """(status, text)"""
    request = urllib.request.Request(url, headers={'Authorization': f'Bearer {token}'} if token else {})
    try:
        answer = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE)
    except urllib.error.HTTPError as refusal:
        answer = refusal
    with answer:
        return answer.status, answer.read().decode()


class Scene(dict):
    def __init__(self, folder):
        super().__init__({name: Node(folder / name) for name in MEMBERS + FEEDS})
        self.folder, self.file, self.key = folder, folder / 'coalition.toml', folder / 'operator.key'
        self.operator = ask('key', 'new', self.key)['peer']
        self.ids = {}
        self.write_organisms()
        self.write_coalition()
        for name in MEMBERS:
            self.issue_ticket(name, days=90)
            self[name].configure(self.file)
        for name in FEEDS:
            checked('deploy', folder / f'{name}.toml', '--component', f'feed.{name}', '--key', self.key,
                    '-o', folder / f'feed.{name}.deployment')
            self[name].configure(self.file, '--source', f'feed.{name}={TICKS}')
        west = self['west'].folder / 'node.toml'
        west.write_text(west.read_text().removesuffix(']\n') + '{ file = "../east.toml", replica = true }]\n')

    def issue_ticket(self, name, days):
        checked('tickets', 'issue', self.file, '--key', self.key, '--scope', 'read write', '--sub', self[name].peer, '--aud', 'atlas',
                '--days', str(days), '-o', self[name].folder / 'atlas.ticket')

    def committee(self, names):
        return f'committee = {[f"{name}={self[name].contact}" for name in names]}\ntrust = "all"'

    def organism(self, role, name, members, rest):
        path = self.folder / f'{role}.toml'
        path.write_text(f'schema_version = 1\nkind = "organism"\nname = "{name}"\noperator = "{self.operator}"\n'
                        f'{self.committee(members)}\n{rest}\n')
        self.ids[role] = ask('organism', path)['stable_id']

    def write_organisms(self):
        for name in FEEDS:
            self.organism(name, f'feed.{name}', [name], f'[content]\ntype = "price-feed"\n{PAIR}')
        feeds = ', '.join(f'{{ stable_id = "{self.ids[name]}", operator = "{self.operator}" }}' for name in FEEDS)
        span = ''.join(f'[[span.organism]]\nrole = "{name}"\nstable_id = "{self.ids[name]}"\n' for name in FEEDS)
        self.organism('correlator', 'correlate.eur', MEMBERS, '[content]\ntype = "correlate"\nbase = "EUR"\n'
                      f'quote = "USD"\nscale = 5\nmembers = [{feeds}]\n{span}')
        self.organism('oracle', 'oracle.eur', MEMBERS, f'[content]\ntype = "oracle"\n{PAIR}\nsources = [{feeds}]\n{span}')
        self.organism('notes', MARKUP, MEMBERS, 'surface = [{ kind = "map", name = "notes", layout = "str>str" }]')

    def write_coalition(self):
        members = ''.join(f'[[organism]]\nrole = "{role}"\nstable_id = "{id_}"\nconfig = "{role}.toml"\n'
                          for role, id_ in self.ids.items())
        self.file.write_text(f'''schema_version = 1
            instance_name = "watched"
            operator = "{self.operator}"
            {members}
            [atlas]
            instance = "default"
            acl = [{{ require = "own-issuer" }}, {{ require = "readers" }}]
            {self.committee(MEMBERS)}
            [ticket_issuer]
            name = "watched.tickets"
            acl = []
            committee = ["{self.operator}@127.0.0.1:{free_port()}"]''')

    def start(self):
        for node in self.values():
            node.start()
        checked('committee', self.file, '--wait', '--timeout', str(PATIENCE - 5))
        until(lambda: self['a'].component('correlate.eur')['commits'], 'the first bin')

    def be_refused(self):
        """Reads the Atlas without a ticket, until node a has refused it."""
        until(lambda: answered('atlas', 'list', self.file)[0] == 1 and self['a'].component('atlas')['refusals'], 'a refusal')


def play_on_scene(cases, companion):
    """A whole test. The cases get the scene, and the value of the context manager companion(scene)."""
    with tempfile.TemporaryDirectory(prefix='coalition-monitor-') as folder:
        scene = Scene(Path(folder))
        try:
            scene.start()
            with companion(scene) as other:
                failed = play(cases, scene, other)
        finally:
            for node in scene.values():
                node.stop()
    sys.exit(1 if failed else 0)
