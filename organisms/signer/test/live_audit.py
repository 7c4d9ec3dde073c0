"""What outsiders see of a signer: live_audit.py PROGRAM. Speaks TAP. Quotes are the emulator's."""
import contextlib
import json
import signal

from frame import facts, main, refused, run, until, write
from node_bed import Node, toml_lines
from service_bed import Running
from signer_bed import WAIT, created, listed, sign, signer_file

ED25519 = 'frost-schnorr-ed25519'


def recomputed(folder, judgements, signers, members, *trust):
    """An outcome's level by the manual's steps, which use no level that a member states."""
    def checked(j):
        status, out, _ = run('check', 'tdx', write(folder, 'quote', j['quote']), *trust, '--json')
        verdict = json.loads(out)
        if status != 0 or verdict['report_data'] != j['report_data']:
            return 0
        return 1 if verdict['tcb_status'] is None else 2

    shown = {(j['peer'], j['judge']): checked(j) for j in judgements}
    peers = {j['provider']: j['peer'] for j in judgements}

    def attested(peer):
        levels = [shown.get((peer, judge), 0) for judge in members if judge != peer]
        levels = sorted(3 if level == 2 and shown.get((judge, peer)) else level
                        for level, judge in zip(levels, (m for m in members if m != peer)))
        return levels[(len(levels) - 1) // 2]
    return min(attested(peers.get(signer)) for signer in signers)


def quotes(folder):
    """an outsider recomputes an outcome's level from the stream, with `check tdx`"""
    emulator = folder + '/emulator'
    with created(folder, signer_file(folder, 'vault', ED25519, 2, 3), '--tdx-emulator', emulator) as up:
        # A voucher that was sent just before revision 1 began is listed too, without its quote and peer.
        until(lambda: len({(j['peer'], j['judge']) for j in listed('quotes', up.dir) if j['level'] == 3 and j['peer']}) == 6,
              'vouchers with quotes')
        sign(up.dir, b'x', '--floor', 3)
        [outcome] = listed('outcomes', up.dir)
        signed, judgements = outcome['result']['Signed'], listed('quotes', up.dir, '--outcome', outcome['seq'])
        refused(1, 'no signature', 'signer', 'quotes', up.dir, '--outcome', outcome['seq'] + 1, *WAIT)
    members = {j['judge'] for j in judgements}
    root, collateral = ('--root', emulator + '/root.pem'), ('--collateral', emulator + '/collateral')
    assert len(judgements) == 6 and len(members) == 3
    assert recomputed(folder, judgements, signed['signers'], members, *root, *collateral) == signed['level'] == 3
    assert recomputed(folder, judgements, signed['signers'], members, *root) == 1
    assert recomputed(folder, judgements, signed['signers'], members) == 0, "Intel's root takes no emulated quote"
    swapped = [dict(j, quote=other['quote']) for j, other in zip(judgements, judgements[1:] + judgements[:1])]
    assert recomputed(folder, swapped, signed['signers'], members, *root, *collateral) == 0


def succession(folder):
    """a member retires and names a dear successor, which is elected before a cheap provider; the key stays"""
    a, b, cheap, dear = nodes = [Node(folder, name) for name in ('a', 'b', 'cheap', 'dear')]
    key, operator = ('--key', folder + '/operator'), facts('key', 'new', folder + '/operator')['peer']
    file = signer_file(folder, 'vault', ED25519, 2, 2, toml_lines(operator=operator, committee=[a.contact, b.contact]))
    for node in nodes:
        facts('key', 'new', node.folder + '/operator')

    def card(node, fee, **more):
        return dict(card=dict(operator_key='operator', fee_wei=fee, capacity=1, level=0, address=node.listen, **more))

    def elected():
        return [p['peer'] for p in listed('elect', file, *key)]

    with a.running([file], '--found', settings=card(a, 1)), contextlib.ExitStack() as rest:
        with b.running([file], '--found', settings=card(b, 2)):
            public = facts('signer', 'create', file, *WAIT)['key']
        rest.enter_context(cheap.running([file], settings=card(cheap, 3), replica=True))
        with dear.running([file], settings=card(dear, 4), replica=True):
            rest.enter_context(b.running([file], settings=card(b, 2, retired=True, successor=dear.peer)))
            until(lambda: sum(p['attested'] is not None for p in listed('providers', file)) == 4, 'four providers')
            until(lambda: any(p['retired'] for p in listed('providers', file)), 'the retirement')
            providers = {p['peer']: p for p in listed('providers', file)}
            assert providers[b.peer]['retired'] and providers[b.peer]['successor'] == providers[dear.peer]['id']
            assert elected() == [dear.peer, a.peer]
        dear.keys['dir'] = 'member'
        rest.enter_context(dear.running([file]))
        facts('committee', file, '-c', 'vault', '--add', dear.peer, '--remove', b.peer, *key, *WAIT)
        until(lambda: run('signer', 'request', file, '--text', 'x', *WAIT)[0] == 0, 'shares for the new roster')
        assert sign(file, b'y')['key'] == public
        assert set(listed('outcomes', file)[-1]['result']['Signed']['signers']) == {providers[n.peer]['id'] for n in (a, dear)}
        until(lambda: elected() == [a.peer, cheap.peer], 'an election by fee again')


def chronicle(folder):
    """each holder notes each epoch once; the signer refreshes and signs while the Chronicle is down"""
    nodes = [Node(folder, name) for name in 'ab']
    key, operator = ('--key', folder + '/operator'), facts('key', 'new', folder + '/operator')['peer']
    file = signer_file(folder, 'vault', ED25519, 2, 2, toml_lines(operator=operator, committee=[n.contact for n in nodes]))
    text = 'schema_version = 1\ninstance_name = "notes.test"\nchronicle = { instance = "default", acl = [] }\n'
    with Running(folder, write(folder, 'coalition.toml', text)) as up, contextlib.ExitStack() as stack:
        def noted():
            status, out, err = run('chronicle', 'list', up.dir, '--json', *WAIT)
            assert status == 0, err
            entries = [e for e in map(json.loads, out.splitlines()) if 'signer-refresh' in str(e['kind'])]
            return sorted((json.loads(e['value'])['epoch'], e['author']) for e in entries)

        def all_of(*epochs):
            return sorted((epoch, node.peer) for epoch in epochs for node in nodes)

        def start(node, *options):
            node.keys['coalition'] = up.file
            return node.running([file], *options, settings=dict(chronicle=True))

        stack.enter_context(start(nodes[0], '--found'))
        with start(nodes[1], '--found'):
            facts('signer', 'create', file, *WAIT)
            until(lambda: noted() == all_of(1), 'notes of the first shares')
        stack.enter_context(start(nodes[1]))
        for member in up.members:
            up.signal(member, signal.SIGSTOP)
        try:
            for epoch in 2, 3:
                assert facts('signer', 'reshare', file, *key, *WAIT)['epoch'] == sign(file, b'x')['epoch'] == epoch
            until(lambda: 'a note waits for the Chronicle' in nodes[0].log.read_text(), 'a note to fail')
        finally:
            for member in up.members:
                up.signal(member, signal.SIGCONT)
        until(lambda: noted() == all_of(1, 2, 3), 'the notes that waited')


main(quotes, succession, chronicle)
