"""`backup` and `restore` of real nodes, each in a folder that stands for its machine.

  live_backup.py PROGRAM

Speaks TAP. TEST_LONG=1 takes the backups under a load that rolls segments and snapshots.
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

import coalition
from frame import PATIENCE, PROGRAM, facts, free_port, refused, run, until
from service_bed import Running
from tap import play

WAIT = ('--timeout', int(PATIENCE))
MAP = '[[surface]]\nkind = "map"\nname = "notes"\nlayout = "str>str"\n'
SIGNER = '[content]\ntype = "signer"\nscheme = "frost-schnorr-ed25519"\nthreshold = 2\ncommittee_size = 3\n'


class Machines(contextlib.ExitStack):
    """Founds components, given as NAME=(hosts, the end of NAME.toml), in a new working directory."""

    def __init__(self, **components):
        super().__init__()
        self.components, self.running = components, {}
        self.hosts = sorted({h for hosts, _ in components.values() for h in hosts})
        os.chdir(self.enter_context(tempfile.TemporaryDirectory()))
        self.callback(lambda: self.stop(list(self.running)))
        operator = facts('key', 'new', 'operator.key')['peer']
        address = {}
        for h in self.hosts:
            os.mkdir(h)
            listen = f'127.0.0.1:{free_port()}'
            address[h] = facts('key', 'new', f'{h}/node.key')['peer'] + '@' + listen
            files = ', '.join(f'{{ file = "{n}.toml" }}' for n, (hosts, _) in components.items() if h in hosts)
            Path(h, 'node.toml').write_text(f'key = "node.key"\nlisten = "{listen}"\ndir = "state"\ncomponents = [{files}]\n')
        for name, (hosts, end) in components.items():
            for folder in '.' + hosts:
                Path(folder, name + '.toml').write_text(
                    f'schema_version = 1\nkind = "organism"\nname = "{name}"\nacl = []\noperator = "{operator}"\n'
                    f'committee = {json.dumps([address[h] for h in hosts])}\ntrust = "all"\n{end}')
        self.start(self.hosts, '--found')

    def start(self, hosts, *options):
        for h in hosts:
            with open(h + '.log', 'ab') as log:
                self.running[h] = subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', f'{h}/node.toml', *options], stderr=log)

    def stop(self, hosts):
        for h in hosts:
            self.running[h].kill()
            self.running.pop(h).wait()

    def lose(self, hosts):
        self.stop(hosts)
        for h in hosts:
            shutil.rmtree(h)

    def healthy(self):
        for name in self.components:
            facts('committee', name + '.toml', '--component', name, '--wait', *WAIT)

    def back_up(self):
        self.healthy()
        for h in self.hosts:
            facts('backup', f'{h}/node.toml', '-o', f'{h}.backup', '--with-key')


def restore(host, *options):
    """The components whose logs came back."""
    return [log['component'] for log in facts('restore', f'{host}.backup', host, *options)['logs'] if log['from_backup']]


def recover(name, file=None):
    command = ('committee', file or name + '.toml', '--component', name, '--recover')
    until(lambda: 'survivor' in run(*command)[1], 'a survivor')
    facts(*command, '--accept-loss', '--key', 'operator.key', *WAIT)


def put(name, value):
    facts('put', name + '.toml', 'k', value, *WAIT)


def holds(name, value):
    until(lambda: run('get', name + '.toml', 'k')[1].strip() == value, f'{name} to hold {value}')


def has_log(host):
    answer = until(lambda: (r := run('status', '--node', f'{host}/node.toml', '--json'))[0] != 3 and r, host)
    return {c['component']: c['has_log'] for c in json.loads(answer[1])['nodes'][0]['components']}


def mistakes():
    """a damaged, foreign or misplaced backup is refused, and no data is written"""
    with Machines(solo=('a', MAP)) as m:
        put('solo', 'old')
        Path('a/state/found-once').touch()
        m.back_up()
        assert not os.path.exists('a.backup/data/found-once')
        assert all(p.stat().st_mode & 0o077 == 0 for p in Path('a.backup').rglob('*'))
        assert facts('backup', 'a/node.toml', '-o', 'plain')['left_out'] == ['a/node.key']
        refused(2, 'exists', 'backup', 'a/node.toml', '-o', 'plain')
        refused(2, 'inside', 'backup', 'a/node.toml', '-o', 'a/state/copy')
        refused(1, 'has a log', 'restore', 'plain', 'a')
        refused(2, 'no backup', 'restore', 'a', 'x')
        refused(2, 'own key', 'restore', 'plain', 'x')
        facts('key', 'new', 'x/node.key')
        refused(1, 'the backup is of node', 'restore', 'plain', 'x')
        refused(1, '--accept-loss', 'restore', 'a.backup', 'y')
        refused(1, 'still runs', 'restore', 'a.backup', 'y', '--accept-loss', *WAIT)
        manifest = facts('restore', 'plain', '--check')
        for name in manifest['files']:
            good = Path('plain', name).read_bytes()
            Path('plain', name).write_bytes(good[:-1] + bytes([good[-1] ^ 1]) if good else b'x')
            refused(1, f'{name}: it differs', 'restore', 'plain', 'z')
            Path('plain', name).write_bytes(good)
        manifest['files']['files/../files/node.toml'] = manifest['files']['files/node.toml']
        Path('plain/manifest.json').write_text(json.dumps(manifest))
        refused(2, 'outside', 'restore', 'plain', 'z')
        assert not any(map(os.path.exists, ('x/state', 'y/state', 'z', 'a/state/copy')))
        m.stop('a')
        segment = Path('a/state/log/000001.seg')
        segment.write_bytes(segment.read_bytes().replace(b'raft-id', b'raft-ID'))
        refused(1, 'damaged', 'backup', 'a/node.toml', '-o', 'bad')
        assert not os.path.exists('bad')


def outside():
    """files outside the node's folder are kept, restore says where they belong, and `releases` comes back"""
    with Machines(solo=('a', MAP)) as m:
        node, public = Path('a/node.toml'), Path('solo.toml').resolve()
        m.healthy()
        node.write_text(node.read_text().replace('solo.toml', str(public)) + 'releases = "releases"\n')
        os.mkdir('a/releases')
        m.back_up()
        m.lose('a')
        public.unlink()
        status, _, err = run('restore', 'a.backup', 'a', '--accept-loss')
        assert status == 2 and f'copy a.backup/outside{public} there' in err[-1] and not public.exists(), err
        shutil.copy(f'a.backup/outside{public}', public)
        assert restore('a', '--accept-loss') == ['solo'] and os.path.isdir('a/releases')


