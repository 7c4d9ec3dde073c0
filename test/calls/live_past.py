#!/usr/bin/env python3
"""An organism's history from Python and HTTP, on real hosts. Speaks TAP.

  live_past.py PROGRAM

The cases build on each other.
"""
import asyncio
import base64
import json
import shutil
import sqlite3
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

from books_bed import KEEPERS, LARGE, first_transfer, found, journal_of, keep_journal
from door_bed import WebDoor
from four_hosts_bed import FourHosts, four_hosts
from program import ROOT, run
from tap import PATIENCE, play, until

sys.path.append(str(Path(ROOT, 'clients/gateway/test')))
from routes_bed import Gateway

HISTORY = '/v1/books/history'
HISTORIES = HISTORY, '/v1/books/maps/balances/history', '/v1/books/streams/memos/history'


@contextmanager
def bound(key: str = 'auditor.key') -> Iterator[Any]:
    from coalition import Agent, read_key
    with Agent(key=read_key(key) if key else None) as agent:
        yield agent.bind_file('site', 'books').wait(PATIENCE)


def raised(action: Callable[[], object]) -> Any:
    try:
        action()
    except Exception as e:
        return e
    raise AssertionError('it has not failed')


def transfer(source: str, target: str, amount: int, memo: str = '') -> None:
    with bound('operator.key') as books:
        books.call('transfer', source=source, target=target, amount=amount, memo=memo, timeout=PATIENCE)


def amounts(records: Any) -> list[int]:
    return [r.arguments['amount'] for r in records]


def typed(h: FourHosts) -> None:
    """Python lists whole commands with their types, and proves that none is missing"""
    found(h)
    first_transfer(LARGE)
    refusal = raised(lambda: transfer('ann', 'bob', 13))
    transfer('bob', 'ann', LARGE, 'back')
    transfer('cy', 'bob', 2, 'third')
    with bound() as books:
        first, declined, back, _ = history = list(reading := books.history(complete=True))
    assert reading.complete and amounts(history) == [LARGE, 13, LARGE, 2]
    assert (first.origin, first.sender, first.command, first.answer, first.refusal) == ('certified', h.operator, 'Transfer', LARGE, None), first
    assert {(c.op, c.surface, c.key, c.value, c.attributed) for c in first.changes} == {
        ('put', 'balances', 'ann', -LARGE, True), ('put', 'balances', 'bob', LARGE, True), ('put', 'counts', 2**64 - 1, 1, True),
        ('item', 'memos', None, 'first', True)}, first
    assert (declined.refusal.cause, declined.refusal.words, declined.changes) == ('rule', refusal.words, ())
    assert {c.key for c in back.changes if c.op == 'del'} == {'ann', 'bob'} and abs(back.time_ms / 1000 - time.time()) < 10 * PATIENCE


def selected(_: FourHosts) -> None:
    """a key, a stream and a cursor select records, and wrong arguments are named"""
    with bound() as books:
        of_ann = list(books.history('balances', 'ann'))
        assert [[(c.op, c.value) for c in r.changes] for r in of_ann] == [[('put', -LARGE)], [('del', None)]], of_ann
        assert [c.value for r in books.history('memos') for c in r.changes] == ['first', 'back', 'third']
        first = next(reading := books.history())
        assert reading.cursor == first.cursor and amounts(books.history(after=first.cursor)) == [13, LARGE, 2]
        assert all(r.command.startswith('runtime.') for r in books.history(runtime=True) if r.runtime)
        assert 'balances' in str(raised(lambda: books.history('balance'))) and 'cursor' in str(raised(lambda: books.history(after='x')))
        for wrong in {'surface': 'memos', 'key': 1}, {'key': 'ann'}, {'follow': True, 'complete': True}:
            assert isinstance(raised(lambda: books.history(**wrong)), ValueError), wrong  # noqa: B023
    with bound('') as books:
        assert 'reader' in str(raised(lambda: next(books.history())))


def followed(_: FourHosts) -> None:
    """asyncio follows, a cancelled wait loses nothing, and another thread can close a history"""
    async def follow(books: Any, cursor: str) -> Any:
        with books.history(after=cursor, follow=True) as history:
            waiting = asyncio.ensure_future(anext(history))
            await asyncio.sleep(0)
            waiting.cancel()
            await asyncio.to_thread(transfer, 'cy', 'bob', 3)
            return await asyncio.wait_for(anext(history), PATIENCE)

    with bound() as books, ThreadPoolExecutor() as pool:
        record = asyncio.run(follow(books, list(books.history())[-1].cursor))
        assert amounts([record]) == [3]
        waiting = pool.submit(next, history := books.history(after=record.cursor, follow=True))
        until(lambda: history._has_begun, 'the first page')
        history.close()
        assert type(waiting.exception(PATIENCE)).__name__ in ('Closed', 'ValueError')


