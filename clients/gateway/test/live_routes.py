#!/usr/bin/env python3
"""The plain HTTP routes (docs/reference/http.md), from a handshake. The cases build on each other."""
import base64
import contextlib
import http.client
import json
import os
import shutil
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from urllib.parse import quote

from hosts_bed import fix_writers
from live_bed import ROOT, checked, run
from program import Up
from routes_bed import Gateway, Watch
from tap import PATIENCE, note, until

sys.path.append(str(Path(ROOT, 'clients/rotation/test')))
from rotation_bed import WAIT, key
from started_bed import init, main, rotate, start

SOURCE = Path(__file__).resolve().with_name('routes_organism.py')
OWN = '--program', 'birds.py'
ROBIN = b'{"name": "robin"}'
g = Gateway('site', '--key', 'operator.key', '--timeout', str(int(PATIENCE)))
running = contextlib.ExitStack()


def put(name: str, count: int) -> tuple[str, Any]:
    return 'put', {'key': name, 'value': str(count)}


def cause(gateway: Gateway) -> tuple[str, str]:
    assert ('words' in gateway.error) == (gateway.error['cause'] == 'rule'), gateway.error
    return gateway.error['cause'], gateway.error['applied']


def one_command_starts_it() -> None:
    shutil.copy(SOURCE, 'birds.py')
    key('operator')
    init('north')
    Path('example.toml').write_text('schema_version = 1\nkind = "organism"\nname = "birds"\n[content]\ntype = "birds"\n', encoding='utf-8')
    checked('compose', 'organism', 'birds', 'example.toml', '--key', 'operator.key', *OWN, '--public', '--hosts', 'north.host', '-o', 'birds.toml')
    fix_writers('birds.toml')
    start('birds.toml', *OWN, '--dir', 'north')
    checked('handshake', 'birds.toml', '-o', 'site', *OWN)
    assert run('gateway', 'site', '--expect', '0' * 64, '--listen', '127.0.0.1:0').status == 1 and not Path('coalition-gateway').exists()
    running.enter_context(g)
    empty = Watch(g, 'maps/counts/watch')
    assert empty.until() == []
    assert g.call('add', name='wren') == g.call('total', name='wren') == '1'
    assert empty.change() == put('wren', 1)
    if shutil.which('curl'):
        printed = subprocess.check_output(g.said['example'] + ' -s --noproxy 127.0.0.1', shell=True)
        assert json.loads(printed)['entries'] == [{'key': 'wren', 'value': '1'}], printed


def every_key_is_addressable_and_values_are_exact() -> None:
    for name in '', 'a/b/', '..', 'watch', 'hex:00', '"q"', 'a+b c%?#&=', '\u202e\né':
        g.call('add', name=name)
        for surface in 'counts', 'calls':
            assert g.get(f'maps/{surface}/entry', key=name)['key'] == g.get(f'maps/{surface}/entry/{quote(name)}')['key'] == name
    seat, price = {'row': 'a/b', 'number': str(2**64 - 1)}, str(-2**63)
    assert g.call('book', seat=seat, price=price, tag='00ff') is None
    g.call('book', seat={'row': 'b', 'number': '1'}, price='-1', tag='12')
    assert g.get('maps/entry/entry', key=json.dumps(seat))['value'] == price
    assert g.entries('entry', prefix='{"row": "a/b"}') == [(seat, price)]
    assert g.entries('maps', prefix='00') == [('00ff', 'a/b')] and g.get('maps/maps/entry/12')['value'] == 'b'
    assert g.get(f'maps/numbers/entry/{price}')['value'] == g.get('maps/numbers/entry', key='"-1"')['value'] == 1


