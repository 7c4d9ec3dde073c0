"""Machines on one bridge. Each has an ordinary user, a network namespace, a disk, a clock and its own installation.

The caller must have its own PID, mount and network namespaces, so every process that is signalled here is one of its own."""
import contextlib
import ensurepip
import errno
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import zipfile
from pathlib import Path

from builds import must
from clocks import HOUR, set_clock
from program import Ran
from tap import PATIENCE

PIP = next(itertools.chain(Path(ensurepip.__file__).parent.glob('_bundled/pip-*.whl'), Path('/usr/share/python-wheels').glob('pip-*.whl')))
NAT = b'table ip nat { chain out { type nat hook postrouting priority srcnat; oifname eth0 masquerade; }; }'


class Network:
    def __init__(self, clock_shift):
        assert os.getppid() == 1, 'not in a PID namespace of its own'
        must('mount', '-t', 'tmpfs', '-o', 'mode=755', 'none', '/run')
        must('ip', 'link', 'add', 'lan', 'up', 'type', 'bridge')
        self.folder = Path('/run/year')
        self.folder.mkdir()
        self.clock_shift = self.share(clock_shift)
        self.pip = self.folder / 'pip'
        with zipfile.ZipFile(PIP) as wheel:  # from its wheel, each run would compile all of pip
            wheel.extractall(self.pip)
        must('env', '-i', sys.executable, self.pip / 'pip', 'install', '--help')
        self.programs = self.folder / 'bin'
        self.programs.mkdir()
        (self.programs / 'python3').symlink_to(Path(sys.executable).resolve())
        for name in filter(shutil.which, ('node', 'npm')):  # Debian's may be too old for the client
            (self.programs / name).symlink_to(Path(shutil.which(name)).resolve())
        self.machines, self.numbers, self.hours = [], itertools.count(1), 0

    def share(self, file):
        """A copy that every user can read. It gets a folder, since two wheels may have one name."""
        folder = Path(tempfile.mkdtemp(dir=self.folder))
        folder.chmod(0o755)
        return shutil.copyfile(file, folder / Path(file).name)

    def pass_hours(self, hours):
        self.hours += hours
        for machine in self.machines:
            machine.slept_hours += hours * machine.asleep
            machine.set_clock()


