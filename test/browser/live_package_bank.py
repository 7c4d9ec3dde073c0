"""Certified queries and read transactions in Chromium, beside a host that lies. $SUMS is the number of sums."""
import json
import sys
import time
from pathlib import Path

from hosts_bed import must
from package_bed import BRIEFLY, Project, Visitor, play_in_project
from program import ROOT, run
from tap import free_port, note, until

sys.path.append(str(Path(ROOT, 'clients/gateway/test')))
from bank_bed import QUERIES, SUMS, found, transfers, until_the_liar_is_asked
from bank_organism import ACCOUNTS, EACH, MANY

CERTIFIED = {'certified': True, 'vouched': 'certified', 'warnings': []}
BOTH = f'{2 * ACCOUNTS * EACH}n'


def transfer(me: Visitor) -> None:
    assert me('bank', 'call', 'transfer', {'n': 0})['certified']


def started(p: Project) -> None:
    """four hosts start, and one has edited its program"""
    p.install()
    found(p.hosts, '--origin', p.origin)


def forgeries(p: Project) -> None:
    """a page never gets a forged answer or a forged refusal"""
    page = p.tab('ann')

    def ask(query: str) -> None:
        answer = page.connect()('bank', 'call', query)
        truth = {'balance': {'value': f'{EACH}n'}, 'audit': {'value': 'in order'}, 'loan': {'words': 'no credit'}}[query]
        assert (truth | CERTIFIED).items() <= answer.items(), answer
        page('close')

    for query in QUERIES:
        until_the_liar_is_asked(query, ask)


def one_members_word(p: Project) -> None:
    """a query that the members answer differently fails, unless only one is asked"""
    page = p.tab('ann').connect()
    assert page('bank', 'call', 'process')['cause'] == 'not_certified'
    for option in 'certified', 'proof':
        assert page('bank', 'call', 'process', None, {option: True})['cause'] == 'not_certified'
    answer = page('bank', 'call', 'process', None, {'oneMember': True})
    assert (answer['certified'], answer['vouched'], answer['warnings']) == (False, 'one_member', [])
    for name, arguments, options in (('balance', None, {'oneMember': True, 'proof': True}), ('balance', None, {'certified': 'yes'}),
                                     ('transfer', {'n': 0}, {'certified': True})):
        assert page('bank', 'call', name, arguments, options)['code'] == 'invalid'
    page('close')


def one_moment(p: Project) -> None:
    """a transaction reads keys and ranges of several maps at one entry, until it is ended or its function has thrown"""
    me = p.node().connect()
    me('bank', 'begin')
    transfer(me)
    assert me('bank', 'get', 'plain', 0)['value'] == me('bank', 'get', 'savings', 0)['value'] == f'{EACH}n'
    assert me('bank', 'range', 'checking', {'limit': 1})['entries'] == [{'key': 0, 'value': f'{EACH}n', 'verified': True}]
    assert me('bank', 'get', 'plain', MANY) == {'key': MANY, 'verified': True, 'warnings': []}
    assert me('bank', 'range', 'plain')['code'] == 'invalid'
    for _ in range(2):
        me('bank', 'end')
    assert me('bank', 'get', 'plain', 0)['cause'] == 'transaction_ended'
    assert me('bank', 'throwInside')['message'] == 'mine' and me('bank', 'range', 'checking')['cause'] == 'transaction_ended'
    me('bank', 'begin')
    assert me('bank', 'get', 'plain', 0)['value'] == f'{EACH - 1}n'
    me('close')


def sums(p: Project) -> None:
    """while transfers run, paged sums over two maps are right in a transaction and wrong without one, and a range stays in one by itself"""
    page = p.tab('ann').connect()
    with transfers() as done:
        until(lambda: page('bank', 'sumApart') != BOTH, 'a wrong sum')
        began, earlier = time.monotonic(), len(done)
        results = [page('bank', 'sumTogether') for _ in range(SUMS)]
        entries = {result['entry'] for result in results}
        note(f'{SUMS} sums at {len(entries)} entries in {time.monotonic() - began:.1f} s, beside {len(done) - earlier} transfers')
        assert {result['sum'] for result in results} == {BOTH} and len(entries) > 1
        for _ in range(10):
            assert page('bank', 'sum', 'ledger') == {'sum': f'{MANY * EACH}n', 'warnings': []}
    page('close')


def proofs(p: Project) -> None:
    """the proofs of an answer, a refusal, a transaction and its reads are verified offline"""
    page = p.tab('ann').connect()
    saved = [page('bank', 'call', name, None, {'proof': True})['proof'] for name in ('balance', 'loan')]
    page('bank', 'begin', {'proof': True})
    transfer(page)
    page('bank', 'get', 'plain', 1)
    page('bank', 'range', 'ledger', {'from': 1, 'limit': 1})
    for proof, shown in zip(saved + page('bank', 'proofs'), (EACH, 'no credit', 'savings', 'plain', EACH), strict=True):
        Path('saved.proof').write_text(proof, encoding='utf-8')
        assert (done := run('check', 'proof', 'saved.proof', '--trust', 'site')).status == 0 and str(shown) in done.out + done.err, done
    page('close')


def receipts(p: Project) -> None:
    """the proofs of a command's acceptance and of its refusal are verified offline"""
    me = p.node().connect()
    for name, arguments, verdict in ('transfer', {'n': 3}, 'accepted'), ('borrow', None, 'declined'):
        Path('saved.proof').write_text(me('bank', 'call', name, arguments, {'proof': True})['proof'], encoding='utf-8')
        shown = json.loads(must('check', 'proof', 'saved.proof', '--trust', 'site', '--command', name, '--caller', me.peer, '--json'))
        assert (shown['verdict'], shown['arguments']) == (verdict, arguments or {}), shown
    assert 'proof' not in me('bank', 'call', 'transfer', {'n': 3})
    me('close')


def one_host_admits(p: Project) -> None:
    """a page that reaches only one host is told what the others must do, and can still ask that one"""
    port = free_port()
    origin = f'http://127.0.0.1:{port}'
    p.serve(port, sys.executable, '-m', 'http.server', '--bind', '127.0.0.1', port)
    must('host', 'origins', 'a', origin)
    p.hosts.kill('a')
    p.hosts.start('a')
    page = p.tab('bob', origin).connect()
    until(lambda: page('bank', 'call', 'balance', None, {'oneMember': True}).get('value') == f'{EACH}n', 'the answer of that host')
    for failure in page('bank', 'call', 'balance', None, BRIEFLY), page('bank', 'begin', BRIEFLY):
        note(failure['message'])
        assert '2 members must answer alike' in failure['message'] and f'coalition host origins NODE {origin}' in failure['message']
    page('close')


if __name__ == '__main__':
    sys.exit(play_in_project(forgeries, one_members_word, one_moment, sums, receipts, one_host_admits, proofs, first=started))
