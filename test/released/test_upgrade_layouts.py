"""What 0.4.0 does when an organism's types grow: as a member, as an observer and as a client. Speaks TAP.

  test_upgrade_layouts.py PROGRAM
"""
import json
import os
import signal
import sys
from pathlib import Path

from builds import built, date_of, library
from frame import main
from program import ROOT
from tap import until

sys.path.append(os.path.join(ROOT, 'lib/organism/test'))
from growth_bed import STOCK, THIS, Bed, Build, Client, payment, run

RELEASE = Path('12b695db')
IN_PYTHON = '''
import json, sys, coalition
with coalition.Agent() as agent:
    bond = agent.bind_file(sys.argv[1], 'bank')
    print(json.dumps(bond.call('show', name='ann', timeout=60)))
    try:
        print(coalition.lookup(bond, 'accounts', 'ann', timeout=60))
    except ValueError as e:
        print(e)
'''


def as_a_client(release, handshake):
    """Calls work. A value with something new is never shown as if it were complete."""
    client = Client(release.program, handshake)
    assert client.call('deposit', name='dee', amount=0)['balance'] == client.account('dee')['balance'] == 0
    assert client.call('count') == 4
    first = client.call('show', name='ann')
    assert first == {'status': 'Open', 'recent': [payment(5), payment(2)], 'balance': 7}
    assert list(client.call('show', name='bob')) == ['hex']
    for name in 'ann', 'bob':
        got = client.get('accounts', name)
        assert 'shown as hex' in got.stderr and 'balance' not in got.stdout, got
    env = os.environ | {'PYTHONPATH': str(release.package), 'MOSAIK_LIBRARY': str(release.library)}
    answer, error = run(sys.executable, '-c', IN_PYTHON, handshake, env=env).stdout.splitlines()
    assert (json.loads(answer), error) == (first, 'bytes after the end')


def upgrade(folder):
    """mixed committees agree, an observer waits for its last upgrade, and the release's calls keep working"""
    date_of(RELEASE)
    release = Build(built(RELEASE), library(RELEASE).parents[3] / 'python', library(RELEASE))
    bed = Bed(folder)
    with bed.running(release) as up:
        old = Client(release.program, bed.handshake('old'))
        old.call('deposit', name='ann', amount=5)
        until(lambda: old.audited('ann') == 5, 'the first deposit to be observed')
        bed.install('bank', THIS)
        new = Client(STOCK, bed.handshake('new'))
        bed.restart(bed.members('bank')[:2] + bed.members('audit')[:2])
        assert 'do not fit' in new.refusal('deposit', name='ann', amount=1, memo='early')
        bed.agree('bank')
        bed.restart(bed.members('bank')[2:])
        bed.wait_for_revision()

        new.call('deposit', name='ann', amount=2, memo='rent')
        new.call('deposit', name='cy', amount=3)
        until(lambda: old.audited('cy') == 3, 'the member of the release to report both')
        bed.agree('audit')
        assert old.audited('ann') == 5

        last = bed.members('audit')[2]
        up.signal(last, signal.SIGSTOP)
        new.call('deposit', name='cy', amount=1, memo='tip')
        until(lambda: any('have gained fields or variants' in log for _, log in up.logs()), 'the upgraded members to wait')
        up.kill([last])
        up.stopped.discard(last)
        until(lambda: old.audited('cy') == 4, 'the deposit to be observed after the last upgrade')

        new.call('set_status', name='bob', status='Frozen')
        for handshake in old.handshake, new.handshake:
            as_a_client(release, handshake)
        assert Client(STOCK, old.handshake).account('ann')['recent'] == [payment(5), payment(2)]
    run(bed.script, 'replay', up.dir)


main(upgrade)
