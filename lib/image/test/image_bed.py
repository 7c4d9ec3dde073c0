"""A small firmware and kernel package that have the right formats and do not boot, and readers of
what `coalition image` writes."""
import hashlib
import json
import os
import platform
import random
import struct
import uuid
from pathlib import Path
from typing import Any

from tap import Missing

PAGE = 4096
OVMF = Path('/usr/share/ovmf/OVMF.fd')
MODULES = {'virtio_net': 'net_failover', 'net_failover': 'failover', 'failover': '', 'tdx-guest': 'tsm', 'tsm': '',
           'nf_nat': 'nf_conntrack,failover', 'nf_conntrack': ''}
PARTS = 'kernel = "./kernel"\nfirmware = "firmware"\n'


def firmware(code: bytes = b' initrd=initrd\0') -> bytes:
    """A page of variables, two of measured code, and two pages of scratch memory."""
    sections = [(PAGE, 2 * PAGE, 2**32 - 2 * PAGE, 2 * PAGE, 0, 1), (0, PAGE, 2**32 - 3 * PAGE, PAGE, 1, 0),
                (0, 0, 0x800000, 2 * PAGE, 3, 0)]
    metadata = b'TDVF' + struct.pack('<III', 16 + 32 * len(sections), 1, len(sections))
    metadata += b''.join(struct.pack('<IIQQII', *s) for s in sections)
    table = struct.pack('<IH', PAGE, 22) + uuid.UUID('e47a6535-984a-4798-865e-4685a7bf8ec2').bytes_le
    table += struct.pack('<H', 40) + uuid.UUID('96b582de-1fb2-45f7-baea-a366c55a082d').bytes_le
    return bytes(range(256)) * 32 + (metadata + code).ljust(PAGE - 72, b'\0') + table + bytes(32)


def kernel() -> bytes:
    """A PE32+ file of one section, with Linux's setup header."""
    k = bytearray(PAGE) + random.Random(1).randbytes(PAGE)
    for at, layout, *values in ((0, '2s', b'MZ'), (0x3c, 'I', 0x40), (0x40, '4sHH', b'PE', 0x8664, 1), (0x54, 'H', 160),
                                (0x58, 'H', 0x20b), (0x94, 'I', PAGE), (0xc4, 'I', 6), (0x108, 'II', PAGE, PAGE),
                                (0x202, '4sH', b'HdrS', 0x20f), (0x211, 'B', 1), (0x236, 'H', 0x7f)):
        struct.pack_into('<' + layout, k, at, *values)
    return bytes(k)


def lay_out_kernel(package: Path) -> None:
    modules = package / 'lib/modules/6.12.0'
    for folder in (package / 'boot', package / 'DEBIAN', modules / 'kernel'):
        folder.mkdir(parents=True)
    (package / 'boot/vmlinuz-6.12.0').write_bytes(kernel())
    (package / 'DEBIAN/control').write_text('Package: linux-image-6.12.0-test\nVersion: 6.12.0-1\n')
    (modules / 'modules.order').write_text(''.join(f'kernel/{name}.ko\n' for name in MODULES))
    (modules / 'modules.builtin').write_text('kernel/virtio_blk.ko\n')
    for name, depends in MODULES.items():
        (modules / f'kernel/{name}.ko').write_text(f'name={name}\0depends={depends}\0')


def lay_out(folder: Path, recipe: str) -> str:
    """Writes a recipe that uses those two; its path."""
    if platform.machine() != 'x86_64':
        raise Missing('an image holds programs for x86-64')
    folder.mkdir(parents=True, exist_ok=True)
    lay_out_kernel(folder / 'kernel')
    (folder / 'firmware').write_bytes(firmware())
    (folder / 'image.toml').write_text(PARTS + recipe)
    return str(folder / 'image.toml')


def need_debian_parts() -> None:
    """Tests have no network, so the kernel must be in the cache."""
    cache = Path(os.environ.get('XDG_CACHE_HOME') or Path.home() / '.cache')
    if not OVMF.exists() or not (cache / 'coalition/kernels/default').exists():
        raise Missing('needs `tools/setup images` and `coalition image kernel`')


def hashes(image: Path) -> dict[str, str]:
    return {file.name: hashlib.sha256(file.read_bytes()).hexdigest() for file in image.iterdir()}


def inputs(image: Path) -> dict[str, Any]:
    return {i['name']: i for i in json.loads((image / 'manifest.json').read_text())['inputs']}
