#!/usr/bin/env python3
"""OVMF and Linux measure an image as `coalition image measure` says they will.

  live_firmware.py PROGRAM

QEMU boots Debian's kernel with swtpm. No code of ours runs between the firmware and the log: busybox
is process 1. Under TDX the events of PCRs 2 to 6 go to rtmr1, and those of PCRs 8 to 15 to rtmr2.
"""
import base64
import hashlib
import shutil
import socket
import struct
import subprocess
from pathlib import Path

from frame import PATIENCE, Missing, facts, main, write
from image_bed import need_debian_parts

SHA384, NO_ACTION = 0x0c, 3
INIT = '''#!/usr/bin/busybox sh
busybox mkdir /security
busybox mount -t securityfs none /security
coalition --version
for module in $(busybox cat /etc/guest/modules); do
    busybox insmod $module 2>/dev/null && echo "loaded $module"
done
busybox base64 /security/tpm0/binary_bios_measurements | busybox sed 's/^/log /'
echo end
busybox poweroff -f
'''


def boot(folder: str, image: Path, memory_mib: int) -> list[str]:
    """The lines of the console."""
    ours, theirs = socket.socketpair()
    swtpm = ['swtpm', 'socket', '--tpm2', '--tpmstate', f'dir={folder}', '--ctrl', f'type=unixio,clientfd={theirs.fileno()}']
    qemu = ['qemu-system-x86_64', '-machine', 'q35', '-accel', 'tcg', '-m', str(memory_mib), '-nodefaults', '-no-reboot',
            '-display', 'none', '-serial', 'stdio', '-bios', f'{image}/firmware', '-kernel', f'{image}/kernel',
            '-initrd', f'{image}/initrd', '-append', (image / 'cmdline').read_text(),
            '-chardev', f'socket,id=c,fd={ours.fileno()}', '-tpmdev', 'emulator,id=t,chardev=c', '-device', 'tpm-crb,tpmdev=t']
    with ours, theirs, subprocess.Popen(swtpm, pass_fds=[theirs.fileno()]) as tpm:
        try:
            console = subprocess.check_output(qemu, pass_fds=[ours.fileno()], stdin=subprocess.DEVNULL, timeout=10 * PATIENCE)
        finally:
            tpm.kill()
    return console.decode(errors='replace').splitlines()


def events(log: bytes) -> list[tuple[int, bytes]]:
    """The PCR and the SHA-384 digest of each event of a TCG2 log."""
    sizes = dict(struct.iter_unpack('<HH', log[60:60 + 4 * log[56]]))
    found, at = [], 32 + int.from_bytes(log[28:32], 'little')
    while at < len(log):
        pcr, kind, n_digests = struct.unpack_from('<III', log, at)
        at += 12
        for _ in range(n_digests):
            algorithm = int.from_bytes(log[at:at + 2], 'little')
            if algorithm == SHA384 and kind != NO_ACTION:
                found.append((pcr, log[at + 2:at + 50]))
            at += 2 + sizes[algorithm]
        at += 4 + int.from_bytes(log[at:at + 4], 'little')
    return found


def fold(digests: list[bytes]) -> str:
    register = bytes(48)
    for digest in digests:
        register = hashlib.sha384(register + digest).digest()
    return register.hex()


def witness(folder: str, memory_mib: int) -> None:
    need_debian_parts()
    if not all(map(shutil.which, ('qemu-system-x86_64', 'swtpm', 'busybox'))):
        raise Missing('needs `tools/setup images`')
    write(folder, 'init', INIT, 0o755)
    write(folder, 'w.tar', 'a workload')
    recipe = write(folder, 'image.toml', f'''command = ["coalition"]
programs = ["busybox"]
files = [{{ from = "init", to = "/witness" }}]
cmdline = "rdinit=/witness"
workload = "w.tar"
memory_mib = {memory_mib}
''')
    pins = facts('image', 'build', recipe, '-o', Path(folder, 'out'))
    console = boot(folder, Path(folder, 'out'), memory_mib)
    assert 'end' in console and any('(build ' in line for line in console), console
    assert 'loaded /usr/lib/modules/virtio_net.ko' in console, console
    log = events(base64.b64decode(''.join(line[4:] for line in console if line.startswith('log '))))
    pcr = {n: [digest for i, digest in log if i == n] for n in (4, 5, 9)}
    assert pcr[4][0].hex() == pins['digests']['kernel'], pcr
    assert [digest.hex() for digest in pcr[9]] == [pins['digests']['cmdline'], pins['digests']['initrd']], pcr
    # A TPM gets a separator in each PCR, and a TD one in each register.
    assert fold(pcr[4] + pcr[5][1:]) == pins['rtmr1'] and fold(pcr[9]) == pins['rtmr2'], pcr


def small(folder: str) -> None:
    """the firmware's log has our digests in PCRs 4, 5 and 9, and the packed program runs"""
    witness(folder, 512)


def large(folder: str) -> None:
    """so it has where QEMU puts part of the memory above 4 GiB"""
    witness(folder, 2816)


if __name__ == '__main__':
    main(small, large)
