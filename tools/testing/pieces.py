"""Cuts a stage into pieces: commands that pass or fail by themselves, each within an hour on two cores."""
import math
import re
import subprocess
from abc import ABC, abstractmethod
from dataclasses import dataclass, field
from pathlib import Path

from .meson import ROOT, VALGRIND, WAITING_PER_CORE, Run, is_chosen, tests_of
from .results import Test
from .stages import CORES, INTEROP, Stage

FUZZERS = ('test/fuzz/fuzz', 'test/fuzz/fuzz_replay')
FUZZ_SECONDS_MAX = 3000
FUZZ_RESERVE = 15  # seconds of the budget, to find that the build is up to date
FUZZ_OVERHEAD = 3  # seconds to make a target's first inputs, and to start and end the fuzzer


@dataclass
class Piece(ABC):
    stage: Stage
    name: str  # a test or fuzz target, then which run or share of it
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
        return Run(self.stage, self.tests, WAITING_PER_CORE * CORES, self.log_name(), long=self.stage.name != 'repeat',
                   wrapper=VALGRIND if self.stage.name == 'valgrind' else '')

    def prepare(self) -> list[str]:
        self.run().log().unlink(missing_ok=True)
        return self.run().command()

    def results(self, status: int) -> list[Test]:
        return self.run().results(status)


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


def meson_pieces(stage: Stage, env: dict[str, str], only: list[str]) -> list[Piece]:
    """The stage's build directory must be configured."""
    tests = tests_of(stage, only)
    if stage.name != 'repeat':
        return [MesonPiece(stage, test['name'], alone=stage is INTEROP or not test['is_parallel'], tests=[test['name']]) for test in tests]
    # Runs of a few tests are other pieces than runs of all.
    return [MesonPiece(stage, ' '.join([*(only or ['quick']), str(run)]), alone=True, tests=[test['name'] for test in tests])
            for run in range(1, int(env['REPEAT_RUNS']) + 1) if tests]


def fuzz_pieces(stage: Stage, env: dict[str, str], only: list[str], seconds: float, jobs: int) -> list[Piece]:
    """The targets share these seconds equally, `jobs` at a time. FUZZERS must be built."""
    names = env.get('FUZZ_TARGETS', '').split() or subprocess.check_output(
        [ROOT / stage.build / FUZZERS[1], '--decoders'], text=True).split()
    names = [name for name in names if is_chosen(name, only)]
    turns = max(1, math.ceil(len(names) / jobs))
    share = max(1, int(env.get('FUZZ_SECONDS') or min((seconds - FUZZ_RESERVE) / turns - FUZZ_OVERHEAD, FUZZ_SECONDS_MAX)))
    return [FuzzPiece(stage, f'{name} for {share} s', {'FUZZ_TARGET': name}, share) for name in names]
