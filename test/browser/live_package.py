"""The npm package in Node and in Chromium. The hosts run the library of test/dishonest."""
import json
import re
import signal
import sys
from pathlib import Path

from hosts_bed import ask, misbehave, must, told
from package_bed import BRIEFLY, HERE, OPTIONS, RULES, Project, certified, output, play_in_project, verified
from tap import PATIENCE, free_port, until


def in_node(p: Project) -> None:
    """Node calls, reads and watches with a given or a new key, and values stay exact"""
    me = p.node().connect(key=Path('operator.key').read_text(encoding='utf-8'))
    assert me.peer == ask('key', 'show', 'operator.key')['peer']
    assert me('call', 'vote', {'option': 'milk'}) == certified('1n')
    assert me('call', 'vote', {'option': 'milk'}) == {'code': 'refused', 'message': 'you have already voted'}
    assert me('get', 'votes', 'milk') == verified('1n', key='milk')
    assert me('get', 'votes', 'water') == {'key': 'water', 'verified': True}
    assert me('range', 'ballots') == [verified('milk', key=me.peer)]
    me.sees(me('watch', 'log', {'from': 'oldest'}), type='item', value='milk')
    sample = {'wide': ['0n', f'{2**64 - 1}n'], 'maybe': '7n', 'narrow': 7, 'text': '7 é\n😀', 'data': '00ff'}
    assert me('call', 'echo', {'sample': sample}) == certified(sample)
    assert 'bigint' in me('call', 'echo', {'sample': sample | {'maybe': 2**53 + 1}})['message']
    watch = me('watch', 'notes')
    me.sees(watch, type='current')
    me('call', 'note', {'key': 'a', 'text': 'b'})
    me('call', 'forget', {'key': 'a'})
    me.sees(watch, type='remove', key='a')
    me('close')
    me.sees(watch, type='ended')
    assert me('get', 'votes', 'milk')['code'] == 'closed'
    script = f'''const client = await (await import('coalition-client')).connect({json.dumps(OPTIONS)});
                 console.log((await client.call('poll', 'vote', {{option: 'milk'}})).value);
                 client.close();'''
    assert [output('node', '--input-type=module', '-e', script) for _ in range(2)] == ['2n\n', '3n\n']


def mistakes(p: Project) -> None:
    """a wrong pin, option, name or argument is refused with the reason"""
    facts = json.loads(Path('site/handshake.json').read_text(encoding='utf-8'))
    pin = facts['pin']
    me = p.node().connect(expect=pin)
    renamed = {'text': json.dumps(facts).replace(r'\"Vote\"', r'\"Abstain\"')}
    assert me('connect', OPTIONS | {'handshake': renamed, 'expect': pin}).get('code') == 'identity'
    other = pin[:-1] + ('1' if pin[-1] == '0' else '0')
    for option, value, code in (('expect', other, 'identity'), ('expects', pin, 'invalid'), ('expect', '', 'invalid'), ('key', 'ab', 'invalid'),
                                ('handshake', 'absent', 'io'), ('handshake', {'text': '{}'}, 'malformed')):
        answer = me('connect', OPTIONS | {option: value})
        assert answer.get('code') == code, (option, answer)
    assert 'Vote' in me('call', 'vot')['message']
    assert 'option' in me('call', 'vote', {'opton': 'tea'})['message']
    assert 'code' in me('call', 'vote', {'option': '\ud800'})
    me('close')


def two_visitors(p: Project) -> None:
    """in Chromium two visitors vote with their own keys and see each other's votes; two tabs share a key, and each keeps its connections"""
    ann, again, bob = tabs = p.tab('ann'), p.tab('ann'), p.tab('bob')
    peers = [answer['peer'] for answer in p.drive('together', *([tab.number, 'connect', OPTIONS] for tab in tabs))]
    assert peers[0] == peers[1] != peers[2]
    for tab in tabs:
        tab.sees(tab('watch', 'ballots'), type='current')
    assert ann('call', 'vote', {'option': 'tea'}) == certified('1n')
    assert bob('call', 'vote', {'option': 'tea'}) == certified('2n')
    assert again('call', 'vote', {'option': 'tea'})['code'] == 'refused'
    for tab in tabs:
        for peer in peers:
            tab.sees(0, **verified('tea', key=peer))
    for turn in range(10):
        assert tabs[turn % 2]('call', 'note', {'key': 'turn', 'text': str(turn)}) == certified(str(turn))
    for tab in tabs:
        assert sorted(tab.dialed()) == sorted(f'ws://127.0.0.1:{port}/' for port in p.hosts.port.values())
        assert not [event for event in tab('seen', 0) if event['type'] == 'stale']
        tab('close')
    assert ann.connect()('get', 'ballots', ann.peer) == verified('tea', key=peers[0])
    ann('close')


