#!/usr/bin/env python3
"""`coalition image build`, `measure` and `verify`, with a firmware and a kernel that do not boot.

  live_image.py PROGRAM
"""
import hashlib
import json
import lzma
import os
import shutil
import subprocess
import tomllib
import uuid
from pathlib import Path
from typing import Any

import program
from frame import Missing, facts, main, refused, run, write
from image_bed import PAGE, PARTS, firmware, hashes, inputs, lay_out

RECIPE = '''schema_version = 1
command = ["true", "", "two words"]
modules = ["nf-nat"]
files = [{ from = "etc", to = "/etc/mine" }, { from = "etc/a", to = "/bin/a" }]
'''


def prepare(folder: Path, names: str = 'abc', mode: int = 0o644) -> str:
    recipe = lay_out(folder, RECIPE)
    (folder / 'etc').mkdir()
    for name in names:
        write(folder / 'etc', name, name, mode)
    (folder / 'etc/link').symlink_to('a')
    return recipe


def unpack(initrd: bytes) -> dict[str, tuple[int, bytes]]:
    """The mode and the content of each entry of a cpio archive."""
    entries, at = {}, 0
    while at < len(initrd):
        _, mode, owner, group, _, time, size, *_, name_len, _ = (int(initrd[i:i + 8], 16) for i in range(at + 6, at + 110, 8))
        assert initrd[at:at + 6] == b'070701' and owner == group == time == 0
        body = (at + 110 + name_len + 3) // 4 * 4
        entries[initrd[at + 110:at + 109 + name_len].decode()] = mode, initrd[body:body + size]
        at = (body + size + 3) // 4 * 4
    return entries


def differences(*words: object) -> list[str]:
    return [d['name'] for d in facts('image', 'verify', *words, status=1)['differences']]


def same(top: str) -> None:
    """folders, times, modes and the order of files leave no trace; the manifest lists what is packed"""
    one, other = Path(top, 'one'), Path(top, 'an [other]')
    recipe, again = prepare(one), prepare(other, 'cba', 0o664)
    os.utime(other / 'etc/a', (1, 1))
    Path(again).write_bytes(b'\xef\xbb\xbf' + Path(again).read_bytes().replace(b'\n', b'\r\n'))
    assert facts('image', 'build', recipe, '-o', one / 'out') == facts('image', 'build', 'image.toml', '-o', 'out', cwd=other)
    assert hashes(one / 'out') == hashes(other / 'out')

    packed, listed = unpack((one / 'out/initrd').read_bytes()), inputs(one / 'out')
    files = {'/' + name: hashlib.sha256(content).hexdigest() for name, (mode, content) in packed.items() if mode >> 12 == 8}
    assert files == {name: i['sha256'] for name, i in listed.items() if name.startswith('/')}
    assert packed['usr/bin/a'] == (0o100644, b'a') and packed['etc/mine/link'] == (0o120777, b'a')
    assert packed['etc/guest/command'][1] == b'true\0\0two words\0'
    modules = [Path(line).stem for line in packed['etc/guest/modules'][1].decode().split()]
    assert modules == ['failover', 'net_failover', 'virtio_net', 'tsm', 'tdx-guest', 'nf_conntrack', 'nf_nat'], modules
    assert (listed['kernel']['package'], listed['kernel']['version']) == ('linux-image-6.12.0-test', '6.12.0-1')
    libc = listed['/usr/lib/x86_64-linux-gnu/libc.so.6']
    if shutil.which('dpkg-query'):
        version = subprocess.check_output(['dpkg-query', '-Wf', '${Version}', 'libc6:amd64'], text=True)
        assert (libc['package'], libc['version']) == ('libc6', version), libc


def verified(top: str) -> None:
    """`verify` names the input that differs, and no manifest covers for other files"""
    folder = Path(top)
    recipe, out = prepare(folder), folder / 'out'
    facts('image', 'build', recipe, '-o', out)
    assert 'linux-image-6.12.0-test=6.12.0-1' in run('image', 'verify', recipe, out)[1]
    write(folder / 'etc', 'b', 'B')
    write(folder / 'etc', 'a', 'a', 0o755)
    (folder / 'etc/c').rename(folder / 'etc/d')
    Path(recipe).write_text(PARTS + RECIPE + 'memory_mib = 1024\n')
    assert differences(recipe, out) == ['/etc/mine/a', '/etc/mine/b', '/etc/mine/c', '/usr/bin/a', '/etc/mine/d', 'memory_mib',
                                        'rtmr1', 'rtmr2']

    facts('image', 'build', recipe, '-o', folder / 'new')
    lying = json.loads((folder / 'new/manifest.json').read_text())
    lying['digests']['initrd'] = json.loads((out / 'manifest.json').read_text())['digests']['initrd']
    assert differences(recipe, write(folder, 'lying.json', json.dumps(lying))) == ['rtmr2']
    for name, at in (('firmware', PAGE), ('kernel', PAGE), ('initrd', 200), ('cmdline', 3)):
        good = (out / name).read_bytes()
        (out / name).write_bytes(good[:at] + bytes([good[at] ^ 1]) + good[at + 1:])
        refused(1, f'{name} is not what manifest.json describes', 'image', 'measure', out)
        (out / name).write_bytes(good)
    (out / 'manifest.json').write_text((out / 'manifest.json').read_text().replace('"memory_mib": 2048', '"memory_mib": 1024'))
    refused(1, 'kernel is not what', 'image', 'measure', out)


