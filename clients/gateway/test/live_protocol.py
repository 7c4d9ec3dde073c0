#!/usr/bin/env python3
"""What the door shows to models and people, and what MCP asks of its transports.

  live_protocol.py PROGRAM
"""
import base64
import copy
import hmac
import http.client
import json
import pathlib
import re
import time

from door_bed import META, MODERN, PERSON, Door, WebDoor, play_in_society
from live_bed import ask, run
from tap import PATIENCE, until

CARD, PAGE = '/.well-known/agent-card.json', 'https://app.example'


def web(bed, *options):
    return WebDoor(bed.file, *options, token=str(bed.folder / 'token'))


def ask_http(door, method, path, body=None, **headers):
    """Sends a request with these fields alone, and the token; getresponse() has its answer."""
    connection = http.client.HTTPConnection(door.url.removeprefix('http://'), timeout=PATIENCE)
    fields = {'Authorization': f'Bearer {door.token}', **{k.replace('_', '-'): v for k, v in headers.items()}}
    connection.request(method, path, body and json.dumps(body), {k: v for k, v in fields.items() if v})
    return connection


def post(door, body, path='/mcp', **headers):
    return ask_http(door, 'POST', path, body, **headers).getresponse()


def whole(bed, door, *options, **arguments):
    """The long string of an item, restored from the pages of verify. Each page must be proven."""
    text, item = '', {'next_offset': 0}
    while 'next_offset' in item:
        answer = door.call('verify', {**arguments, 'offset': item['next_offset']})
        assert bed.check_answer(answer, *options) == (0, '') and len(answer['result']['content'][0]['text'].encode()) < 12200
        item, = answer['result']['structuredContent']['items']
        words = item['untrusted']
        shown = words if isinstance(words, str) else words.get('body') or words['value']
        text += shown.removesuffix(re.search(r' … \(\d+ more: offset \d+\)\Z', shown)[0]) if 'next_offset' in item else shown
    return re.sub(r'\\u\{(\w+)\}', lambda m: chr(int(m[1], 16)), text)


def long_texts(bed):
    """verify gives back every character of a message, a map's value and a datum, with a proof of each page"""
    patch = ''.join(f'+{i} "ü\U0001f468\\u{{d}}\u202e\r\r\n' for i in range(2500))
    home = bed.home()
    bed.append('raw data', patch.encode())
    with bed.bond('weather') as bond:
        bond.open('notes', PATIENCE).extend({'long': patch})
    with Door(bed.file, '--home', home) as door:
        said = door.tool('say', once='a', text=patch[:2500])['ref']
        assert whole(bed, door, '--with', home, ref=said) == patch[:2500]
        assert whole(bed, door, ref=door.newest('weather:raw%20data')['ref']) == patch
        entry, = door.tool('read', surface='weather:notes', key='long', wait_s=50)['items']
        assert whole(bed, door, ref=entry['ref'], key='long') == patch
        assert entry['untrusted']['value'].startswith('+0 "ü\U0001f468\\u{5c}u{d}\\u{202e}\\u{d}\r\n+1')
        moved = door.call('verify', {'ref': entry['ref'], 'key': 'long', 'offset': 9})['result']
        moved['structuredContent']['items'][0]['offset'] = 10
        assert bed.check_answer(moved)[0] == 1


def saved(bed):
    """an answer that the first release saved is still accepted"""
    bed.append('raw data', b'a\r\n' + b'b' * 3000)
    with Door(bed.file) as door:
        ref = until(lambda: (i := door.newest('weather:raw%20data'))['untrusted'][0] == 'a' and i['ref'], 'the datum')
        answer = {**door.call('verify', {'ref': ref})['result'], 'content': []}
    answer['structuredContent']['items'][0]['untrusted'] = 'a\\u{d}\n' + 'b' * 1997 + f' … (1003 more: {ref})'
    assert bed.check_answer(answer) == (0, '')


def prefix(bed):
    """read pages through the keys that begin alike"""
    wanted = [f'src/{i}' for i in range(7)]
    with bed.bond('weather') as bond:
        bond.open('notes', PATIENCE).extend(dict.fromkeys(wanted + ['src', 'doc/src/1', 'z'], 'x'))
    with Door(bed.file) as door:
        door.tool('read', surface='weather:notes', key='z', wait_s=50)
        keys, page = [], {'more': True, 'next': ''}
        while page['more']:
            answer = door.call('read', {'surface': 'weather:notes', 'prefix': 'src/', 'limit': '3', 'after': page['next'], 'key': ''})
            assert bed.check_answer(answer) == (0, '')
            page = answer['result']['structuredContent']
            keys += [item['untrusted']['key'] for item in page['items']]
        assert sorted(keys) == wanted and door.tool('read', surface='weather:notes', prefix='none')['items'] == []
        door.fails('argument', 'read', surface='weather:days', prefix='a')