def majority():
    """old backups on two of three elect nobody, and the survivor's newer write stays"""
    with Machines(notes=('abc', MAP), solo=('a', MAP)) as m:
        put('notes', 'old')
        put('solo', 'old')
        m.back_up()
        put('notes', 'new')
        put('solo', 'new')
        m.healthy()
        m.lose('ab')
        assert restore('b') == []
        m.start('b')
        assert restore('a', '--accept-loss') == ['solo']
        m.stop('c')
        m.start('a')
        assert has_log('a') == {'notes': False, 'solo': True} and has_log('b') == {'notes': False}
        m.start('c')
        recover('notes')
        holds('notes', 'new')
        holds('solo', 'old')


def disaster():
    """with every machine lost, exactly one log comes back, and the committee goes on from it"""
    with Machines(notes=('abc', MAP)) as m:
        put('notes', 'old')
        m.back_up()
        put('notes', 'lost')
        m.lose('abc')
        restore('b')
        m.start('b')
        refused(3, 'may still have its log', 'restore', 'a.backup', 'a', '--accept-loss', '--timeout', 1)
        restore('c')
        m.start('c')
        assert restore('a', '--accept-loss') == ['notes']
        m.lose('b')
        refused(3, 'may still have its log', 'restore', 'b.backup', 'b', '--accept-loss', '--timeout', 1)
        m.start('a')
        assert restore('b', '--accept-loss') == []
        m.start('b')
        recover('notes')
        holds('notes', 'old')
        put('notes', 'later')


def signer():
    """a signer that lost every machine keeps its key, and repeats no nonce"""
    def nonces():
        found = set()
        for text in 'xyz':
            signature = facts('signer', 'request', 'key.toml', '--text', text, *WAIT)['signature']
            facts('signer', 'verify', 'key.toml', '--text', text, '--signature', signature)
            found.add(signature[:64])
        return found

    with Machines(key=('abc', SIGNER)) as m:
        facts('signer', 'create', 'key.toml', '--key', 'operator.key', *WAIT)
        before = nonces()
        m.back_up()
        lost = nonces()
        m.lose('abc')
        for h in 'abc':
            os.mkdir(h)
            shutil.copy('key.toml', h)
        restore('b')
        restore('c')
        m.start('bc')
        assert 'key' in restore('a', '--accept-loss')
        m.start('a')
        recover('key')
        assert len(before | lost | nonces()) == 9


