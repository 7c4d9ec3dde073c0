#!/usr/bin/env python3
"""Feeds of a chain's logs and of its pending transactions, on anvil.

  live_chain.py PROGRAM

Speaks TAP.
"""
import json

from chain_bed import fresh_chain
from evm_bed import words
from frame import PATIENCE, free_port, main, refused, run, until
from oracle_bed import Following, content_file
from service_bed import Running

EVENT = 'Said(uint256)'
# Logs its call data's second word under the topic that is the first, as often as the third says.
EMITTER = '6040355b60203560005260003560206000a1600190038060035700'
CREATION = f'60{len(EMITTER) // 2:02x}80600b6000396000f3' + EMITTER


def emit(chain, contract, value, times=1, event=EVENT):
    topic = chain.rpc('web3_sha3', '0x' + event.encode().hex())
    return chain.send(to=contract, data='0x' + words(topic, value, times))


def logs(folder):
    """an event that a reorganisation drops is retracted, also while the feed is down; nothing is told twice"""
    with fresh_chain() as chain:
        contract, other = chain.deploy(CREATION), chain.deploy(CREATION)
        file = content_file(folder, 'events', 'feed', url=chain.url,
                            logs={'chain_id': chain.chain_id, 'addresses': [contract], 'events': [EVENT]})
        with Running(folder, file) as up:
            def told(n):
                out = run('get', up.organism('events'), '--stream', 'logs', '--oldest', '-n', n, '--json', '-t', PATIENCE)[1]
                return [json.loads(line)['value'] for line in out.splitlines()]

            def last(n, of):
                return [('0x' + b['hash'], b['removed'], [int(log['data'], 16) for log in b['logs']]) for b in told(of)[-n:]]

            emit(chain, other, 1), emit(chain, contract, 1, event='Other()')
            kept = emit(chain, contract, 2)
            fork = chain.rpc('evm_snapshot')
            dropped = [emit(chain, contract, 3)['blockHash'], emit(chain, contract, 4, times=300)['blockHash']]
            first, _, *parts = told(4)
            assert '0x' + first['logs'][0]['tx'] == kept['transactionHash'] and '0x' + first['logs'][0]['address'] == contract
            assert [log['index'] for part in parts for log in part['logs']] == list(range(300))

            chain.rpc('evm_revert', fork)
            fork = chain.rpc('evm_snapshot')
            chain.rpc('evm_mine')
            assert last(2, of=6) == [(dropped[1], True, []), (dropped[0], True, [])]
            again = emit(chain, contract, 5)['blockHash']
            assert last(1, of=7) == [(again, False, [5])] and told(7)[-1]['previous'] == 1

            up.kill(list(up.members))
            chain.rpc('evm_revert', fork)
            emit(chain, other, 1)
            final = emit(chain, contract, 6)['blockHash']
            assert last(2, of=9) == [(again, True, []), (final, False, [6])]


def pending(folder):
    """a transaction is certified as it was signed, before any block has it"""
    with fresh_chain('--no-mining') as chain:
        file = content_file(folder, 'mempool', 'feed', url=chain.url, pending={'chain_id': chain.chain_id})
        with Running(folder, file) as up:
            until(lambda: any('source 0 is fresh' in log for _, log in up.logs()), 'its filter')
            sent = chain.rpc('eth_sendTransaction', {'from': chain.senders[0], 'to': chain.senders[1]})
            out = run('get', up.organism('mempool'), '--stream', 'pending', '--oldest', '-n', 1, '--json', '-t', PATIENCE)[1]
            item = json.loads(out)['value']
            assert '0x' + item['hash'] == sent and '0x' + item['raw'] == chain.rpc('eth_getRawTransactionByHash', sent)
            assert chain.rpc('eth_blockNumber') == '0x0'
        with Following('feed', 'read', content_file(folder, 'other', 'feed', url=chain.url, pending={'chain_id': 1})) as reader:
            reader.wait(lambda line: 'another chain' in line.get('why', ''))


def mistakes(folder):
    """a wrong address, event or source is named"""
    url = f'http://127.0.0.1:{free_port()}'
    for why, source, wanted in (('40 hex digits', {'url': url}, {'addresses': ['0x12']}), ('url', {'command': 'true'}, {}),
                                ('without names', {'url': url}, {'events': ['Said(uint256 value)']})):
        refused(2, why, 'feed', 'read', content_file(folder, 'bad', 'feed', **source, logs={'chain_id': 1, **wanted}))


main(logs, pending, mistakes)
