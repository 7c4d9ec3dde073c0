"""Builds stages and runs them in pieces, one stage after the other within one budget."""
import subprocess
from dataclasses import dataclass, field

from . import budget as clock
from .budget import Budget
from .meson import build_command, is_chosen, targets_of
from .pieces import FUZZERS, MesonPiece, Piece, fuzz_pieces, meson_pieces
from .record import Record, path_of
from .results import Counts, say, stage_line
from .schedule import HOUR, Schedule
from .stages import CORES, Stage


@dataclass
class Outcome:
    """Of a stage, with what earlier runs did."""
    stage: Stage
    counts: Counts = field(default_factory=Counts)
    seconds: float = 0  # of this run
    pieces: int | None = None  # None: it did not get far enough to know them
    left: int = 0
    failures: dict[str, list[str]] = field(default_factory=dict)

    def is_finished(self) -> bool:
        return self.pieces is not None and self.left == 0

    def say(self) -> None:
        rest = ', not begun' if self.pieces is None else f', {self.left} of {self.pieces} pieces left' if self.left else ''
        say(stage_line(self.stage.name, self.counts, self.seconds, self.is_finished()) + rest)
        self.say_failures()

    def say_failures(self) -> None:
        for test, pieces in self.failures.items():
            where = '' if set(pieces) == {test} else ': ' + ', '.join(dict.fromkeys(pieces))
            say(f'    {test} failed {"once" if len(pieces) == 1 else f"{len(pieces)} times"}{where}')


@dataclass
class Night:
    budget: Budget
    only: list[str] = field(default_factory=list)  # patterns of tests and targets
    jobs: int = CORES  # pieces at a time
    fuzz_seconds: float = HOUR  # for all targets together
    shard: tuple[int, int] = 1, 1  # this machine's number, and how many share each stage

    def record(self, stage: Stage) -> Record:
        return Record(path_of(stage, stage.environment()))

    def forget(self, stage: Stage) -> None:
        record = self.record(stage)
        record.forget({one.piece for one in record.tries if is_chosen(one.piece, self.only)})

    def cut(self, stage: Stage, env: dict[str, str]) -> list[Piece] | None:
        """None: the budget was over first."""
        if stage.name == 'fuzz':
            built = self.budget.call(build_command(stage, *FUZZERS))
            return fuzz_pieces(stage, env, self.only, self.fuzz_seconds, self.jobs) if built else None
        return meson_pieces(stage, env, self.only) if self.budget.call(build_command(stage, 'build.ninja')) else None

    def build(self, stage: Stage, due: list[Piece]) -> bool:
        """False: the budget was over first."""
        names = [name for piece in due if isinstance(piece, MesonPiece) for name in piece.tests]
        return not names or self.budget.call(build_command(stage, *targets_of(stage, names)))

    def run(self, stage: Stage) -> Outcome:
        began, outcome, env = clock.now(), Outcome(stage), stage.environment()
        try:
            record = self.record(stage)
            if (pieces := self.cut(stage, env)) is not None:
                pieces = pieces[self.shard[0] - 1::self.shard[1]]
                schedule = Schedule(pieces, record, env, self.jobs)
                due = schedule.due()
                say(f'{stage.name}: {len(due)} of {len(pieces)} pieces to run')
                if self.build(stage, due):
                    schedule.run(self.budget)
                outcome = Outcome(stage, schedule.counts(), pieces=len(pieces), left=len(schedule.left()),
                                  failures=record.failures({piece.name for piece in pieces}))
        except subprocess.CalledProcessError as e:
            say(f'{stage.name}: {" ".join(map(str, e.cmd))} failed')
            outcome.counts.failed = 1
        outcome.seconds = clock.now() - began
        return outcome