def pages_leave_nothing_out() -> None:
    g.call('fill', prefix='p/', n=30)
    wanted = sorted((f'p/{n}', '1') for n in range(30))
    assert sorted(g.entries('counts', prefix='p/', limit=7)) == g.entries('calls', prefix='p/', limit=7) == wanted
    assert g.entries('calls', limit=2, reverse='true', **{'from': 'p/5', 'to': 'p/9'}) == wanted[-2:-6:-1]
    first = g.get('streams/watch', limit=2)
    rest = g.get('streams/watch', after=first['next'])
    assert first['more'] and [item['index'] for item in first['items'] + rest['items']] == list('123456789')
    assert g.get('streams/watch', after=rest['next']) == {'items': [], 'next': rest['next'], 'more': False}


def a_saved_answer_is_verified_offline() -> None:
    fingerprint = checked('trust', 'export', 'site', '-o', 'birds.trust').strip()
    for path in 'maps/counts/entry/wren', 'maps/calls/entry/wren', 'maps/counts', 'maps/calls', 'streams/watch':
        saved = json.dumps(g.get(path, proof='true'))
        for status, text in (0, saved), (1, saved.replace('wren', 'crow')), (1, '{"note": "x", ' + saved[1:]):
            Path('saved.json').write_text(text, encoding='utf-8')
            done = run('check', 'proof', 'saved.json', '--trust', 'birds.trust', '--expect', fingerprint)
            assert done.status == run('check', 'proof', 'saved.json', '--trust', 'site').status == status, (path, done)


def the_default_trust_certifies_a_query_on_demand() -> None:
    assert [g.ask(path, ROBIN)[1]['vouched'] for path in ('calls/total', 'queries/total?certified=true')] == ['trusted', 'certified']


def errors_have_statuses() -> None:
    assert g.ask('calls/add', b'{"name": "dodo"}') == (422, 'refused') and 'it is extinct' in g.error['message'], g.error
    assert cause(g) == ('rule', 'no') and g.error['words'] == 'it is extinct'
    for body in b'{"nam": "a"}', b'{', b'[' * 60000, b'{"name": "\xff"}', b'', b'{"name": "a"}\0x':
        assert g.ask('calls/add', body) == (400, 'argument'), body[:20]
    for path in ('counts?limit=0', 'counts?prefx=a', 'counts?from=a', 'counts?after=00', 'counts/entry/%f', 'counts/entry/%ff', 'counts/entry',
                 'counts/entry/' + 'k' * 2000, 'numbers/entry/x', 'numbers?prefix=1', 'maps/entry/0', 'counts/entry/a?key=b'):
        assert g.ask('maps/' + path) == (400, 'argument'), path
    for path in 'maps/counts/entry/none', 'maps/calls/entry/wre', 'maps/watch', 'counts', '/v1/none/maps/counts':
        assert g.ask(path) == (404, 'not_found') and cause(g) == ('not_found', 'no'), path
    assert g.ask('calls/none', b'')[0] == 404 and g.ask('calls/add')[0] == 405 and g.ask('calls/add', b' ' * 70000)[0] == 413
    other = Watch(g, 'maps/counts/watch?prefix=none')
    other.until()
    for last in other.id, '7':
        assert g.ask('maps/counts/watch', headers={'Last-Event-ID': last}) == (400, 'argument')


def head_works_where_get_does_and_405_names_the_methods() -> None:
    for path in 'maps/counts', 'maps/counts/entry/wren', 'maps/counts/entry/none', 'streams/watch', '/openapi.json', 'maps/counts/watch':
        with g.open(path) as got, g.open(path, method='HEAD') as head:
            assert head.status == got.status, path
            assert all(head.headers[name] == got.headers[name] for name in ('Content-Type', 'Content-Length')), path
    for method, path, allowed in (('POST', 'maps/counts/entry', 'GET, HEAD'), ('PUT', 'maps/counts?limit=0', 'GET, HEAD'), ('HEAD', 'calls/add', 'POST'),
                                  ('GET', 'calls/add?x=1', 'POST'), ('POST', '/openapi.json', 'GET, HEAD'), ('GET', 'transactions/1', 'DELETE')):
        with g.open(path, method=method) as refusal:
            assert (refusal.status, refusal.headers['Allow']) == (405, allowed), (method, path)
    for _ in range(300):  # more than the watches that may be open
        with g.open('maps/counts/watch?prefix=none', method='HEAD') as head:
            assert head.status == 200