def zipnet():
    """a backup has the seat that the settings name, but not the note that would let a server open the running slot"""
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        facts('lattice', 'new', 'mix', '--only', 'zipnet', '-o', 'mix')
        with Running(folder, 'mix/coalition.toml') as up:
            note = until(lambda: next(Path(up.dir).glob('*/state/notes/*/opened*'), None), 'an opened slot')
            plain = facts('backup', note.parents[3] / 'node.toml', '-o', 'backup')
            whole = facts('backup', note.parents[3], '-o', 'with-keys', '--with-key')
        assert not [name for name in plain['files'] if 'opened' in name or name.endswith('.seat')]
        assert any(name.endswith('.seat') for name in plain['left_out'])
        assert any(name.endswith('.seat') for name in whole['files']) and whole['left_out'] == []
        for directory in 'mix', up.dir:
            facts('backup', directory, '-o', f'{directory}.backup', '--with-key')
        for directory in 'mix', up.dir:
            shutil.rmtree(directory)
            facts('restore', f'{directory}.backup', directory, '--accept-loss')
        assert not note.exists()
        with Running(folder, 'mix/coalition.toml'):
            until(note.exists, 'a slot that the restored server opens')


def whole_up():
    """the directory of a stopped `up` comes back with every member, and never with only some"""
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        Path('map.toml').write_text(f'schema_version = 1\nkind = "organism"\nname = "notes"\ntrust = "all"\n{MAP}')
        with Running(folder, 'map.toml') as up:
            facts('put', up.dir, 'k', 'kept', *WAIT)
            facts('committee', up.file, '--wait', *WAIT)
            refused(1, 'stop them all', 'backup', up.dir, '-o', 'backup')
        refused(2, "only a node's data", 'backup', f'{up.dir}/notes-1/state', '-o', 'backup')
        manifest = facts('backup', up.dir, '-o', 'backup', '--with-key')
        assert len(manifest['logs']) == 3 and manifest['loaded'] and manifest['left_out'] == []
        shutil.rmtree(f'{up.dir}/notes-1')
        refused(2, 'each node by itself', 'backup', up.dir, '-o', 'partial')
        refused(1, 'has a log', 'restore', 'backup', up.dir, '--accept-loss')
        shutil.rmtree(up.dir)
        facts('restore', 'backup', up.dir, '--accept-loss')
        assert len(list(Path(up.dir).glob('*/state/restored/*'))) == 3
        with Running(folder, 'map.toml') as up:
            assert run('get', up.dir, 'k', *WAIT)[1].strip() == 'kept'
            facts('put', up.dir, 'k', 'later', *WAIT)
        for key in 'stores', 'folders', 'executables':
            Path('backup/manifest.json').write_text(json.dumps({**manifest, key: ['../escaped']}))
            refused(2, 'outside', 'restore', 'backup', 'elsewhere', '--accept-loss')


def under_load():
    """a backup taken during writes has every write that was acknowledged before it began"""
    acknowledged, stop = [0], threading.Event()
    wanted = 6000 if os.environ.get('TEST_LONG') else 100

    def load():
        with coalition.Agent() as agent:
            notes = agent.bind_file('solo.toml').open('notes', PATIENCE)
            while not stop.is_set():
                notes['k'] = str(acknowledged[0] + 1).ljust(60000)
                acknowledged[0] += 1

    with Machines(solo=('a', MAP)) as m:
        m.healthy()
        writer = threading.Thread(target=load)
        writer.start()
        try:
            for backups in range(1, 11):
                until(lambda: acknowledged[0] >= backups * wanted // 10, 'more writes')
                before = acknowledged[0]
                shutil.rmtree('a.backup', ignore_errors=True)
                said = facts('backup', 'a/node.toml', '-o', 'a.backup', '--with-key')
                assert said['logs'][0]['entries'] > before
        finally:
            stop.set()
            writer.join()
        assert not os.environ.get('TEST_LONG') or any(name.endswith('.snap') for name in said['files'])
        m.lose('a')
        restore('a', '--accept-loss')
        m.start('a')
        until(lambda: int(run('get', 'solo.toml', 'k')[1] or 0) >= before, 'the last write')


sys.exit(1 if play([mistakes, outside, majority, disaster, signer, zipnet, whole_up, under_load]) else 0)
