#!/usr/bin/env python3
"""`host quorum` and `host remove` on the hosts of a society.

  live_host_verbs.py PROGRAM
"""
import json

from program import run
from tap import PATIENCE, until
from team_bed import play_in_team

WAIT = '--timeout', PATIENCE


def trusts(team):
    nodes = json.loads(run('status', 'team/coalition.toml', '--json', cwd=team.folder).out)['nodes']
    return [c.get('trust') or {} for node in nodes for c in node.get('components', [])]


def remove(team):
    """a host that is removed by name leaves the list of members, and its agents go with it"""
    host = team.host('brief')
    host.says('ready:')
    until(lambda: team.states(role='host')['brief'] == 'seated', 'the seat')
    team.does('agent', 'join', 'brief-host', '--name', 'helper', *WAIT)
    for option in ('--json',), ('--component', 'board'):
        assert 'do not apply' in team.does('host', 'remove', 'team', 'brief', *option, status=2)
    assert 'society init' in team.does('host', 'remove', 'brief', status=2)
    assert 'cannot be removed' in team.does('host', 'remove', 'team', 'founder', status=1)
    team.does('host', 'remove', 'team', 'brief', '--with-agents', '--reason', 'The trial is over', '--yes', *WAIT)
    host.says('brief was removed')
    host.stop()
    assert team.states(role='host')['brief'] == 'removed'
    until(lambda: team.states()['helper'] == 'removed', 'its agent to go')


def quorum(team):
    """with three hosts the owners raise the quorum by a proposal; before that they are told how to agree in advance"""
    said = team.does('host', 'quorum', 'team', 'two-thirds', status=1)
    assert 'society quorum' in said and '--trust' not in said, said
    team.host('carol')
    team.host('dave')
    team.founder.says('has taken trust')
    until(lambda: run('committee', 'team', '--component', 'names', cwd=team.folder).status == 0
          and len(trusts(team)) == 12 and all(trusts(team)), 'three hosts with the trust')
    until(lambda: 'Nothing is left to finish' in run('upgrade', 'team', '--finish', '--yes', cwd=team.folder).out, 'the newest protocol')
    proposal = team.ask('host', 'quorum', 'team', 'two-thirds')['hash']
    assert not any('raised' in trust for trust in trusts(team))
    until(lambda: proposal in team.does('host', 'agree', 'carol-host', '--list', '--json'), 'the proposal')
    team.does('host', 'agree', 'carol-host', proposal, *WAIT)
    until(lambda: {'raised' in trust for trust in trusts(team)} == {True}, 'the raise')


play_in_team(remove, quorum, go_on=False)