def broken_texts_are_explained() -> None:
    for text, advice in (r'a\ud83d', 'half of a character'), (r'\ude00', 'half of a character'), (r'\ud83d\ude00\u0000', 'U+0000'):
        body = f'{{"name": "{text}"}}'
        assert g.ask('calls/add', body.encode()) == (400, 'argument') and advice in g.error['message'], g.error
        assert advice in run('call', 'site', 'birds', 'add', body).err
    assert 'half of a character' in json.load(g.open('/mcp', rb'{"id": "\ud83d"}'))['error']['message']
    assert g.ask('calls/add', rb'{"name" 1, "\ud83d"}')[0] == 400 and 'not valid JSON' in g.error['message'], g.error
    assert g.ask('calls/total', rb'{"name": "\\ud83d\ud83d\ude00"}')[0] == 200


def the_token_origin_and_host_are_checked() -> None:
    for status, header in ((401, {'Authorization': ''}), (401, {'Authorization': 'Bearer ' + '0' * 64}),
                           (403, {'Origin': 'https://page.example'}), (403, {'Host': 'page.example'})):
        for path, body in ('calls/add', ROBIN), ('maps/counts', None), ('streams/watch/watch', None), ('/openapi.json', None):
            assert g.open(path, body, header).status == status, (path, header)
    assert g.call('total', name='robin') == '0'


def a_mandate_binds_the_routes() -> None:
    checked('agent', 'new', 'me', '-o', 'me')
    Path('me/mandate.toml').write_text('\n'.join(checked('call', 'site', 'birds', name, '--mandate', rate) for name, rate in (
        ('total', '1/d'), ('forget', 'confirm 1/d'), ('flood', '1/d'))), encoding='utf-8')
    with Gateway('site', '--dir', 'me', '--timeout', str(int(PATIENCE))) as mine:
        assert mine.ask('calls/add', ROBIN) == (403, 'mandate') and cause(mine) == ('mandate', 'no')
        assert mine.ask('calls/forget', ROBIN) == (403, 'consent') and mine.error['approval']
        assert cause(mine) == ('consent', 'maybe'), 'it runs if the owner approves'
        assert mine.call('total', name='wren') == '1' and mine.ask('calls/total', ROBIN) == (429, 'mandate')
        assert mine.ask('calls/flood', b'{"n": 1}') == (403, 'refused') and '--admit' in mine.error['message'], mine.error
        assert cause(mine) == ('not_listed', 'no')
    mandate = Path('coalition-gateway/mandate.toml')
    generated = mandate.read_text(encoding='utf-8')
    mandate.write_text(generated.replace('1000000/m', '0/m'), encoding='utf-8')
    g.crash_and_restart()
    refusal = g.ask('calls/add', ROBIN)
    mandate.write_text(generated, encoding='utf-8')
    assert refusal == (403, 'mandate')


def an_idempotency_key_acts_once() -> None:
    once = {'Idempotency-Key': 'k' * 100}
    with ThreadPoolExecutor(8) as pool:
        answers = list(pool.map(lambda _: g.ask('calls/add', ROBIN, once), range(8)))
    g.crash_and_restart()
    assert answers == 8 * [g.ask('calls/add', ROBIN, once)] and answers[0][1]['answer'] == '1', answers
    assert g.open('calls/add', ROBIN, once).headers['Idempotent-Replayed'] == 'true'
    assert g.ask('calls/add', b'{"name": "crow"}', once) == g.ask('calls/forget', ROBIN, once) == (422, 'argument')
    assert cause(g) == ('key_reused', 'maybe')
    assert 'may have acted' in g.error['message'] and g.call('total', name='robin') == '1'


