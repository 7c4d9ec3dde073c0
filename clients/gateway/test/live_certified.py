#!/usr/bin/env python3
"""Certified queries and read transactions over HTTP and MCP, beside a host that lies. $SUMS is the number of sums."""
import base64
import contextlib
import http.client
import json
import re
import sys
import time
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import coalition
from bank_bed import QUERIES, SUMS, found, transfers, until_the_liar_is_asked
from bank_organism import ACCOUNTS, EACH, FEW, MANY
from door_bed import Door, WebDoor
from hosts_bed import Hosts, must, play_on_hosts
from program import run
from routes_bed import Gateway
from tap import PATIENCE, note, until

BANK, OPEN_MAX = '/v1/bank', 24
CERTIFIED = {'certified': True, 'vouched': 'certified'}
g = Gateway('site', '--timeout', str(int(PATIENCE)))
running = contextlib.ExitStack()


def transfer() -> None:
    assert g.ask(f'{BANK}/calls/transfer', b'{"n": 0}')[0] == 200


def begin(query: str = '') -> Any:
    status, begun = g.ask(f'{BANK}/transactions{query}', b'')
    assert status == 200, g.error
    return begun


def end(transaction: str) -> None:
    with contextlib.closing(http.client.HTTPConnection(g.said['url'].removeprefix('http://'), timeout=PATIENCE)) as connection:
        connection.request('DELETE', f'{BANK}/transactions/{transaction}', headers={'Authorization': f'Bearer {g.token}'})
        assert connection.getresponse().status == 200


def pages(name: str, cursor: Callable[[str], str] = str, **query: object) -> Iterator[Any]:
    yield (page := g.get(f'{BANK}/maps/{name}', **query))
    while 'next' in page:
        yield (page := g.get(f'{BANK}/maps/{name}', after=cursor(page['next']), **query))


def total(*parts: Any) -> int:
    return sum(int(entry['value']) for page in parts for entry in page['entries'])


def both(**query: object) -> int:
    return total(*pages('checking', limit=500, **query), *pages('savings', limit=500, **query))


def held(h: Hosts) -> int:
    """How many transactions a member holds."""
    with urllib.request.urlopen(f'http://127.0.0.1:{h.port["a"] + 1}/metrics', timeout=PATIENCE) as metrics:
        return int(re.findall(r'^\w+read_transactions\S* (\d+)', metrics.read().decode(), re.MULTILINE)[0])


def they_start(h: Hosts) -> None:
    """four hosts start, and one has edited its program"""
    found(h)
    running.enter_context(g)
    must('agent', 'new', 'alice', '-o', 'alice')
    Path('alice/mandate.toml').write_text(run('call', 'site', 'bank', '--mandate', '1000/h', '--allow-commands').out, encoding='utf-8')


def forgeries_over_http(_: Hosts) -> None:
    """HTTP never gives a forged answer or a forged refusal"""
    def ask(query: str) -> None:
        with Gateway(*g.words, '--dir', 'other') as fresh:
            status, body = fresh.ask(f'{BANK}/calls/{query}', b'')
            truth = {'balance': {'answer': str(EACH)}, 'audit': {'answer': 'in order'}, 'loan': {'words': 'no credit'}}[query] | CERTIFIED
            assert status == (422 if query == 'loan' else 200) and truth.items() <= (fresh.error or body).items(), (body, fresh.error)

    for query in QUERIES:
        until_the_liar_is_asked(query, ask)


def forgeries_over_mcp(_: Hosts) -> None:
    """nor does MCP"""
    def ask(query: str) -> None:
        with Door('site', '--home', 'alice') as door:
            value = door.value('call', role='bank', name=query)
            truth = {'balance': {'untrusted': EACH}, 'audit': {'untrusted': 'in order'}, 'loan': {'untrusted': 'no credit'}}[query] | CERTIFIED
            assert truth.items() <= value.get('error', value).items(), value

    for query in QUERIES:
        until_the_liar_is_asked(query, ask)


def one_members_word(_: Hosts) -> None:
    """a query that the members answer differently fails, unless only one is asked"""
    for route in 'calls', 'queries':
        assert g.ask(f'{BANK}/{route}/process', b'') == (409, 'refused') and g.error['cause'] == 'not_certified', g.error
    for option in 'certified', 'proof':
        assert g.ask(f'{BANK}/queries/process?{option}=true', b'') == (409, 'refused') and g.error['cause'] == 'not_certified', g.error
    answer = g.ask(f'{BANK}/queries/process?one_member=true', b'')[1]
    assert answer.keys() == {'answer', 'certified', 'vouched'} and (answer['certified'], answer['vouched']) == (False, 'one_member')
    assert g.ask(f'{BANK}/queries/balance?one_member&certified', b'') == (400, 'argument')
    assert g.ask(f'{BANK}/queries/transfer', b'{"n": 0}') == (404, 'not_found')
    assert g.ask(f'{BANK}/calls/balance?certified', b'') == (400, 'argument') and '/queries/' in g.error['message']
    with Door('site', '--home', 'alice') as door:
        assert door.fails('refused', 'call', role='bank', name='process')['cause'] == 'not_certified'


