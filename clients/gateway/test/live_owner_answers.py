#!/usr/bin/env python3
"""Only a person answers a question or accepts the agent's own result, in a real society. Speaks TAP."""
import asyncio
import json
import os
import pty
import socket
import subprocess
from typing import Any

from door_bed import PERSON, let_agent_answer
from program import PROGRAM
from tap import PATIENCE, until
from team_bed import Team, play_in_team

from coalition import aio
from coalition import MosaikError

QUESTION = 'deferred:question'


def asked(door: Any) -> str:
    task: str = door.tool('post_task', text='Integrate the payment provider')['task']
    door.tool('take_task', task=task)
    door.tool('update_task', task=task, question='Which one?')
    return task


def typed(team: Team, reply: bytes, *words: str) -> int:
    keyboard, terminal = pty.openpty()
    os.write(keyboard, reply)
    ran = subprocess.run([PROGRAM, 'agent', 'do', 'ann', *words], cwd=team.folder, stdin=terminal, capture_output=True, timeout=PATIENCE, check=False)
    os.close(keyboard)
    os.close(terminal)
    return ran.returncode


def on_socket(team: Team, tool: str = 'update_task', **call: Any) -> Any:
    """A call as the owner's page and the Python client send it."""
    home = str(team.folder / 'ann')
    hello = {'kind': 'command', 'protocol': 1, 'home': home.encode().hex(), 'folder': home.encode().hex(), 'with': [], 'tickets': [],
             'through': [], 'timeout_ms': 1000 * PATIENCE}
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(PATIENCE)
        connection.connect(os.path.join(home, 'door.sock'))
        with connection.makefile('rw') as lines:
            for message in {'hello': hello}, {'call': {'id': 1, 'tool': tool, **call}}:
                print(json.dumps(message), file=lines, flush=True)
                reply = json.loads(lines.readline())
                assert 'refused' not in reply, reply
    return reply['answer']['value']


def refused(team: Team) -> None:
    """an invitee's model can add notes and tags, but cannot end the question in any way"""
    team.join('ann')
    mandate = team.folder / 'ann/mandate.toml'
    mandate.write_text('offline = true\n' + mandate.read_text().replace('offline = ', '# offline = '))
    with team.door('ann') as ann:
        task = asked(ann)
        ways: list[tuple[str, dict[str, Any]]] = [
            ('update_task', {'answer': 'Acme'}), ('update_task', {'postpone': 'no'}), ('update_task', {'postpone': 'yes'}),
            ('update_task', {'tags': ['web']}), ('update_task', {'remove_tags': [QUESTION]}), ('take_task', {}),
            ('review_task', {'verdict': 'close', 'text': 'Acme'}), ('review_task', {'verdict': 'cancel', 'text': 'Acme'})]
        for tool, arguments in ways:
            assert '--answer' in ann.fails('mandate', tool, task=task, **arguments)['next'], arguments
        assert ann.call('update_task', {'task': task, 'answer': 'Acme'}, meta=PERSON)['result']['isError']
        assert 'person' in team.does('agent', 'do', 'ann', 'update_task', task, '--answer', 'Acme', status=1)
        assert on_socket(team, arguments={'task': task, 'answer': 'Acme'}, raw=True, confirmed=True)['error']['code'] == 'mandate'
        ann.tool('update_task', task=task, note='Acme is cheaper', add_tags=['web'], priority=1)
        ann.fails('mandate', 'take_task', tags=[QUESTION])
        assert typed(team, b'y\n', 'take_task', task) == 0
        for words in ('finish_task', task, '--result', 'Done'), ('update_task', task, '--question', 'None any more'):
            assert 'person' in team.does('agent', 'do', 'ann', *words, status=1)
        team.does('agent', 'do', 'ann', 'finish_task', task, '--outcome', 'give_back')
        assert ann.tool('tasks', task=task)['question']['untrusted'] == 'Which one?'


def answered(team: Team) -> None:
    """the owner answers at a terminal or on the page"""
    with team.door('ann') as ann:
        first, second = asked(ann), asked(ann)
        assert typed(team, b'n\n', 'update_task', first, '--answer', 'Acme') == 1
        assert typed(team, b'y\n', 'update_task', first, '--answer', 'Acme') == 0
        assert 'error' not in on_socket(team, arguments={'task': second, 'answer': 'Acme'}, confirmed=True, by_owner=True)
        for task in first, second:
            assert ann.tool('take_task', task=task)['answer']['untrusted'] == 'Acme'
            ann.tool('finish_task', task=task, result='Done')