def allow_history(home: str, role: str = 'books') -> None:
    with Path(home, 'mandate.toml').open('a', encoding='utf-8') as mandate:
        mandate.write(f'\n[[history]]\nrole = "{role}"\n')


def over_http(h: FourHosts) -> None:
    """the gateway gives pages with exact integers, and only with its token and by its mandate"""
    with Gateway('site', '--key', 'auditor.key') as gateway, ThreadPoolExecutor() as pool:
        allow_history('coalition-gateway', 'another')
        for path in HISTORIES:
            assert gateway.ask(path) == (403, 'mandate') and '[[history]]' in gateway.error['message'], gateway.error
        allow_history('coalition-gateway')
        pages = [gateway.get(HISTORY, limit=2, complete='true')]
        while pages[-1]['more']:
            pages.append(gateway.get(HISTORY, limit=2, complete='true', after=pages[-1]['cursor']))
        records = [r for page in pages for r in page['records']]
        assert len(pages) > 2 and pages[-1]['complete'] and {page['missing'] for page in pages} == {'0'}, pages
        assert [r['arguments']['amount'] for r in records] == [str(n) for n in (LARGE, 13, LARGE, 2, 3)], records
        assert (records[0]['sender'], records[0]['answer'], records[1]['cause']) == (h.operator, str(LARGE), 'rule')
        assert gateway.get(HISTORY, complete='true')['complete'], 'a reader must reach the present that it has asked for'
        of_ann = gateway.get('/v1/books/maps/balances/history', key='ann')['records']
        assert [[(c['key'], c.get('value')) for c in r['changes']] for r in of_ann] == [[('ann', str(-LARGE))], [('ann', None)]]
        assert len(gateway.get('/v1/books/maps/counts/history', key=2**64 - 1, after=records[0]['cursor'])['records']) == 3
        assert gateway.get('/v1/books/streams/memos/history', limit=1)['records'][0]['changes'][0]['value'] == 'first'
        end, began = pages[-1]['cursor'], time.monotonic()
        assert not gateway.get(HISTORY, after=end, wait=1)['records'] and time.monotonic() - began > 0.9
        waiting = pool.submit(gateway.get, '/v1/books/maps/balances/history', key='dee', after=end, wait=30)
        transfer('cy', 'dee', 4)
        assert waiting.result(PATIENCE)['records'][0]['arguments']['amount'] == '4'
        for wrong in '?after=x', '?after=%00', '?key=ann', '?wait=31', '?proof=true':
            assert gateway.ask(HISTORY + wrong) == (400, 'argument'), wrong
        assert gateway.ask(HISTORY + '/x')[0] == gateway.ask('/v1/books/maps/none/history')[0] == 404
        assert gateway.ask(HISTORY, headers={'Authorization': 'Bearer wrong'})[0] == 401
        described = gateway.get('/openapi.json')
        assert {HISTORY, '/v1/books/maps/counts/history', '/v1/books/streams/memos/history'} <= set(described['paths'])
        for name, value in ('Excerpt', pages[0]), ('Record', records[0]), ('Record', records[1]), ('Change', of_ann[0]['changes'][0]):
            schema = described['components']['schemas']['Journal' + name]
            assert set(schema['required']) <= set(value) <= set(schema['properties']), name
    with Gateway('site', '--dir', 'stranger') as gateway:
        allow_history('stranger')
        assert gateway.ask(HISTORY) == (403, 'refused') and 'reader' in gateway.error['message'], gateway.error
        mandate = Path('stranger/mandate.toml')
        mandate.write_text('until = 2020-01-01T00:00:00Z\n' + mandate.read_text(encoding='utf-8'), encoding='utf-8')
        assert gateway.ask(HISTORY) == (403, 'mandate')


def by_scope(_: FourHosts) -> None:
    """a JWT reads the history only with the scope history, and not without a mandate"""
    from coalition import Agent, issue_jwt, new_key, peer_of
    key = new_key()
    public = base64.urlsafe_b64encode(bytes.fromhex(peer_of(key))).decode().rstrip('=')
    Path('issuer.jwk').write_text(json.dumps({'kty': 'OKP', 'crv': 'Ed25519', 'x': public}), encoding='utf-8')
    for who, cases in ((('--home', 'coalition-gateway'), (('read', 403), ('read write', 403), ('read history', 200))),
                       (('--key', 'auditor.key'), (('read history', 403),))):
        with WebDoor('site', *who, '--issuer', 'issuer.jwk') as door, Agent() as agent:
            gateway = Gateway()
            gateway.said = {'url': door.url}
            for scope, expected in cases:
                gateway.token = issue_jwt(agent, key, {'aud': door.url, 'exp': int(time.time()) + 3600, 'scope': scope})
                assert gateway.ask('/v1/books/maps/balances')[0] == 200, scope
                for path in HISTORIES:
                    assert gateway.ask(path)[0] == expected, (who, scope, path)
        run('agent', 'stop', 'coalition-gateway')


