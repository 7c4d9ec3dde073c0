"""What an owner is told when a committee has had no quorum for some time."""
import os

from clocks import clock_variables, set_clock
from live_bed import checked
from proposals_bed import OPERATOR, found
from rotation_bed import fails
from started_bed import main


def no_quorum() -> None:
    """a write does not blame the clocks, and a recovery says who must sign"""
    os.environ.update(clock_variables('clock'))
    found('atlas')
    for name in 'south', 'east':
        checked('host', 'stop', name)
    set_clock('clock', awake=900)
    fails(3, 'has no quorum', 'put', 'site', '8', 'Petrel', '-c', 'berths', *OPERATOR, '--timeout', '6')
    fails(2, 'owners', 'committee', 'north', '-c', 'berths', '--recover', '--accept-loss')


main([no_quorum])