def proofs(_: Hosts) -> None:
    """the proofs of an answer, a refusal and a transaction are verified offline"""
    def check(proof: str) -> Any:
        Path('saved.proof').write_text(proof, encoding='utf-8')
        return run('check', 'proof', 'saved.proof', '--trust', 'site')

    answer = g.ask(f'{BANK}/queries/balance?proof=true', b'')[1]
    assert g.ask(f'{BANK}/queries/loan?proof=true', b'') == (422, 'refused')
    refusal, begun = g.error, begin('?proof=true')
    end(begun['transaction'])
    for proof, shown in (answer['proof'], str(EACH)), (refusal['proof'], 'no credit'), (begun['proof'], 'savings'):
        assert (done := check(proof)).status == 0 and shown in done.out, done
    assert check(refusal['proof'].replace(b'no credit'.hex(), b'no debits'.hex())).status == 1


def one_moment(_: Hosts) -> None:
    """a transaction reads keys and ranges of several maps at one entry, until it is ended"""
    transfer()
    reads = [('checking', {'limit': 1}), ('savings/entry', {'key': 0}), ('plain/entry', {'key': 0})]
    before, begun = [g.get(f'{BANK}/maps/{path}', **query) for path, query in reads], begin()
    inside = {'transaction': begun['transaction']}
    transfer()
    for (path, query), old in zip(reads, before, strict=True):
        assert g.get(f'{BANK}/maps/{path}', **query, **inside) == old != g.get(f'{BANK}/maps/{path}', **query)
        assert old['index'] == begun['indexes'][path.partition('/')[0]]
        Path('saved.json').write_text(json.dumps(g.get(f'{BANK}/maps/{path}', **query, **inside, proof='true')), encoding='utf-8')
        must('check', 'proof', 'saved.json', '--trust', 'site')
    within = f'transaction={begun["transaction"]}'
    assert g.ask(f'{BANK}/maps/plain/entry/{FEW}?{within}') == (404, 'not_found')
    assert g.ask(f'{BANK}/maps/plain?{within}') == (400, 'argument')
    assert g.ask(f'{BANK}/transactions') == (405, 'argument')
    for _repeat in range(2):
        end(begun['transaction'])
    for query in within, 'transaction=', 'transaction=' + '0' * 32:
        assert g.ask(f'{BANK}/maps/checking?{query}') == (409, 'stale') and g.error['cause'] == 'transaction_ended'


def sums(_: Hosts) -> None:
    """while transfers run, paged sums over two maps are right in a transaction, and wrong without one"""
    with transfers() as done:
        until(lambda: both() != 2 * ACCOUNTS * EACH, 'a wrong sum')
        began, earlier, entries = time.monotonic(), len(done), set()
        for _sum in range(SUMS):
            begun = begin()
            assert both(transaction=begun['transaction']) == 2 * ACCOUNTS * EACH
            end(begun['transaction'])
            entries.add(begun['entry'])
        note(f'{SUMS} sums at {len(entries)} entries in {time.monotonic() - began:.1f} s, beside {len(done) - earlier} transfers')
        assert len(entries) > 1