def from_a_copy(h: FourHosts) -> None:
    """a copy of the folder verifies with every host off, and an altered one does not"""
    from coalition import MosaikError, NotFound, read_journal
    transfer('ann', 'bob', 5)
    with bound() as books:
        served = [r.changes for r in books.history(complete=True)]
    until(lambda: len(list(read_journal(journal_of(KEEPERS[0]), 'site'))) == len(served), 'the last record on disk')
    h.kill(*h.nodes)
    shutil.copytree(journal_of(KEEPERS[0]), 'copy/journal')
    assert [r.changes for r in read_journal('copy', 'site', complete=True)] == served
    assert amounts(read_journal('copy/journal', 'site', 'balances', 'dee')) == [4]
    assert isinstance(raised(lambda: read_journal('absent', 'site')), NotFound) and not Path('absent').exists()
    newest = max(Path('copy').rglob('*.seg'))
    whole = newest.read_bytes()
    for at in 200, len(whole) // 2, len(whole) - 1:
        newest.write_bytes(whole[:at] + bytes([whole[at] ^ 1]) + whole[at + 1:])
        assert isinstance(raised(lambda: list(read_journal('copy', 'site', complete=True))), MosaikError), at


def mirrored_amounts() -> list[int]:
    with closing(sqlite3.connect('mirror.db', timeout=PATIENCE)) as db:
        return [json.loads(arguments)['amount'] for arguments, in db.execute('SELECT arguments FROM commands ORDER BY rowid')]


def mirror_across_gap(h: FourHosts, missing_files: dict[Path, bytes]) -> None:
    """One host can show a gap that the others do not have, so a mirror that follows must outlast it."""
    command, log = [sys.executable, Path(ROOT, 'examples/mirror.py'), 'site', 'books', 'auditor.key', 'mirror.db'], Path('mirror.log')
    assert subprocess.run(command, timeout=PATIENCE).returncode == 1
    with log.open('w') as errors, subprocess.Popen([*command, '--follow'], stderr=errors) as mirror:
        try:
            until(lambda: 'in no journal' in log.read_text(), 'the mirror to name the gap')
            assert mirrored_amounts() == []
            h.kill(KEEPERS[0])
            for path, content in missing_files.items():
                path.write_bytes(content)
            h.start(KEEPERS[0])
            until(lambda: mirror.poll() is not None or mirrored_amounts() == [1, 2, 3], 'the mirror to pass the former gap')
            assert mirror.poll() is None, log.read_text()
        finally:
            mirror.kill()


def read_cut_journal(h: FourHosts) -> None:
    from coalition import Incomplete, NotFound
    found(h, tolerates_liars=False, keepers=())
    first_transfer(1)
    with bound() as books:
        assert isinstance(raised(lambda: next(books.history())), NotFound)
    h.kill(KEEPERS[0])
    keep_journal(KEEPERS[0], '--everyone')
    for amount in 2, 3:  # each start begins a segment
        h.start(KEEPERS[0])
        transfer('ann', 'bob', amount)
        until(lambda: run('history', 'site', '--complete').status == 0, 'the record')
        h.kill(KEEPERS[0])
    first_segment = {path: path.read_bytes() for path in journal_of(KEEPERS[0]).rglob('0' * 20 + '-*')}
    for path in first_segment:
        path.unlink()
    h.start(KEEPERS[0])
    with bound('') as books:
        history = books.history(complete=True)
        assert isinstance(gap := raised(lambda: next(history)), Incomplete) and gap.missing > 0, gap
        assert [(r.origin, r.arguments['amount']) for r in history] == [('trusted', 3)] and not history.complete
    mirror_across_gap(h, first_segment)


def with_a_gap(_: FourHosts) -> None:
    """without a journal it says so; one without its beginning raises Incomplete and goes on, and a mirror waits; trust = "all" gives the host's word"""
    with four_hosts() as others:
        read_cut_journal(others)


if __name__ == '__main__':
    with four_hosts() as hosts:
        sys.exit(play([typed, selected, followed, over_http, by_scope, from_a_copy, with_a_gap], hosts, go_on=False) > 0)