def a_retry_may_be_spelt_differently() -> None:
    bodies = (b'{"seat": {"row": "z", "number": "7"}, "price": "5", "tag": "ab"}', b'{"tag":"ab","price":5,\n"seat":{"number":7,"row":"\\u007a"}}')
    for name in 'order-1', 'q' * 64, 'r' * 255:
        keys = [{'Idempotency-Key': spelling} for spelling in (f'"{name}"', name)]
        replies = [g.open('calls/book', body, spelling) for spelling in keys for body in bodies]
        assert [(r.status, r.headers['Idempotent-Replayed']) for r in replies] == [(200, None)] + 3 * [(200, 'true')], name
        assert g.ask('calls/book', bodies[0].replace(b'"5"', b'"6"'), keys[1]) == (422, 'argument')


def of_two_idempotency_keys_the_first_counts() -> None:
    body = b'{"name": "twin"}'
    with contextlib.closing(http.client.HTTPConnection(g.said['url'].removeprefix('http://'), timeout=PATIENCE)) as connection:
        connection.putrequest('POST', '/v1/birds/calls/add')
        for header in ('Authorization', f'Bearer {g.token}'), ('Content-Length', len(body)), ('Idempotency-Key', 'one'), ('Idempotency-Key', 'two'):
            connection.putheader(*header)
        connection.endheaders(body)
        assert connection.getresponse().status == 200
    assert g.open('calls/add', body, {'Idempotency-Key': 'one'}).headers['Idempotent-Replayed'] == 'true'


def an_outage_is_reported_and_a_retry_acts_once() -> None:
    requests = [('calls/add', json.dumps({'name': name}).encode(), {'Idempotency-Key': name}) for name in ('late', 'lost')]
    supervisor = json.loads(start('birds.toml', *OWN, '--dir', 'north', '--json'))['pid']
    pid = int(Path(f'/proc/{supervisor}/task/{supervisor}/children').read_text(encoding='utf-8'))
    g.__exit__()  # the two would have one directory
    with Gateway('site', '--timeout', '2') as hasty, ThreadPoolExecutor() as pool:
        watch = Watch(hasty, 'maps/counts/watch?prefix=late')
        watch.until()
        until(lambda: hasty.ask('calls/add', b'{"name": "early"}')[0] == 200, 'a session')
        os.kill(pid, signal.SIGSTOP)
        try:
            assert list(pool.map(lambda request: hasty.ask(*request), requests)) == 2 * [(504, 'unknown')]
            assert cause(hasty) == ('timeout', 'maybe')
            assert watch.until('unavailable') == []
        finally:
            os.kill(pid, signal.SIGCONT)
        before = watch.until()
        until(lambda: hasty.ask(*requests[0])[0] < 500, 'the outcome')
        assert hasty.ask(*requests[0])[1]['answer'] == '1'
        assert (before or [watch.change()]) == [put('late', 1)]
    g.__enter__()
    assert g.ask(*requests[1]) == (409, 'unknown') and g.error['final'] and cause(g) == ('outcome_unknown', 'maybe')
    assert g.call('total', name='late') == '1' and g.call('total', name='lost') in '01'


def a_watch_resumes_at_every_event() -> None:
    watch, items = Watch(g, 'maps/counts/watch?prefix=r/'), Watch(g, 'streams/watch/watch')
    assert watch.until() == [] and items.until()[0] == ('item', {'index': '1', 'value': 'wren'})
    g.crash_and_restart()
    g.call('fill', prefix='r/', n=3)
    for operation, name in ('add', 'r/0'), ('add', 'other'), ('add', 'r/0'), ('forget', 'r/1'):
        g.call(operation, name=name)
    events = []
    for _ in range(6):
        watch.resume()
        events.append(watch.change())
    assert sorted(events[:3], key=str) == [put(f'r/{n}', 1) for n in range(3)], events
    assert events[3:] == [put('r/0', 2), put('r/0', 3), ('remove', {'key': 'r/1'})] and watch.until() == [], events
    items.resume()
    assert [item['value'] for _, item in items.until()] == ['r/0', 'other', 'r/0']


