"""The commands that build a stage and run its tests, and what meson knows about them."""
import json
import os
import shlex
import subprocess
import sys
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

from .results import Test, failure, read_log, short_name_of, unexplained
from .stages import CORES, IN_PROCESS, NOT_OUR_C, Stage, suites_of

ROOT = Path(os.path.abspath(__file__)).parents[2]
TIMEOUTS, LONG_TIMEOUTS = '2', '60'  # factors on the tests' own limits
WAITING_PER_CORE = 3  # tests of real processes wait most of the time
# Where the system's Meson is too old, tools/build puts another here.
os.environ['PATH'] = f'{ROOT}/build-deps/bin:{os.environ["PATH"]}'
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
    compilers = ['env', 'CC=clang-22', 'CXX=clang++-22'] if stage.name == 'fuzz' else []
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


def is_chosen(name: str, only: list[str]) -> bool:
    """Whether one of the patterns, if there are any, names this test, or this piece's test or target."""
    return not only or any(fnmatchcase(name.split()[0], pattern) for pattern in only)


def tests_of(stage: Stage, only: list[str]) -> list[Test]:
    check_sanitizer(stage)
    return [test for test in introspect(stage, 'tests') if stage.has(test) and is_chosen(test['name'], only)]


def targets_of(stage: Stage, names: list[str]) -> list[str]:
    """What ninja must build for the tests of these names."""
    needed = {target for test in introspect(stage, 'tests') if test['name'] in names for target in test['depends']}
    top = os.path.realpath(ROOT / stage.build)
    return ['build.ninja', *(os.path.relpath(target['filename'][0], top)  # with no target at all, it would build everything
                             for target in introspect(stage, 'targets') if target['id'] in needed)]


@dataclass(frozen=True)
class Run:
    """One call of `meson test`."""
    stage: Stage
    names: list[str]
    jobs: int
    logbase: str
    long: bool = False
    wrapper: str = ''

    def command(self) -> list[str]:
        return ['meson', 'test', '-C', self.stage.build, '--no-rebuild', '--logbase', self.logbase,
                '--num-processes', str(self.jobs), '--timeout-multiplier', LONG_TIMEOUTS if self.long else TIMEOUTS,
                *(['--wrapper', self.wrapper] if self.wrapper else []), *self.names]

    def log(self) -> Path:
        wrapper = '-' + os.path.basename(shlex.split(self.wrapper)[0]) if self.wrapper else ''
        return ROOT / self.stage.build / 'meson-logs' / f'{self.logbase}{wrapper}.json'

    def results(self, status: int) -> list[Test]:
        """One is added for each test that has none, and if meson has failed for a reason that none gives."""
        tests = read_log(self.log())
        finished = set(map(short_name_of, tests))
        tests += [failure(name, 'it did not finish') for name in self.names if name not in finished]
        if unexplained(tests, status):
            tests.append(failure('meson test', f'it ended with {status}, although no test failed'))
        return tests


def run_tests(stage: Stage, tests: list[Test], jobs: int | None = None, wrapper: str = '') -> list[Test]:
    """Tests that only compute run beside those with real processes, and take the time that these leave."""
    computing = [test['name'] for test in tests if suites_of(test) & (IN_PROCESS | NOT_OUR_C)]
    waiting = [test['name'] for test in tests if test['name'] not in computing]
    runs = [(['nice'], Run(stage, computing, jobs or CORES, f'{stage.name}-computing', wrapper=wrapper)),
            ([], Run(stage, waiting, jobs or WAITING_PER_CORE * CORES, f'{stage.name}-waiting', wrapper=wrapper))]
    sys.stdout.flush()
    # On a terminal, each meson would draw its progress over the other's.
    with subprocess.Popen(['cat'], stdin=subprocess.PIPE) as output:
        started = []
        for prefix, run in runs:
            run.log().unlink(missing_ok=True)
            if run.names:  # without any, meson would run all
                started.append((run, subprocess.Popen(prefix + run.command(), cwd=ROOT, env=stage.environment(),
                                                      stdin=subprocess.DEVNULL, stdout=output.stdin)))
        return [result for run, process in started for result in run.results(process.wait())]
