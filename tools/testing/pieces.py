"""Cuts a stage into pieces: commands that pass or fail by themselves, each within an hour on two cores."""
import math
import re
import subprocess
from abc import ABC, abstractmethod
from collections.abc import Iterator
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from pathlib import Path

from .meson import ROOT, Run, tests_of
from .results import Test, read_log, unexplained
from .stages import Stage

SWARM_SEEDS = 100  # of a piece; under ASan a seed takes some seconds
LIARS_SEEDS, LIARS_FULL = 2500, 10000  # of a piece, and in all; a piece must meet every rare event
WRITES = 1_000_000
SOAK_MINUTES = 40  # a shorter soak cannot tell whether memory is flat
FUZZERS = ('test/fuzz/fuzz', 'test/fuzz/fuzz_replay')
FUZZ_SECONDS_MAX = 3000
FUZZ_RESERVE = 15  # seconds of the budget, to find that the build is up to date
FUZZ_OVERHEAD = 3  # seconds to make a target's first inputs, and to start and end the fuzzer


@dataclass
class Piece(ABC):
    stage: Stage
    name: str  # a test or fuzz target, then which part of it
    env: dict[str, str] = field(default_factory=dict)  # besides the stage's
    seconds: float = 0  # it is known to take at least these
    alone: bool = False  # no other piece may run beside it

    def log_name(self) -> str:
        return re.sub(r'[^\w-]+', '-', f'{self.stage.name} {self.name}')

    def output(self) -> Path:
        """Where the command's output goes."""
        return ROOT / self.stage.build / 'meson-logs' / f'{self.log_name()}.log'

    @abstractmethod
    def prepare(self) -> list[str]:
        """Makes ready for a try, and returns its command."""

    @abstractmethod
    def results(self, status: int) -> list[Test]:
        """Of the command that ended with this status."""

    def remark(self) -> str:
        """What to say beside the counts of a pass."""
        return ''

    def result(self, word: str, status: int) -> Test:
        """A result for the piece as a whole, in the form of meson's."""
        return {'name': self.name, 'result': word, 'returncode': status,
                'stderr': self.output().read_text('utf-8', 'replace')}


@dataclass
class MesonPiece(Piece):
    tests: list[str] = field(default_factory=list)

    def run(self) -> Run:
        return Run(self.stage, self.tests, self.stage.jobs(), not self.stage.sampled, self.log_name())

    def prepare(self) -> list[str]:
        self.run().log().unlink(missing_ok=True)
        return self.run().command()

    def results(self, status: int) -> list[Test]:
        tests = read_log(self.run().log())
        return tests + [self.result('ERROR', status)] if not tests or unexplained(tests, status) else tests


@dataclass
class FuzzPiece(Piece):
    def prepare(self) -> list[str]:
        target = self.env['FUZZ_TARGET']
        found, kept = ROOT / self.stage.build / 'corpus' / target, ROOT / 'test/fuzz/corpus' / target
        found.mkdir(parents=True, exist_ok=True)
        return ['sh', '-c', '"$0"_replay --seed "$FUZZ_TARGET" "$1" && exec "$0" "$@"',
                str(ROOT / self.stage.build / FUZZERS[0]), str(found), *([str(kept)] if kept.is_dir() else []),
                f'-max_total_time={self.seconds:.0f}', '-print_final_stats=1', '-timeout=25', '-rss_limit_mb=2048',
                f'-artifact_prefix={found}-']

    def results(self, status: int) -> list[Test]:
        return [self.result('FAIL' if status else 'OK', status)]

    def remark(self) -> str:
        runs = re.search(rb'number_of_executed_units:\s*(\d+)', self.output().read_bytes())
        return f', {runs[1].decode() if runs else "?"} inputs, nothing found'


def is_chosen(name: str, only: list[str]) -> bool:
    """Whether one of the patterns, if there are any, names this piece's test or target."""
    return not only or any(fnmatchcase(name.split()[0], pattern) for pattern in only)