def deal(n: int, anew: bool = False) -> dict[str, str]:
    return g.ask('calls/deal?indexes=true', json.dumps({'n': n, 'anew': anew}).encode())[1]['indexes']


def boundaries_lie_between_commands() -> None:
    paths = 'maps/numbers/watch', 'streams/watch/watch'
    numbers, items = (Watch(g, path + '?boundaries=true') for path in paths)
    plain = [Watch(g, path) for path in paths]
    for watch in numbers, items, *plain:
        watch.until('boundary' if '?' in watch.path else 'synced')
    with ThreadPoolExecutor(4) as pool:
        written = list(pool.map(deal, range(1, 201), [n % 7 == 0 for n in range(200)]))
    assert all(set(indexes) == {'numbers', 'watch'} for indexes in written), written
    for watch, other, name in zip((numbers, items), plain, ('numbers', 'watch'), strict=True):
        ends, changes, index, seen = {int(indexes[name]) for indexes in written}, [], 0, 0
        while index < max(ends):
            kind, data = watch.take()
            if kind == 'boundary':
                assert int(data['index']) > index and int(data['index']) in ends, data
                assert len({entry['value'] for _, entry in changes[-10:]}) == 1, changes[-10:]
                index, seen = int(data['index']), seen + 1
            elif kind != 'synced':
                changes.append((kind, data))
        note(f'{name}: {seen} boundaries for 200 commands')
        assert seen > 10 and changes == [other.change() for _ in changes]


def boundaries_resume_at_every_event() -> None:
    for path, name in ('maps/numbers/watch', 'numbers'), ('streams/watch/watch', 'watch'):
        watch, whole = (Watch(g, path + '?boundaries=true') for _ in range(2))
        assert watch.until('boundary') == whole.until('boundary')
        index = deal(len(name), anew=True)[name]
        wanted = [*whole.until('boundary'), ('boundary', {'index': index})]
        assert len(wanted) == (21 if name == 'numbers' else 11), wanted
        for event in wanted:
            watch.resume()
            assert watch.change() == event
        for _ in range(2):
            watch.resume()
            assert watch.take()[0] == 'synced'
        assert g.ask(path, headers={'Last-Event-ID': watch.id}) == (400, 'argument')


def a_write_outside_the_selection_can_be_awaited() -> None:
    watch, once = Watch(g, 'maps/counts/watch?prefix=none&boundaries=true'), {'Idempotency-Key': 'awaited'}
    watch.until('boundary')
    assert 'indexes' not in g.ask('calls/add', b'{"name": "tit"}', once)[1]
    assert watch.change() == ('boundary', {'index': g.ask('calls/add?indexes=true', b'{"name": "tit"}', once)[1]['indexes']['counts']})


def the_first_entries_resume_after_changes_and_a_restart() -> None:
    for surface in 'counts', 'calls':
        g.call('fill', prefix=surface, n=40)
        watch = Watch(g, f'maps/{surface}/watch?prefix={surface}')
        seen = [watch.change()[1]['key'] for _ in range(15)]
        g.call('fill', prefix=surface, n=40)
        g.call('forget', name=seen[0])
        g.crash_and_restart()
        watch.resume()
        wanted = [put(f'{surface}{n}', 2) for n in range(40)] + [('remove', {'key': seen[0]})]
        events = watch.until()
        assert sorted(events, key=str) == sorted(wanted, key=str), events


def one_change_among_20000_keys_costs_under_5_kb() -> None:
    for batch in range(20):
        g.call('fill', prefix=f'many/{batch}/', n=1000)
    watch = Watch(g, 'maps/counts/watch')
    keys = [entry['key'] for _, entry in watch.until()]
    assert len(keys) == len(set(keys)) > 20000
    watch.size = 0
    g.call('add', name='many/7/7')
    assert watch.change() == put('many/7/7', 2)
    note(f'one change: {watch.size} bytes')
    watch.resume()
    assert watch.until() == [] and watch.size < 5000


