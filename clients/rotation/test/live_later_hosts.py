"""Changes of hosts beside two open rotations: one keeps the map's state, and one deploys a new Atlas. The cases build on each other."""
import re

from proposals_bed import adding, admitting, agreed, applies, finish, found, has_hosts, propose, says, uses
from live_bed import checked
from rotation_bed import WAIT
from started_bed import main


def replaced_before() -> None:
    """a lost host is replaced between the proposals and the consent"""
    found('atlas')
    both = adding('tides', '0'), admitting('ann')
    proposals = [propose(*words) for words in both]
    checked('host', 'stop', 'east')
    agreed(applies('west', '--replaces', 'east'))
    for proposal, words in zip(proposals, both):
        agreed(proposal)
        finish(*words)
    has_hosts('north', 'south', 'west')
    uses('ann')
    checked('committee', 'ann/handshake', '--wait', *WAIT)


def added_during() -> None:
    """a fourth host joins while the successors wait, so those who agreed are no longer a quorum"""
    both = admitting('bob'), adding('winds', '0')
    for words in both:
        agreed(propose(*words))
        checked('rotate', *words, '--until', 'publish', *WAIT)
    agreed(applies('pier'))
    for words in both:
        finish(*words)
    has_hosts('north', 'south', 'west', 'pier')
    uses('bob')
    finish(*both[0])


def removed_during() -> None:
    """a host is removed while the nodes wait for the consent to two detached rotations"""
    proposals = [propose(*words, '--detach') for words in (adding('fogs', '0'), admitting('cat'))]
    removal = re.findall('[0-9a-f]{64}', checked('host', 'remove', 'north', 'pier'))[-1]
    agreed(removal, 'south', 'west')
    for proposal in proposals:
        says('north', agreed(proposal), 'the rotation is complete')
    checked('host', 'stop', 'pier')
    has_hosts('north', 'south', 'west')
    uses('cat')


def replaced_after() -> None:
    """the owners agree to a new host only after the committees that it names have retired"""
    change = applies('quay', '--replaces', 'west')
    for words in admitting('dan'), adding('swells', '0'):
        says('north', agreed(propose(*words, '--detach')), 'the rotation is complete')
    checked('host', 'stop', 'west')
    agreed(change)
    has_hosts('north', 'south', 'quay')
    checked('host', 'stop', 'south')
    uses('dan')
    uses('dan', 'quay')


main([replaced_before, added_during, removed_during, replaced_after])