def ranges(first: int, last: int, size: int) -> Iterator[tuple[int, int]]:
    return ((start, min(start + size - 1, last)) for start in range(first, last + 1, size))


def test_pieces(stage: Stage, test: Test, env: dict[str, str]) -> Iterator[Piece]:
    name = test['name']
    if name == 'swarm_1':  # it and swarm_2 are the odd and the even seeds; ranges take the place of both
        for a, b in ranges(int(env.get('SIM_FROM') or 1), int(env['SIM_SEEDS']), SWARM_SEEDS):
            yield MesonPiece(stage, f'swarm_range {a}-{b}', {'SIM_FROM': str(a), 'SIM_SEEDS': str(b)},
                             tests=['swarm_range'])
    elif stage.name in ('liveness', 'pairs'):
        for a, b in ranges(int(env.get('SIM_FROM') or 1), int(env['SIM_SEEDS']), SWARM_SEEDS):
            yield MesonPiece(stage, f'{name} {a}-{b}', {'SIM_FROM': str(a), 'SIM_SEEDS': str(b)}, tests=[name])
    elif name == 'liars_raft_four_full':
        for a, b in ranges(int(env.get('LIARS_FROM') or 1), int(env.get('LIARS_SEEDS') or LIARS_FULL), LIARS_SEEDS):
            yield MesonPiece(stage, f'{name} {a}-{b}', {'LIARS_FROM': str(a), 'LIARS_SEEDS': str(b)}, tests=[name])
    elif stage.name in ('team', 'operators'):
        for seed in range(1, int(env[f'{stage.name.upper()}_SEEDS']) + 1):
            yield MesonPiece(stage, f'{name} {seed}', {'MK_SEED': str(seed)}, tests=[name])
    elif stage.name == 'writes':
        for a, b in ranges(1, int(env['LEDGER_WRITES']), WRITES):
            yield MesonPiece(stage, f'{name} {a}-{b}', {'LEDGER_WRITES': str(b - a + 1)}, alone=True, tests=[name])
    elif stage.name == 'soak':
        total = float(env['SOAK_MINUTES'])
        minutes = min(total, SOAK_MINUTES)
        for part in range(1, math.ceil(total / SOAK_MINUTES) + 1):
            yield MesonPiece(stage, f'{name} {part}', {'SOAK_MINUTES': f'{minutes:g}'}, 60 * minutes, alone=True,
                             tests=[name])
    elif name != 'swarm_2':
        yield MesonPiece(stage, name, alone=stage.jobs() == 1 or not test['is_parallel'], tests=[name])


def meson_pieces(stage: Stage, env: dict[str, str], only: list[str]) -> list[Piece]:
    """The stage's build directory must be configured."""
    tests = {test['name']: test for test in tests_of(stage)}
    if stage.name != 'repeat':
        return [p for test in tests.values() for p in test_pieces(stage, test, env) if is_chosen(p.name, only)]
    names = [name for name in tests if is_chosen(name, only)]
    # Runs of a few tests are other pieces than runs of all.
    return [MesonPiece(stage, ' '.join([*(only or ['quick']), str(run)]), alone=True, tests=names)
            for run in range(1, int(env['REPEAT_RUNS']) + 1) if names]


def fuzz_pieces(stage: Stage, env: dict[str, str], only: list[str], seconds: float, jobs: int) -> list[Piece]:
    """The targets share these seconds equally, `jobs` at a time. FUZZERS must be built."""
    names = env.get('FUZZ_TARGETS', '').split() or subprocess.check_output(
        [ROOT / stage.build / FUZZERS[1], '--decoders'], text=True).split()
    names = [name for name in names if is_chosen(name, only)]
    turns = max(1, math.ceil(len(names) / jobs))
    share = max(1, int(env.get('FUZZ_SECONDS') or min((seconds - FUZZ_RESERVE) / turns - FUZZ_OVERHEAD, FUZZ_SECONDS_MAX)))
    return [FuzzPiece(stage, f'{name} for {share} s', {'FUZZ_TARGET': name}, share) for name in names]
