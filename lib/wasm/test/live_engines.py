"""Different releases of Wasmtime: live_engines.py PROGRAM CLOCK_SHIFT [patch]. Speaks TAP."""
import json
import os
import sys
import time
from datetime import datetime
from pathlib import Path

from build_bed import OUTSIDE, use_engine
from clocks import clock_variables
from engine_bed import HOSTS, WAIT, Committee
from frame import main
from program import run
from tap import Missing
from wasm_bed import counter, engine_of, guest, seal

CLOCK_SHIFT = os.path.abspath(sys.argv[2])
FIXED = '48.0.12'
SUPPORTED_DAY = '2027-01-20'  # the last for both lines


def module_in(folder: str) -> Path:
    use_engine()
    (path := Path(folder, 'counter.wasm')).write_bytes(counter())
    return path


def with_engine(library: str) -> dict[str, str]:
    return {**os.environ, 'COALITION_WASMTIME': library}


def warnings(c: Committee, day: str, engine: str) -> list[str]:
    """What North's doctor says of Wasmtime on that day."""
    ahead = datetime.fromisoformat(f'{day}T12:00Z').timestamp() - time.time()
    env = with_engine(engine) | clock_variables(f'{c.folder}/clock', ahead, library=CLOCK_SHIFT)
    findings = json.loads(run('doctor', 'north', '--json', '--timeout', 30 if c.nodes else 1, cwd=c.folder, env=env).out)['findings']
    found = [finding for finding in findings if 'Wasmtime' in str(finding)]
    assert all(finding['verdict'] == 'warning' for finding in found), found
    return list(map(json.dumps, found))


def serve_together(folder: str, libraries: dict[str, str]) -> None:
    """Two hosts have each of the two versions, so no quorum has only one."""
    first, second = libraries
    versions = dict(zip(HOSTS, (first, first, second, second), strict=True))
    with Committee(folder, module_in(folder)) as c:
        for host, version in versions.items():
            c.start(host, libraries[version], '--found')
        c.wait()
        assert {host: c.engine(host) for host in HOSTS} == versions
        said = warnings(c, SUPPORTED_DAY, libraries[first])
        for host, version in versions.items():
            assert any(host in text and f'uses Wasmtime {version},' in text for text in said) == (version != FIXED), said
        for total, mistake in enumerate(('Loop', 'Recurse', 'Trap'), 1):
            assert 'failed:' in (ran := run('call', c.file, mistake, *WAIT)).err, ran
            assert c.call('Add') == total
        assert len(list(c.cache.glob('*.code'))) == 2
        c.stop('north')
        c.start('north', libraries[second])
        c.wait()
        c.stop('west')
        assert (c.engine('north'), c.call('Add')) == (second, 4)
    assert (ran := run('replay', 'east', cwd=folder, env=with_engine(libraries[first]))).status == 0, ran


def two_lines(folder: str) -> None:
    """two lines serve one committee and share no machine code, and a host changes its line"""
    serve_together(folder, {'51.0.0': engine_of(51), '48.0.0': engine_of(48)})


def two_patches(folder: str) -> None:
    """two patch releases serve one committee and share no machine code, and doctor warns only of the older"""
    if not (patched := OUTSIDE / 'wasmtime-patch/libwasmtime.so').exists():
        raise Missing('run `tools/outside install wasmtime-patch`')
    serve_together(folder, {'48.0.0': engine_of(48), FIXED: str(patched)})


def equal_fuel(folder: str) -> None:
    """a loop runs out of fuel after as many rounds on both lines, to within 1 %"""
    use_engine()
    module, samples = Path(folder, 'loop.wasm'), Path(folder, 'samples')
    samples.write_text('"Run"')

    def finishes(line: int, body: str, rounds: int) -> bool:
        rule = f'''(if (local.get $kind) (then return))
            (loop {body} (br_if 0 (i32.lt_u (local.tee $index (i32.add (local.get $index) (i32.const 1))) (i32.const {rounds}))))'''
        module.write_bytes(seal(guest(rule, '(func $f)'), 'loop', [('m', 'str>u8')], [('Run',)], fuel=10**6))
        ran = run('check', 'organism', module, '--commands', samples, '--count', 0,
                  env={**with_engine(engine_of(line)), 'COALITION_CODE_CACHE': f'{folder}/cache'})
        assert ran.status == 0 or 'fuel' in ran.out + ran.err, ran
        return ran.status == 0

    for body in ('(call $f)', '(memory.fill (i32.const 0) (i32.const 1) (i32.const 1000))',
                 '(memory.copy (i32.const 0) (i32.const 1000) (i32.add (local.get $kind) (i32.const 1000)))'):
        low, high = 200, 10**6
        while high > 1.01 * low:
            middle = int((low * high)**0.5)
            low, high = (middle, high) if finishes(51, body, middle) else (low, middle)
        assert finishes(48, body, low) and not finishes(48, body, high), (body, low, high)


def other_line(folder: str) -> None:
    """another line is refused, with its version and what to install"""
    ran = run('check', 'organism', module_in(folder), env=with_engine(engine_of(50)))
    assert ran.status != 0 and 'is Wasmtime 50.0.0, but' in ran.err and "pip install 'wasmtime==48.*'" in ran.err, ran


def end_of_support(folder: str) -> None:
    """doctor warns from the day after a line's end of support, for running hosts and for a stopped one"""
    def ended(day: str, line: int = 48) -> list[str]:
        return [text for text in warnings(c, day, engine_of(line)) if 'support ended' in text]

    with Committee(folder, module_in(folder)) as c:
        for host in HOSTS:
            c.start(host, engine_of(51 if host == 'west' else 48), '--found')
        c.wait()
        assert not ended(SUPPORTED_DAY)
        only, = ended('2027-01-21')
        assert all(part in only for part in ('west', 'Wasmtime 51', 'ended on 2027-01-20', FIXED)), only
        assert ['upgrade coalition' in text for text in ended('2028-08-21')] == [True] * len(HOSTS)
    assert [len(ended('2028-08-20', line)) for line in (48, 51)] == [0, 1]


def named_library(folder: str) -> None:
    """doctor checks the patch release of the library that a stopped node's file names, and does not load it"""
    c = Committee(folder, module_in(folder))
    config, library = c.folder / 'north/node.toml', c.folder / 'north/engine.so'
    config.write_text('wasmtime = "engine.so"\n' + config.read_text())
    library.symlink_to(engine_of(48))
    only, = warnings(c, SUPPORTED_DAY, '')
    assert all(part in only for part in (f'48.0.0, which lacks the security fixes of {FIXED}', '#update-the-engine')), only
    library.unlink()
    for version, is_old in {'48_0_11': True, '48_0_12': False, '48_0_100': False, '51_0_1': True, '51_0_2': False, '48_0': False}.items():
        library.write_text(f'set_vmctx_memory_\0set_vmctx_memory_{version}')  # it could not be loaded
        assert len(warnings(c, SUPPORTED_DAY, '')) == is_old, version
    library.unlink()
    os.mkfifo(library)
    assert not warnings(c, SUPPORTED_DAY, '')


main(*([two_patches] if 'patch' in sys.argv[3:] else [two_lines, equal_fuel, other_line, end_of_support, named_library]))
