"""A revision adds a field, a variant and arguments to a running organism: live_growth.py PROGRAM BANK_IN_C. Speaks TAP."""
import json
import re
import shutil
import subprocess
import sys
import warnings
from pathlib import Path

from door_bed import Door
from frame import main
from growth_bed import HERE, STOCK, WAIT, Bed, Client, payment, run
from service_bed import PYTHON
from tap import PATIENCE, free_port, until

from coalition import Agent, Surface, lookup
from coalition.proofs import check_proof, prove
from coalition.watches import Watch

ADVICE = 'fetch the new handshake'
TOO_EARLY = ('command: the arguments do not fit its layout; the revision that adds what you used may not be in force yet: '
             'see `coalition status`')
FIRST_LAYOUT = 'str>Account{status:(Open=0,Closed=1),recent:*{amount:u32},balance:u64}'


def account(balance, *recent, status='Open'):
    return {'status': status, 'recent': list(recent), 'balance': balance}


def agent_home(bed, name, client):
    """An agent whose mandate allows deposits as that client knows them."""
    run(STOCK, 'agent', 'new', name, '-o', bed.folder / name)
    (bed.folder / name / 'mandate.toml').write_text(client.run('call', 'bank', 'deposit', '--mandate', '60/h').stdout)
    return str(bed.folder / name)


def deposit_by(door, **arguments):
    return door.tool('call', role='bank', name='Deposit', arguments={'name': 'ann', 'amount': 0, **arguments})['untrusted']


def before_the_revision(new, home):
    """What is new is refused as by the first program, and the rest works with the new handshake."""
    assert new.refusal('deposit', name='ann', amount=1, memo='early').endswith(TOO_EARLY)
    assert new.refusal('set_status', name='ann', status='Frozen').endswith(TOO_EARLY)
    assert new.call('deposit', name='ann', amount=0)['recent'][-1] == payment(0, memo=None)
    with Agent() as agent:
        assert agent.bind_file(new.handshake, 'bank').call('deposit', name='ann', amount=0, timeout=PATIENCE)['balance'] == 5
    with Door(str(new.handshake), '--home', home) as door:
        assert deposit_by(door, name='cy')['recent'] == [payment(0, memo=None)]


def raises(words, action):
    try:
        action()
    except Exception as e:  # each reader has its own class
        assert words in str(e), e
    else:
        raise AssertionError(f'no error with "{words}"')


def from_the_command_line(bed, old, new):
    assert new.call('deposit', name='ann', amount=2, memo='rent') == account(7, payment(0, memo=None), payment(2, memo='rent'))
    assert old.call('deposit', name='ann', amount=1) == old.account('ann') == account(8, payment(2), payment(1))
    assert new.call('show', name='ann') == new.account('ann') == account(8, payment(2, memo='rent'), payment(1, memo=None))
    new.call('set_status', name='bob', status='Frozen')
    assert (old.call('count'), new.call('count'), new.call('count', status='Frozen')) == (3, 3, 1)
    assert ADVICE in old.call('show', name='bob')['error'] and ADVICE in old.get('accounts', 'bob').stderr
    everything = old.run('get', '--component', 'bank', '--map', 'accounts')
    assert '"balance":8' in everything.stdout and ADVICE in everything.stderr, everything
    for name, key, shown in ('accounts', 'ann', '"memo":"rent"'), ('last_set', 'Frozen', 'bob'):
        new.run('get', '--component', 'bank', '--map', name, key, '--proof', bed.folder / name)
        assert shown in run(STOCK, 'check', 'proof', bed.folder / name, '--trust', new.handshake).stdout
    assert '"balance":8' in run(STOCK, 'check', 'proof', bed.folder / 'accounts', '--trust', old.handshake).stdout
    assert ADVICE in run(STOCK, 'check', 'proof', bed.folder / 'last_set', '--trust', old.handshake, '--json', status=1).stdout


def from_python(old, new):
    first, grown = account(8, payment(2), payment(1)), account(8, payment(2, memo='rent'), payment(1, memo=None))
    with Agent() as agent:
        for client, expected in (old, first), (new, grown):
            bond = agent.bind_file(client.handshake, 'bank').wait(PATIENCE)
            assert bond.call('show', name='ann', timeout=PATIENCE) == expected
            assert bond.open('accounts', PATIENCE)['ann'] == Watch(bond, 'accounts', 'ann', timeout=PATIENCE).next().value == expected
            assert check_proof(prove(bond, 'accounts', 'ann', timeout=PATIENCE), client.handshake).value == expected
            assert lookup(bond, Surface.of_layout('map', 'accounts', FIRST_LAYOUT), 'ann', timeout=PATIENCE) == first
            feed = bond.open('payments', PATIENCE)
            until(lambda: feed.next(PATIENCE).value == expected['recent'][0], 'the payment with a memo')
        assert bond.call('deposit', name='cy', amount=4, memo='tip', timeout=PATIENCE)['recent'][-1] == payment(4, memo='tip')
        bond = agent.bind_file(old.handshake, 'bank').wait(PATIENCE)
        raises(ADVICE, lambda: lookup(bond, 'accounts', 'bob', timeout=PATIENCE))
        with warnings.catch_warnings(record=True) as warned:
            warnings.simplefilter('always')
            assert isinstance(bond.call('show', name='bob', timeout=PATIENCE), bytes) and ADVICE in str(warned[0].message)


