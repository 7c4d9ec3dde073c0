"""What 0.4.0 does when an organism's types grow: as a member, as an observer and as a client. Speaks TAP.

  test_upgrade_layouts.py PROGRAM
"""
import json
import os
import sys
from pathlib import Path

from builds import built, date_of, library
from frame import main
from live_bed import nodes
from program import ROOT
from tap import until

sys.path.append(os.path.join(ROOT, 'lib/organism/test'))
from growth_bed import STOCK, THIS, WAIT, Bed, Build, Client, payment, run

RELEASE = Path('12b695db')
IN_PYTHON = '''
import json, sys, coalition
from coalition.proofs import check_proof, prove
from coalition.watches import Watch

def attempt(action):
    try:
        return action()
    except (ValueError, coalition.MosaikError) as e:
        return f'error: {e}'

with coalition.Agent() as agent:
    bond = agent.bind_file(sys.argv[1], 'bank').wait(60)
    copy, feed = bond.open('accounts', 60), bond.open('payments', 60)
    readers = [lambda name: coalition.lookup(bond, 'accounts', name, timeout=60),
               lambda name: copy[name],
               lambda name: Watch(bond, 'accounts', name, timeout=60).next().value,
               lambda name: check_proof(prove(bond, 'accounts', name, timeout=60), sys.argv[1]).value]
    print(json.dumps({
        'show': {name: attempt(lambda: bond.call('show', name=name, timeout=60)) for name in ('ann', 'bob')},
        'deposit': type(bond.call('deposit', name='bob', amount=0, timeout=60)).__name__,
        'read': {name: [attempt(lambda: read(name)) for read in readers] for name in ('ann', 'bob', 'dee')},
        'feed': [attempt(lambda: feed.next(60).value) for _ in range(3)]}))
'''


def as_a_client(release, handshake):
    """Calls work. A value with something new is never shown as if it were complete."""
    client = Client(release.program, handshake)
    plain = client.call('deposit', name='dee', amount=0)
    assert plain == client.account('dee') and client.call('count') == 4
    first = client.call('show', name='ann')
    assert first == {'status': 'Open', 'recent': [payment(5), payment(2)], 'balance': 7}
    assert 'the variant Frozen' in client.refusal('show', name='bob')
    assert list(client.call('deposit', name='bob', amount=0)) == ['hex']
    for name in 'ann', 'bob':
        got = client.get('accounts', name)
        assert 'shown as hex' in got.stderr and 'balance' not in got.stdout, got
    env = os.environ | {'PYTHONPATH': str(release.package), 'MOSAIK_LIBRARY': str(release.library)}
    got = json.loads(run(sys.executable, '-c', IN_PYTHON, handshake, env=env).stdout)
    assert got['show']['ann'] == first and 'upgrade this client' in got['show']['bob'] and got['deposit'] == 'bytes'
    assert got['read']['dee'] == [plain] * 4
    assert all(str(value).startswith('error: ') for name in ('ann', 'bob') for value in got['read'][name])
    assert got['feed'] == [payment(5), 'error: bytes after the end', payment(3)]


def statuses(up, role):
    return [(node, c) for node in nodes(up) for c in node['components'] if c['component'] == role]


def wait_until_held(bed):
    """The observer's members of the release say why they wait, and the source names one of them."""
    def old_members():
        return {node['peer'][:16]: c['driver']['members'][0].get('trouble', '')
                for node, c in statuses(bed.up, 'audit') if node['newest_protocol'] == 5}

    def names_one(text):
        return any(f'node {peer} runs an older release' in text for peer in old)
    until(lambda: all('upgrade this node' in trouble for trouble in old_members().values()), 'the old members to say why they wait')
    old = old_members()
    until(lambda: all(names_one(c.get('warning', '')) for _, c in statuses(bed.up, 'bank')), 'the source to name one')
    assert all('runs an older release' in log for name, log in bed.up.logs() if name.startswith('bank'))
    doctor = run(STOCK, 'doctor', bed.up.dir, *WAIT, status=None).stdout
    assert names_one(doctor), doctor


def lead_with_the_upgraded_member(bed):
    peer, = (node['peer'] for node, _ in statuses(bed.up, 'audit') if node['newest_protocol'] > 5)
    run(STOCK, 'committee', bed.up.file, '--component', 'audit', '--transfer', peer, '--key', bed.up.key, *WAIT)
    until(lambda: all(c['leader'] == peer for _, c in statuses(bed.up, 'audit')), 'the upgraded member to lead')


def upgrade(folder):
    """mixed committees agree, an observer waits for its last upgrade and loses nothing, and the release's calls keep working"""
    date_of(RELEASE)
    release = Build(built(RELEASE), library(RELEASE).parents[3] / 'python', library(RELEASE))
    bed = Bed(folder)
    with bed.running(release) as up:
        old = Client(release.program, bed.handshake('old'))
        old.call('deposit', name='ann', amount=5)
        until(lambda: old.audited('ann') == 5, 'the first deposit to be observed')
        bed.install('bank', THIS)
        new = Client(STOCK, bed.handshake('new'))
        bed.restart(bed.members('bank')[:2])
        assert 'do not fit' in new.refusal('deposit', name='ann', amount=1, memo='early')
        bed.agree('bank')
        bed.restart(bed.members('bank')[2:])
        bed.wait_for_revision()
        new.call('set_status', name='cy', status='Open')
        until(lambda: old.audited('cy') == 0, 'a commit without additions to be observed')

        new.call('deposit', name='ann', amount=2, memo='rent')
        new.call('deposit', name='cy', amount=3)
        wait_until_held(bed)
        first, second, last = bed.members('audit')
        bed.restart([first])
        lead_with_the_upgraded_member(bed)
        bed.install('bank_first', release)
        bed.restart([second])
        wait_until_held(bed)
        until(lambda: 'which wait until every member' in dict(up.logs())[first], 'the upgraded leader to wait')
        bed.agree('audit')
        assert (old.audited('ann'), old.audited('cy')) == (5, 0)
        bed.install('bank', THIS)
        bed.restart([second, last])
        until(lambda: (old.audited('ann'), old.audited('cy')) == (7, 3), 'both deposits to be observed after the last upgrade')

        new.call('set_status', name='bob', status='Frozen')
        for handshake in old.handshake, new.handshake:
            as_a_client(release, handshake)
        assert Client(STOCK, old.handshake).account('ann')['recent'] == [payment(5), payment(2)]
    run(bed.script, 'replay', up.dir)


main(upgrade)
