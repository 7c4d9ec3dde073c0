#!/usr/bin/env python3
"""examples/mirror.py, while clients write, it and the hosts are killed, and the organism is rotated. Speaks TAP. $SEED chooses the kills and commands.
Each host is killed $ROUNDS times.

  live_mirror.py PROGRAM
"""
import json
import os
import random
import sqlite3
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from typing import Any

from books_bed import first_transfer, found
from four_hosts_bed import OPERATOR, OWNERS, FourHosts, four_hosts
from hosts_bed import ask, must
from program import ROOT
from tap import PATIENCE, note, play, until

SEED, ROUNDS = int(os.environ.get('SEED', '1')), int(os.environ.get('ROUNDS', '1'))
MIRROR = sys.executable, Path(ROOT, 'examples/mirror.py'), 'site', 'books', 'auditor.key', 'mirror.db'
Outcomes = dict[str, tuple[Any, Any]]  # by memo: the arguments, and the answer or None for a refusal


def write(client: int, stop: threading.Event) -> Outcomes:
    from coalition import Agent, Refused, TimedOut, Unreachable, read_key
    rng, outcomes = random.Random(f'{SEED} {client}'), Outcomes()
    with Agent(key=read_key('operator.key')) as agent:
        books = agent.bind_file('site', 'books')
        while not stop.is_set():
            source, target = rng.sample(['ann', 'bob', 'cy', 'dee'], 2)
            arguments = {'source': source, 'target': target, 'amount': rng.choice([1, 1, 2, 13]), 'memo': f'{client}-{len(outcomes)}'}
            try:
                try:
                    answer = books.call('transfer', arguments, timeout=PATIENCE)
                except (TimedOut, Unreachable) as e:
                    answer = e.retry(2 * PATIENCE)
            except Refused as e:
                if e.cause != 'rule':
                    assert e.applied == 'no', e
                    continue
                answer = None
            outcomes[str(arguments['memo'])] = arguments, answer
    return outcomes


def mirrored() -> tuple[dict[tuple[str, Any], Any], list[str], Outcomes]:
    """The entries, the stream's items and the commands at one moment. It fails if they have half a command."""
    with closing(sqlite3.connect('mirror.db', timeout=PATIENCE)) as db:
        db.execute('BEGIN')
        if not db.execute("SELECT * FROM sqlite_master WHERE name = 'progress'").fetchall():
            return {}, [], {}
        entries = {(name, json.loads(key)): json.loads(value) for name, key, value in db.execute('SELECT * FROM entries')}
        memos = [json.loads(value) for value, in db.execute('SELECT value FROM items ORDER BY position')]
        rows = [(json.loads(arguments), json.loads(answer)) for arguments, answer in db.execute('SELECT arguments, answer FROM commands ORDER BY rowid')]
    assert sum(value for (name, _), value in entries.items() if name == 'balances') == 0, entries
    assert memos == [arguments['memo'] for arguments, answer in rows if answer is not None]
    assert entries.get(('counts', 2**64 - 1), 0) == len(memos)
    commands = {arguments['memo']: (arguments, answer) for arguments, answer in rows}
    assert len(commands) == len(rows), 'a command is there twice'
    return entries, memos, commands


def await_more(mirror: subprocess.Popen[bytes], count: int) -> None:
    wanted = len(mirrored()[2]) + count
    until(lambda: mirror.poll() is not None or len(mirrored()[2]) >= wanted, 'the mirror to advance')
    assert mirror.poll() is None, 'the mirror has ended'


def kill_in_turn(h: FourHosts) -> None:
    rng = random.Random(SEED)
    for victim in rng.sample(OWNERS, len(OWNERS)) * ROUNDS:
        with subprocess.Popen([*MIRROR, '--follow']) as mirror:
            try:
                await_more(mirror, rng.randint(1, 30))
                h.kill(victim)
                await_more(mirror, rng.randint(1, 30))
            finally:
                mirror.kill()
        mirrored()
        h.start(victim)


def rotate(h: FourHosts) -> None:
    """Commands that reach the old deployment too late are declined there, and applied by its successor."""
    def has_declined() -> bool:
        records = map(json.loads, must('history', 'site', '--key', 'auditor.key', '--all', '--json').splitlines())
        return any(record.get('cause') == 'retired' for record in records)
    h.await_health('site')
    must('rotate', 'north', '--component', 'books', '--admit', ask('key', 'new', 'writer.key')['peer'], *OPERATOR, '-o', 'next', '--detach')
    for host in OWNERS:
        must('host', 'agree', host, '--yes')
    until(has_declined, 'a command after the retirement')


def survives_kills(h: FourHosts) -> None:
    """the mirror never has half a command, equals the maps, and has the commands that the clients recorded"""
    from coalition import Agent
    found(h)
    must('host', 'budget', OWNERS[0], 'books=64')  # that member states it with a command, which is not a user's
    first_transfer(5)
    stop = threading.Event()
    with ThreadPoolExecutor() as pool:
        clients = [pool.submit(write, client, stop) for client in range(3)]
        try:
            kill_in_turn(h)
            rotate(h)
        finally:
            stop.set()
    recorded = {memo: outcome for client in clients for memo, outcome in client.result().items()}
    subprocess.run(MIRROR, check=True, timeout=2 * PATIENCE)
    assert 'runtime.StateCapacity' in must('history', 'site', '--key', 'auditor.key', '--all')
    entries, _, commands = mirrored()
    note(f'seed {SEED}: {len(recorded)} commands')
    assert commands.pop('first')[1] == 5 and commands == recorded, set(commands) ^ set(recorded)
    with Agent() as agent:
        books = agent.bind_file('site', 'books')
        assert entries == {(name, key): value for name in ('balances', 'counts') for key, value in books.open(name).items()}


if __name__ == '__main__':
    with four_hosts() as hosts:
        sys.exit(play([survives_kills], hosts) > 0)
