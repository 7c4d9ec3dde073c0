"""What a sequence consists of. A step names no id, port or path, so it fits both programs."""
import json
import shlex
from dataclasses import dataclass, field

OUTSIDE = 'outside'  # of any git repository
CLONES = 'clone-1', 'clone-1/src', 'clone-2'
NEW_CLONE = 'new-clone'  # each use gets a number, and so a directory of its own
WORKTREES = 'repository', 'linked-1', 'linked-2'  # a main checkout and its linked worktrees

# Every timer that a sequence sets has one of these lengths, and time passes only by WORK, once, and by SLEEP. So a
# timer ends at least DRIFT minutes after any step that precedes it, and 4 minutes before any that follows.
MINUTES = 10, 30, 75, 480
WORK_MINUTES, SLEEP_MINUTES, SLEEPS_MAX, DRIFT_MINUTES = 14, 45, 3, 8


@dataclass(frozen=True)
class Caller:
    agent: str
    via: str = 'do'  # `agent do`, or 'mcp'
    place: str = OUTSIDE
    worker: str | None = None

    def __str__(self):
        return f'{self.agent} ({self.via}, {self.place}{"" if self.worker is None else f", --worker {self.worker}"})'


@dataclass(frozen=True)
class Step:
    """A `tool` has a caller and arguments, a `command` has words, and an `event` is a method of the installation.
    So is a `procedure`, which has a result. The word of a `python` step is an expression.

    A value such as '<task 2>' stands for the second task id that the program has shown."""
    kind: str
    name: str
    caller: Caller | None = None
    arguments: dict = field(default_factory=dict)
    words: tuple = ()

    def __str__(self):
        if self.kind == 'python':
            return f'{self.caller.agent}: {" ".join(self.words) or self.name}'
        parts = self.caller and f'{self.caller}:', self.name, shlex.join(map(str, self.words))
        return ' '.join(filter(None, (*parts, self.kind == 'tool' and json.dumps(self.arguments, ensure_ascii=False))))


@dataclass
class Turn:
    """A step that was played. Results are normalized: {'status': ..., 'answer': ..., 'effects': ...}."""
    step: Step
    old: dict
    new: dict
    seconds: float  # of real time
