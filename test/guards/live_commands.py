#!/usr/bin/env python3
"""What commands refuse: a key that one member forged (key_forger.c), and writing as root into a user's folder.

  live_commands.py FORGER
"""
import os
import subprocess
from pathlib import Path

import program
from frame import PATIENCE, PROGRAM, Missing, facts, main
from service_bed import Running, example

NOBODY = 65534


def forged_key(folder):
    """`signer create` takes only a key that the whole committee signed"""
    with Running(folder, example(folder, 'signer')) as up:
        file = up.organism('signer.example')
        create = 'signer', 'create', file, '--timeout', PATIENCE
        before = Path(file).read_text()
        for mode in 'key', 'holders':
            ran = program.run(*create, env={**os.environ, 'FORGE': mode})
            assert ran.status == 1 and 'did not sign this key' in ran.err, ran
            assert Path(file).read_text() == before
        assert facts(*create)['key'] in Path(file).read_text()


def stays_root(folder):
    """`host init` writes nothing if root cannot become the folder's owner"""
    without_setuid = 'setpriv', '--bounding-set=-setuid', '--inh-caps=-setuid'
    try:
        subprocess.run([*without_setuid, 'true'], check=True, capture_output=True)
        os.chown(folder, NOBODY, NOBODY)
    except (OSError, subprocess.CalledProcessError):
        raise Missing('needs root and setpriv')
    ran = subprocess.run([*without_setuid, PROGRAM, 'host', 'init', '127.0.0.1', '--dir', folder], capture_output=True, text=True)
    assert ran.returncode == 1 and 'cannot become its owner' in ran.stderr and not os.listdir(folder), ran


main(forged_key, stays_root)
