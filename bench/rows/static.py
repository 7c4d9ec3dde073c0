"""The static program of `make dist` against this machine's release build. Both serve the same client."""
import dataclasses
import platform
from pathlib import Path

from harness import ROOT, Bench, Figures, Skip
from servers import WARM_S, Up

MAP = '''schema_version = 1
kind = "organism"
name = "bench"
trust = "all"
surface = [{ kind = "map", name = "kv", layout = "bytes>bytes" }]
'''


def writes(b: Bench, build: Path, outstanding: int) -> Figures:
    file = b.dir / 'map.toml'
    file.write_text(MAP)
    with Up(dataclasses.replace(b, build=build), file) as up:
        pids = Path(f'/proc/{up.pids()}/task/{up.pids()}/children').read_text().strip()
        return b.run('organism_load', up.run / 'local.toml', 'map', 'load', outstanding, WARM_S, b.seconds, 128, PIDS=pids)


def rows_static(b: Bench) -> None:
    static = ROOT / 'build-dist' / f'{platform.machine()}-linux-musl'
    if not (static / 'programs/coalition/coalition').exists():
        raise Skip(f'needs `tools/dist --only programs {static.name}`')
    for outstanding in 1, 256:
        rounds = b.alternate(lambda: writes(b, static, outstanding), lambda: writes(b, b.build, outstanding))
        b.compare(f'static program against glibc build, {outstanding} outstanding: writes/s', rounds, 'rate', '>= 0.9')
        b.compare("the same: the members' CPU time for a write (us)", rounds, 'srv_cpu_us_per_op', '')