def a_slow_reader_is_paced_and_lost_history_is_a_reset() -> None:
    away = [Watch(g, 'maps/maps/watch'), Watch(g, 'streams/watch/watch')]
    for watch in away:
        watch.until()
        watch.response.close()
    for n in range(220):
        g.call('flood', n=n)
    for watch in away:
        # 13 MB are due at once, and the server drops a client for which 4 MiB wait.
        slow = Watch(g, watch.path, watch.id)
        for _ in range(20):
            g.call('total', name='wren')
        assert [int(slow.change()[1]['value']) for _ in range(220)] == list(range(220))
        slow.response.close()
    for n in range(220, 320):
        g.call('flood', n=n)
    for watch in away:
        watch.resume()
        assert watch.change() == ('reset', {'reason': 'history_gone'})
        assert '319' in [data['value'].strip() for _, data in watch.until()]
    assert g.ask('streams/watch?after=1') == (409, 'stale')


def watches_continue_across_rotations() -> None:
    live = [Watch(g, 'maps/counts/watch?prefix=new'), Watch(g, 'streams/watch/watch')]
    for how in 'kept', 'empty':
        for watch in live:
            watch.resume()
            watch.until()
        ids = [watch.id for watch in live]
        rotate(['north'], 'north', '--admit', key(how), *['--empty'] * (how == 'empty'), '--window', '0', '--key', 'operator.key', '-o', how)
        if how == 'empty':
            assert [watch.change()[0] for watch in live] == ['reset', 'reset']
        g.call('add', name='new')
        events = [watch.change() for watch in live]
        assert events[0] == put('new', 1) and events[1][1]['value'] == 'new', events
        g.crash_and_restart()
        for watch, last, event in zip(live, ids, events, strict=True):
            resumed = Watch(g, watch.path, last).until()
            assert resumed == [('reset', {'reason': 'history_gone'})] * (how == 'empty') + [event], str(resumed)[:500]


def a_first_command_follows_an_old_handshake() -> None:
    """A new gateway must not send it to a replaced deployment while it learns of the present one."""
    rotate(['north'], 'north', '--admit', key('again'), '--key', 'operator.key', '-o', 'again')
    for n in range(3):
        with Gateway('site', '--dir', f'restarted-{n}', '--key', 'again.key') as new:
            new.call('add', name='restarted')


def the_openapi_document_is_the_handshakes() -> None:
    assert g.get('/openapi.json')['paths'] == json.loads(Path('site/openapi.json').read_bytes())['paths']


def the_document_has_limits_and_3_1_has_typed_keys() -> None:
    def parameter(document: Any, path: str, name: str) -> Any:
        return next(p for operation in document['paths'][f'/v1/birds/{path}'].values() for p in operation['parameters'] if p['name'] == name)
    old, new = g.get('/openapi.json'), g.get('/openapi.json', openapi='3.1')
    assert (old['openapi'], new['openapi']) == ('3.0.3', '3.1.0') and g.ask('/openapi.json?openapi=4') == (400, 'argument')
    assert old['servers'] == [{'url': '/'}, {'url': g.said['url']}]
    assert parameter(old, 'maps/counts', 'limit')['schema'] == {'type': 'integer', 'minimum': 1, 'maximum': 1000}
    assert parameter(old, 'calls/Add', 'Idempotency-Key')['schema']['maxLength'] == 255
    for document in old, new:
        assert parameter(document, 'maps/numbers/entry', 'key')['schema']['pattern'] == '^-?[0-9]+$'
        assert parameter(document, 'maps/entry', 'from')['content']['application/json']['schema']['$ref'].endswith('/BirdsEntryKey')
    assert '"nullable"' in json.dumps(old) and '"nullable"' not in json.dumps(new) and '["object", "null"]' in json.dumps(new)
    checked('handshake', 'site', '-o', 'newer', '--openapi', '3.1')
    saved = json.loads(Path('newer/openapi.json').read_bytes())
    assert saved['paths'] == new['paths'] and saved['servers'][0]['url'] == 'http://127.0.0.1:7790'


