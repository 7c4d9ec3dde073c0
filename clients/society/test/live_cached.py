#!/usr/bin/env python3
"""An MCP entry never points into the cache of a package runner, such as npx.

  live_cached.py PROGRAM
"""
import json
import os
import shutil
import subprocess
from pathlib import Path

import frame


def entry_from(home, place):
    """Runs `agent setup` with a program in that place. Returns the entry's command, and the messages."""
    installed = Path(home, place, 'coalition')
    installed.parent.mkdir(parents=True)
    shutil.copy(frame.PROGRAM, installed)
    Path(home, 'bob').mkdir(exist_ok=True)
    for name in 'agent.toml', 'coalition.toml':
        Path(home, 'bob', name).touch()
    ran = subprocess.run([installed, 'agent', 'setup', 'bob', 'gemini', '--yes'], cwd=home, text=True, capture_output=True,
                         env={'HOME': home, 'PATH': os.environ['PATH']})
    assert ran.returncode == 0, ran
    installed.unlink()
    return json.loads(Path(home, '.gemini/settings.json').read_text())['mcpServers']['coalition']['command'], ran.stderr


def cached(home):
    """the entry of a cached program outlives the cache, and that of an installed program names it"""
    for place in '.npm/_npx/0a1b/node_modules', '.cache/uv/archive-v0/Ab1/bin', '.cache/pipx/0a1b/bin':
        command, _ = entry_from(home, place)
        assert subprocess.check_output([command, '--version'], text=True) == frame.run('--version')[1]
    assert entry_from(home, '.local/bin')[0] == os.path.realpath(f'{home}/.local/bin/coalition')


def no_room(home):
    """if the program cannot be copied, the user is told to install it"""
    Path(home, '.local').touch()
    assert 'install it' in entry_from(home, '.npm/_npx/0a1b')[1]


frame.main(cached, no_room)
