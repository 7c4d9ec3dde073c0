"""Release 0.3.0 reads what this build publishes.

  test_upgrade_handshake.py PROGRAM
"""
import contextlib
import re
import sys
import tempfile
from pathlib import Path

from builds import built
from program import ROOT, Up, run, use_program
from tap import PATIENCE, play


def neutral_form():
    """0.3.0 reads a member through a handshake, and through a fetched config, that carry the neutral form"""
    old = built(Path('f1e0b37b'))
    with Up('.', f'{ROOT}/organisms/board/example.toml') as up:
        assert run('handshake', up.file, '-o', 'site').status == 0
        assert '# neutral-form' in next(Path('site').glob('*.json')).read_text()
        local = Path(up.file).read_text()
        Path('bare.toml').write_text(re.sub(r'(?m)^config *=.*', '', local))
        use_program(str(old))
        for file in 'site', 'bare.toml':
            ran = run('map', 'list', file, re.findall(r'role *= "(.*)"', local)[0], 'tasks', '--timeout', PATIENCE)
            assert (ran.status, ran.err) == (0, ''), ran


with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
    sys.exit(1 if play([neutral_form]) else 0)
