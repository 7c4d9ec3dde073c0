"""When a quorum's decision binds a host whose owner is absent. The cases build on each other."""
import json
from pathlib import Path

from proposals_bed import OPERATOR, admitting, agreed, finish, found, problems, propose, release, says, uses
from live_bed import checked, run
from rotation_bed import WAIT, edit
from started_bed import main, start
from tap import until


def quorum_binds() -> None:
    """East's host follows two owners, and then stands in for South's; a waiting successor is no problem"""
    found('atlas')
    words = admitting('ann')
    agreed(propose(*words))
    checked('rotate', *words, '--until', 'publish', *WAIT)
    assert not problems('north'), problems('north')
    assert 'does not run' not in finish(*words)
    checked('committee', 'east', '--wait', *WAIT)
    checked('host', 'stop', 'south')
    uses('ann')
    start('south', '--wait')


def minority_does_not() -> None:
    """an operator who goes on with one owner's consent starts nothing on the other hosts"""
    words = admitting('bob')
    proposal = agreed(propose(*words))
    checked('rotate', *words, '--until', 'check', *WAIT)
    says('east', proposal, 'a quorum has agreed')
    checked('host', 'agree', 'south', proposal, '--refuse', *WAIT)
    assert run('rotate', *words, '--timeout', '3').status == 3
    says('east', proposal, 'has begun without this node')
    assert not release('east', proposal).exists()

    agreed(proposal, 'east')
    assert 'south does not run the new deployments' in finish(*words)
    assert not release('south', proposal).exists(), 'a refusal counts against a quorum'
    agreed(proposal, 'south')
    says('south', proposal, 'the rotation is complete')


def other_hosts() -> None:
    """a rotation that names other hosts needs each owner"""
    south = Path('south.host').read_text(encoding='utf-8').strip()
    west = checked('host', 'init', south.split('@')[1].replace('127.0.0.1', '127.0.0.2'), '--name', 'west', '--dir', 'west').strip()
    new = edit('bob/new/organism.toml', 'wider.toml', (f'"{south}"', f'"{south}", "{west}"'), ('acl = [', 'acl = [{ require = "readers" }, '))
    words = 'bob/new/organism.toml', new, '--propose', '--empty', *OPERATOR, '-o', 'wider'
    proposal = agreed(propose(*words))
    says('east', proposal, "needs its owner's consent")
    checked('rotate', *words, '--withdraw', *WAIT)


def new_rules() -> None:
    """so does a module that the host has not run, and a late consent does not start the window again"""
    checked('compose', 'coalition', 'harbour', 'bob/new/organism.toml', '--module', 'atlas', '--module', 'chronicle', *OPERATOR,
            '--hosts', 'north.host', 'south.host', 'east.host', '-o', 'other.toml')
    words = 'north', 'other.toml', '--propose', '--window', '1h', *OPERATOR, '-o', 'other'
    proposal = agreed(propose(*words))
    checked('rotate', *words, '--until', 'publish', *WAIT)
    progress = release('east', proposal).with_name('progress.json')
    until(progress.exists, "East's window")
    began_ms = json.loads(progress.read_text(encoding='utf-8'))['ready_ms']
    assert began_ms and not release('east', proposal).exists()
    agreed(proposal, 'east')
    says('east', proposal, 'is still open')
    assert json.loads(progress.read_text(encoding='utf-8'))['ready_ms'] == began_ms


main([quorum_binds, minority_does_not, other_hosts, new_rules])
