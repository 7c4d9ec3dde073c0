"""A host that is a whole Debian under QEMU's software emulation: its own kernel, cgroup v2, and systemd as process 1.

Its disk is that of test/outside/systemd, and is never changed; its kernel is that of `coalition image kernel`.
It has no network card. Scripts and files reach it over a virtual serial port.
A test that imports this is called as installation.py says, through apart.py.
"""
import io
import os
import shutil
import socket
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import NoReturn

import guest_bed
import stock
from hosts_bed import ROOT, Shell
from installation import BUILD, SANITIZE, TREE, must, prefix
from tap import Missing, note, play, skip_all, until

# The kernel has NVMe and ext4 built in, so it needs no initrd. The rest spares a slow machine work and deadlines.
CMDLINE = ('root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet systemd.firstboot=off '
           f'cryptomgr.notests mitigations=off no_timer_check systemd.default_timeout_start_sec={guest_bed.BOOT_PATIENCE}')
SANDBOX_MODULES = ('modules.*', '**/netfilter/nf*.ko*', '**/veth.ko*', '**/libcrc32c.ko*')


class Debian(Shell):
    name = 'guest'
    patience = guest_bed.BOOT_PATIENCE

    def __init__(self, folder: Path, disk: Path) -> None:
        self.folder = folder
        self.port, theirs = socket.socketpair()
        self.port.settimeout(self.patience)
        self.received = b''
        with theirs, open(folder / 'console', 'wb') as console:
            self.qemu = subprocess.Popen(
                ['setpriv', '--pdeathsig', 'KILL', 'qemu-system-x86_64', '-nodefaults', '-no-user-config',
                 '-machine', 'q35,sata=off,smbus=off,i8042=off', '-accel', 'tcg', '-cpu', 'qemu64,+rdrand', '-m', '1G',
                 '-display', 'none', '-serial', 'stdio',
                 '-kernel', next(guest_bed.KERNEL.glob('boot/vmlinuz-*')), '-append', CMDLINE,
                 '-drive', f'if=none,id=root,format=raw,snapshot=on,file={disk.name}', '-device', 'nvme,drive=root,serial=root',
                 '-chardev', f'socket,id=port,fd={theirs.fileno()}',
                 '-device', 'virtio-serial-pci', '-device', 'virtserialport,chardev=port'],
                cwd=disk.parent, pass_fds=[theirs.fileno()], stdin=subprocess.DEVNULL, stdout=console, stderr=console)

    def exchange(self, script: str, data: bytes = b'') -> subprocess.CompletedProcess[str]:
        """The other side is commands.service."""
        self.port.sendall(script.encode() + b'\0' + data)
        while self.received.count(0) < 2:
            more = self.port.recv(65536)
            assert more, 'the guest has ended'
            self.received += more
        status, output, self.received = self.received.split(b'\0', 2)
        return subprocess.CompletedProcess(script, int(status), output.decode(errors='replace') + '\n')

    def attempt(self, script: str) -> subprocess.CompletedProcess[str]:
        return self.exchange('exec </dev/null\n' + script)

    def put(self, files: dict[str, Path]) -> None:
        """Copies files to those paths of the guest."""
        archive = io.BytesIO()
        with tarfile.open(fileobj=archive, mode='w') as tar:
            for to, source in files.items():
                tar.add(source, to)
        data = archive.getvalue()
        ran = self.exchange(f'head -c {len(data)} | tar -C / --no-same-owner --ignore-zeros -x', data)
        assert ran.returncode == 0, ran.stdout

    def reboot(self) -> None:
        """The disk keeps what was written. The next script waits until the guest is up."""
        def restarts() -> int:
            return (self.folder / 'console').read_bytes().count(b'reboot: Restarting system')
        before = restarts()
        self.port.sendall(b'systemctl reboot || true; sleep infinity\0')  # so that no answer is sent
        until(lambda: restarts() > before, 'the shutdown', self.patience)

    def add_modules(self) -> None:
        """Those that a sandbox's network needs. The guest loads them on demand, as any Debian does."""
        modules = next(guest_bed.KERNEL.glob('**/modules.order')).parent
        self.put({f'usr/lib/modules/{path.relative_to(modules.parent)}': path
                  for pattern in SANDBOX_MODULES for path in modules.glob(pattern)})
        self.run('depmod')

    def explain(self) -> None:
        """Notes what the kernel and the journal said last."""
        for line in (self.folder / 'console').read_text(errors='replace').splitlines()[-20:]:
            note(f'console: {line}')
        self.port.settimeout(self.patience / 10)
        for line in self.attempt('journalctl --no-pager -n 40').stdout.splitlines():
            note(f'journal: {line[:300]}')


def package(folder: Path) -> Path:
    """The Debian package of this build, as if its prefix were /usr. It is not compressed, to spare the guest."""
    stage, built_for = folder / 'stage', prefix().removeprefix(TREE.name)
    shutil.copytree(prefix(), stage / 'usr')
    unit = stage / 'usr/lib/systemd/system/coalition.service'
    unit.write_text(unit.read_text().replace(f'"{built_for}/', '"/usr/'))
    must(sys.executable, '-B', ROOT / 'tools/docs', stage / 'usr/share/doc/coalition/html')
    must(sys.executable, '-B', ROOT / 'tools/package', '--deb', BUILD, stage, folder,
         env={**os.environ, 'DPKG_DEB_COMPRESSOR_TYPE': 'none'})
    return next(folder.glob('coalition_*.deb'))


def play_on_debian(cases: Sequence[Callable[[Debian], None]]) -> NoReturn:
    """A whole test in one boot: each case gets the guest, and builds on the cases before it."""
    os.umask(0o022)
    try:
        if why := guest_bed.missing():
            raise Missing(why)
        if SANITIZE != 'none':
            raise Missing('a package holds no sanitizer')
        if not all(map(shutil.which, ('dpkg-shlibdeps', 'patchelf'))):
            raise Missing('needs `tools/setup systemd`')
        disk = stock.outside('systemd') / 'root.ext4'
    except Missing as e:
        skip_all(cases, e)
    with tempfile.TemporaryDirectory(prefix='coalition-systemd-') as folder:
        guest = Debian(Path(folder), disk)
        try:
            if failed := play(cases, guest, go_on=False):
                guest.explain()
        finally:
            guest.qemu.kill()
            guest.qemu.wait()
    sys.exit(1 if failed else 0)