def too_many_tabs(p: Project) -> None:
    """the seventeenth client with one key is told why it must wait, and gets in when another closes"""
    *others, last = [p.node().connect(key='17' * 32) for _ in range(17)]
    for other in others:
        other.sees(other('watch', 'votes'), type='current')
    until(lambda: '16 tabs or programs' in last('get', 'votes', 'tea', BRIEFLY).get('message', ''), 'the reason')
    assert not [event for other in others for event in other('seen', 0) if event['type'] == 'stale']
    others.pop()('close')
    assert last('get', 'votes', 'tea')['verified']
    for client in *others, last:
        client('close')


def other_origin(p: Project) -> None:
    """a page of another origin is told the command that allows it"""
    port = free_port()
    p.serve(port, sys.executable, '-m', 'http.server', '--bind', '127.0.0.1', port)
    page = p.tab('ann', f'http://127.0.0.1:{port}').connect()
    until(lambda: f'coalition host origins NODE http://127.0.0.1:{port}' in page('get', 'votes', 'tea', BRIEFLY)['message'], 'the advice')
    page.sees(page('watch', 'votes', BRIEFLY), type='stale', code='origin')
    page('close')


def remembered(p: Project) -> None:
    """with a pin, a returning visitor knows a new host, although the handshake's text has changed"""
    text = Path('site/handshake.json').read_text(encoding='utf-8')
    pin = json.loads(text)['pin']
    for port in p.hosts.port.values():
        text = text.replace(f'127.0.0.1:{port}', f'127.0.0.1:{free_port()}')
    proposal = re.findall('[0-9a-f]{64}', p.hosts.join('d', '--origin', p.origin, *RULES))[-1]
    for host in 'ab':
        until(lambda: proposal in json.dumps(ask('host', 'agree', host, '--list')), 'the proposal')
        must('host', 'agree', host, proposal, '--timeout', PATIENCE)
    until(lambda: p.hosts.peer['d'] in json.dumps(ask('committee', 'site')), 'the new host')
    must('committee', 'site', '--wait', '--timeout', PATIENCE)
    page = p.tab('ann')
    for handshake in 'site', {'text': text}:
        assert page.connect(handshake=handshake, expect=pin)('get', 'votes', 'tea').get('verified')
        assert page('call', 'note', {'key': 'visit', 'text': ''}) == certified('')
        page('close')


def causes(_: Project) -> None:
    """a missing wss:// address is given as the cause only while it explains every host"""
    output('node', HERE / 'causes.mjs')


def after_sleep(_: Project) -> None:
    """after a sleep, a watch says that this is why it is stale, and becomes current again"""
    script = f'''const client = await (await import('coalition-client')).connect({json.dumps(OPTIONS)});
                 const now = performance.now.bind(performance);
                 let turn = 0;
                 for await (const event of client.watch('poll', 'notes', {{key: 'none'}})) {{
                   console.log(event.message ?? event.type);
                   performance.now = () => now() + 70000;
                   if (++turn === 3) client.close();
                 }}'''
    before, message, after = output('node', '--input-type=module', '-e', script).splitlines()
    assert before == after == 'current' and re.search(r'was suspended for 7\d s', message) and 'majority' not in message, message


def held_events(_: Project) -> None:
    """a watch shows nothing of a map before `current`, and holds a bounded number of events"""
    output('node', HERE / 'watch_limits.mjs')


