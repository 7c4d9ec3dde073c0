#!/usr/bin/env python3
"""The files of `make dist` are what their names and the manual say. Speaks TAP."""
import hashlib
import json
import os
import re
import struct
import sys
import zipfile
from pathlib import Path

import frame
from dist_bed import DIST, HERE, NPM, ROOT, STEM, archive, contents, must, outside, released, tool, unpacked, wheel
from packages import cross, toolchain
from packages.targets import TARGETS
from tap import Missing

ARCHIVED = [target for target in TARGETS.values() if target.archive]
LIBRARIES = 'blake3 blst cmark-gfm expat jansson llhttp openssl raft secp256k1 sodium tomlplusplus utf8proc uv yaml libc++'.split()


def wheel_files(target):
    with zipfile.ZipFile(wheel(target.wheel)) as packed:
        return {Path(name).name: packed.read(name) for name in packed.namelist()}


def packages():
    """Each binary package's files, and whether musl is among its contents."""
    return [*((wheel_files(target), target.libc == 'musl') for target in TARGETS.values()),
            *((contents(archive(target.archive)), target.libc == 'musl') for target in ARCHIVED), (contents(released(NPM)), True)]


def checksums(folder):
    """sha256sum confirms every file"""
    files = [*(wheel(target.wheel) for target in TARGETS.values()), *(archive(target.archive) for target in ARCHIVED)]
    names = [*(file.name for file in files), NPM, f'{STEM}.tar.gz', 'verify.html']
    assert must('sha256sum', '-c', 'SHA256SUMS', cwd=DIST).splitlines() == [f'{name}: OK' for name in sorted(names)]


def licences(folder):
    """each package has the licence of every library inside, and the GPL that libraft's refers to"""
    for files, has_musl in packages():
        notice = files['NOTICE'].decode()
        included = re.findall(r'^==== Included: (\S+).* ====\n\n(?!==== Included)', notice, re.M)
        assert not {*LIBRARIES, *['musl', 'mimalloc'] * has_musl} - set(included), included
        assert 'GNU LESSER GENERAL PUBLIC LICENSE' in notice and 'Conveying Non-Source Forms' in notice
        assert files['LICENSE'] == (ROOT / 'LICENSE').read_bytes()
    for target in TARGETS.values():
        has_s2n = b'==== Included: s2n-bignum' in wheel_files(target)['NOTICE']
        assert has_s2n == (target.cpu == 'x86_64' and target.libc != 'macos'), target.name
    assert any(name.endswith('/src/raft.c') for name in contents(released(f'{STEM}.tar.gz')))


def no_paths(folder):
    """no package names a folder of the machine that built it, and npm's has no script or dependency"""
    for files, _ in packages():
        for name, data in files.items():
            assert not any(os.fsencode(f'{path}/') in data for path in (ROOT, toolchain.DEPS)), name
    assert not re.search('scripts|ependencies', ' '.join(json.loads(contents(released(NPM))['package.json'])))


def static(folder):
    """the Linux programs load nothing, are position-independent, and have no executable stack"""
    for system in 'linux-x86_64', 'linux-arm64':
        headers = must('readelf', '-Wld', unpacked(system, folder))
        assert 'INTERP' not in headers and 'NEEDED' not in headers, headers
        assert 'type is DYN' in headers and 'GNU_RELRO' in headers and re.search(r'GNU_STACK .* RW ', headers), headers


def tags(folder):
    """auditwheel confirms the manylinux tags"""
    for tag in 'manylinux_2_17_x86_64', 'manylinux_2_17_aarch64':
        shown = must(sys.executable, '-m', 'auditwheel', 'show', wheel(tag), env={**os.environ, 'PYTHONPATH': outside('checkers/python')})
        assert f'consistent with the following platform tag: "{tag}"' in ' '.join(shown.split()), shown


def libraries(folder):
    """the wheels' libraries for x86-64 musl and arm64 glibc load, and compute the same ids"""
    command = 'id', ROOT / 'examples/atlas-only.toml'
    if not Path('/usr/aarch64-linux-gnu/lib/libc.so.6').exists():
        raise Missing('libc6-arm64-cross is not installed (tools/setup emulation)')
    for name, before in (('x86_64-linux-musl', [tool('/lib/ld-musl-x86_64.so.1')]),
                         ('aarch64-linux-gnu', [tool('qemu-aarch64-static'), '-L', '/usr/aarch64-linux-gnu'])):
        library = frame.write(folder, 'library.so', wheel_files(TARGETS[name])['libmosaik_ffi.so'])
        must(cross.commands(TARGETS[name]) / 'cc', '-dynamic', HERE / 'load.c', '-o', f'{folder}/load')
        assert must(*before, f'{folder}/load', library, *command) == must(frame.PROGRAM, *command)


def canary(folder):
    """linked as the arm64 libraries are, a program has another stack canary in each run"""
    for name in 'aarch64-linux-gnu', 'aarch64-linux-musl':
        target = TARGETS[name]
        wheel(target.wheel)
        linked = must(*cross.ninja(target), '-t', 'query', target.library).split()
        objects = [target.build / path for path in linked if path.startswith('programs/static/')]
        must(cross.commands(target) / 'cc', HERE / 'canary.c', *objects, '-o', f'{folder}/canary')
        command = tool('qemu-aarch64-static'), '-L', '/usr/aarch64-linux-gnu', f'{folder}/canary'
        assert must(*command) != must(*command), name


def load_commands(image):
    magic, cpu, _, _, count = struct.unpack_from('<5I', image)
    assert (magic, cpu) == (0xfeedfacf, 0x0100000c)  # 64-bit Mach-O for arm64
    at = 32
    for _ in range(count):
        kind, size = struct.unpack_from('<2I', image, at)
        yield kind, image[at + 8:at + size]
        at += size


def macos(folder):
    """the macOS program and library load only libSystem, ask for macOS 13, and their signatures cover every page"""
    load_dylib, code_signature, build_version, page = 0xc, 0x1d, 0x32, 16384
    for image in contents(archive('macos-arm64'))['coalition'], wheel_files(TARGETS['aarch64-macos'])['libmosaik_ffi.dylib']:
        commands = list(load_commands(image))
        assert [body[16:].rstrip(b'\0') for kind, body in commands if kind == load_dylib] == [b'/usr/lib/libSystem.B.dylib']
        assert struct.unpack_from('<2I', dict(commands)[build_version]) == (1, 13 << 16)
        end, _ = struct.unpack('<2I', dict(commands)[code_signature])
        assert b''.join(hashlib.sha256(image[at:min(at + page, end)]).digest() for at in range(0, end, page)) in image[end:]


def workflow(folder):
    """actionlint accepts the hosted workflows"""
    must(outside('checkers/bin/actionlint'), *ROOT.glob('.github/workflows/*.yml'), cwd=ROOT)


frame.main(checksums, licences, no_paths, static, tags, libraries, canary, macos, workflow)
