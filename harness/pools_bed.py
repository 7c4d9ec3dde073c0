"""A chain for an oracle to read: anvil, Uniswap's own V2 and V3 bytecode, and a beacon node.

    with Pools(folder) as pools:
        pools.keep_mining()
        source = pools.source('uniswap-v3')   # by light client, with pools.chain_file
"""
import contextlib
import json
import math
import pathlib
import time

from beacon_bed import Beacon
from evm_bed import ETHER, Anvil, RpcError
from stock import node_modules

USDC = 10**6
FEE = 500
OBSERVATIONS = 24
HISTORY_S = 3600  # the chain begins so long ago
BLOCK_S = 12      # between two blocks of that history
TRADER = '0x' + '7a' * 20


def sqrt_price(usdc_per_eth):
    return math.isqrt(ETHER * 2**192 // round(usdc_per_eth * USDC))


def bytecode(artifact):
    return json.loads((node_modules('chains') / '@uniswap' / artifact).read_text())['bytecode']


class Pools:
    """Two pools of USDC (token 0) and ETH (token 1) at one price, for the time of a block."""

    def __init__(self, folder, price=2000):
        self.price, self.mining = price, False
        self.chain_file = str(pathlib.Path(folder, 'chain.json'))

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            self.chain = stack.enter_context(Anvil('--timestamp', str(int(time.time()) - HISTORY_S)))
            self.chain.rpc('anvil_setBlockTimestampInterval', BLOCK_S)
            tokens = sorted(self.chain.deploy(bytecode('v2-core/build/ERC20.json'), 10**30) for _ in range(2))
            self.addresses = {'uniswap-v2': self.deploy_v2(tokens), 'uniswap-v3': self.deploy_v3(tokens)}
            self.beacon = stack.enter_context(Beacon(self.chain))
            pathlib.Path(self.chain_file).write_text(json.dumps(self.beacon.network))
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *_):
        self.stack.close()

    def deploy_v2(self, tokens):
        pair = self.chain.deploy(bytecode('v2-core/build/UniswapV2Pair.json'))
        self.chain.transact(pair, 'initialize(address,address)', *tokens)
        for token, amount in zip(tokens, (round(self.price * USDC), ETHER)):
            self.chain.transact(token, 'transfer(address,uint256)', pair, 1000 * amount)
        self.chain.transact(pair, 'sync()')
        return pair

    def deploy_v3(self, tokens):
        factory = self.chain.deploy(bytecode('v3-core/artifacts/contracts/UniswapV3Factory.sol/UniswapV3Factory.json'))
        self.chain.transact(factory, 'createPool(address,address,uint24)', *tokens, FEE)
        pool = f'0x{self.chain.call(factory, "getPool(address,address,uint24)", *tokens, FEE)[0]:040x}'
        self.chain.transact(pool, 'initialize(uint160)', sqrt_price(self.price))
        self.chain.transact(pool, 'increaseObservationCardinalityNext(uint16)', OBSERVATIONS)
        # The pool has no liquidity, so a swap moves it to the limit for free, and the callback may be a STOP.
        self.chain.rpc('anvil_setCode', TRADER, '0x00')
        self.chain.rpc('anvil_setBalance', TRADER, hex(ETHER))
        self.chain.rpc('anvil_impersonateAccount', TRADER)
        self.chain.rpc('evm_mine')  # the state must match the newest block's root again
        return pool

    def swap(self, price):
        """Moves the V3 pool to another price."""
        no_data = 5 * 32, 0
        data = self.chain.calldata('swap(address,bool,int256,uint160,bytes)', TRADER, price > self.price, 1,
                                   sqrt_price(price), *no_data)
        self.chain.send(**{'from': TRADER}, to=self.addresses['uniswap-v3'], data=data, gas=hex(10**6))
        self.price = price

    def keep_mining(self):
        """From now on a block comes each second, with the wall clock's time."""
        if self.mining:  # a block could overtake the time that is given below
            return
        self.mining = True
        self.chain.rpc('anvil_removeBlockTimestampInterval')
        self.chain.rpc('evm_mine', int(time.time()))
        self.chain.rpc('evm_setIntervalMining', 1)

    def source(self, protocol='uniswap-v3', **keys):
        """A source of ETH/USDC as an organism file has it: by light client, unless the keys have `nodes`."""
        if protocol == 'uniswap-v3':
            keys.setdefault('window_s', 0)
        light = {'checkpoint': self.beacon.checkpoint, 'beacon': [{'url': self.beacon.url}],
                 'execution': [{'url': self.chain.url}]}
        return {'chain_id': self.chain.chain_id, 'pool': self.addresses.get(protocol, TRADER)[2:], 'protocol': protocol,
                'decimals': [6, 18], 'inverse': True, **({} if 'nodes' in keys else light), **keys}


def latest_round(chain, aggregator):
    """latestRoundData() as a dict; None before the first report."""
    try:
        values = chain.call(aggregator, 'latestRoundData()')
    except RpcError as e:
        assert 'No data present' in str(e), e
        return None
    return dict(zip(('roundId', 'answer', 'startedAt', 'updatedAt', 'answeredInRound'), values))