class Machine:
    """`address` is the public one. Behind NAT that belongs to a router, which forwards no port."""

    def __init__(self, network, name, wheel, behind_nat=False, disk_mb=400):
        self.network, self.name, self.uid = network, name, 20000 + next(network.numbers)
        self.home, self.clock = network.folder / name, network.folder / f'{name}.clock'
        self.asleep, self.slept_hours, self.link = False, 0, f'veth{self.uid}'
        self.home.mkdir()
        must('mount', '-t', 'tmpfs', '-o', f'size={disk_mb}m,mode=700,uid={self.uid},gid={self.uid}', 'none', self.home)
        self.behind_nat, self.outside = behind_nat, f'{name}-router' if behind_nat else name
        self.variables = {'LD_PRELOAD': network.clock_shift, 'CLOCK_SHIFT': self.clock}
        for namespace in {name, self.outside}:
            must('ip', 'netns', 'add', namespace)
            must('ip', '-n', namespace, 'link', 'set', 'lo', 'up')
        must('ip', 'link', 'add', self.link, 'up', 'master', 'lan', 'type', 'veth', 'peer', 'eth0', 'netns', self.outside)
        must('ip', '-n', self.outside, 'link', 'set', 'eth0', 'up')
        if behind_nat:
            self.connect_to_router()
        self.move()
        self.set_clock()
        network.machines.append(self)
        self.must('python3', '-m', 'venv', '--without-pip', 'venv')
        self.pip('install', '--no-index', '--no-compile', wheel)

    def connect_to_router(self):
        router, own = (f'192.168.{len(self.network.machines)}.{n}' for n in (1, 2))
        must('ip', '-n', self.outside, 'link', 'add', 'home', 'up', 'type', 'veth', 'peer', 'eth0', 'netns', self.name)
        must('ip', '-n', self.outside, 'address', 'add', f'{router}/24', 'dev', 'home')
        must('ip', '-n', self.name, 'link', 'set', 'eth0', 'up')
        must('ip', '-n', self.name, 'address', 'add', f'{own}/24', 'dev', 'eth0')
        must('ip', '-n', self.name, 'route', 'add', 'default', 'via', router)
        must('nsenter', f'--net=/run/netns/{self.outside}', 'sh', '-ec', 'echo 1 >/proc/sys/net/ipv4/ip_forward; nft -f -', input=NAT)

    def limit_line(self, mbit):
        for where, device in ((), self.link), (('-n', self.outside), 'eth0'):
            must('tc', *where, 'qdisc', 'add', 'dev', device, 'root', 'tbf', 'rate', f'{mbit}mbit', 'burst', '128k', 'latency', '100ms')

    # --- the user ---

    def command(self, *words):
        return ['nsenter', f'--net=/run/netns/{self.name}', f'--setuid={self.uid}', f'--setgid={self.uid}', 'env', '-i', '-C', self.home,
                f'HOME={self.home}', f'PATH={self.home}/venv/bin:{self.network.programs}:/usr/bin:/bin',
                *(f'{name}={value}' for name, value in self.variables.items()), *map(str, words)]

    def run(self, *words):
        ran = subprocess.run(self.command(*words), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=3 * PATIENCE)
        assert ran.returncode >= 0, (self.name, words, ran)
        return Ran(ran.returncode, ran.stdout, ran.stderr)

    def must(self, *words):
        ran = self.run(*words)
        assert ran.status == 0, (self.name, words, ran)
        return ran.out

    def coalition(self, *words):
        return self.must('coalition', *words)

    def ask(self, *words):
        return json.loads(self.coalition(*words, '--json'))

    def orderings(self, file):
        """The protocols that order the committees of that file."""
        return set(re.findall(r'"ordering": ?"(\w+)"', self.run('coalition', 'committee', file, '--json').out))

    def pip(self, *words):
        self.must('python3', self.network.pip / 'pip', '--disable-pip-version-check', *words)

    def upgrade(self, wheel):
        self.pip('install', '--no-index', '--no-compile', '--force-reinstall', wheel)  # before a release, both have one number

    def start(self, log, *words, program='coalition'):
        with (self.home / log).open('a') as out:
            return subprocess.Popen(self.command(program, *words), stdin=subprocess.DEVNULL, stdout=out, stderr=out)

    def write(self, name, content):
        path = self.home / name
        path.write_bytes(content)
        path.chmod(0o600)
        os.chown(path, self.uid, self.uid)

    def receive(self, source, name=None):
        """Copies a file or folder into the home, in place of what has that name."""
        path = self.home / (name or source.name)
        if path != source:
            must('rm', '-rf', path)
            must('cp', '-r', source, path)
            must('chown', '-R', f'{self.uid}:{self.uid}', path)

    # --- what happens to it ---

    def set_clock(self):
        set_clock(self.clock, asleep=self.slept_hours * HOUR, awake=(self.network.hours - self.slept_hours) * HOUR)

    def signal(self, number):
        for status in Path('/proc').glob('[0-9]*/status'):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                if f'\nUid:\t{self.uid}\t' in status.read_text():
                    os.kill(int(status.parent.name), number)

    def sleep(self):
        self.asleep = True
        self.signal(signal.SIGSTOP)
        must('ip', 'link', 'set', self.link, 'nomaster')

    def wake(self):
        self.asleep = False
        must('ip', 'link', 'set', self.link, 'master', 'lan')
        self.signal(signal.SIGCONT)

    def move(self, address=None):
        """Its connections are not closed; their packets are lost."""
        self.address = address or f'10.0.0.{next(self.network.numbers)}'
        must('ip', '-n', self.outside, 'address', 'flush', 'eth0')
        must('ip', '-n', self.outside, 'address', 'add', f'{self.address}/24', 'dev', 'eth0')

    def lose_power(self):
        self.sleep()
        self.signal(signal.SIGKILL)

    @contextlib.contextmanager
    def full_disk(self):
        with (self.home / 'downloads').open('wb', buffering=0) as file:
            try:
                while True:
                    file.write(bytes(1 << 20))
            except OSError as error:
                assert error.errno == errno.ENOSPC
        yield
        (self.home / 'downloads').unlink()
