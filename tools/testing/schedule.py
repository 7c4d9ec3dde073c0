"""Runs the pieces of one stage that have not passed yet, while the budget lasts."""
import math
import subprocess
import time
from dataclasses import dataclass

from . import budget as clock
from .budget import POLL, Budget, start, stop
from .pieces import Piece
from .record import Record, Try
from .results import Counts, Test, as_minutes, count_test, say, short_name_of, summarise

HOUR = 3600
MARGIN = 1.1  # a piece that was stopped is tried again only with this much more time than it had


@dataclass
class Running:
    piece: Piece
    process: subprocess.Popen[bytes]
    began: float

    def seconds(self) -> float:
        return clock.now() - self.began


class Schedule:
    def __init__(self, pieces: list[Piece], record: Record, env: dict[str, str], jobs: int) -> None:
        self.pieces, self.record, self.env, self.jobs = pieces, record, env, jobs
        self.running: list[Running] = []

    def need(self, piece: Piece) -> float:
        """The seconds without which it is useless to start the piece."""
        ran = self.record.stopped_after(piece.name)
        return MARGIN * ran if ran > piece.seconds else piece.seconds

    def left(self) -> list[Piece]:
        """Those that never came to their end."""
        return [piece for piece in self.pieces if not self.record.counts(piece.name)]

    def due(self) -> list[Piece]:
        """Those that are left, the long ones first, while there is time for them. Those that failed come last,
        or they could use up every budget. A run of `repeat` is not tried again: that would hide what it looks for."""
        failed = [piece for piece in self.pieces
                  if (self.record.counts(piece.name) or Counts()).failed and piece.stage.name != 'repeat']
        return sorted(self.left(), key=lambda piece: (-self.need(piece), piece.alone)) + failed

    def counts(self) -> Counts:
        total = Counts()
        for piece in self.pieces:
            total.add(self.record.counts(piece.name) or Counts())
        return total

    def run(self, budget: Budget) -> None:
        queue, room = self.due(), budget.left()
        try:
            while (queue or self.running) and budget.left():
                if queue and self.need(queue[0]) > budget.left():
                    queue.pop(0)
                elif queue and self.has_room(queue[0]):
                    self.begin(queue.pop(0))
                else:
                    time.sleep(POLL)
                    self.collect()
        finally:
            for one in self.running:
                stop(one.process)
        for one in self.running:
            self.record.add(Try(one.piece.name, one.seconds()))
        if not budget.interrupted:
            self.say_too_long(budget, room)

    def has_room(self, piece: Piece) -> bool:
        return not self.running or not (piece.alone or self.running[0].piece.alone or len(self.running) >= self.jobs)

    def begin(self, piece: Piece) -> None:
        if piece.alone:
            say(f'{piece.name} begins, alone')
        began = clock.now()
        with piece.output().open('wb') as output:
            self.running.append(Running(piece, start(piece.prepare(), {**self.env, **piece.env}, output), began))

    def collect(self) -> None:
        for one in list(self.running):
            if one.process.poll() is not None:
                self.end(one, one.piece.results(one.process.returncode))
            elif one.seconds() > HOUR + one.piece.seconds:
                stop(one.process)
                say(f'{one.piece.name} has run for more than an hour: it hangs, or must be divided in its meson.build')
                self.end(one, [one.piece.result('TIMEOUT', one.process.returncode)])

    def end(self, one: Running, tests: list[Test]) -> None:
        self.running.remove(one)
        piece, counts = one.piece, summarise(tests)
        failed = [short_name_of(test) for test in tests if count_test(test).failed]
        self.record.add(Try(piece.name, one.seconds(), counts, failed))
        say(f'{len(self.pieces) - len(self.left())}/{len(self.pieces)} {piece.name}: {counts.line()}'
            f'{"" if failed else piece.remark()}, {as_minutes(one.seconds())}')

    def say_too_long(self, budget: Budget, room: float) -> None:
        """`room` is what was left of the budget for this stage's pieces."""
        for piece in self.left():
            need = self.need(piece)
            if need > budget.seconds:
                say(f'{piece.name} can never fit this budget: give it MINUTES={math.floor(need / 60) + 2} or more')
            elif need > room:
                say(f'{piece.name} needs at least {as_minutes(need)}, and the stage had {as_minutes(room)}')
