#!/usr/bin/env python3
"""Mirrors an organism into SQLite, from a host's journal (docs/how-to/audit.md).

    python3 mirror.py site bank auditor.key mirror.db --follow

Each command is one SQL transaction, together with its cursor. So the mirror never has half a command, and resumes after
a kill. Keys and values are JSON. It never passes a gap in the history, because its maps would be wrong.
"""
import argparse
import json
import sqlite3
import sys
import time
from contextlib import closing
from datetime import date
from decimal import Decimal
from typing import Any

from coalition import Agent, Bond, Incomplete, MosaikError, Record, TimedOut, Unreachable, read_key

GAP = 'a part of the history is in no journal that answers, so the mirror would be wrong; ask an owner who has all of it'
RETRY_SECONDS = 2
SCHEMA = '''
PRAGMA journal_mode = WAL;
CREATE TABLE IF NOT EXISTS entries (map, key, value, PRIMARY KEY (map, key));
CREATE TABLE IF NOT EXISTS items (stream, position, value, PRIMARY KEY (stream, position));
CREATE TABLE IF NOT EXISTS commands (sender, id, time_ms, origin, name, arguments, answer, refusal, PRIMARY KEY (sender, id));
CREATE TABLE IF NOT EXISTS progress (cursor);
INSERT INTO progress SELECT NULL WHERE NOT EXISTS (SELECT * FROM progress);
'''


def as_text(value: object) -> str:
    """For what JSON has no type. Decimals and UUIDs are exact as texts."""
    if isinstance(value, bytes):
        return value.hex()
    return value.isoformat() if isinstance(value, date) else format(value, 'f' if isinstance(value, Decimal) else '')


def as_json(value: Any) -> str:
    return json.dumps(value, default=as_text)


def apply(db: sqlite3.Connection, record: Record) -> None:
    for change in record.changes:
        if change.op == 'put':
            db.execute('REPLACE INTO entries VALUES (?, ?, ?)', (change.surface, as_json(change.key), as_json(change.value)))
        elif change.op == 'del':
            db.execute('DELETE FROM entries WHERE map = ? AND key = ?', (change.surface, as_json(change.key)))
        elif change.op == 'clear':
            db.execute('DELETE FROM entries WHERE map = ?', (change.surface,))
        elif change.op == 'item':
            db.execute('INSERT INTO items VALUES (?, ?, ?)', (change.surface, change.version, as_json(change.value)))
    if record.sender:
        # After a restart, the history lists a retry of an earlier command again.
        db.execute('INSERT OR IGNORE INTO commands VALUES (?, ?, ?, ?, ?, ?, ?, ?)',
                   (record.sender, record.command_id, record.time_ms, record.origin, record.command, as_json(record.arguments),
                    as_json(record.answer), record.refusal and str(record.refusal)))
    db.execute('UPDATE progress SET cursor = ?', (record.cursor,))


def copy(db: sqlite3.Connection, bond: Bond, follow: bool) -> None:
    [(cursor,)] = db.execute('SELECT cursor FROM progress')
    with bond.history(after=cursor, follow=follow, complete=not follow) as history:
        for record in history:
            with db:
                apply(db, record)


def keep_following(db: sqlite3.Connection, bond: Bond) -> None:
    """A dishonest host can show a gap while the others are away, so it asks again until one of them answers."""
    reported = ''
    while True:
        try:
            copy(db, bond, follow=True)
        except (Incomplete, TimedOut, Unreachable) as error:
            reason = GAP if isinstance(error, Incomplete) else str(error)
            if reason != reported:
                print(f'still trying: {reason}', file=sys.stderr)
            reported = reason
            time.sleep(RETRY_SECONDS)


def main() -> None:
    parser = argparse.ArgumentParser(description='Mirrors an organism into SQLite.')
    for name in 'handshake', 'role', 'key', 'database':
        parser.add_argument(name)
    parser.add_argument('--expect', metavar='PIN', help="the handshake's pin")
    parser.add_argument('--follow', action='store_true', help='keep running; otherwise it ends once the mirror is proven complete')
    options = parser.parse_args()
    with closing(sqlite3.connect(options.database)) as db, Agent(key=read_key(options.key)) as agent:
        db.executescript(SCHEMA)
        bond = agent.bind_file(options.handshake, options.role, expect=options.expect)
        if options.follow:
            keep_following(db, bond)
        else:
            copy(db, bond, follow=False)


if __name__ == '__main__':
    try:
        main()
    except Incomplete:
        sys.exit(GAP)
    except (MosaikError, OSError, sqlite3.Error) as error:
        sys.exit(str(error))
    except KeyboardInterrupt:
        sys.exit(130)
