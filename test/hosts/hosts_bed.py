"""Hosts on one machine. Each has an address on a wire of the test's own, a name in everybody's
/etc/hosts, and its own empty /etc, /var, /run, /opt and /usr/local.

A test that imports this is called as installation.py says, with MK_WIRE set. It needs root, since
services run as other users. It has a pid namespace, so all that it started ends with it.
"""
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from installation import prefix
from run_page import missing
from tap import PATIENCE, Missing, Unanswered, note, play, skip_all, until
from wire_bed import Tool, Wire, isolate

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
PRIVATE = ('etc', 'var', 'run', 'opt', 'usr/local')
PATH = '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'


class Shell:
    """Runs scripts somewhere. A subclass has `name` and attempt()."""
    patience = PATIENCE

    def run(self, script, prints='', status=0):
        """Its output. until() tries again when the status or the output is another."""
        ran = self.attempt(script)
        if ran.returncode != status or missing(prints, ran.stdout):
            raise Unanswered(f'{self.name}: {script}\nended with {ran.returncode}:\n{ran.stdout}expected:\n{prints}')
        return ran.stdout

    def eventually(self, script, prints=''):
        until(lambda: [self.run(script, prints)], script, self.patience)


class Host(Shell):
    def __init__(self, hosts, name, index):
        self.name, self.index, self.folder = name, index, hosts.folder / name
        self.home = self.folder / 'home'
        self.env = {'PATH': f'{hosts.folder}/bin:{PATH}', 'TEST_HOSTS': str(hosts.folder),
                    'HOME': str(self.home), 'LC_ALL': 'C.UTF-8'}
        for folder in (*PRIVATE, 'home', 'var/lib', 'etc/default', 'run/systemd/system'):
            (self.folder / folder).mkdir(parents=True)
        for file, text in {'passwd': 'root:x:0:0::/root:/bin/sh\n', 'group': 'root:x:0:\n', 'hosts': hosts.table,
                           'nsswitch.conf': 'passwd: files\ngroup: files\nhosts: files\n'}.items():
            (self.folder / 'etc' / file).write_text(text)
        mounts = hosts.mount_python + ''.join(f'mount -n --bind {self.folder}/{folder} /{folder}; ' for folder in PRIVATE)
        self.holder = Tool(*hosts.wire.inside(index, ['unshare', '--mount', 'sh', '-ec', mounts + 'echo ready; exec cat']))
        (self.folder / 'pid').write_text(str(self.holder.process.pid))

    def inside(self, *command):
        return ['nsenter', f'--target={self.holder.process.pid}', '--net', '--mount', 'env', '-C', self.home, *command]

    def attempt(self, script):
        return subprocess.run(self.inside('bash', '-euo', 'pipefail', '-c', script), env=self.env, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              timeout=5 * PATIENCE)

    def type(self, block):
        """Runs a block of run_page.blocks()."""
        if 'eventually' in block.options:
            self.eventually(block.script, block.prints or '')
        else:
            self.run(block.script, block.prints or '', int(block.options.get('status', 0)))

    def install(self):
        """What `make install` does as root."""
        self.run(f'mount -n --bind {prefix()} /usr/local; postinst configure')


class Hosts(dict):
    def __init__(self, folder, names):
        self.folder = Path(folder)
        self.wire = Wire(os.environ['MK_WIRE'], len(names))
        self.table = ''.join(f'{address} {name}\n' for name, (address, _) in zip(names, self.wire.nodes))
        shutil.copytree(HERE / 'bin', self.folder / 'bin')
        for script in ('test/docs/shims/systemctl', 'test/docs/shims/curl', 'system/postinst', 'system/prerm'):
            os.chmod(shutil.copy(ROOT / script, self.folder / 'bin'), 0o755)
        # A host has its own /opt and /usr/local, where this Python may be.
        (self.folder / 'python').mkdir()
        self.mount_python = f'mount -n --bind {sys.base_prefix} {self.folder}/python; '
        super().__init__({name: Host(self, name, index) for index, name in enumerate(names)})

    def logs(self):
        return {path.relative_to(self.folder).parts[0]: path.read_text()
                for pattern in ('*/run/coalition.log', '*/home/node/host.log') for path in self.folder.glob(pattern)}


def play_on_hosts(names, cases):
    """A whole test: each case gets the Hosts, and builds on the cases before it."""
    os.umask(0o022)
    try:
        if os.geteuid() != 0:
            raise Missing('needs root')
        isolate()
        if os.getpid() != 1:
            os.execvp('unshare', ['unshare', '--pid', '--kill-child', '--mount-proc', sys.executable, *sys.argv])
        with tempfile.TemporaryDirectory(prefix='coalition-hosts-', dir='/tmp', ignore_cleanup_errors=True) as folder:
            hosts = Hosts(folder, names)
            failed = play(cases, hosts, go_on=False)
            for name, log in hosts.logs().items():
                assert not re.search('Sanitizer|runtime error:|assertion', log), log
                for line in log.splitlines()[-8:] if failed else ():
                    note(f'{name}: {line}')
    except Missing as e:
        skip_all(cases, e)
    sys.exit(1 if failed else 0)