def from_a_gateway(old, new, home):
    """The mandate was written before the revision."""
    with Door(str(old.handshake), '--home', home) as door:
        def read(key):
            return door.tool('read', surface='bank:accounts', key=key)['items'][0]['untrusted']['value']
        assert read('ann') == account(8, payment(2), payment(1)) and ADVICE in read('bob')['error']
    with Door(str(new.handshake), '--home', home) as door:
        assert deposit_by(door, name='cy')['recent'] == [payment(4, memo='tip'), payment(0, memo=None)]
        error = door.fails('argument', 'call', role='bank', name='Deposit', arguments={'name': 'cy', 'amount': 0, 'memo': 'x'})
        assert 'memo was added after this call was allowed' in error['untrusted'], error


def through_a_replica(bed, old, new):
    """The replica runs the first program."""
    peer, listen = run(STOCK, 'key', 'new', bed.folder / 'replica.key').stdout.strip(), f'127.0.0.1:{free_port()}'
    (bed.folder / 'replica.toml').write_text(f'key = "replica.key"\nlisten = "{listen}"\ndir = "replica"\n'
                                             'components = [{ file = "first.toml", replica = true }]\n')
    with subprocess.Popen([bed.folder / 'first', 'host', 'start', '--unsupervised', bed.folder / 'replica.toml'], stdout=sys.stderr) as node:
        try:
            for client, shown in (old, '[{"amount":2},'), (new, '[{"amount":2,"memo":"rent"},'):
                words = '--component', 'bank', '--map', 'accounts', 'ann', '--watch', '--count', '1', '--through', f'{peer}@{listen}'
                assert shown in client.run('get', *words).stdout
        finally:
            node.terminate()


def with_the_layouts_of_up(bed, up):
    count = 'call', up.dir, 'bank', 'count', '{"status": "Frozen"}', *WAIT
    assert 'name your program with --program' in run(STOCK, *count, status=2).stderr
    assert run(STOCK, *count, '--program', bed.script).stdout == '1\n'
    with Agent() as agent:
        ids = json.loads(run(STOCK, 'organism', Path(up.dir, 'bank.toml'), '--json').stdout)
        assert agent.bind_file(up.file, 'bank').deployment == ids['organism_id']


def rolling_upgrade(folder):
    """members agree during the upgrade, and afterwards old and new clients and an old observer work"""
    bed = Bed(folder)
    with bed.running() as up:
        old = Client(STOCK, bed.handshake('old'))
        assert old.call('deposit', name='ann', amount=5) == account(5, payment(5))
        shutil.copy(up.organism('bank'), bed.folder / 'first.toml')
        shutil.copy(bed.script, bed.folder / 'first')
        home = agent_home(bed, 'alice', old)
        bed.install('bank')
        new = Client(STOCK, bed.handshake('new'))
        trial = run(bed.script, 'check', 'upgrade', up.dir, '--json')
        assert json.loads(trial.stdout)['upgrades'][0]['grown'] == ['accounts', 'last_set', 'payments', 'Deposit', 'Show'], trial
        assert 'adds fields or variants to accounts, last_set, payments, Deposit, Show' in trial.stderr and 'upgrade the readers' in trial.stderr
        bed.restart(bed.members('bank')[:2])
        before_the_revision(new, home)
        bed.agree('bank')
        bed.restart(bed.members('bank')[2:])
        bed.wait_for_revision()
        from_the_command_line(bed, old, new)
        from_python(old, new)
        from_a_gateway(old, new, home)
        through_a_replica(bed, old, new)
        with_the_layouts_of_up(bed, up)
        until(lambda: old.audited('cy') == 4, 'the observer to see the last deposit')
        assert (old.audited('ann'), old.audited('bob')) == (8, None)
        assert 'audit has missed 1 commits of its source bank' in run(STOCK, 'doctor', up.dir, *WAIT, status=1).stdout
    run(bed.script, 'replay', up.dir)


def same_as_c(folder):
    """the class has the ids of its first revision, and the ids and state hashes of the one in C"""
    def facts(*bank):
        said = run(*bank, 'check', 'organism', HERE / 'bank.toml', '--commands', HERE / 'bank.samples', '--count', '60', '--seed', '1')
        return re.findall(r'state hash \w{64}', said.stdout)[0], ids(*bank)

    def ids(*bank):
        return json.loads(run(*bank, 'organism', HERE / 'bank.toml', '--json').stdout)
    bed = Bed(folder)
    bed.install('bank_first')
    python = facts(*PYTHON, HERE / 'bank.py')
    assert python == facts(sys.argv[2]) and python[1] == ids(bed.script), python


if __name__ == '__main__':
    main(rolling_upgrade, same_as_c)
