#!/usr/bin/env python3
"""Two fabrics on an emulated platform, a roll over them, and what their cards open.

  live_fabric.py PROGRAM
"""
import sys
import tempfile
from pathlib import Path

from frame import write
from live_bed import ask, checked, run
from service_bed import coalition_of, organism
from tap import PATIENCE, play, until

import coalition
from coalition.fabric import Fabric
from coalition.voice import Voice
from coalition.vote import Vote

ANY_OPERATOR = coalition.peer_of(coalition.new_key())  # `up` puts its own in this place


def commands(up, folder):
    """a key gets a card once the fabric has collateral, and the card opens a board"""
    key, tdx = str(folder / 'agent.key'), folder / 'tdx'
    checked('key', 'new', key)
    claim = ('fabric', 'claim', up.file, 'east', '--key', key)
    post = ('board', 'post', up.file, 'board', '--key', key, '--body', 'sweep')
    attest = ('--attest', str(tdx / 'attest.toml'))
    until(lambda: 'fabric collateral' in run(*claim, *attest)[2], 'a refusal that asks for collateral')
    assert run(*post)[0] == 1
    checked('fabric', 'collateral', up.file, 'east', '--docs', *map(str, tdx.glob('collateral/*')))
    assert len(ask('fabric', 'challenge', up.file, 'east', '--key', key)['report_data']) == 128
    assert 'quote:' in run(*claim, '--quote', write(folder, 'quote', 'no quote'))[2]
    assert ask(*claim, *attest)['score_bps'] == 5000
    until(lambda: run(*post)[0] == 0, 'the board to admit the key')


def python(up, folder):
    """a voice counts only once two fabrics, and so the roll, call its key attested"""
    def attested_at(role):
        fabric = Fabric(agent.bind_file(up.file, role), PATIENCE)
        fabric.collateral(*(p.read_bytes() for p in folder.glob('tdx/collateral/*')))
        card = fabric.claim(emulator=folder / 'tdx')
        assert fabric.of(agent.peer) == card
        return card

    def counted(outcome):
        return all(driver['data'][outcome] for driver in up.drivers('vote'))

    with coalition.Agent(key=coalition.new_key(), dir=folder / 'voice', listen='127.0.0.1:0', components=True) as agent:
        me, vote = Voice(agent, 'seer', 'opinions'), Vote(agent.bind_file(up.file, 'vote'), PATIENCE)
        roll = Fabric(agent.bind_file(up.file, 'roll'), PATIENCE)
        me.enrol(vote.bond, timeout=PATIENCE)
        first = attested_at('east')
        me.say(input='ab' * 32, label=1)
        until(lambda: counted('unattested'), 'the opinion to be passed over')
        assert roll.of(agent.peer) is None
        ends = min(first['valid_until_ms'], attested_at('west')['valid_until_ms'])
        assert until(lambda: roll.of(agent.peer), "the roll's card") == {'score_bps': 5000, 'valid_until_ms': ends}
        until(lambda: counted('taken'), 'the vote to learn of the card')
        me.say(input='ab' * 32, label=2)
        assert vote.label('ab' * 32) == 2


def observing(role, *files):
    """The members of a content, and the span that goes with them."""
    return ''.join(f'[[content.members]]\nstable_id = "{stable_id}"\noperator = "{ANY_OPERATOR}"\nrole = "{role}"\n'
                   f'[[span.organism]]\nrole = "m{i}"\nstable_id = "{stable_id}"\n'
                   for i, stable_id in enumerate(ask('organism', file)['stable_id'] for file in files))


def main():
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        mr_td, root = ask('emulator', str(folder / 'tdx'))['mr_td'], (folder / 'tdx/root.pem').read_bytes().hex()
        content = f'root = "{root}"\naccept = [{{ mr_td = "{mr_td}" }}]'
        east, west = (organism(folder, side, 'fabric', content) for side in ('east', 'west'))
        roll = organism(folder, 'roll', 'roll', observing('voice', east, west))
        vote = organism(folder, 'vote', 'vote', 'enrol = "open"\nattested = 0.5\n' + observing('fabric', roll))
        gate = f'{{ require = "reputation", organism = "{ask("organism", east)["stable_id"]}", floor = 0.5 }}'
        board = organism(folder, 'board', 'board', '', f'acl = [{gate}]\ncommittee = ["{ANY_OPERATOR}@127.0.0.1:1"]')
        with coalition_of(folder, [east, west, roll, vote, board]) as up:
            return play([commands, python], up, folder)


sys.exit(main())
