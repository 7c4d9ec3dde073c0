"""The main rows against the last release, or against the release or commit in BENCH_RELEASE.

Each side runs its own members and its own client.
"""
import dataclasses
import os
import subprocess
import sys
from pathlib import Path

from harness import ROOT, Bench, Figures, Skip
from rows.clients import CERTIFIED, KEYS, MANY, WATCHED_KEYS, WATCHERS, Load, filled
from rows.idle import at_rest
from servers import Committee

VERSION = os.environ.get('BENCH_RELEASE', '0.7.0')
COMMITS = {'0.7.0': '2ab77541c'}
NEEDED = '>= 0.95'  # what is closer to 1 is noise
IDLE_GROUPS = 1000
WARM_S = 0.3
READER_TRIES = 6


@dataclasses.dataclass(frozen=True)
class Setup:
    """A committee, and the loads that it takes in turn."""
    loads: list[Load]
    keys: int = KEYS[0]
    members: int = 3
    groups: int = 1
    env: dict[str, str] = dataclasses.field(default_factory=dict)


SETUPS = [
    Setup([Load(f'writes, {n} outstanding', 'load', n) for n in (1, 64, 256)]),
    Setup([Load('linearizable reads, 64 outstanding', 'read', 64), Load('reads with a proof', 'read', 64, env=CERTIFIED),
           *(Load(f'certified writes, {n} outstanding', 'load', n, env=CERTIFIED) for n in (1, 64))]),
    Setup([MANY, Load('256 clients, a linearizable read each', 'read', 256, clients=256)]),
    Setup([Load('writes of 4 KiB, 64 outstanding', 'load', 64, value_bytes=4096)]),
    Setup([Load('64 groups, 4 writes each', 'load', 256)], groups=64),
    Setup([WATCHERS], keys=WATCHED_KEYS[0])]
TRUST = Setup([Load('certified with trust, 1 client', 'load', 1, env=CERTIFIED),
               Load('certified with trust, 64 outstanding', 'load', 64, env=CERTIFIED),
               Load('certified with trust, 64 clients', 'load', 64, clients=64, env=CERTIFIED)], members=4, env={'KV_TRUST': '1'})


def released_build() -> Path:
    """Builds the release from git, once."""
    commit = COMMITS.get(VERSION, VERSION)
    tree = ROOT / 'build-deps' / 'released' / f'{commit}-bench'
    build, targets = tree / 'build-release', ['bench/kv_node', 'bench/kv_load']
    if not all((build / target).exists() for target in targets):
        source = subprocess.run(['git', '-C', ROOT, 'archive', commit], capture_output=True)
        if source.returncode != 0:
            raise Skip(f'needs a clone with the commit {commit}')
        tree.mkdir(parents=True, exist_ok=True)
        subprocess.run(['tar', '-xC', tree], input=source.stdout, check=True)
        subprocess.run([tree / 'tools/build', build.name, '--buildtype=release', '-Dwerror=false', *targets], stdout=sys.stderr, check=True)
    return build


def rate(b: Bench, committee: Committee, setup: Setup, load: Load) -> float:
    """A lone linearizable reader has one of two rates, a half apart, each time it connects. So the best of several counts."""
    tries = READER_TRIES if (load.mode, load.clients) == ('read', 1) and not load.env else 1
    return max(committee.client(load.mode, load.outstanding, WARM_S, b.seconds / 2,
                                *[load.value_bytes, setup.groups] * (load.mode == 'load'),
                                KV_KEYS=str(setup.keys), KV_CLIENTS=str(load.clients), **load.env)['rate'] for _ in range(tries))


def rates(b: Bench, setup: Setup) -> Figures:
    with filled(Committee(b, setup.groups, setup.members, **setup.env), setup.keys, 128) as committee:
        return {load.name: rate(b, committee, setup, load) for load in setup.loads}


def compare(b: Bench, setup: Setup) -> None:
    released = dataclasses.replace(b, build=released_build())
    rounds = b.alternate(lambda: rates(b, setup), lambda: rates(released, setup))
    for load in setup.loads:
        b.compare(f'{load.name}: rate against {VERSION}', rounds, load.name, NEEDED)


def rows_release(b: Bench) -> None:
    for setup in SETUPS:
        compare(b, setup)


def rows_release_trust(b: Bench) -> None:
    compare(b, TRUST)


def rows_release_idle(b: Bench) -> None:
    """It measures once, and so little CPU time varies too much for a limit."""
    (cpu, pss, _), (old_cpu, old_pss, _) = (at_rest(side, Committee(side, IDLE_GROUPS, TRUST.members, **TRUST.env))
                                            for side in (b, dataclasses.replace(b, build=released_build())))
    name = f'{IDLE_GROUPS:,} idle groups with trust, four nodes'
    b.row(f'{name}: percent of a core against {VERSION}', [(sum(cpu), sum(old_cpu))], '')
    b.row(f'{name}: PSS against {VERSION} (MiB)', [(sum(pss), sum(old_pss))], '<= 1.05')
