"""What operators do with a signer over the years: live_operators.py PROGRAM. Speaks TAP."""
import contextlib
import os
import time
import tomllib
from pathlib import Path

import coalition
from frame import PATIENCE, Reader, facts, main, refused, run, until, write
from node_bed import Node, fetch, subfolder, toml_lines
from service_bed import Running
from signer_bed import HERE, WAIT, created, listed, sign, signer_file

ED25519 = 'frost-schnorr-ed25519'
VIEW, ADOPT = b'\2', b'\4'


def file_of(folder, operator, t, nodes):
    return signer_file(folder, 'vault', ED25519, t, len(nodes),
                       toml_lines(operator=operator, committee=[n.contact for n in nodes]))


def epochs_held(node):
    return facts('signer', 'share', 'show', *Path(node.folder).glob('state/shares/' + '?' * 64), '--key', node.key)['epochs']


@contextlib.contextmanager
def founded(nodes, *files):
    with contextlib.ExitStack() as stack:
        for node in nodes:
            stack.enter_context(node.running(files, '--found'))
        yield


def operator_key(folder):
    """a signer is the operator of another: it signs a Deployment, a roster that the shares follow, and a marker"""
    *nodes, newcomer = [Node(folder, name) for name in 'abcd']
    with created(folder, HERE.parent / 'example.toml') as board:
        def ordered(*command, prefix=board.public + '='):
            message = bytes.fromhex(facts(*command, '--message')['message'])
            return facts(*command, '--signature', prefix + sign(board.dir, message)['signature'])

        file = file_of(folder, board.public, 2, nodes)
        with founded(nodes[:2], file), contextlib.ExitStack() as later:
            with founded(nodes[2:], file):
                facts('signer', 'create', file, *WAIT)
            ordered('deploy', file, '-c', 'vault', '-o', folder + '/deployment', prefix='')
            later.enter_context(newcomer.running([file]))
            ordered('committee', file, '-c', 'vault', '--add', newcomer.peer, '--remove', nodes[2].peer, *WAIT)
            until(lambda: sign(file, b'x')['epoch'] == 2, 'shares for the new roster')
            until(lambda: epochs_held(newcomer) == [2], 'the newcomer to store its share')
            assert epochs_held(nodes[2]) == [1]
            with nodes[2].running([file]):
                until(lambda: epochs_held(nodes[2]) == [], 'a member that was removed while down to erase its share')
            ordered('retire', file, 'vault', '--reason', 'retired', *WAIT)
            refused(1, 'retired', 'signer', 'request', file, '--text', 'x', *WAIT)


def leavers(folder):
    """with three of three, a removed member keeps its share until it has dealt to the new roster, also after a restart"""
    a, b, c, d, e = (Node(folder, name) for name in 'abcde')
    file = file_of(folder, facts('key', 'new', folder + '/operator')['peer'], 3, [a, b, c])

    def change(*options):
        facts('committee', file, '-c', 'vault', *options, '--key', folder + '/operator', *WAIT)

    with founded([a, b], file), contextlib.ExitStack() as newcomers:
        with founded([c], file):
            facts('signer', 'create', file, *WAIT)
            change('--remove', c.peer)
        assert epochs_held(c) == [1]
        for node in d, e:
            newcomers.enter_context(node.running([file]))
        change('--add', d.peer)
        with c.running([file]):
            until(lambda: epochs_held(c) == [], 'the restarted member to deal and erase')
        change('--add', e.peer, '--remove', b.peer)
        until(lambda: epochs_held(b) == [], 'the running member to deal and erase')
        assert sign(file, b'x')['epoch'] == 3


def rotation(folder):
    """a rotation that was interrupted goes on, and ends the old generation; the next states the trust that it omitted"""
    nodes, following = [Node(folder, name) for name in 'abc'], folder + '/vault.2.toml'
    operator = facts('key', 'new', folder + '/operator')['peer']
    file = file_of(folder, operator, 2, nodes)
    rotate = ('signer', 'rotate', file, '--key', folder + '/operator', '--overlap', '1s')
    with founded(nodes, file):
        old = facts('signer', 'create', file, *WAIT)['key']
        Path(file).write_text(Path(file).read_text().replace('trust = "all"', ''))  # as release 0.7.0 founded it
        until(lambda: run(*rotate, '--timeout', 1)[0] == 3 and os.path.exists(following), 'the next file')
    assert tomllib.loads(Path(following).read_text())['trust'] == 'majority'
    with founded(nodes, file, following):
        assert sign(file, b'x')['key'] == old
        assert facts(*rotate, *WAIT)['key'] == sign(following, b'x')['key'] != old
        refused(1, 'retired', 'signer', 'request', file, '--text', 'x', *WAIT)


