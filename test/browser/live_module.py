"""The WebAssembly client while its committee loses its majority, changes its hosts and rotates."""
import gzip
import itertools
import json
import os
import re
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from hosts_bed import ask, misbehave, must
from package_bed import BRIEFLY, HERE, OPTIONS, RULES, Project, Visitor, certified, play_in_project, verified
from tap import PATIENCE, until


def values(visitor: Visitor, watch: int) -> list[object]:
    return [event['value'] for event in visitor('seen', watch) if 'value' in event]


def is_current(visitor: Visitor, watch: int) -> bool:
    return [event['type'] for event in visitor('seen', watch) if 'value' not in event][-1:] == ['current']


def small(_: Project) -> None:
    """the module has under 1.5 MB compressed"""
    assert len(gzip.compress(Path('node_modules/coalition-client/client.wasm').read_bytes())) < 1_500_000


def refused(p: Project) -> None:
    """malformed handshakes, a pin without keys and oversized requests are refused, and the client goes on"""
    me = p.node().connect()
    for text in '', '[!', 'a = 1e999', 'a = ' + '[' * 100, '{"format": 1, "files": [{"text": 1}]}':
        assert me('connect', OPTIONS | {'handshake': {'text': text}})['code'] in ('malformed', 'limit'), text
    keyless = json.loads(Path('site/handshake.json').read_text(encoding='utf-8'))['organism_id']
    assert me('connect', OPTIONS | {'expect': keyless})['code'] == 'identity'
    assert me('call', 'vote', {'option': 'x' * (2 << 20)})['code'] == 'limit'
    assert (answer := me('get', 'votes', 'x' * 10_000))['code'] == 'limit', answer
    assert me('get', 'log', 'x')['code'] == 'invalid'
    assert me('get', 'votes', 'x') == {'key': 'x', 'verified': True}
    me('close')


def unreadable_member(p: Project) -> None:
    """the pin of a coalition that has a signer covers that signer's hosts and content, and is never ignored"""
    signer = HERE.parents[1] / 'organisms/signer/example.toml'
    hosts = [ask('key', 'new', f'signer-{i}.key')['peer'] for i in range(4)]
    must('compose', 'organism', 'keys', signer, '--key', 'operator.key', '-o', 'keys.toml',
         '--hosts', *(f'{host}@127.0.0.1:{port}' for host, port in zip(hosts, p.hosts.port.values())))
    must('compose', 'coalition', 'both', 'poll=poll.toml', 'keys=keys.toml', '--key', 'operator.key', *RULES, '-o', 'both.toml')
    must('handshake', 'both.toml', '-o', 'both', *RULES)
    text = Path('both/handshake.json').read_text(encoding='utf-8')
    stated = re.findall(r'neutral-content: \w+ ', text)[0]
    me, pinned = p.node(), OPTIONS | {'expect': json.loads(text)['pin']}
    assert 'code' not in (answer := me('connect', pinned | {'handshake': 'both'}) or {}), answer
    assert me('get', 'votes', 'x') == {'key': 'x', 'verified': True}
    me('close')
    for old, new, why in ((hosts[0], hosts[3], 'is neither'), (stated, stated + '00', 'is neither'),
                          ('neutral-content: ', '', 'cannot read the file of keys')):
        answer = me('connect', pinned | {'handshake': {'text': text.replace(old, new)}})
        assert answer.get('code') == 'identity' and why in answer['message'], answer


def large(p: Project) -> None:
    """a watch gets all of 20,000 entries, and a range more than one page of them"""
    me, n = p.node().connect(), 20_000
    for first in range(0, n, 500):
        assert me('call', 'fill', {'first': first, 'n': 500})['certified']
    watch = me('watch', 'notes', {'prefix': 'many/'})
    me.sees(watch, type='current')
    assert len(values(me, watch)) == n
    assert [entry['key'] for entry in me('range', 'notes', {'prefix': 'many/'})] == sorted(f'many/{i:04}' for i in range(n))
    me('close')


def minority(p: Project) -> None:
    """the valid certificates of one remaining host make nothing current, even for a new visitor"""
    me = p.node().connect()
    assert me('call', 'note', {'key': 'k', 'text': 'old'}) == certified('old')
    watches = [(me, me('watch', surface)) for surface in ('notes', 'log')]
    until(lambda: all(is_current(*each) for each in watches), 'current watches')
    p.hosts.kill('a', 'b')
    new = p.node().connect()
    late = new('watch', 'notes', BRIEFLY)
    watches.append((new, late))
    assert new('get', 'notes', 'k', BRIEFLY).get('code') in ('timedout', 'unreachable')
    for visitor, watch in watches:
        visitor.sees(watch, type='stale')
    assert [event['type'] for event in new('seen', late)] == ['stale']
    p.hosts.start('a', 'b')
    until(lambda: all(is_current(*each) for each in watches), 'current watches again')
    assert values(new, late) == values(*watches[0]) == ['old']
    me('close')
    new('close')


def dripped(p: Project) -> None:
    """a watch turns stale although valid certificates keep coming, if they are ever older"""
    me, writer, count = p.node().connect(), p.node().connect(), itertools.count()
    watch = me('watch', 'notes', {'prefix': 'drip'})
    me.sees(watch, type='current')

    def write() -> str:
        return str(writer('call', 'note', {'key': 'drip', 'text': str(next(count))})['value'])

    for host in 'abc':
        misbehave(host, 'drips')
    until(lambda: write() and not is_current(me, watch), 'a stale watch')
    assert values(me, watch), 'nothing was dripped'
    for host in 'abc':
        misbehave(host, '')
    me('close')
    writer('close')


