"""A build installed into a temporary folder (DESTDIR), for tests that use it from outside the tree.

A test that imports this is called with PROGRAM BUILD SANITIZERS CC...
"""
import functools
import glob
import json
import os
import subprocess
import sys
import tempfile

from frame import ROOT, Missing

BUILD, SANITIZE, CC = sys.argv[2], sys.argv[3], sys.argv[4:]
TREE = tempfile.TemporaryDirectory()  # one installation for all tests


def must(*args, **kw):
    p = subprocess.run(list(map(str, args)), capture_output=True, text=True, timeout=240, **kw)
    assert p.returncode == 0, (args, p.stdout, p.stderr)
    return p.stdout


@functools.cache
def prefix():
    """Installs at the first call."""
    must('meson', 'install', '-C', BUILD, '--no-rebuild', '--quiet', '--destdir', TREE.name)
    options = json.loads(must('meson', 'introspect', '--buildoptions', BUILD))
    named = next(o['value'] for o in options if o['name'] == 'prefix')
    return os.path.join(TREE.name, named.lstrip('/'))


def only(pattern):
    found = glob.glob(os.path.join(prefix(), pattern), recursive=True)
    assert len(found) == 1, (pattern, found)
    return found[0]


@functools.cache
def flags(*wanted):
    env = {**os.environ, 'PKG_CONFIG_PATH': os.path.dirname(only('**/coalition.pc'))}
    out = must('pkg-config', f'--define-variable=prefix={prefix()}', *wanted, 'coalition', env=env)
    assert ROOT + '/include' not in out, out
    return out.split() + ([] if SANITIZE == 'none' else ['-fsanitize=' + SANITIZE])


def python_environment():
    """The environment of an interpreter that imports the installed package."""
    env = {k: v for k, v in os.environ.items() if k not in ('MOSAIK_LIBRARY', 'LD_PRELOAD')}
    env['PYTHONPATH'] = os.path.dirname(os.path.dirname(only('**/coalition/_library.py')))
    if SANITIZE == 'none':
        return env
    if 'address' not in SANITIZE or 'clang' in must(*CC, '--version'):
        raise Missing("of the sanitizers, Python can load gcc's ASan only")
    return dict(env, LD_PRELOAD=must(*CC, '-print-file-name=libasan.so').strip(),
                ASAN_OPTIONS='detect_leaks=0')
