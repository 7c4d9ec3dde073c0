"""What became of a stage's pieces, for one state of the sources and one set of variables.

The record is a file in the stage's build directory with a line of JSON for each try. Lines are only
appended, so a run that is killed loses none that it has written.
"""
import hashlib
import json
import subprocess
from dataclasses import asdict, dataclass, field
from pathlib import Path

from .meson import ROOT
from .results import Counts
from .stages import VARIABLES, Stage


@dataclass
class Try:
    piece: str
    seconds: float
    counts: Counts | None = None  # None: it was stopped before its end
    failed: list[str] = field(default_factory=list)  # names of tests


def sources() -> bytes:
    """The commit, and the changes to files that git tracks. Others may be the output of this very run."""
    if not (ROOT / '.git').exists():
        return b''
    return b''.join(subprocess.check_output(['git', *words], cwd=ROOT)
                    for words in (['rev-parse', 'HEAD'], ['diff', '--binary', '--no-ext-diff', 'HEAD', '--']))


def path_of(stage: Stage, env: dict[str, str]) -> Path:
    variables = json.dumps({name: env[name] for name in sorted(VARIABLES) if env.get(name)})
    digest = hashlib.sha256(variables.encode() + sources()).hexdigest()
    return ROOT / stage.build / 'nightly' / f'{stage.name}-{digest[:16]}.jsonl'


class Record:
    def __init__(self, path: Path) -> None:
        self.path = path
        self.tries: list[Try] = []
        for line in path.read_text('utf-8', 'replace').splitlines() if path.exists() else []:
            try:
                fields = json.loads(line)
            except ValueError:
                continue  # torn by a crash or a full disk: its piece runs again
            fields['counts'] = fields['counts'] and Counts(**fields['counts'])
            self.tries.append(Try(**fields))

    def add(self, one: Try) -> None:
        self.tries.append(one)
        self.path.parent.mkdir(exist_ok=True)
        with self.path.open('a', encoding='utf-8') as f:
            f.write('\n' + json.dumps(asdict(one)))  # the break comes first, to end a torn line

    def forget(self, pieces: set[str]) -> None:
        kept = [one for one in self.tries if one.piece not in pieces]
        self.tries = []
        self.path.unlink(missing_ok=True)
        for one in kept:
            self.add(one)

    def counts(self, piece: str) -> Counts | None:
        """Of the piece's last try that came to its end."""
        return next((one.counts for one in reversed(self.tries) if one.piece == piece and one.counts), None)

    def stopped_after(self, piece: str) -> float:
        """The longest that the piece has run without coming to its end."""
        return max((one.seconds for one in self.tries if one.piece == piece and not one.counts), default=0)

    def failures(self, pieces: set[str]) -> dict[str, list[str]]:
        """Each test that failed in any try of these pieces, with the piece of each such try."""
        found: dict[str, list[str]] = {}
        for one in self.tries:
            for test in one.failed if one.piece in pieces else []:
                found.setdefault(test, []).append(one.piece)
        return found
