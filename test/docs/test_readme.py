"""The README's poll, as its reader runs it: test_readme.py COALITION. Speaks TAP."""
import os
from pathlib import Path

import readme_bed
from frame import PROGRAM, ROOT, main, run


def listing(_):
    """the README shows the file that its commands run"""
    assert f"```python\n{Path(ROOT, 'examples/poll.py').read_text()}```" in readme_bed.README


def commands(folder):
    """each command prints what the README shows, and the last verifies a proof while no host answers"""
    path = f"{Path(PROGRAM).resolve().parent}:{os.environ['PATH']}"
    assert readme_bed.play(folder, {**os.environ, 'PATH': path, 'HOME': folder}).split()[:2] == ['verdict', 'present']
    os.renames(Path(folder, 'run/poll.toml'), Path(folder, 'colleague/poll.toml'))
    assert run('check', 'proof', '../tea.proof', '--trust', 'poll.toml', cwd=Path(folder, 'colleague'))[0] == 0
    assert len(readme_bed.steps()) < 10
    assert run('get', 'colleague/poll.toml', 'tea', '--map', 'votes', '--timeout', 1, cwd=folder)[0] == 3


def comparison(_):
    """other, missing or further output does not match"""
    assert readme_bed.matches('…\nready after … ms\n', 'a\nb\nready after 7 ms\n')
    for printed in '', '2\n', '11\n', '1\nwarning\n':
        assert not readme_bed.matches('1\n', printed), printed


main(listing, commands, comparison)
