"""A bridge with machines to sell, for tests and demos. Every address here is one of its own namespaces.

    if why := isolate(PROGRAM): ...skip...       # first: this process moves to a network of its own
    with Site(folder, PROGRAM) as site:
        workload = site.workload(site.image())
        with Running(folder, *site.bridge(site.metal())) as up:
            ...                                  # `compute shell` with up.file
"""
import contextlib
import functools
import hashlib
import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
import tomllib
from http.server import SimpleHTTPRequestHandler
from pathlib import Path

from cloud import machine
from cloud.machine import DENIED, GATEWAY, Machine, until
from cloud.server import Server
from program import ROOT
from service_bed import put_on_raft

SSHD = '/usr/sbin/sshd'


def runner_of(program):
    folder = Path(program).resolve().parent
    installed = folder / 'coalition-run'
    return installed if installed.exists() else folder.parent / 'run/coalition-run'


def isolate(program):
    """Returns why no machine can run here, or None."""
    if not all(map(shutil.which, ('busybox', 'ip', 'nft', 'curl', 'ssh', 'openssl', SSHD, runner_of(program)))):
        return 'it needs `tools/setup sandbox`'
    return machine.isolate()


def output(*command):
    return subprocess.check_output(list(map(str, command)), text=True).strip()


def keygen(path):
    """Makes an SSH key, and returns its public line."""
    path.unlink(missing_ok=True)
    output('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-C', '', '-f', path)
    return Path(f'{path}.pub').read_text().strip()


def trust_emulator(program, up, emulator):
    """Makes the module of a running coalition judge quotes by an emulator's root and collateral."""
    output(program, 'compute', 'trust', up.file, '--key', up.key, '--root', emulator / 'root.pem')
    output(program, 'compute', 'collateral', up.file, '--docs', *emulator.glob('collateral/*'))


