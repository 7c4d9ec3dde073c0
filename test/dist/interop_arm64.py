#!/usr/bin/env python3
"""Under qemu-user, the released arm64 program computes what the x86-64 programs compute. Speaks TAP."""
import json
import os
import re
import shlex
import shutil
import signal
import struct
import subprocess
from pathlib import Path

import frame
import program
import wasm_bed
from dist_bed import COMPLETE, ROOT, archive, as_user, busybox, must, tool, unpacked
from live_bed import ask, checked, nodes
from packages import cross
from packages.targets import TARGETS
from tap import Missing, note, until
from versions_bed import put, restart

CPU = 'cortex-a72'  # QEMU's default has pointer authentication, which is very slow to emulate


def emulated(path):
    return tool('qemu-aarch64-static'), '-cpu', CPU, str(path)


def emulated_with_engine(folder):
    engine = next(ROOT.glob('build-deps/outside/wasmtime-arm64/wasmtime/*/_libwasmtime.so'), None)
    dynamic = TARGETS['aarch64-linux-gnu'].build / 'programs/coalition/coalition'  # the static program cannot load the engine
    if not (engine and wasm_bed.ENGINE and dynamic.exists()):
        raise Missing('needs `make dist` and `tools/outside install wasmtime wasmtime-arm64`')
    arm = Path(folder, 'emulated')
    variables = f'COALITION_WASMTIME={engine}', f'COALITION_CODE_CACHE={folder}/cache', 'QEMU_LD_PREFIX=/usr/aarch64-linux-gnu'
    arm.write_text(f'#!/bin/sh\nexec env {shlex.join([*variables, *emulated(dynamic)])} "$@"\n')
    arm.chmod(0o755)
    return arm


def vectors(folder):
    """all test vectors agree"""
    archive('linux-arm64')
    target, runner = TARGETS['aarch64-linux-musl'], 'test/vectors/vectors'
    must(*cross.ninja(target), runner)
    files = [ROOT / 'test/vectors/pinned.json', *sorted(ROOT.glob('test/vectors/data/*.json'))]
    last = must(*emulated(target.build / runner), *files).splitlines()[-1]
    note(last)
    assert re.fullmatch(r'(\d{4,}) of \1 cases agree', last)


def replay(command, folder):
    ran = subprocess.run([*command, 'replay', folder, '--json'], capture_output=True, text=True)
    return ran.returncode, ran.stdout


def replays(folder):
    """each member's directory of each release replays to the same hashes as with the native and the static x86-64 build"""
    others = emulated(unpacked('linux-arm64', folder)), [unpacked('linux-x86_64', folder)]
    for release in sorted(ROOT.glob('test/released/*.tar.gz')):
        data = Path(folder, release.name)
        data.mkdir()
        must('tar', '--no-same-owner', '-xzf', release, '-C', data)
        custom = set(data.glob('stored/*-organism/**/node.toml'))  # only their authors' programs can replay these
        custom |= {path for path in data.rglob('node.toml') if re.search(b'^program = ', path.read_bytes(), re.M)}
        members, replayed = sorted(path.parent for path in data.rglob('node.toml')), 0
        for member in members:
            status, out = replay([frame.PROGRAM], member)
            for command in [[emulated_with_engine(folder)]] if any(member.glob('code/*.wasm')) else others:
                assert replay(command, member) == (status, out), (command, member)
            replayed += status == 0 and any(one['surfaces'] for one in json.loads(out)['replays'])
        note(f'{release.name}: {replayed} of {len(members)} directories have state, and all agree')
        assert replayed > (len(members) - len(custom)) / 2


def committee(folder):
    """it follows and leads in one committee with a static and a native x86-64 member"""
    arm, static = Path(folder, 'emulated'), unpacked('linux-x86_64', folder)
    arm.write_text(f'#!/bin/sh\nexec {shlex.join(emulated(unpacked("linux-arm64", folder)))} "$@"\n')
    arm.chmod(0o755)
    program.use_program(str(static))
    file = frame.write(folder, 'map.toml', 'trust = "all"\n' + (ROOT / 'examples/map.toml').read_text())  # only Raft transfers the lead
    with program.Up(folder, file) as up:
        program.use_program(frame.PROGRAM)
        up.program = str(static)
        for member, build in ('demo-1', arm), ('demo-2', frame.PROGRAM):
            put(up, build)
            restart(up, member)
            checked('committee', up.file, '--wait')
        assert 'qemu' in os.readlink(f'/proc/{up.pid("demo-1")}/exe')
        builds = {node['build']: node['peer'] for node in nodes(up)}
        assert len(builds) == 3, builds
        for build, peer in builds.items():
            checked('committee', up.dir, '--transfer', peer, '--key', up.key)
            until(lambda: any(n['peer'] == peer and n['components'][0]['state'] == 'leading' for n in nodes(up)), 'a new leader')
            must(arm, 'put', up.dir, build, 'caf\xe9')
            assert checked('get', up.dir, build) == 'caf\xe9\n'
        up.signal('demo-3', signal.SIGSTOP)  # each majority now needs the arm64 member's vote and signature
        checked('put', up.dir, 'last', 'write', '--timeout', 60)
        assert must(arm, 'get', up.dir, 'last', '--timeout', '60') == 'write\n'
    assert ask('replay', up.dir)['ok']