def paths(top: str) -> None:
    """a name that is not UTF-8, a path that is too long and a missing source are refused"""
    source = Path(top, 'etc')
    build = 'image', 'build', prepare(Path(top)), '-o', Path(top, 'out')
    for name in os.fsdecode(b'\xff'), '/'.join(['x' * 200] * 6):
        (source / name).mkdir(parents=True)
        ran = subprocess.run([program.PROGRAM, *build], capture_output=True)
        assert ran.returncode == 2 and b'/etc/mine/' in ran.stderr and not Path(top, 'out').exists(), ran
        shutil.rmtree(source / Path(name).parts[0])
    shutil.rmtree(source)
    refused(2, 'etc: No such file', *build)


def mr_td(two_pass: bool) -> str:
    """Of image_bed's firmware, written out by the TDX module's specification."""
    def record(name: bytes, address: int) -> bytes:
        return (name.ljust(16, b'\0') + address.to_bytes(8, 'little')).ljust(128, b'\0')

    code, base = firmware()[PAGE:], 2**32 - 2 * PAGE
    add = [record(b'MEM.PAGE.ADD', a) for a in (base, base + PAGE, base - PAGE, 0x800000, 0x801000)]
    extend = [b''.join(record(b'MR.EXTEND', base + i) + code[i:i + 256] for i in range(p, p + PAGE, 256)) for p in (0, PAGE)]
    middle = add[1] + extend[0] if two_pass else extend[0] + add[1]
    return hashlib.sha384(add[0] + middle + extend[1] + b''.join(add[2:])).hexdigest()


def admitted(folder: str, pins: dict[str, Any], published: object) -> None:
    """The clause is one of an ACL, and the published file has the same registers."""
    clause = tomllib.loads('c = ' + pins['clause'])['c']
    assert clause == {'require': 'tdx', **{r: pins[r] for r in ('mr_td', 'rtmr1', 'rtmr2')}}
    file = write(folder, 'c.toml', f'schema_version = 1\ninstance_name = "c"\natlas = {{ instance = "default", acl = [{pins["clause"]}] }}\n')
    status, _, err = program.run('freeze', file)
    assert status == 0 and 'rtmr' not in err, err
    entry, = json.loads(Path(str(published)).read_text())
    assert {n: r['expected'] for n, r in entry['measurements'].items()} == {'0': pins['mr_td'], '2': pins['rtmr1'], '3': pins['rtmr2']}


def measured(top: str) -> None:
    """a workload changes only rtmr2, which a manifest suffices for; QEMU 8 changes only mr_td"""
    folder, tar = Path(top), write(top, 'w.tar', 'a workload')
    recipe, out = lay_out(folder, 'command = ["true"]\n'), folder / 'out'
    bare = facts('image', 'build', recipe, '-o', out)
    assert bare == facts('image', 'measure', out) and bare['mr_td'] == mr_td(two_pass=False)
    admitted(top, bare, out / 'published.json')
    old = facts('image', 'measure', out, '--qemu', '8.2.2')
    assert (old['mr_td'], old['rtmr1'], old['rtmr2']) == (mr_td(two_pass=True), bare['rtmr1'], bare['rtmr2'])

    loaded = facts('image', 'measure', out / 'manifest.json', '--workload', tar, '--published', folder / 'w.json')
    assert [r for r in ('mr_td', 'rtmr1', 'rtmr2') if loaded[r] != bare[r]] == ['rtmr2']
    admitted(top, loaded, folder / 'w.json')
    Path(recipe).write_text(PARTS + 'command = ["true"]\nworkload = "w.tar"\n')
    assert facts('image', 'build', recipe, '-o', out) == loaded
    assert (out / 'cmdline').read_text() == loaded['cmdline']


