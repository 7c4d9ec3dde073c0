#!/usr/bin/env python3
"""A Chronicle under majority trust, whose members each have a writer's account.

  live_owners.py PROGRAM
"""
import sys
import unittest
from pathlib import Path

from chain_bed import fresh_chain
from evm_bed import RpcError
from frame import facts, refused
from live_bed import ask, checked
from service_bed import example
from tap import until

sys.path.append(str(Path(__file__).resolve().parents[3] / 'clients/rotation/test'))
from rotation_bed import WAIT, key
from started_bed import init, main, start, start_all

OWNERS = 'north', 'south', 'east'
APPEND = 'append(bytes32,uint256,(uint64,bytes32,bytes32)[])'
raises = unittest.TestCase().assertRaisesRegex


def deploy(chain, account, *options):
    return ask('chronicle', 'contract', '--rpc', chain.url, '--account', account, *options)['anchor']


def found(anchor, folder):
    """Returns the nodes' folders and the log's id."""
    nodes = [f'{owner}-{folder}' for owner in OWNERS]
    init(*nodes)
    key(folder)
    checked('compose', 'coalition', folder, example('.', 'board'), '--module', 'chronicle', '--key', f'{folder}.key', '--hosts', *(f'{n}.host' for n in nodes),
            '--set', f'chronicle.anchor = "{anchor}"', '--set', 'chronicle.anchor_every = 1', '-o', f'{folder}.json')
    start_all(nodes, f'{folder}.json', '--dir')
    append(folder)
    return nodes, until(lambda: next(Path(nodes[0]).glob('*/chronicle/*'), None), 'an archive').name


def append(folder):
    return ask('chronicle', 'append', f'{folder}.json', 'other:n', 'x', '--key', f'{folder}.key', *WAIT)['seq']


def verify(chain, folder, status=0):
    return facts('chronicle', 'verify', f'{folder}.json', '--rpc', chain.url, *WAIT, status=status)


def give_account(chain, node, account):
    checked('host', 'stop', node)
    with open(f'{node}/node.toml', 'a', encoding='utf-8') as file:
        file.write(f'\n[anchor]\nrpc_url = "{chain.url}"\nkey = "{Path(account).resolve()}"\n')
    start(node, '--wait')


def false_anchor(chain, contract, log):
    chain.transact(contract, APPEND, log, 0, 96, 1, 1, 7, 7)


def threshold():
    """one writer of three neither anchors nor keeps the two others from it, and cannot change the writers"""
    with fresh_chain() as chain:
        (north, first), (south, second), liar = chain.account('.', 'north'), chain.account('.', 'south'), chain.senders[0]
        writers = '--writer', second, '--writer', liar
        for wrong in '0', '4':
            refused(2, 'expected 1 to 3', 'chronicle', 'contract', '--rpc', chain.url, '--account', north, *writers, '--threshold', wrong)
        refused(1, 'listed twice', 'chronicle', 'contract', '--rpc', chain.url, '--account', north, '--writer', first, '--threshold', '2')
        anchor = deploy(chain, north, *writers, '--threshold', '2')
        contract = anchor.split(':')[2]
        nodes, log = found(anchor, 'shared')
        false_anchor(chain, contract, log)
        for sender, index, error in (liar, 0, 'too few writers'), (liar, 1, 'not the next'), (chain.senders[1], 0, 'not a writer'):
            with raises(RpcError, error):
                chain.call(contract, APPEND, log, index, 96, 1, 1, 7, 7, sender=sender)
        for _ in range(2):
            chain.transact(contract, 'setWriters(address[])', 32, 2, liar, chain.senders[1])

        give_account(chain, nodes[0], north)
        until(lambda: chain.call(contract, 'sent(bytes32,address)', log, first) != [0], "North's anchors")
        assert chain.call(contract, 'count(bytes32)', log) == [0]
        give_account(chain, nodes[1], south)
        size = append('shared')
        until(lambda: chain.call(contract, 'count(bytes32)', log) == [size], 'all anchors')
        report = verify(chain, 'shared')
        assert (report['verdict'], report['anchors'], report['warnings']) == ('ok', size, []), report
        for node in nodes:
            checked('host', 'stop', node)


def replaced_writer():
    """two writers replace the third, whose votes then count no more"""
    with fresh_chain() as chain:
        kept, also_kept, old, new = chain.senders[:4]
        payer = chain.account('.', 'payer')[0]
        contract = deploy(chain, payer, '--writer', kept, '--writer', also_kept, '--writer', old, '--threshold', '2').split(':')[2]

        def send(sender, *call):
            chain.send(**{'from': sender}, to=contract, data=chain.calldata(*call))

        vote = APPEND, 5, 0, 96, 1, 1, 7, 7
        send(old, *vote)
        for sender in kept, also_kept:
            assert chain.call(contract, 'writers(address)', old) == [1]
            send(sender, 'setWriters(address[])', 32, 3, kept, also_kept, new)
        assert chain.call(contract, 'writers(address)', old) == [0]
        for count, sender in enumerate((new, kept)):
            send(sender, *vote)
            assert chain.call(contract, 'count(bytes32)', 5) == [count]


def no_threshold():
    """without a threshold, an anchor that differs still convicts, and `verify` warns that one writer is enough"""
    with fresh_chain() as chain:
        anchor = deploy(chain, chain.account('.', 'owner')[0], '--writer', chain.senders[0])
        false_anchor(chain, anchor.split(':')[2], found(anchor, 'owned')[1])
        report = verify(chain, 'owned', status=1)
        assert report['verdict'] == 'convicted' and any('--threshold 2' in w for w in report['warnings']), report


main([threshold, replaced_writer, no_threshold], go_on=True)
