#!/usr/bin/env python3
"""The authors and earlier versions of a society's notes."""
import asyncio

from tap import PATIENCE, until
from team_bed import play_in_team

from coalition import aio

NOTES = {'design/long': 'a' + '€' * 11999, 'design/short': 'decision', 'other': 'x'}


def wipe(team):
    """a member cannot clear the notes, and what it overwrites and deletes can be read and restored after a restart"""
    async def restore():
        async with aio.Agent(team.folder / 'alice/coalition.toml', home=team.folder / 'alice', timeout=PATIENCE) as agent:
            for version in await agent.note_history():
                if version.author == 'alice' and version.changed_by == 'bob':
                    await agent.write(version.key, version.value, if_version=0)
            return {v.key: v.value for v in await agent.note_history(prefix='design/') if v.state == 'current'}

    def history():
        return team.ask('agent', 'do', 'alice', 'read', 'memory:notes', '--history', '--key', 'design/short', '--timeout', PATIENCE)['items']

    for name in 'alice', 'bob':
        team.join(name)
    with team.door('alice') as alice, team.door('bob') as bob:
        for key, value in NOTES.items():
            alice.tool('write', key=key, value=value)
        refusal = team.does('collection', 'write', 'bob/coalition.toml', 'memory', 'map', 'notes', 'clear',
                            '--key', 'bob/peer.key', '--ticket', 'bob/tickets/memory.ticket', status=1)
        assert 'entries of others' in refusal, refusal
        for key in NOTES:
            bob.tool('write', key=key, if_version=bob.tool('write', key=key, value='gone')['version'])
        until(lambda: all('at' in row and 'changed_at' in row for row in history()), 'the dates')
        team.founder.stop()
        team.founder.start()
        team.founder.says('ready')
        assert [(row['untrusted']['value'], row['author'], row['state'], row['changed_by']) for row in history()] == [
            ('gone', 'bob', 'deleted', 'bob'), ('decision', 'alice', 'replaced', 'bob')]
        assert asyncio.run(restore()) | {'other': 'x'} == NOTES
        alice.fails('argument', 'read', surface='board:tasks', history=True)
        alice.fails('argument', 'read', surface='memory:notes', history=True, after='7')


play_in_team(wipe)