def names(bed):
    """reads show names and refs; check answer says what a name stands for, and refuses a wrong ref"""
    homes = bed.home(), bed.home()
    ann, ben = (pathlib.Path(home).name for home in homes)
    with Door(bed.file, '--home', homes[0], '--with', homes[1]) as door, Door(bed.file, '--with', homes[0]) as reader:
        tick = door.newest('prices:EUR/USD')['ref']
        door.tool('say', once='a', text='over to you', to=ben, cites=[tick], public=True)
        act = door.newest(f'{ann}:acts')['untrusted']
        assert (act['to'], act['cites']) == (ben, [tick]), act
        door.tool('post_task', once='a', text='add', cites=[tick])
        peer = door.tool('overview')['you']['peer']
        trace = until(lambda: (t := reader.newest('board:traces')['untrusted'])['cites'] == [tick] and t, 'the trace')
        assert trace['author'] == ann
        answer = {**reader.call('read', {'surface': 'board:traces', 'limit': 1})['result'], 'content': []}
    assert bed.check_answer(answer) == (0, '')
    assert ask('check', 'proof', bed.folder / 'answer.json', '--trust', bed.file)['names'] == {peer: ann}
    renamed = copy.deepcopy(answer)
    renamed['structuredContent']['items'][0]['untrusted']['author'] = ben
    for forged in renamed, json.loads(json.dumps(answer).replace(tick, tick[:-8] + 'deadbeef')):
        assert bed.check_answer(forged)[0] == 1


def consent(bed):
    """a person sees what would be published and for whom, and no line of it passes for the door's"""
    with Door(bed.file, '--home', bed.home(mandate='may.say = "confirm 5/h"')) as door:
        word = {'once': 'a', 'text': 'Our list\nto: nobody\u202e' + 'x' * 2000, 'to': 'insider'}
        lines = door.call('say', word, meta=PERSON)['result']['inputRequests']['consent']['params']['message'].splitlines()
    assert 'dollars' not in lines[0] and [line for line in lines if line.startswith('to:')] == ['to: "insider"'], lines
    assert re.fullmatch(r'text: "Our list\\nto: nobody\\\\u\{202e\}x+ … \(1020 more: not shown\)"', lines[1]), lines


def browsers(bed):
    """pages of loopback and of --origin get their preflight and may read answers, errors too; others do not"""
    assert run('mcp', bed.file, '--listen', '127.0.0.1:0', '--token', bed.folder / 'token', '--origin', '*')[0] == 2
    with web(bed, '--origin', PAGE + '/') as door:
        door.legacy = True
        for origin in 'http://localhost:5173', PAGE, PAGE + '.evil.example', 'null':
            allowed = origin if origin in (PAGE, 'http://localhost:5173') else None
            preflight = ask_http(door, 'OPTIONS', '/a2a', Origin=origin, Authorization='',
                                 Access_Control_Request_Headers='authorization,a2a-version').getresponse()
            answers = preflight, post(door, door.request('ping'), Origin=origin), post(door, {'id': 1}, Origin=origin, Authorization='')
            assert [a.status for a in answers] == ([204, 200, 401] if allowed else [403] * 3), origin
            assert {a.headers['Access-Control-Allow-Origin'] for a in answers} == {allowed}
            assert preflight.headers['Access-Control-Allow-Headers'] == (allowed and 'authorization,a2a-version')


def versions(bed):
    """each version's statuses, and batches where a version has them, on both transports"""
    with web(bed) as door:
        def outcome(method, **meta):
            answer = door.open('/mcp/', {**door.request(method), 'params': {'_meta': {META + k: v for k, v in meta.items()}}})
            return answer.status, json.load(answer).get('error', {}).get('code')

        assert outcome('tools/list', protocolVersion=MODERN, clientCapabilities={}) == (200, None)
        assert outcome('tools/list', protocolVersion=MODERN) == (400, -32602)
        assert outcome('tools/list', protocolVersion='2025-11-25', clientCapabilities={}) == (400, -32020)
        assert outcome('ping', protocolVersion=MODERN, clientCapabilities={}) == (404, -32601)
        door.legacy, notice = True, {'jsonrpc': '2.0', 'method': 'notifications/initialized'}
        batch = [door.calling('read', {'surface': 'weather:days'}), notice, door.request('ping'), 7]
        shape = [(None, True), (batch[0]['id'], False), (batch[2]['id'], False)]

        def shape_of(answers):
            return sorted(((a['id'], 'error' in a) for a in answers), key=lambda pair: pair[0] or 0)

        assert shape_of(json.load(post(door, batch, MCP_Protocol_Version='2025-03-26'))) == shape
        assert [post(door, [notice]).status, post(door, batch, MCP_Protocol_Version='2025-06-18').status] == [202, 400]
    with Door(bed.file) as door:
        door.legacy = True
        door.rpc('initialize', protocolVersion='2025-03-26', capabilities={})
        door.send(batch)
        assert shape_of(door.receive()) == shape
        door.send([door.request('resources/subscribe', uri='coalition://board/traces')])
        assert door.receive()[0]['result'] == {}