def locks(folder):
    """an imported key file signs under its own peer id, with a share locked by a key file and then a password"""
    node, whole = Node(folder, 'a'), folder + '/whole'
    public = facts('key', 'new', whole)['peer']
    file, share = file_of(folder, public, 1, [node]), node.folder + '/share'
    lock, password = write(node.folder, 'lock', os.urandom(32), 0o600), write(folder, 'password', 'sesame\n', 0o600)
    assert facts('signer', 'import', file, whole)['key'] == public
    with node.running([file], '--found', settings=dict(share='share', key_file='lock')):
        facts('signer', 'import', file, whole, '--key', whole, *WAIT)
    assert run('signer', 'share', 'show', share, '--key', node.key)[0] == 1
    assert run('signer', 'share', 'passwd', share, '--key-file', lock, '--new-password-file', password)[0] == 0
    with node.running([file], settings=dict(share='share', password_command='echo sesame')):
        assert sign(file, b'x')['key'] == public


def adoption(agent, file, deployment):
    """The command Adopt, with the record from that signer's View."""
    view = Reader(agent.bind_file(file).query(VIEW, PATIENCE).answer)
    view.varint(), view.varint(), view.varint(), view.take(1)
    start = view.at
    view.take(3), view.text(), view.take(32 * view.varint() + 32), view.take(96 * view.varint())
    return ADOPT + bytes.fromhex(deployment) + view.data[start:view.at]


def no_marker(folder):
    """while the old deployment signs, its holders deal to nobody"""
    write(folder, 'old.settings.toml', 'successor = "new/state/new.toml"')
    with created(folder, signer_file(folder, 'old', ED25519, 1, 1)) as old:
        with Running(subfolder(folder, 'new'), signer_file(folder, 'new', ED25519, 1, 1, key=old.public)) as new:
            refused(1, 'its `operator`', 'signer', 'carry', old.dir, new.dir, '--key', new.key, *WAIT)
            with coalition.Agent(key=bytes.fromhex(Path(new.key).read_text().strip()[-64:])) as agent:
                deployment = facts('signer', 'reshare', old.dir, '--key', old.key, *WAIT)['deployment']
                agent.bind_file(new.dir).execute(adoption(agent, old.dir, deployment), PATIENCE)
            until(lambda: new.drivers('new')[0]['ceremony'], 'the ceremony')
            time.sleep(1.5)
            assert new.drivers('new')[0]['epoch'] == 0
            sign(old.dir, b'x')
            assert facts('signer', 'carry', old.dir, new.dir, '--key', new.key, '--key', old.key, *WAIT)['key'] == old.public


def market(folder):
    """members sign at the level of their quotes, and a provider counts for what it shows, not what it claims"""
    provider, file = Node(folder, 'provider'), signer_file(folder, 'vault', ED25519, 2, 3)
    facts('key', 'new', provider.folder + '/operator')
    card = dict(operator_key='operator', fee_wei=5, capacity=1, level=2, address=provider.listen)
    with created(folder, file, '--tdx-emulator', folder + '/emulator', '--http') as up:
        until(lambda: 'signer_epoch' in fetch(up.members['vault-1']['http'] + '/metrics')[1], 'metrics')
        with provider.running([up.signer], settings=dict(card=card), replica=True):
            until(lambda: [(p['claimed'], p['attested']) for p in listed('providers', up.dir)] == [(2, 0)], 'vouchers')
            assert [p['peer'] for p in listed('elect', up.dir, '--key', up.key)] == [provider.peer]
        # The second usually finds the committee's time unchanged, and must wait for it.
        first, second = (facts('signer', 'card', up.dir, '--node', provider.file, *WAIT) for _ in range(2))
        assert first['peer'] == second['peer'] == provider.peer and first['refreshed_ms'] < second['refreshed_ms']
        assert sign(up.dir, b'x', '--floor', 'tdx-local')['level'] >= 1
        assert run('signer', 'request', up.dir, '--text', 'x', '--floor', 4, '--deadline', 1)[0] in (1, 3)


main(operator_key, leavers, rotation, locks, no_marker, market)