def beside_lie(p: Project, lie: str) -> None:
    """Every member tells it, so that the page cannot avoid it. Then one is honest, and a new visit finds that one."""
    def shown(watch: int) -> list[object]:
        return [event.get('value') for event in page('seen', watch) if 'verified' in event]

    page, writer = p.tab('ann').connect(), p.tab('bob').connect()
    old, new, only = 'before', 'genuine', {'prefix': lie}
    truth = verified(new, key=lie)
    early = page('watch', 'notes', only)
    page.sees(early, type='current')
    assert writer('call', 'note', {'key': lie, 'text': old}) == certified(old)
    page.sees(early, value=old)
    assert [page('get', 'notes', lie)] == page('range', 'notes', only) == [verified(old, key=lie)]
    for host in 'abc':
        misbehave(host, lie)
    answer = writer('call', 'note', {'key': lie, 'text': new})
    assert answer == certified(new) or 'no certified receipt' in answer['message']
    late = page('watch', 'notes', only | BRIEFLY)
    entry, entries = p.drive('together', [page.number, 'get', 'notes', lie, BRIEFLY], [page.number, 'range', 'notes', only | BRIEFLY])
    assert ('code' in entry or entry == truth) and ('code' in entries or entries == [truth])
    until(lambda: any(lie in told(host) for host in 'abc'), 'the lie')
    first = until(lambda: page('seen', late), 'the new watch to begin or give up')[0]
    assert first['type'] in ('failed', 'stale') or first == truth | {'type': 'set', 'version': first['version'], 'last': first['last']}
    until(lambda: len(page('seen', early)) > 2, 'the old watch to go on or give up')
    assert shown(early) in ([old], [old, new]) and shown(late) in ([], [new])
    page('close')
    writer('close')

    misbehave('c', '')
    watch = page.connect()('watch', 'notes', only)
    assert [page('get', 'notes', lie)] == page('range', 'notes', only) == [truth]
    assert page('call', 'note', {'key': lie, 'text': new}) == certified(new)
    page.sees(watch, type='current')
    assert set(shown(watch)) == {new}
    page('close')
    for host in 'ab':
        misbehave(host, '')


def altered(p: Project) -> None:
    """a page shows no value or answer that members alter"""
    beside_lie(p, 'alters')


def omitted(p: Project) -> None:
    """a page takes no omitted entry for absent"""
    beside_lie(p, 'omits')


def replayed(p: Project) -> None:
    """a page does not go back to a value that members replay"""
    beside_lie(p, 'replays')


def host_stops(p: Project) -> None:
    """a page continues whichever host stops"""
    page = p.tab('bob').connect()
    watch = page('watch', 'notes')
    page.sees(watch, type='current')
    for host in 'abc':
        p.hosts.kill(host)
        assert page('call', 'note', {'key': 'down', 'text': host}) == certified(host)
        page.sees(watch, key='down', value=host)
        p.hosts.start(host)
    assert [event['value'] for event in page('seen', watch) if event.get('key') == 'down'] == list('abc')
    page('close')


def retried(p: Project) -> None:
    """a command that timed out acts once, however often it is retried"""
    me = p.node().connect()
    me('call', 'note', {'key': 'linked', 'text': ''})
    for node in p.hosts.nodes.values():
        node.send_signal(signal.SIGSTOP)
    assert 'code' in me('call', 'vote', {'option': 'once'}, {'timeoutMs': 300}) and 'code' in me('retry')
    for node in p.hosts.nodes.values():
        node.send_signal(signal.SIGCONT)
    assert me('retry', {'timeoutMs': 1000 * PATIENCE}) == me('retry') == certified('1n')
    me('close')


def pages(p: Project) -> None:
    """a range goes on over several pages, in both directions"""
    me, keys = p.node().connect(), [f'many/{i:04}' for i in range(1100)]
    for first in range(0, len(keys), 100):
        assert me('call', 'fill', {'first': first, 'n': 100})['certified']
    for options, expected in (({'prefix': 'many/'}, keys), ({'prefix': 'many/', 'reverse': True, 'limit': 1050}, keys[:49:-1]),
                              ({'from': keys[5], 'before': keys[-5]}, keys[5:-5])):
        entries = me('range', 'notes', options)
        assert entries == [verified('', key=key) for key in expected], (options, str(entries)[:200])
    for i in range(8):  # their size ends a page before its limit
        me('call', 'note', {'key': f'large/{i}', 'text': 'x' * 60_000})
    for reverse, expected in (False, range(7)), (True, range(7, 0, -1)):
        entries = me('range', 'notes', {'prefix': 'large/', 'limit': 7, 'reverse': reverse})
        assert [entry['key'] for entry in entries] == [f'large/{i}' for i in expected]
    me('close')


if __name__ == '__main__':
    sys.exit(play_in_project(in_node, mistakes, two_visitors, too_many_tabs, other_origin, causes, after_sleep, held_events, altered,
                             omitted, replayed, host_stops, retried, pages, remembered))
