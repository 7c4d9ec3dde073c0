#!/usr/bin/env python3
"""An ordinary user with no compiler and no network installs each package, and runs a shared backlog. Speaks TAP."""
import json
import shutil
import sys
import time
import tomllib
from pathlib import Path

import frame
from dist_bed import COMPLETE, HOME, NPM, ROOT, archive, as_user, busybox, old_system, released, this_system, wheel
from tap import note

sys.path.append(str(ROOT / 'test/released'))
import builds

MINUTE = 60
MANYLINUX = 'manylinux_2_17_x86_64'
IMPORT = 'import ssl, coalition, mosaik; coalition.Agent().close(); assert mosaik.Agent is coalition.Agent'


def example_after(home, install, system):
    began = time.monotonic()
    assert COMPLETE in as_user(home, f'{install}\nsh /example.sh', *system, timeout=MINUTE)
    note(f'{time.monotonic() - began:.1f} s')


def mcp_command(home):
    return tomllib.loads(Path(home, '.codex/config.toml').read_text())['mcp_servers']['coalition']['command']


def from_archive(home):
    """the archive, on a system without a C library"""
    example_after(home, f'tar -xzf /dist/{archive("linux-x86_64").name}\n'
                  'mkdir -p ~/.local/bin && mv coalition-*/coalition ~/.local/bin', busybox())


def with_pip(home):
    """the wheel with pip, on glibc 2.17 and Python 3.15"""
    example_after(home, f'python3 -m venv venv; PATH=$PWD/venv/bin:$PATH; pip install /dist/{wheel(MANYLINUX).name}\n'
                  f'python -c "{IMPORT}"', old_system())


def with_pipx(home):
    """the wheel with pipx"""
    example_after(home, f'pipx install /dist/{wheel(MANYLINUX).name}', old_system())


def with_npm(home):
    """the npm package, with scripts disabled"""
    example_after(home, f'npm install --global --prefix ~/.local --ignore-scripts /dist/{released(NPM).name}', old_system())
    assert mcp_command(home).startswith(f'{HOME}/.local/lib/node_modules/')


def verifier(home):
    """a project imports the verifier from the npm package"""
    Path(home, 'use.mjs').write_text('import * as all from "coalition-agents/verify"; console.log(Object.keys(all).join())')
    assert 'verif' in as_user(home, f'npm install --silent /dist/{released(NPM).name}; node use.mjs', *old_system()).lower()


def survives_cache(home, runner, cache):
    as_user(home, f'''{runner} society new team --at 127.0.0.1; {runner} host start team
                      {runner} agent join team --name alice; {runner} agent setup alice codex --yes
                      rm -r {cache}''', *old_system())
    # As after a reboot: the gateway has to start the host again.
    as_user(home, f'"{mcp_command(home)}" agent do alice post_task hello --timeout 30', *old_system())


def with_npx(home):
    """the MCP entry and the host that were set up through npx outlive its cache"""
    survives_cache(home, f'npx --yes --package /dist/{released(NPM).name} coalition', '.npm')


def with_pipx_run(home):
    """likewise through `pipx run`"""
    survives_cache(home, f'pipx run --spec /dist/{wheel(MANYLINUX).name} coalition', '.cache')


def old_wheel(home):
    return Path(shutil.copy(builds.wheel(), home)).name


def pip_upgrade(home):
    """pip replaces the last release's wheel, and removes all its files"""
    new, old = f'/dist/{wheel(MANYLINUX).name}', old_wheel(home)
    assert COMPLETE in as_user(home, f'''python3 -m venv venv; PATH=$PWD/venv/bin:$PATH
        pip install ./{old}; cp venv/bin/coalition before
        pip install --force-reinstall {new}; python -c "{IMPORT}"; if cmp -s venv/bin/coalition before; then exit 1; fi
        sh /example.sh
        pip uninstall -y coalition-agents; test -z "$(find venv -type f -ipath '*coalition*')"''', *this_system())


def pipx_upgrade(home):
    """after pipx has replaced the last release's wheel, its society continues and `agent setup` updates the MCP entry"""
    new, old = f'/dist/{wheel(MANYLINUX).name}', old_wheel(home)
    entry = json.loads(as_user(home, f'''exec 3>&1 >&2; pipx install ./{old}
        coalition society new team --at 127.0.0.1; coalition host start --unsupervised team &
        coalition agent join team --name alice --timeout 60 --json >&3
        coalition agent do alice post_task --text 'From before' --timeout 60''', *this_system()))['mcpServers']['coalition']
    Path(home, '.codex').mkdir()
    Path(home, '.codex/config.toml').write_text(f'[mcp_servers.coalition]\ncommand = {entry["command"]!r}\nargs = {entry["args"]}\n')
    as_user(home, f'''pipx install --force {new}
        coalition agent setup alice codex --yes; coalition host start team''', *this_system())
    assert 'From before' in as_user(home, f'"{mcp_command(home)}" agent do alice take_task --timeout 30', *this_system())


frame.main(from_archive, with_pip, with_pipx, with_npm, verifier, with_npx, with_pipx_run, pip_upgrade, pipx_upgrade)
