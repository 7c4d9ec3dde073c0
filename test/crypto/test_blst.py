#!/usr/bin/env python3
"""tools/blst, in a tree of its own, with an npm that hands out a small archive or fails."""
import hashlib
import os
import re
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
from tap import play


def blst(tree, *args, npm='exit 1', **env):
    (tree / 'npm').write_text(f'#!/bin/sh\n{npm}\n')
    (tree / 'npm').chmod(0o755)
    p = subprocess.run(['sh', tree / 'tools/blst', *args], capture_output=True, text=True,
                       env={'PATH': f'{tree}:{os.environ["PATH"]}', **env})
    return p.returncode, p.stderr


def compiled(tree):
    assert blst(tree, 'sources', tree) == (0, '')
    return (tree / 'bls_suites.c').read_text() + (tree / 'blst_server.c').read_text()


def test_offline(tree):
    """without a registry make goes on and says so; CI and an explicit fetch fail"""
    status, said = blst(tree, 'try')
    assert status == 0 and 'without BLS12-381' in said, said
    assert blst(tree, 'try', CI='true')[0] == blst(tree, 'fetch')[0] == 1
    assert blst(tree, 'try', BLST='no') == (0, '')
    assert 'bls_missing.c' in compiled(tree)


def test_checksum(tree):
    """an archive with another checksum is refused, and nothing of it stays"""
    status, said = blst(tree, 'try', npm='echo other >a.tgz')
    assert status == 1 and 'SHA-256' in said and not os.listdir(tree / 'build-deps'), said


def test_arrival(tree):
    """a build's sources change when blst arrives, and only then; it is fetched once"""
    assert blst(tree, 'try', npm=f'cp "{tree}/a.tgz" .')[0] == 0
    assert 'crypto/bls.c' in compiled(tree) and 'server.c' in compiled(tree)
    os.utime(tree / 'blst_server.c', (1, 1))
    assert blst(tree, 'fetch') == (0, '')
    assert compiled(tree) and (tree / 'blst_server.c').stat().st_mtime == 1


def test_who_fetches(_):
    """make test and make install fetch it, make demo does not"""
    for target, fetches in ('test', True), ('install', True), ('demo', False):
        plan = subprocess.check_output(['make', '-n', target], cwd=ROOT, text=True)
        assert ('tools/blst' in plan) == fetches, plan


def main(tree):
    with tarfile.open(tree / 'a.tgz', 'w:gz') as archive:
        archive.addfile(tarfile.TarInfo('package/deps/blst/src/server.c'))
    digest = hashlib.sha256((tree / 'a.tgz').read_bytes()).hexdigest()
    (tree / 'tools').mkdir()
    (tree / 'tools/blst').write_text(
        re.sub(r'(?m)^SHA256=.*', 'SHA256=' + digest, (ROOT / 'tools/blst').read_text()))
    return play([test_offline, test_checksum, test_arrival, test_who_fetches], tree)


with tempfile.TemporaryDirectory(suffix=' tree') as folder:
    sys.exit(1 if main(Path(folder)) else 0)
