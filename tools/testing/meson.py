"""The commands that build a stage and run its tests, and what meson knows about them."""
import json
import os
import shlex
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .results import Test
from .stages import CORES, Stage

ROOT = Path(os.path.abspath(__file__)).parents[2]
TIMEOUTS, LONG_TIMEOUTS = '2', '60'  # factors on the tests' own limits
SANITIZE = ['-Db_sanitize=address,undefined', '-Db_lundef=false']
BUILDS: dict[str, list[str]] = {
    'build': [],
    'build-asan': SANITIZE + ['-Doptimization=g'],
    # This one also shows that each file compiles by itself.
    'build-tsan': ['-Db_sanitize=thread', '-Db_lundef=false', '-Dunits=false'],
    # An optimiser merges the `return` statements of a function, and gcov could no longer tell them apart.
    'build-coverage': ['-Db_coverage=true', '-Doptimization=0'],
    'build-release': ['--buildtype=release'],
    'build-fuzz': SANITIZE + ['-Dfuzz=true'],
}
# A WebAssembly guest goes on after a fault (lib/wasm/memory.h), which needs exact registers.
VALGRIND = ('valgrind --quiet --error-exitcode=99 --leak-check=full --px-default=allregs-at-mem-access '
            '--errors-for-leak-kinds=definite,indirect --child-silent-after-fork=yes '
            + shlex.quote(f'--suppressions={ROOT}/tools/testing/valgrind.supp'))


def build_command(stage: Stage, *targets: str) -> list[str]:
    """It builds everything when no target is named."""
    compilers = ['env', 'CC=clang', 'CXX=clang++'] if stage.name == 'fuzz' else []
    return [*compilers, str(ROOT / 'tools/build'), stage.build, '-j', str(CORES), *BUILDS[stage.build], *targets]


def introspect(stage: Stage, what: str) -> Any:
    return json.loads((ROOT / stage.build / f'meson-info/intro-{what}.json').read_text('utf-8'))


def check_sanitizer(stage: Stage) -> None:
    """tools/build keeps the options of an existing directory, so the stage could pass without its sanitizer."""
    wanted = [option for option in BUILDS[stage.build] if option.startswith('-Db_sanitize=')]
    for option in introspect(stage, 'buildoptions'):
        if wanted and option['name'] == 'b_sanitize':
            value = option['value']  # a list since meson 1.8
            found = value.split(',') if isinstance(value, str) else value
            if set(found) != set(wanted[0].partition('=')[2].split(',')):
                raise SystemExit(f'tests: {stage.build} was configured without {wanted[0]}; delete that directory and try again')


def tests_of(stage: Stage, suite: str | None = None) -> list[Test]:
    check_sanitizer(stage)
    return [test for test in introspect(stage, 'tests') if stage.has(test, suite)]


def targets_of(stage: Stage, names: list[str]) -> list[str]:
    """What ninja must build for the tests of these names."""
    needed = {target for test in introspect(stage, 'tests') if test['name'] in names for target in test['depends']}
    top = os.path.realpath(ROOT / stage.build)
    return [os.path.relpath(target['filename'][0], top)
            for target in introspect(stage, 'targets') if target['id'] in needed]


@dataclass(frozen=True)
class Run:
    """One call of `meson test`."""
    stage: Stage
    names: list[str]
    jobs: int
    long: bool
    logbase: str = 'testlog'

    def command(self) -> list[str]:
        wrapper = ['--wrapper', VALGRIND] if self.stage.name == 'valgrind' else []
        return ['meson', 'test', '-C', self.stage.build, '--no-rebuild', '--logbase', self.logbase,
                '--num-processes', str(self.jobs), '--timeout-multiplier', LONG_TIMEOUTS if self.long else TIMEOUTS,
                *wrapper, *self.names]

    def log(self) -> Path:
        wrapper = '-valgrind' if self.stage.name == 'valgrind' else ''
        return ROOT / self.stage.build / 'meson-logs' / f'{self.logbase}{wrapper}.json'
