"""HOME/wallet.db: an agent's invoices and payments. Each statement is durable when it returns."""
from __future__ import annotations

import contextlib
import dataclasses
import fcntl
import json
import os
import pathlib
import secrets
import time
lazy import sqlite3  # an agent without a rail does not need it
from typing import Any, Optional, Sequence

from ._library import fail

FILE = 'wallet.db'
_SUMMARY = 'wallet.books.json'
_REFUSED = -11
_BUSY_S = 30
_SCHEMA = '''
BEGIN IMMEDIATE;
CREATE TABLE IF NOT EXISTS entries (kind TEXT, name TEXT, amount INTEGER, reference TEXT, details TEXT, id TEXT, state TEXT,
    settlement TEXT, received INTEGER, created_ms INTEGER, since_ms INTEGER, due_ms INTEGER, PRIMARY KEY (kind, name));
CREATE INDEX IF NOT EXISTS unfinished ON entries (kind, due_ms) WHERE state != 'closed';
CREATE INDEX IF NOT EXISTS by_reference ON entries (reference);
CREATE TABLE IF NOT EXISTS awards (settlement TEXT, reference TEXT, amount INTEGER, seen_ms INTEGER, PRIMARY KEY (reference, settlement));
CREATE TABLE IF NOT EXISTS facts (name TEXT PRIMARY KEY, value);
COMMIT;
'''


def now_ms() -> int:
    return int(time.time() * 1000)


@dataclasses.dataclass
class Entry:
    """Its states are new (the purse may not be debited yet), open, received (it may not be credited yet), booked and closed."""
    kind: str  # invoice, payment, rent, or a lot that is not cleared yet
    name: str
    amount: int = 0
    reference: str = ''
    details: dict[str, Any] = dataclasses.field(default_factory=dict)
    id: str = dataclasses.field(default_factory=lambda: 'wallet ' + secrets.token_hex(16))  # in the purse
    state: str = 'open'
    settlement: str = ''
    received: int = 0  # by a claim or a refund
    created_ms: int = dataclasses.field(default_factory=now_ms)
    since_ms: int = dataclasses.field(default_factory=now_ms)  # pauses grow with the time since then
    due_ms: int = 0


class Ledger:
    def __init__(self, home: pathlib.Path) -> None:
        self.path = home / FILE
        if not self.path.exists():
            self.path.touch(0o600)
        self._is_ready = False

    def run(self, statement: str, *values: Any) -> list[Any]:
        """No connection stays open, so the file can be copied, and the process can fork."""
        try:
            with contextlib.closing(sqlite3.connect(self.path, timeout=_BUSY_S, isolation_level=None)) as db:
                db.executescript('PRAGMA synchronous = EXTRA; PRAGMA fullfsync = ON;' + ('' if self._is_ready else _SCHEMA))
                self._is_ready = True
                return list(db.execute(statement, values))
        except sqlite3.Error as e:
            raise fail(_REFUSED, f'{self.path}: {e}; check the disk, or restore the HOME from a backup') from None

    def select(self, condition: str, *values: Any) -> list[Entry]:
        entries = [Entry(*row) for row in self.run(f'SELECT * FROM entries WHERE {condition} ORDER BY created_ms', *values)]
        return [dataclasses.replace(entry, details=json.loads(str(entry.details))) for entry in entries]

    def unfinished(self, kind: str, condition: str = '1', *values: Any) -> list[Entry]:
        # The + keeps SQLite from preferring the index that has every closed entry too.
        return self.select(f"rowid IN (SELECT rowid FROM entries WHERE state != 'closed') AND +kind = ? AND ({condition})", kind, *values)

    def find(self, kind: str, name: str) -> Optional[Entry]:
        return next(iter(self.select('kind = ? AND name = ?', kind, name)), None)

    def add(self, entry: Entry) -> Entry:
        """An earlier entry of that name stays, and is returned."""
        row = _columns(dataclasses.asdict(entry))
        self.run(f'INSERT OR IGNORE INTO entries VALUES ({",".join("?" * len(row))})', *row)
        return self.find(entry.kind, entry.name) or entry

    def update(self, entry: Entry, **changes: Any) -> None:
        self.run(f'UPDATE entries SET {", ".join(key + " = ?" for key in changes)} WHERE kind = ? AND name = ?',
                 *_columns(changes), entry.kind, entry.name)
        vars(entry).update(changes)
        if changes.get('state') in ('open', 'received', 'closed'):  # closed: in case of a crash just after `received`
            self.write_summary()

    def remove(self, entry: Entry) -> None:
        self.run('DELETE FROM entries WHERE kind = ? AND name = ?', entry.kind, entry.name)

    def fact(self, name: str) -> Any:
        """0 if it was never set."""
        return next((value for value, in self.run('SELECT value FROM facts WHERE name = ?', name)), 0)

    def set_fact(self, name: str, value: Any) -> None:
        if self.fact(name) != value:
            self.run('REPLACE INTO facts VALUES (?, ?)', name, value)

    def totals(self) -> dict[str, int]:
        totals = {'earned': 0, 'spent': 0, 'locked': 0}
        for kind, state, amount, received in self.run('SELECT kind, state, sum(amount), sum(received) FROM entries GROUP BY 1, 2'):
            if kind == 'invoice':
                totals['earned'] += received
            elif state != 'new':
                totals['locked' if state == 'open' else 'spent'] += amount - received
        return totals

    def write_summary(self) -> None:
        """For `coalition agent status`, which cannot read SQLite. A failure must not interrupt a payment."""
        new = self.path.with_name(_SUMMARY + '.new')
        with contextlib.suppress(OSError), open(self.path.with_name('wallet.books.lock'), 'wb') as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)  # or another process could replace newer sums with older ones
            new.touch(0o600)
            new.write_text(json.dumps({name + '_microusd': total for name, total in self.totals().items()}))
            os.replace(new, self.path.with_name(_SUMMARY))


def _columns(fields: dict[str, Any]) -> Sequence[Any]:
    return [json.dumps(value) if key == 'details' else value for key, value in fields.items()]
