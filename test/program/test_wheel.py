#!/usr/bin/env python3
"""An installed wheel is all that an owner needs. Speaks TAP.

The wheel is that of the build under test, or the file that WHEEL names.
"""
import functools
import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

import frame
import program
import readme_bed
import wheel_bed
from frame import PATIENCE

HOME = tempfile.TemporaryDirectory(suffix=' of an owner')  # one installation for all cases


@functools.cache
def wheel():
    return os.environ.get('WHEEL') or wheel_bed.of_build(HOME.name)


@functools.cache
def bin():
    return wheel_bed.pip_install(HOME.name, wheel())


def output(folder, *command, **options):
    return subprocess.check_output(command, cwd=folder, env=wheel_bed.environment(bin()), text=True,
                                   timeout=PATIENCE, **options)


def serves(folder):
    """the program needs no Python, also through a link as pipx makes it"""
    link = Path(folder, 'coalition')
    link.symlink_to(bin() / 'coalition')
    assert link.read_bytes().startswith(b'\x7fELF')
    program.use_program(str(link))
    with program.Up(folder, os.path.join(frame.ROOT, 'examples/map.toml'), env={}) as up:
        output(folder, 'coalition', 'put', up.dir, 'greeting', 'hello')
        assert output(folder, 'coalition', 'get', up.dir, 'greeting') == 'hello\n'
        output(folder, 'coalition', 'agent', 'new', 'scout', '-o', 'scout')
        hello = {'jsonrpc': '2.0', 'id': 1, 'method': 'initialize', 'params': {
            'protocolVersion': '2025-06-18', 'capabilities': {}, 'clientInfo': {'name': 'test', 'version': '1'}}}
        answer = output(folder, 'coalition', 'mcp', up.file, '--home', 'scout', input=json.dumps(hello) + '\n')
        assert 'tools' in json.loads(answer)['result']['capabilities'], answer


def imports(folder):
    """the Python package loads its own library, also beside Python's OpenSSL"""
    assert 'site-packages/coalition/libmosaik_ffi.so' in output(folder, 'python', '-c', wheel_bed.USE)


def finds_program(folder):
    """the Python package finds the program of an environment that is not activated"""
    found = subprocess.check_output([bin() / 'python', '-c', 'from coalition import _library; print(_library.find_program())'],
                                    cwd=folder, env={}, text=True)
    assert found == f'{bin()}/coalition\n', found


def in_a_folder(folder):
    """the program also runs where pip's --target puts it, and knows its build"""
    output(folder, 'python', '-m', 'pip', 'install', '--no-index', '--no-compile', '--target', 'here', wheel())
    assert re.fullmatch(r'coalition \S+ \(build [0-9a-f]+\)\n', output(folder, 'here/bin/coalition', '--version'))


def licences(folder):
    """the libraries that every build includes have their notices"""
    info, = bin().parent.glob('lib/*/site-packages/coalition_agents-*.dist-info')
    included = ' '.join(re.findall(r'^==== Included: (.*) ====$', (info / 'NOTICE').read_text(), re.M))
    for name in 'blake3', 'blst', 'tomlplusplus':
        assert name in included, (name, included)
    assert 'TERMS AND CONDITIONS' in (info / 'NOTICE').read_text()


def readme_python(folder):
    """the README's Python example runs as written, with only the link that pipx puts on PATH"""
    Path(folder, 'bin').mkdir()
    Path(folder, 'bin/coalition').symlink_to(bin() / 'coalition')
    readme_bed.play(folder, {'PATH': f'{folder}/bin:/usr/bin:/bin', 'HOME': folder})


def platform_tags(_):
    """from macOS 11 on, a tag's minor version is 0"""
    sys.path.insert(0, os.path.join(frame.ROOT, 'tools'))
    from packages.wheel import platform_tag
    for name, tag in (('macosx-15.4-arm64', 'macosx_15_0_arm64'), ('macosx-12-arm64', 'macosx_12_0_arm64'),
                      ('macosx-26.0.1-arm64', 'macosx_26_0_arm64'), ('macosx-10.13-universal2', 'macosx_10_13_universal2'),
                      ('linux-x86_64', 'linux_x86_64')):
        assert platform_tag(name) == tag, name


frame.main(serves, readme_python, platform_tags, imports, finds_program, in_a_folder, licences)
