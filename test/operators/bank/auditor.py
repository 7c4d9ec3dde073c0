"""The auditor, who mirrors the bank's history into SQLite with examples/mirror.py."""
import json
from pathlib import Path
from typing import Any

from bank.verdict import Command
from machines import Machine
from program import ROOT
from tap import PATIENCE

KEY = 'auditor.key'
SELECT = 'import json, sqlite3, sys; print(json.dumps(sqlite3.connect(sys.argv[1]).execute(sys.argv[2]).fetchall(), default=bytes.hex))'


class Auditor:
    def __init__(self, machine: Machine) -> None:
        self.machine, self.process = machine, None
        self.peer = machine.coalition('key', 'new', KEY).strip()
        machine.receive(Path(ROOT, 'examples/mirror.py'))

    def follow(self, site: Path | None = None) -> None:
        """Kills the mirror, and resumes it."""
        if self.process:
            self.check_running()
            self.process.kill()
            self.process.wait(PATIENCE)
        if site:
            self.machine.receive(site, 'site')
        self.process = self.machine.start('mirror.log', 'mirror.py', 'site', 'bank', KEY, 'mirror.db', '--follow', program='python3')

    def check_running(self) -> None:
        assert self.process.poll() is None, (self.machine.home / 'mirror.log').read_text()

    def select(self, database: str, statement: str) -> list[list[Any]]:
        ran = self.machine.run('python3', '-c', SELECT, database, statement)
        if ran.status != 0:
            raise OSError(ran.err)  # until() asks again, since a new mirror has no tables yet
        return json.loads(ran.out)

    def commands(self, database: str = 'mirror.db') -> list[Command]:
        rows = self.select(database, 'SELECT sender, name, arguments, answer, refusal, origin FROM commands ORDER BY rowid')
        return [Command(sender, name, json.loads(arguments), json.loads(answer), *rest) for sender, name, arguments, answer, *rest in rows]

    def entries(self, database: str = 'mirror.db') -> dict[str, dict[str, Any]]:
        maps: dict[str, dict[str, Any]] = {}
        for name, key, value in self.select(database, 'SELECT map, key, value FROM entries'):
            maps.setdefault(name, {})[key] = json.loads(value)
        return maps

    def mirror_again(self, database: str) -> None:
        """From the first command on, and with proof that nothing is missing."""
        self.machine.must('python3', 'mirror.py', 'site', 'bank', KEY, database)