def arithmetic():
    """Each command stores 0/0 and the root of -1. Before that, Near uses 97% of the fuel, and Over would need 103%."""
    rule = f'''(local $left i32)
      (if (i32.ne (local.get $kind) (i32.const {wasm_bed.COMMAND})) (then return))
      (local.set $left (select (i32.const 2060000) (i32.const 1940000) (local.get $index)))
      (loop (br_if 0 (local.tee $left (i32.sub (local.get $left) (i32.const 1)))))
      (f64.store (i32.const 3) (f64.div (f64.load (i32.const 32)) (f64.load (i32.const 32))))
      (f32.store (i32.const 11) (f32.sqrt (f32.sub (f32.load (i32.const 32)) (f32.const 1))))
      (call $set (i32.const 0) (i32.const 0) (i32.const 2) (i32.const 2) (i32.const 13))'''
    return wasm_bed.seal(wasm_bed.guest(rule, r'(data (i32.const 0) "\01n\0c")'), 'arithmetic', [('bits', 'str>bytes')],
                         [('Near',), ('Over',)], fuel=10_000_000)


def modules(folder):
    """it certifies a WebAssembly module's results with an x86-64 member, also NaNs and inputs near the fuel limit"""
    arm, native, module = emulated_with_engine(folder), Path(folder, 'native'), Path(folder, 'arithmetic.wasm')
    module.write_bytes(arithmetic())
    shutil.copy2(frame.PROGRAM, native)
    program.use_program(str(native))
    with program.Up(folder, module) as up:
        program.use_program(frame.PROGRAM)
        up.program = str(native)
        put(up, arm)
        restart(up, 'arithmetic-1')
        checked('committee', up.file, '--wait', '--timeout', 120)
        assert 'qemu' in os.readlink(f'/proc/{up.pid("arithmetic-1")}/exe')
        up.signal('arithmetic-3', signal.SIGSTOP)  # each skip and each certificate now needs the arm64 member
        frame.refused(1, 'failed:', 'call', up.dir, 'Over', '--timeout', 120)
        checked('call', up.dir, 'Near', '--key', up.key, '--timeout', 120)
        canonical = struct.pack('<QI', 0x7ff8 << 48, 0x7fc << 20).hex()
        until(lambda: canonical in program.run('get', up.dir, 'n', '--json').out, 'the certified NaNs')
    member = Path(up.dir, 'arithmetic-2')
    status, out = replay([frame.PROGRAM], member)
    assert status == 0 and replay([arm], member) == (status, out), out


def example(home):
    """an ordinary user runs a shared backlog from the archive"""
    # The program starts itself, so the kernel must know the emulator. It does so inside this namespace alone.
    private = 'unshare', '--map-root-user', '--mount', 'sh', '-ec'
    mount = 'mount -t binfmt_misc none /proc/sys/fs/binfmt_misc'
    if subprocess.run([*private, mount], capture_output=True).returncode != 0:
        raise Missing('needs binfmt_misc in a user namespace (Linux 6.7)')
    rule = rf':arm64:M:18:\xb7\x00::{tool("qemu-aarch64-static")}:F'  # ELF's e_machine
    register = *private, f'{mount}; printf %s "$0" >/proc/sys/fs/binfmt_misc/register; exec "$@"', rule
    script = f'mkdir -p .local/bin; tar -xzf /dist/{archive("linux-arm64").name}; mv coalition-*/coalition .local/bin; sh /example.sh'
    assert COMPLETE in as_user(home, script, *busybox(), '--setenv', 'QEMU_CPU', CPU, before=register)


frame.main(vectors, replays, committee, modules, example)
