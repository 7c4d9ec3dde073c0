#!/usr/bin/env python3
"""Questions, kept tasks and taking over, in a real society.

  MK_CLOCK_SHIFT=LIBRARY live_aside.py PROGRAM        Speaks TAP.
"""
import os
import pathlib
import subprocess
import sys
import tempfile
from typing import Any

from clocks import DAY, clock_variables, set_clock
from door_bed import Door, let_agent_answer
from tap import play, until
from team_bed import Team


def question(team: Any) -> None:
    """a question withholds the task, and its answer gives the task back to the asker"""
    ann, bob = team.ann, team.bob
    task = ann.tool('post_task', text='Integrate the payment provider')['task']
    bob.fails('stale', 'update_task', task=task, question='Which one?')
    bob.tool('take_task')
    for resume in ['--answer', 'Acme'], ['--postpone', 'no', '--note', 'Acme']:
        assert 'question' in bob.tool('update_task', task=task, question='Which one?', postpone='yes')['withheld']
        for door in ann, bob:
            door.fails('not_found', 'take_task')
        assert ann.tool('tasks', task=task)['question']['untrusted'] == 'Which one?'
        assert team.ask('agent', 'do', 'ann', 'update_task', task, *resume)['assignee'] == 'bob'
        ann.fails('refused', 'update_task', task=task, answer='Another')
        ann.fails('not_found', 'take_task')
        assert 'Acme' in [row['untrusted'].get('note') for row in bob.tool('wait')['items']]
        taken = bob.tool('take_task')
        assert taken['answer']['untrusted'] == 'Acme' and 'question' not in taken, taken
    bob.tool('finish_task', task=task, result='Done')
    assert 'tags' not in ann.tool('tasks', task=task)['untrusted']


def keeping(team: Any) -> None:
    """a kept task is only for its worker, until that gives it back"""
    ann, bob = team.ann, team.bob
    task = ann.tool('post_task', text='Correct the footer')['task']
    bob.tool('take_task')
    assert 'kept_until' in bob.tool('update_task', task=task, keep=True)
    ann.fails('not_found', 'take_task')
    blocked = ann.tool('post_task', text='Publish', after=[task])['task']
    assert f'{task} blocks other tasks, and is kept for its assignee until 2' in ann.fails('not_found', 'take_task')['next']
    ann.tool('review_task', task=blocked, verdict='cancel', text='Not needed')
    assert bob.tool('take_task')['task'] == task
    assert ann.fails('stale', 'take_task', task=task)['held_by'] == 'bob'
    assert 'question' in bob.tool('finish_task', task=task, outcome='give_back')['advice']
    ann.tool('finish_task', task=ann.tool('take_task')['task'], result='Done')


def leaving(team: Any) -> None:
    """keep_tasks keeps a task; after a day its next worker learns the notes, and a branch made after the claim"""
    ann, web, home = team.ann, team.folder / 'web', team.folder / 'cy'
    git = ['git', '-C', web, '-c', 'user.name=Cy', '-c', 'user.email=cy@example.org']
    web.mkdir()
    for words in ['init', '-qb', 'main'], ['commit', '-qm', 'Begin', '--allow-empty']:
        subprocess.run([*git, *words], check=True)
    team.does('agent', 'join', team.invite('cy'), '--yes', '--no-offline')
    subprocess.run([os.path.abspath(sys.argv[1]), 'agent', 'setup', home, 'git', '--yes'], cwd=web, check=True, capture_output=True)
    task = ann.tool('post_task', text='Migrate the orders')['task']
    with Door(None, '--home', str(home), '--directory', str(web)) as cy:
        cy.tool('take_task', minutes=5)
        until(lambda: ann.tool('tasks', task=task).get('assignee') == 'cy', 'the keeping')
        subprocess.run([*git, 'checkout', '-qb', 'cy/orders'], check=True)
        cy.tool('update_task', task=task, note='The index is missing')
        until(lambda: 'cy/orders' in str(ann.tool('tasks', task=task).get('work')), 'the branch')
        cy.tool('update_task', task=task, keep=True)
    ann.fails('not_found', 'take_task', wait_s=4)
    set_clock(os.environ['CLOCK_SHIFT'], ahead=DAY + DAY // 12)
    taken = ann.tool('take_task', wait_s=30)
    assert taken['earlier_work'][0]['untrusted'] == 'git: branch=cy/orders\nchecked out earlier: git: branch=main', taken
    assert 'The index is missing' in str(taken['history']) and 'assignee' not in taken, taken


def main(folder: pathlib.Path) -> Any:
    os.environ.update(clock_variables(folder / 'clock', ahead=0))
    team: Any = Team(folder)
    with team.stack:
        team.founder.says('ready')
        for name in 'ann', 'bob':
            team.join(name)
        let_agent_answer(folder / 'ann')
        team.ann, team.bob = (team.stack.enter_context(team.door(name)) for name in ('ann', 'bob'))
        return play([question, keeping, leaving], team, go_on=True)


if __name__ == '__main__':
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as directory:
        failed = main(pathlib.Path(directory))
    sys.exit(1 if failed else 0)
