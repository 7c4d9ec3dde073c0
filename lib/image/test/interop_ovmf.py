#!/usr/bin/env python3
"""`coalition image` on Debian's firmware files, without a boot: interop_ovmf.py PROGRAM. Speaks TAP."""
import json
import shutil
from pathlib import Path
from typing import Any

import program
from frame import Missing, main
from image_bed import lay_out
from stock import outside

# OVMF.fd of ovmf 2025.02-8+deb13u1, and what dstack-mr computes for it.
SHA256 = '14954040cc754ade0c625ac3470ea46d4c14318b5b1396de4ef77090203d76db'
ONE_PASS = 'bdc6fb145880f06f30c8b346b8dce2a99d9351b56892df22f80fcf6574caa9f9c31df8e8576d53b4d0cd1c3f28910e11'
TWO_PASS = '456f07902150d008bb913c3e1e84e9297f735a6c83cd2a957a1f0a8bbedb06df188e3837ae48d32c73d473d097dc0db2'


def manifest_with(top: str, suite: str) -> Any:
    folder = Path(top, suite)
    recipe = lay_out(folder, 'command = ["true"]\n')
    shutil.copy(outside('ovmf') / suite / 'usr/share/ovmf/OVMF.fd', folder / 'firmware')
    ran = program.run('image', 'build', recipe, '-o', folder / 'out')
    assert ran.status == 0 and 'rtmr2' not in ran.err, ran
    return json.loads((folder / 'out/manifest.json').read_text())


def mr_td(top: str) -> None:
    """mr_td of Debian 13's firmware is that of dstack-mr, in both page orders"""
    manifest = manifest_with(top, 'trixie')
    if manifest['inputs'][0]['sha256'] != SHA256:
        raise Missing('Debian has replaced ovmf 2025.02-8+deb13u1; compute new values with dstack-mr')
    assert (manifest['digests']['mr_td'], manifest['digests']['mr_td_two_pass']) == (ONE_PASS, TWO_PASS)


def generations(top: str) -> None:
    """edk2 2025.02 puts initrd=initrd last, and sid's puts it first"""
    assert 'initrd_first' not in manifest_with(top, 'trixie')
    assert manifest_with(top, 'sid')['initrd_first']


if __name__ == '__main__':
    main(mr_td, generations)
