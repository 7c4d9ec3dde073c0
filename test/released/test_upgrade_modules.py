"""Modules that release 0.5.0 built, with its interpreter and engine: test_upgrade_modules.py PROGRAM. Speaks TAP."""
import os
from pathlib import Path

import builds
from build_bed import build, use_python, use_zig
from engine_bed import HOSTS, WAIT, Committee
from frame import main
from tap import PATIENCE, until
from wasm_bed import engine_of

RELEASE = Path('40b40474')
SCRIPT = '''import sys
from coalition.organism import Map, Organism, command, u64


class Visits(Organism, revision={}):
    totals: Map[str, u64]

    @command
    def visit(self) -> str:
        self.totals['n'] = self.totals.get('n', 0) + 1
        return f"{{self.totals['n']}} {{sys.version.split()[0]}}"


Visits.main()
'''


def script(folder: str, revision: int) -> Path:
    (path := Path(folder, f'r{revision}/visits.py')).parent.mkdir()
    path.write_text(SCRIPT.format(revision))
    return path


def interpreters(folder: str) -> None:
    """a Python module keeps its interpreter while its hosts upgrade, and is then upgraded to the present interpreter"""
    use_python()
    use_zig()
    builds.date_of(RELEASE)
    old = builds.built(RELEASE)
    # The release compiles its interpreter once, and keeps it in its own build folder.
    env = {**os.environ, 'COALITION_WASMTIME': engine_of(51), 'COALITION_INTERPRETER': '', 'XDG_CACHE_HOME': f'{Path(old).parents[2]}/cache'}
    first, second = build(script(folder, 0), '--install', program=old, env=env), build(script(folder, 1))
    assert first['interpreter'] != second['interpreter']
    with Committee(folder, Path(first['file']), os.environ['COALITION_CODE_CACHE']) as c:
        for host in HOSTS:
            c.start(host, engine_of(51), '--found', program=old)
        c.wait()
        assert c.call('visit') == '1 3.13.5'
        for total, host in enumerate(HOSTS, 2):
            c.stop(host)
            c.start(host, engine_of(48))
            c.wait()
            assert c.call('visit') == f'{total} 3.13.5'
        proposal = c.ask('upgrade', 'north', second['file'], *WAIT)['hash']
        for host in HOSTS[1:3]:
            c.ask('host', 'agree', host, proposal, *WAIT)
        until(lambda: len(c.ask('code', c.file, *WAIT)['modules']) == 2, 'the upgrade', 4 * PATIENCE)
        assert c.call('visit') == f'6 {second["compiler"].split()[1]}'
    assert c.ask('replay', 'south')['ok']


main(interpreters)