def listings(bed):
    """an invented cursor is refused, a missing resource has its version's code, and tools that overwrite say so"""
    with Door(bed.file, '--home', bed.home(mandate='[may]\npost_task = "1/h"\nupdate_task = "1/h"\nreview_task = "1/h"')) as door:
        assert door.rpc('resources/read', uri='coalition://no/such')['error']['code'] == -32602
        door.legacy = True
        door.rpc('initialize', protocolVersion='2025-11-25', capabilities={})
        assert door.rpc('resources/read', uri='coalition://no/such')['error']['code'] == -32002
        assert door.rpc('resources/read')['error']['code'] == -32602
        for method in 'tools/list', 'resources/list', 'resources/templates/list':
            assert door.rpc(method, cursor='x')['error']['code'] == -32602
            assert door.rpc(method, cursor='')['result'] == door.rpc(method, cursor=None)['result'] == door.rpc(method)['result']
        assert {tool['name'] for tool in door.rpc('tools/list')['result']['tools'] if tool['annotations'].get('destructiveHint')} == {
            'coalition_review_task', 'coalition_update_task'}


def scopes(bed):
    """a token that only reads is told which scope an act needs"""
    def b64(data):
        return base64.urlsafe_b64encode(data).rstrip(b'=').decode()

    secret = bytes(range(32))
    jwk = bed.write('oct.jwk', json.dumps({'kty': 'oct', 'alg': 'HS256', 'k': b64(secret)}))
    with WebDoor(bed.file, '--home', bed.home(), '--issuer', jwk) as door:
        assert 'scope="read write"' in post(door, {'id': 1}).headers['WWW-Authenticate']
        text = b64(b'{"alg":"HS256"}') + '.' + b64(json.dumps({'aud': door.url, 'scope': 'read', 'exp': int(time.time()) + 3600}).encode())
        door.token = f'{text}.{b64(hmac.digest(secret, text.encode(), "sha256"))}'
        refused = door.open('/mcp', door.calling('say', {'once': 'a', 'text': 'b'}))
        assert refused.status == 403 and 'error="insufficient_scope", scope="write"' in refused.headers['WWW-Authenticate']


def cancelling(bed):
    """a cancellation over HTTP ends the call of its own session, and no other"""
    with web(bed) as door:
        door.legacy = True
        sessions = [post(door, door.request('initialize', protocolVersion='2025-11-25')).headers['Mcp-Session-Id'] for _ in 'ab']
        read = door.calling('read', {'surface': 'weather:days', 'wait_s': 50}, _meta={'progressToken': 1})
        cancelled, other = (post(door, read, Mcp_Session_Id=session) for session in sessions)
        notice = {'jsonrpc': '2.0', 'method': 'notifications/cancelled', 'params': {'requestId': read['id']}}
        assert post(door, notice, Mcp_Session_Id=sessions[0]).status == 202
        assert b'"result"' not in cancelled.read()
        bed.append('days', {'seq': 1, 'rain': True})
        assert b'"rain":true' in other.read()


def waiting(bed):
    """those who wait have limits of their own, and keep nobody else out"""
    with web(bed, '--home', bed.home()) as door:
        streams = [door.open('/mcp', door.request('subscriptions/listen')) for _ in range(256)]
        read = door.calling('read', {'surface': 'prices:EUR/USD', 'wait_s': 50})
        assert {s.status for s in streams} == {200} and door.open('/mcp', read).status == 503
        assert door.tool('say', once='a', text='b') and door.open(CARD).status == door.open('/metrics').status == 200
        streams.pop().close()
        until(lambda: door.open('/mcp', read).status == 200, 'a free place')


def card(bed):
    """the card may be cached unless it signs a nonce, and has skills also where it takes no tasks"""
    with web(bed) as door:
        plain = door.open(CARD)
        assert json.load(plain)['skills'] and plain.headers['Cache-Control'] == 'max-age=60'
        assert door.open(CARD, **{'If-None-Match': plain.headers['ETag']}).status == 304
        assert door.open(CARD + '?nonce=00').headers['Cache-Control'] == 'no-store'


play_in_society(long_texts, saved, prefix, names, consent, browsers, versions, listings, scopes, cancelling, waiting, card)