def cursors(_: Hosts) -> None:
    """a client that only follows `next` gets one version over HTTP and MCP, unless its cursors are of 0.6.0"""
    with Door('site', '--home', 'alice') as door, transfers():
        until(lambda: total(*pages('ledger', lambda cursor: cursor.partition('-')[0], limit=1000)) != MANY * EACH, 'a wrong sum')
        for _sum in range(max(SUMS // 4, 1)):
            assert total(*pages('ledger', limit=1000)) == MANY * EACH
            assert total(*pages('plain', limit=5)) == FEW * EACH
            parts = [door.tool('read', surface='bank:ledger', to=str(FEW), limit=50)]
            while parts[-1]['more']:
                parts.append(door.tool('read', surface='bank:ledger', to=str(FEW), limit=50, after=parts[-1]['next']))
            assert sum(item['untrusted']['value'] for part in parts for item in part['items']) == FEW * EACH


def a_change_is_flagged(_: Hosts) -> None:
    """a cursor that is used again reads the newest version, and the page says so"""
    for name in 'ledger', 'plain':
        first = g.get(f'{BANK}/maps/{name}', limit=1)
        transfer()
        second, again = (g.get(f'{BANK}/maps/{name}', limit=1, after=first['next']) for _ in range(2))
        assert second['index'] == first['index'] != again['index'] and 'changed' not in second and again['changed']
        with g.open(f'{BANK}/maps/{name}?limit=1&proof&after={first["next"]}') as response:
            assert response.getheader('Index-Changed') == 'true'
            Path('saved.json').write_bytes(response.read())
        must('check', 'proof', 'saved.json', '--trust', 'site')
    with Door('site', '--home', 'alice') as door:
        arguments = {'surface': 'bank:ledger', 'after': door.tool('read', surface='bank:ledger')['next']}
        transfer()
        until(lambda: door.tool('read', surface='bank:ledger', key='0')['items'][0]['ref'] not in arguments['after'], 'the transfer')
        assert [door.call('read', arguments)['result']['_meta'].get('coalition/changed') for _ in range(2)] == [None, True]


def bounds(h: Hosts) -> None:
    """open transactions are limited, and readers of first pages displace neither those nor a scan"""
    opened = [begin() for _ in range(OPEN_MAX)]
    assert g.ask(f'{BANK}/transactions', b'') == (503, 'refused') and g.error['cause'] == 'busy'
    for begun in opened[1:]:
        end(begun['transaction'])
    scan = pages('ledger', limit=1000)
    read, earlier = [next(scan), next(scan)], held(h)
    for _page in range(70):  # members hold 64
        transfer()
        g.get(f'{BANK}/maps/ledger', limit=1)
    until(lambda: held(h) <= earlier + 16, 'the members to drop those of old first pages', 10)
    assert total(*read, *scan) == MANY * EACH
    assert both(transaction=opened[0]['transaction']) == 2 * ACCOUNTS * EACH
    end(opened[0]['transaction'])


def callers(_: Hosts) -> None:
    """a caller can neither use another's transaction nor take all of them"""
    key = coalition.new_key()
    public = base64.urlsafe_b64encode(bytes.fromhex(coalition.peer_of(key))).decode().rstrip('=')
    Path('issuer.jwk').write_text(json.dumps({'kty': 'OKP', 'crv': 'Ed25519', 'x': public}), encoding='utf-8')
    with WebDoor('site', '--home', 'alice', '--issuer', 'issuer.jwk', '--auth-server', 'https://id.example') as door, coalition.Agent() as agent:
        shared = Gateway()
        shared.said = {'url': door.url}

        def ask(subject: str, path: str, body: bytes | None = None) -> tuple[int, Any]:
            claims = {'aud': door.url, 'exp': int(time.time()) + 3600, 'scope': 'read', 'sub': subject}
            shared.token = coalition.issue_jwt(agent, key, claims)
            return shared.ask(f'{BANK}/{path}', body)

        def reads(subject: str, transaction: str) -> bool:
            return ask(subject, f'maps/savings/entry/0?transaction={transaction}')[0] == 200

        anns = [ask('ann', 'transactions', b'')[1]['transaction'] for _ in range(OPEN_MAX)]
        assert reads('ann', anns[0]) and not reads('bob', anns[0]) and shared.error['cause'] == 'transaction_ended'
        assert [ask('bob', 'transactions', b'')[0] for _ in range(OPEN_MAX)] == [200] * (OPEN_MAX // 2) + [503] * (OPEN_MAX // 2)
        assert [reads('ann', transaction) for transaction in anns] == [True] + [False] * (OPEN_MAX // 2) + [True] * (OPEN_MAX // 2 - 1)


def members_restart(h: Hosts) -> None:
    """once the members have lost it, a transaction fails, and a scan goes on and says so"""
    begun, first = begin(), g.get(f'{BANK}/maps/ledger')
    transfer()
    h.kill('c', 'd')
    with Gateway('site', '--dir', 'hasty', '--timeout', '2') as hasty:
        assert hasty.ask(f'{BANK}/queries/balance', b'')[0] >= 500
        assert hasty.error['applied'] == 'no' and 'Idempotency' not in hasty.error['message'], hasty.error
    h.kill('a', 'b')
    h.start(*h.port)
    until(lambda: g.ask(f'{BANK}/calls/balance', b'')[0] == 200, 'the committee')
    for path in 'checking?', 'plain/entry/0?':
        assert g.ask(f'{BANK}/maps/{path}transaction={begun["transaction"]}') == (409, 'stale') and g.error['cause'] == 'transaction_ended'
    assert g.get(f'{BANK}/maps/ledger', after=first['next'])['changed']


with running:
    sys.exit(play_on_hosts([they_start, forgeries_over_http, forgeries_over_mcp, one_members_word, one_moment, sums, cursors,
                            a_change_is_flagged, bounds, callers, members_restart, proofs]))