class Store(SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        with contextlib.suppress(ConnectionError):
            if not self.path.startswith('/endless/'):
                return super().do_GET()
            self.send_response(200)
            self.end_headers()
            while True:
                self.wfile.write(bytes(1 << 16))


class Host(Machine):
    """A metal host with the stock sshd."""

    def __init__(self, folder):
        super().__init__()
        self.key, self.host_key = folder / f'metal-{self.number}.key', folder / f'host-{self.number}.key'
        self.pinned = keygen(self.host_key)
        keygen(self.key)

    def start(self):
        self.boot(f'{SSHD} -f /dev/null -h {self.host_key} -o AuthorizedKeysFile={self.key}.pub -o StrictModes=no '
                  f'-o ListenAddress={self.address} -o AuthenticationMethods=publickey -o SetEnv=HOME=/run')
        until(lambda: socket.create_connection((self.address, 22), 1).close() or True, 'sshd to listen')


class Site(contextlib.ExitStack):
    def __init__(self, folder, program):
        super().__init__()
        self.folder, self.program, self.runner = Path(folder).resolve(), os.path.abspath(program), runner_of(program)
        self.store, self.home, self.hosts = self.folder / 'store', self.folder / 'bridge', []
        self.store.mkdir()
        (self.store / 'run').symlink_to(self.runner)
        self.url = self.enter_context(Server(GATEWAY, functools.partial(Store, directory=self.store))).url

    def add(self, tar):
        """Puts an image into the store, and returns its hash."""
        return output(self.runner, 'add', tar, self.store)

    def image(self, programs=(), files=None):
        """An image of busybox, these programs in /bin with their libraries, and {path: text}."""
        with tempfile.TemporaryDirectory(dir=self.folder) as scratch:
            root = Path(scratch, 'root')
            (root / 'bin').mkdir(parents=True)
            output(shutil.copy(shutil.which('busybox'), root / 'bin'), '--install', root / 'bin')
            for program in programs:
                (root / 'bin' / Path(program).name).unlink(missing_ok=True)
                shutil.copy(program, root / 'bin')
                for library in map(Path, re.findall(r'(/\S+) \(0x', output('ldd', program))):
                    # The image has no ld.so.conf, so only the loader keeps its folder.
                    folder = root / (library.parent.relative_to('/') if library.name.startswith('ld-') else 'usr/lib')
                    folder.mkdir(parents=True, exist_ok=True)
                    shutil.copy(library, folder)
            for path, text in (files or {}).items():
                (root / path.lstrip('/')).parent.mkdir(parents=True, exist_ok=True)
                (root / path.lstrip('/')).write_text(text)
            output('tar', '-C', root, '-cf', f'{scratch}/tar', '.')
            return self.add(f'{scratch}/tar')

    def workload(self, image, millicores=500, ram_mib=256, **more):
        """The path of a new workload file; more: region, tdx, mrtd, rtmr1, rtmr2."""
        content = {'type': 'workload', 'image': image, 'min_cpu_millicores': millicores, 'min_ram_mib': ram_mib, **more}
        with tempfile.NamedTemporaryFile('w', suffix='.toml', dir=self.folder, delete=False) as file:
            file.write('schema_version = 1\nkind = "organism"\nname = "job"\nacl = []\n[content]\n')
            file.writelines(f'{key} = {json.dumps(value)}\n' for key, value in content.items())
        return file.name

    def metal(self, region='home', kind='metal', more=''):
        """Starts one more host, and returns its [[backend]]."""
        host = Host(self.folder)
        self.hosts.append(host)
        self.callback(host.halt)
        host.start()
        return (f'[[backend]]\nkind = "{kind}"\nmachines = [{{ {more}host = "{host.address}", key = "{host.key}", '
                f'host_key = "{host.pinned}", run = "{self.runner}", region = "{region}", address = "{host.address}", '
                'ports = [2200, 2299], millicores = 8000, ram_mib = 8192, core = "0.02", gib = "0.002" }]\n')

    def qemu(self, launch, region='home'):
        """The same for a host of measured guests, which it boots with this command. Builds their image."""
        self.guest = self.folder / 'guest'
        if not self.guest.exists():
            output(self.program, 'image', 'build', Path(ROOT, 'programs/run/image.toml'), '-o', self.guest)
        return self.metal(region, 'qemu', f'guest = "{self.guest}", launch = "{launch}", ')

    def measured(self, requester, programs=(), files=None):
        """After qemu(): a workload that only this peer can rent. Its file, its archive, and its published measurements."""
        image = self.image(programs, {'/etc/coalition/requesters': requester + '\n', **(files or {})})
        archive, published = self.store / image, self.folder / f'{image[:16]}.json'
        said = json.loads(output(self.program, 'image', 'measure', self.guest, '--workload', archive, '--published', published, '--json'))
        return self.workload(image, 1000, 1024, **{k: said[k] for k in ('mr_td', 'rtmr1', 'rtmr2')}), archive, published

    def configure(self, *backends, cap='50.00', month='900.00', **settings):
        """Writes the bridge's settings."""
        settings = {'secret': 'bridge.secret', 'images': [self.url], 'deny': [DENIED + '/32'], 'ends': 'process', **settings}
        self.home.mkdir(exist_ok=True)
        (self.home / 'bridge.settings.toml').write_text('\n'.join([
            *(f'{key} = {json.dumps(value)}' for key, value in settings.items()),
            f'cap = {{ day = "{cap}", month = "{month}", grant = "2000.00" }}',
            f'runner = {{ url = "{self.url}/run", sha256 = "{hashlib.sha256(self.runner.read_bytes()).hexdigest()}" }}', *backends]))

    def bridge(self, *backends, join=None, options=(), **settings):
        """Runs `bridge new` and returns the arguments of `up`. The first is a new coalition file, or `join`. Anybody may rent."""
        self.configure(*backends, **settings)
        has_module = join and 'compute' in tomllib.loads(Path(join).read_text(encoding='utf-8'))
        options = [*options, *(['--join', join] if join else []), *([] if has_module else ['--admit', 'all'])]
        file = json.loads(output(self.program, 'bridge', 'new', '-o', self.home, '--json', *options))['file']
        parts = [p for p in (self.home / 'bridge.toml', self.home / 'zipnet.toml') if p.exists()]
        put_on_raft(*parts, *([] if has_module else [file]))
        return [file, *(word for part in parts for word in ('--with', str(part)))]
