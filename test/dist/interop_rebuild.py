#!/usr/bin/env python3
"""Two builds of a release are identical. Speaks TAP."""
import os
from pathlib import Path

import frame
from dist_bed import NPM, STEM, archive, contents, must, released, wheel


def rebuild(folder):
    """the source archive, in another folder and with no cache, gives the same files for x86-64 musl"""
    source = released(f'{STEM}.tar.gz')
    files = [source, archive('linux-x86_64'), wheel('musllinux_1_2_x86_64'), released('verify.html')]
    must('tar', '--no-same-owner', '-xzf', source, '-C', folder)
    tree = Path(folder, STEM)
    env = {name: value for name, value in os.environ.items() if not name.startswith('ZIG_')}
    must(tree / 'tools/dist', 'x86_64-linux-musl', env=dict(env, TZ='Asia/Tokyo', CFLAGS='-O0', CCACHE_DISABLE='1'), umask=0o077)
    differ = [file.name for file in files if file.read_bytes() != (tree / 'dist' / file.name).read_bytes()]
    # The first npm package also has the other systems' programs.
    first = contents(released(NPM))
    differ += [name for name, data in contents(tree / 'dist' / NPM).items() if data != first[name]]
    assert not differ, differ


frame.main(rebuild)