def an_id_from_another_history_is_a_reset() -> None:
    with Gateway('site', '--dir', 'reader', '--timeout', '2') as reader:
        for path in 'maps/counts/watch', 'streams/watch/watch':
            watch = Watch(reader, path)
            contents = watch.until()
            for offset in -3, -35:  # of the commit's hash, and of the index
                position = bytearray(base64.urlsafe_b64decode(watch.id + '=='))
                position[offset] ^= 0x40
                lost = Watch(reader, path, base64.urlsafe_b64encode(position).decode().rstrip('='))
                assert lost.until() == [('reset', {'reason': 'history_gone'}), *contents], (path, offset)


def other_collections_are_served_under_majority_trust() -> None:
    surfaces = [('map', 'EUR/USD', 'Side(Buy=0,Sell=1)>str', ['put', '"Sell"', 'a']), ('set', 'tags', 'str', ['add', 'a']),
                ('cell', 'one', 'str', ['write', 'a']), ('vec', 'list', 'str', ['push-back', 'a']), ('map', 'ids', 'id>str', ['put', '12' * 32, 'a'])]
    Path('shop.toml').write_text('schema_version = 1\nkind = "organism"\nname = "shop"\ntrust = "majority"\n' + ''.join(
        f'[[surface]]\nkind = "{kind}"\nname = "{name}"\nlayout = "{layout}"\n' for kind, name, layout, _ in surfaces), encoding='utf-8')
    with Up(Path.cwd(), 'shop.toml') as up, Gateway(up.dir, '--dir', 'shopper', '--timeout', str(int(PATIENCE))) as shop:
        for kind, name, _, words in surfaces:
            path, write = '/v1/shop/maps/' + quote(name, safe=''), ('collection', 'write', up.dir, 'shop', kind, name)
            watch = Watch(shop, path + '/watch')
            assert watch.until() == []
            checked(*write, *words, *WAIT)
            entry = watch.change()[1]
            until(lambda path=path, entry=entry: shop.get(path)['entries'] == [entry], 'the entry')
            assert shop.get(path + '/entry', key=entry['key'])['value'] == 'a'
            checked(*write, 'clear', *WAIT)
            assert watch.change() in (('reset', {'reason': 'cleared'}), ('remove', {'key': entry['key']}))


def it_stops_with_open_watches() -> None:
    watch = Watch(g, 'maps/counts/watch')
    watch.until()
    running.close()


with running:
    main([one_command_starts_it, every_key_is_addressable_and_values_are_exact, pages_leave_nothing_out, a_saved_answer_is_verified_offline,
          errors_have_statuses, head_works_where_get_does_and_405_names_the_methods, broken_texts_are_explained,
          the_token_origin_and_host_are_checked, a_mandate_binds_the_routes, an_idempotency_key_acts_once,
          a_retry_may_be_spelt_differently, of_two_idempotency_keys_the_first_counts, the_default_trust_certifies_a_query_on_demand,
          a_watch_resumes_at_every_event, boundaries_lie_between_commands, boundaries_resume_at_every_event,
          a_write_outside_the_selection_can_be_awaited, the_first_entries_resume_after_changes_and_a_restart, one_change_among_20000_keys_costs_under_5_kb,
          a_slow_reader_is_paced_and_lost_history_is_a_reset, an_outage_is_reported_and_a_retry_acts_once, watches_continue_across_rotations,
          a_first_command_follows_an_old_handshake,
          the_openapi_document_is_the_handshakes, an_id_from_another_history_is_a_reset, other_collections_are_served_under_majority_trust,
          the_document_has_limits_and_3_1_has_typed_keys, it_stops_with_open_watches], go_on=True)