def handed_in(door: Any) -> str:
    task: str = door.tool('post_task', text='Write the parser', review=True)['task']
    door.tool('take_task', task=task)
    assert door.tool('finish_task', task=task, result='It works')['state'] == 'review'
    return task


def reviews(team: Team) -> None:
    """no worker or program of a member accepts its result, or closes the task instead; its owner or another member does"""
    async def in_python(task: str) -> None:
        async with aio.Agent(team.folder / 'ann/coalition.toml', home=team.folder / 'ann', timeout=PATIENCE) as me:
            await me.accept_task(task)

    team.does('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'boss')
    with team.door('ann') as ann, team.door('boss') as boss:
        first, second, third = (handed_in(ann) for _ in range(3))
        ann.fails('mandate', 'review_task', task=first, verdict='accept')
        boss.fails('mandate', 'review_task', task=handed_in(boss), verdict='accept')
        assert 'person' in team.does('agent', 'do', 'ann', 'review_task', first, 'accept', '--worker', 'another', status=1)
        try:
            asyncio.run(in_python(first))
            raise AssertionError('a program accepted it')
        except MosaikError as error:
            assert 'person' in str(error), error
        assert typed(team, b'n\n', 'review_task', first, 'accept') == 1
        assert typed(team, b'y\n', 'review_task', first, 'accept') == 0
        assert on_socket(team, 'review_task', arguments={'task': second, 'verdict': 'accept'}, confirmed=True, by_owner=True)['state'] == 'done'
        ann.tool('review_task', task=third, verdict='redo', text='Again')
        ann.fails('mandate', 'review_task', task=third, verdict='close')
        ann.tool('update_task', task=third, reviewer='boss')
        ann.tool('take_task', task=third)
        ann.tool('finish_task', task=third, result='Better')
        assert boss.tool('review_task', task=third, verdict='accept')['state'] == 'done'


def stated(team: Team) -> None:
    """a mandate without the key has the rule too, and only `answers = "agent"` lifts it, of which an invitee is told"""
    mandate = team.folder / 'boss/mandate.toml'
    mandate.write_text('[may]\n' + ''.join(f'{verb}_task = "99/h"\n' for verb in ('post', 'take', 'finish', 'review', 'update')))
    with team.door('boss') as boss:
        calls = [('update_task', {'task': asked(boss), 'answer': 'Acme'}), ('review_task', {'task': handed_in(boss), 'verdict': 'accept'})]
        for tool, arguments in calls:
            boss.fails('mandate', tool, **arguments)
        let_agent_answer(mandate.parent)
        assert [boss.tool(tool, **arguments)['state'] for tool, arguments in calls] == ['ready', 'done']
    assert 'its own results' in team.does('agent', 'join', team.invite('cy', '--mandate', mandate), status=2)


def queued(team: Team) -> None:
    """of the changes that are queued offline, only the owner's end a question"""
    with team.door('ann', timeout=2) as ann:
        first, second = asked(ann), asked(ann)
        ann.tool('tasks')
        team.founder.stop()
        assert ann.tool('update_task', task=first, postpone='no')['queued']
        ann.fails('mandate', 'update_task', task=first, answer='Acme')
        assert typed(team, b'y\n', 'update_task', second, '--answer', 'Acme') == 0
        team.founder.start()
        until(lambda: (shown := ann.value('tasks', task=second)).get('answer') and 'question' not in shown, 'the delivery')
        assert ann.tool('tasks', task=first)['question']['untrusted'] == 'Which one?'


def misspelt(team: Team) -> None:
    """a wrong value or place is an error, and not a mandate without the key"""
    for text, advice in ('answers = "owners"\n[may]\nsay = "9/h"\n', '"owner"'), ('[may]\nsay = "9/h"\nanswers = "owner"\n', 'top of the file'):
        (team.folder / 'ann/mandate.toml').write_text(text)
        assert advice in team.does('agent', 'do', 'ann', 'say', 'Hello', status=2)


if __name__ == '__main__':
    play_in_team(refused, answered, reviews, stated, queued, misspelt)
