"""A chain for a test that runs on either node."""
import os

from evm_bed import Anvil


def fresh_chain(*options):
    """anvil with these options or, with EVM_NODE=geth, geth."""
    if os.environ.get('EVM_NODE', 'anvil') == 'anvil':
        return Anvil(*options)
    from geth_bed import Geth  # not installed with the demonstrations
    assert os.environ['EVM_NODE'] == 'geth', 'EVM_NODE: expected anvil or geth'
    return Geth(*options)
