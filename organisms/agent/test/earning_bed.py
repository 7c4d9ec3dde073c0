"""What the tests of the earning agent share."""
from evm_bed import find_anvil
from move_bed import EXAMPLE, main
from tap import Missing

from earn import Economy

__all__ = ['EXAMPLE', 'Economy', 'play']


def lacks():
    try:
        find_anvil()
    except Missing as why:
        return str(why)


def play(economy, *cases):
    main(economy, cases, lacks)