def mistakes(top: str) -> None:
    """a bad recipe gets one line that says what to do, and nothing is written"""
    recipe, true = lay_out(Path(top), ''), 'command = ["true"]\n'
    write(top, 'key', 'secret', 0o600)
    write(top, 'script', '#!/bin/sh\n', 0o755)
    os.mkfifo(Path(top, 'pipe'), 0o644)
    for part, text in (
            ('needs what the guest runs', ''), ('progams', true + 'progams = []'), ('no program "nonesuch"', 'command = ["nonesuch"]'),
            ('the guest has no /opt/x', 'command = ["/opt/x"]'), ('list a script under `files`', true + 'programs = ["./script"]'),
            ('no module "nat"', true + 'modules = ["nat"]'), ('at least 256', true + 'memory_mib = 2'),
            ('such as "10.1"', true + 'qemu = "new"'), ('double quotes', true + "cmdline = 'a=\"b'"),
            ('comes from the key', true + 'cmdline = "coalition.workload=00"'), ('No such file', true + 'workload = "w.tar"'),
            ('whole path in the guest', true + 'files = [{ from = "script", to = "/etc/../x" }]'),
            ('everybody can read an image', true + 'files = [{ from = "key", to = "/key" }]'),
            ('not a regular file', true + 'files = [{ from = "pipe", to = "/pipe" }]'),
            ('/init: two different things', true + 'files = [{ from = "script", to = "/init" }]')):
        Path(recipe).write_text(PARTS + text)
        refused(2, part, 'image', 'build', recipe, '-o', Path(top, 'out'))
    for part, text in (('no TDX metadata', 'kernel = "./kernel"\nfirmware = "script"'), ('an unpacked kernel', 'kernel = "./"'),
                       ('no such folder', 'kernel = "./none"'), ('no such folder', 'kernel = "kernel/boot/vmlinuz-6.12.0"')):
        Path(recipe).write_text(true + text)
        refused(2, part, 'image', 'build', recipe, '-o', Path(top, 'out'))
    assert not Path(top, 'out').exists()


def secure_boot(top: str) -> None:
    """a firmware with a platform key gets a warning, and one whose key was deleted gets none"""
    recipe = lay_out(Path(top), 'command = ["true"]\n')
    vendor = uuid.UUID('8be4df61-93ca-11d2-aa0d-00e098032b8c').bytes_le
    for state, name, warned in (0x3f, 'PK', True), (0x3c, 'PK', False), (0x3f, 'PKDefault', False):
        variable = bytes([0xaa, 0x55, state]).ljust(44, b'\0') + vendor + f'{name}\0'.encode('utf-16le')
        write(top, 'firmware', (bytes(100) + variable).ljust(PAGE, b'\xff') + firmware()[PAGE:])
        ran = program.run('image', 'build', recipe, '-o', Path(top, 'out'))
        assert ran.status == 0 and ('Secure Boot' in ran.err) == warned, ran


def lzma_section(code: bytes) -> bytes:
    packed = lzma.compress(code, lzma.FORMAT_ALONE, preset=0)
    guid = uuid.UUID('ee4e5898-3914-4259-9d6e-dc7bd79403cf').bytes_le
    header = (24 + len(packed)).to_bytes(3, 'little') + b'\2' + guid + b'\x18\0\1\0'
    return header + packed[:5] + len(code).to_bytes(8, 'little') + packed[13:]


def initrd_order(top: str) -> None:
    """rtmr2 has initrd=initrd where the firmware's compressed code puts it; an unknown firmware gets a warning"""
    if not shutil.which('xz'):
        raise Missing('needs xz')
    recipe, out = lay_out(Path(top), 'command = ["true"]\n'), Path(top, 'out')
    for before, after in ('', ' initrd=initrd'), ('initrd=initrd ', ''):
        write(top, 'firmware', firmware(lzma_section(f'code\0{before}{after}\0'.encode())))
        pins = facts('image', 'build', recipe, '-o', out)
        assert pins['digests']['cmdline'] == hashlib.sha384(f'{before}{pins["cmdline"]}{after}\0'.encode('utf-16le')).hexdigest()
        assert facts('image', 'measure', out / 'manifest.json') == pins
        manifest = json.loads((out / 'manifest.json').read_text())
        assert manifest.pop('initrd_first', None) == (True if before else None)
    write(out, 'manifest.json', json.dumps(manifest))
    refused(1, 'build the image again', 'image', 'measure', out)
    write(top, 'firmware', firmware(b''))
    assert 'rtmr2 may be wrong' in program.run('image', 'build', recipe, '-o', out).err


def cached(top: str) -> None:
    """`verify` takes the kernel that the manifest names, not the default; a name is never a path"""
    env = {**os.environ, 'XDG_CACHE_HOME': top}
    recipe, cache, out = lay_out(Path(top), ''), Path(top, 'coalition/kernels'), Path(top, 'out')
    Path(recipe).write_text('command = ["true"]\nfirmware = "firmware"\n')
    for name in ('linux-image-6.12.0-test', 'linux-image-6.12.1-test'):
        shutil.copytree(Path(top, 'kernel'), cache / name)
    with open(cache / 'linux-image-6.12.1-test/boot/vmlinuz-6.12.0', 'ab') as newer:
        newer.write(b'mended')
    for words in (('kernel', 'linux-image-6.12.0-test'), ('build', recipe, '-o', out), ('kernel', 'linux-image-6.12.1-test'),
                  ('verify', recipe, out), ('build', recipe, '-o', Path(top, 'new'))):
        ran = program.run('image', *words, env=env)
        assert ran.status == 0, ran
    assert hashes(out)['kernel'] != hashes(Path(top, 'new'))['kernel']
    (out / 'manifest.json').write_text((out / 'manifest.json').read_text().replace('6.12.0-test', '6.12.0-test/../..'))
    assert 'is no kernel package' in program.run('image', 'verify', recipe, out, env=env).err


if __name__ == '__main__':
    main(same, verified, paths, measured, mistakes, secure_boot, initrd_order, cached)
