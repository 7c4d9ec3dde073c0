#!/usr/bin/env python3
"""What the operators' page fetches from real nodes. Speaks TAP."""
import contextlib
import json
import socket

from live_bed import checked
from monitor_bed import FEEDS, MARKUP, fetch, play_on_scene
from tap import until


def paths(node):
    return ['overview', 'history/5m', 'history/1h', 'history/24h',
            *(f'commits/{c["id"]}' for c in node.data('overview')['components'])]


def commits(node, name, *surfaces):
    return [c for s in node.data(f'commits/{node.component(name)["id"]}') if s['name'] in surfaces for c in s['commits']]


def login(scene, a):
    """the data needs this node's token, which is in no log; a port alone means 127.0.0.1"""
    for path in paths(a):
        for token, why in (None, 'is needed'), ('hello', 'not a token'), (scene['b'].token, 'not made for this node'):
            status, text = fetch(f'{a.url}_page/{path}', token)
            assert status == 401 and why in text, (path, status, text)
    for path in ('', 'history/', 'history/7d', 'commits/', 'commits/' + '0' * 16):
        assert fetch(f'{a.url}_page/{path}', a.token)[0] == 404, path
    assert fetch(a.url)[0] == 200 and a.token not in (a.folder / 'log').read_text()
    socket.create_server(('127.0.0.2', a.port)).close()  # it would be taken by a wildcard listener


def counts(scene, a):
    """commits, terms, refusals, tickets and spanned members are the node's"""
    checked('put', scene.folder / 'notes.toml', 'private-key', 'private-value', '--timeout', '50')
    until(lambda: a.component(MARKUP)['commits'] == 1, 'the commit')
    scene.be_refused()
    assert [(r['clause'], r['rule']) for r in a.component('atlas')['refusals']] == [(0, 'RecogniseOwnIssuer')]
    status = lambda: json.loads(fetch(a.url + 'status')[1])
    until(lambda: a.component('atlas')['term'] == status()['components'][0]['term'], 'one term')
    assert a.data('overview')['tickets'][0]['expires_ms'] == status()['tickets'][0]['expires_ms']
    correlator = a.component('correlate.eur')
    assert {m['id'] for m in correlator['spanned']} == {scene.ids[name][:16] for name in FEEDS}
    until(lambda: any(a.data('history/5m')['series'][f'commits/{correlator["id"]}']), 'a rate')


def evidence(scene, a):
    """evidence names the feed's own commits, whether a value holds it or a command cited it"""
    def cites_east(*where):
        cited = {(p['member'], p['clock'], p['commit']) for c in commits(a, *where) for p in c['evidence']}
        made.update((scene.ids['east'][:16], c['index'], c['hash']) for c in commits(scene['west'], 'feed.east', 'EUR/USD'))
        return cited & made
    made = set()  # as the replica's page shows them
    for where in ('correlate.eur', 'joined', 'late'), ('oracle.eur', 'EUR/USD'), ('oracle.eur', 'latest'):
        until(lambda: cites_east(*where), f'evidence in {where}')


def retired(scene, a):
    """a retired component shows its marker, and needs no majority for the node to be ready"""
    checked('retire', scene.file, 'oracle', '--reason', 'retired', '--key', scene.key, '--timeout', '50')
    until(lambda: a.component('oracle.eur')['retired'], 'the marker')
    assert commits(a, 'oracle.eur', 'latest')[0]['marker']
    assert 'coalition_component_retired{component="oracle.eur"} 1' in fetch(a.url + 'metrics')[1]
    for name in ('b', 'c', 'east'):
        scene[name].stop()
    until(lambda: a.component('oracle.eur')['linked'] == 1 and not a.data('overview')['ready'], 'the lost majority')
    assert 'oracle' not in fetch(a.url + 'readyz')[1]


def anonymous(scene, a):
    """no peer, address or payload is in the data, also while members are away"""
    text = json.dumps([node.data(path) for node in (a, scene['west']) for path in paths(node)])
    for secret in ('127.0.0.1', 'private-', b'private-'.hex(), scene.operator[:8], *(n.peer[:8] for n in scene.values())):
        assert secret not in text, secret


play_on_scene([login, counts, evidence, retired, anonymous], lambda scene: contextlib.nullcontext(scene['a']))