def skipped(p: Project) -> None:
    """a stream's first items come from the one member that admits to them, or else are reported as a gap"""
    me = p.node().connect()
    assert me('call', 'vote', {'option': 'first'}) == certified('1n')
    me('close')
    for liars in 'ab', 'bc', 'ac', 'abc', '':
        for host in 'abc':
            misbehave(host, 'skips' if host in liars else '')
        assert me.connect()('call', 'note', {'key': 'linked', 'text': liars}) == certified(liars)
        watch = me('watch', 'log', {'from': 'oldest'})
        me.sees(watch, type='current')
        assert [event['type'] for event in me('seen', watch)] == ['gap' if liars == 'abc' else 'item', 'current'], (liars, me('seen', watch))
        me('close')


def replaced(p: Project) -> None:
    """a page follows the replacement of every host, and finds the new ones when it returns"""
    h, page = p.hosts, p.tab('ann').connect()
    watch = page('watch', 'notes', {'prefix': 'host'})
    page.sees(watch, type='current')
    for old, new in 'ad', 'be', 'cf':
        owners = [host for host in h.nodes if host != old]
        proposal = h.join(new, '--replaces', old, '--origin', p.origin, *RULES).split()[-1]
        for owner in owners:
            must('host', 'agree', owner, proposal, '--timeout', PATIENCE)
        until(lambda: h.own(new)['state'] in ('leading', 'following'), 'the new host to vote')
        must('committee', new, '--wait', '--timeout', PATIENCE)
        h.kill(old)
        assert page('call', 'note', {'key': 'host', 'text': new}) == certified(new)
        page.sees(watch, value=new)
    assert values(page, watch) == list('def')
    page('close')
    assert page.connect()('get', 'notes', 'host') == verified('f', key='host')
    page('close')


def running() -> set[str]:
    return {c['deployment'] for c in ask('status', '--node', 'a/node.toml')['nodes'][0]['components'] if not c['retired']}


def rotate(p: Project, *how: str) -> None:
    before = running()
    with ThreadPoolExecutor(1) as pool:
        rotation = pool.submit(must, 'rotate', 'a', '--component', 'poll', '--key', 'operator.key', *how)
        for host in p.hosts.nodes:
            until(lambda: rotation.done() or ask('host', 'agree', host, '--list')['proposals'], 'the proposal')
            if not rotation.done():
                must('host', 'agree', host, '--yes')
        rotation.result()
    assert running() != before


def rotated(p: Project) -> None:
    """calls, reads and watches go on in a successor, whose list of writers then holds"""
    h, site = p.hosts, 'closed/site'
    h.kill(*h.nodes)
    os.mkdir('closed')
    os.chdir('closed')
    p.found(acl=('--public',))
    me = p.node().connect(handshake=site)
    other = p.node().connect(handshake=site, key=Path('operator.key').read_text(encoding='utf-8'))
    assert me('call', 'vote', {'option': 'early'})['code'] == 'not_admitted'
    assert other('call', 'vote', {'option': 'before'}) == certified('1n')
    log, votes = me('watch', 'log', {'from': 'oldest'}), me('watch', 'votes')
    until(lambda: is_current(me, log) and is_current(me, votes), 'current watches')
    rotate(p, '--admit', me.peer, '-o', 'next')
    assert me('call', 'vote', {'option': 'after'}) == certified('1n')
    me.sees(log, value='after')
    me.sees(votes, key='after')
    until(lambda: is_current(me, log) and is_current(me, votes), 'current watches again')
    assert values(me, log) == ['before', 'after'] and values(me, votes) == ['1n', '1n']
    other('close')
    assert other.connect(handshake=site)('get', 'votes', 'after') == verified('1n', key='after')
    me('close')
    other('close')


def emptied(p: Project) -> None:
    """when a successor begins empty, no watch keeps the old data as current"""
    me = p.node().connect(handshake='closed/site')
    log, votes = me('watch', 'log', {'from': 'oldest'}), me('watch', 'votes')
    until(lambda: is_current(me, log) and is_current(me, votes), 'current watches')
    rotate(p, '--admit', me.peer, '--empty', '--window', '0', '-o', 'empty')
    me.sees(log, type='failed')
    until(lambda: {'remove', 'failed'} & {event['type'] for event in me('seen', votes)}, 'the end of the old entries')
    me('close')


def lone_refusal(p: Project) -> None:
    """one host's refusal of a key is quoted, but is not taken for the committee's"""
    me = p.node().connect(handshake='closed/site')
    assert me('call', 'vote', {'option': 'late'})['code'] == 'not_admitted'
    p.hosts.kill('a', 'b')
    answer = me('call', 'vote', {'option': 'late'}, {'timeoutMs': 5000})
    assert answer['code'] == 'timedout' and 'the peer is not listed' in answer['message'], answer
    me('close')


if __name__ == '__main__':
    sys.exit(play_in_project(small, refused, unreadable_member, minority, dripped, skipped, large, replaced, rotated, emptied, lone_refusal))
