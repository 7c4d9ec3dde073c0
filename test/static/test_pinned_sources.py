#!/usr/bin/env python3
"""`tools/deps check` on the real pins. It asks Debian's mirror, so it runs only nightly. Speaks TAP."""
import subprocess
import sys
from pathlib import Path

from tap import Missing, play

ROOT = Path(__file__).resolve().parents[2]


def current():
    """Debian has no newer or patched version of a pinned source"""
    p = subprocess.run([sys.executable, ROOT / 'tools/deps', 'check'], capture_output=True, text=True)
    if 'this system is not Debian' in p.stderr:
        raise Missing('needs Debian')
    assert p.returncode == 0, p.stdout + p.stderr


sys.exit(play([current]) > 0)
