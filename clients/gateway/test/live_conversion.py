#!/usr/bin/env python3
"""An agent directory of an earlier release is converted once, and repeats no action. test/released opens the stored ones.

  live_conversion.py PROGRAM
"""
import json
import shutil
import tomllib

from checkout_bed import Agent, clone, mail
from door_bed import WebDoor
from hosts_bed import on_terminal
from program import run
from tap import until
from team_bed import play_in_team

MAY = '# Mine.\n[may] # rates\npost_task = "99/h" # posts\nreview_task = "9/h"\ntake_task = "99/h"\nhold = "99/h"\n'
POST = 'post_task', 'Deploy', '--once'


def stop(agent):
    assert run('agent', 'stop', agent.home).status == 0


def make_old(agent, mandate=MAY, served=(), edit=lambda record: record):
    """Leaves the directory as 0.7.0 did, which wrote the same records."""
    stop(agent)
    (agent.home / 'format').unlink()
    (agent.home / 'served.json').write_text(json.dumps(dict.fromkeys(served, True)))
    (agent.home / 'mandate.toml').write_text(mandate)
    journal = agent.home / 'acts.jsonl'
    journal.write_text(''.join(json.dumps(edit(json.loads(line))) + '\n' for line in journal.read_text().splitlines()))


def joined(team):
    """a new directory does not allow `update_task` unless its mandate names it"""
    team.ann, team.bob = Agent(team, 'ann'), Agent(team, 'bob')
    (team.bob.home / 'mandate.toml').write_text(MAY)
    team.task = team.bob.do(team.folder, 'post_task', 'First')['task']
    assert team.bob.tries(team.folder, 'update_task', team.task, '--note', 'No')['error']['code'] == 'mandate'


def mandates(team):
    """an old mandate gets the permission that it implied, once, and keeps its comments"""
    bob, file = team.bob, team.bob.home / 'mandate.toml'
    for invalid in MAY + '[', MAY + 'say = "often"\n':
        make_old(bob, invalid)
        assert 'mandate.toml' in run('agent', 'run', bob.home, '--background').err
        assert file.read_text() == invalid and not (bob.home / 'format').exists()
        file.write_text(MAY)
        bob.do(team.folder, 'update_task', team.task, '--note', 'Repaired')
    for old, rate in ((MAY.replace('"9/h"', '"confirm 9/h"'), 'confirm 99/h'), (MAY + 'update_task = "0/h"\n', '0/h'), (MAY.replace('"9/h"', '"0/h"'), None),
                      ('may = { post_task = "5/m", review_task = "1/d" } # short\n', '5/m'), ('compatibility = "0.2"\n' + MAY, '99/h')):
        make_old(bob, old)
        bob.do(team.folder, 'tasks')
        new = file.read_text()
        assert tomllib.loads(new)['may'].get('update_task') == rate, new
        assert old == new or old in (new.replace(f'update_task = "{rate}"{end}', '') for end in ('\n', ', ')), new
    stop(bob)
    assert '`compatibility` in mandate.toml has no effect' in run('agent', 'run', bob.home, '--background').err
    bob.do(team.folder, 'update_task', team.task, '--note', 'Yes')
    stop(bob)
    file.write_text(MAY)
    assert bob.tries(team.folder, 'update_task', team.task, '--note', 'No')['error']['code'] == 'mandate'


def keys(team):
    """a retry in another checkout is a repeat wherever the old rules made it one; new keys are the checkout's"""
    bob = team.bob
    for once, place, mandate, served, repeats in (('mixed', clone(team), MAY, (), True), ('as one', team.folder, MAY, ['0.3'], True),
                                                  ('chosen', clone(team), 'compatibility = "0.4"\n' + MAY, (), False), ('apart', clone(team), MAY, ['0.4'], False)):
        task = bob.do(place, *POST, once)['task']
        make_old(bob, mandate, served)
        assert (bob.do(clone(team), *POST, once)['task'] == task) == repeats, once
    task = bob.do(clone(team), *POST, 'new')['task']
    stop(bob)
    assert bob.do(clone(team), *POST, 'new')['task'] != task


def callers(team):
    """a record without a caller matches every token"""
    bob = team.bob
    task = bob.do(team.folder, *POST, 'anybody')['task']
    make_old(bob, edit=lambda record: {k: v for k, v in record.items() if k != 'caller' or record['once'] != 'anybody'})
    with WebDoor(None, '--home', str(bob.home), token=str(team.folder / 'token')) as door:
        assert door.tool('post_task', text='Deploy', once='anybody')['task'] == task


def work(team):
    """the reservation of a directory without workers is every checkout's, and a claim of one lease is still extended"""
    def leased(record):
        return {k: v for k, v in record.items() if k != 'extend_ms'}

    bob = team.bob
    bob.do(team.folder, 'hold', 'old.c')
    bob.do(team.folder, 'take_task', '--task', team.task, '--minutes', 1)
    make_old(bob, 'compatibility = "0.3"\n' + MAY, edit=leased)
    assert [hold['name'] for hold in bob.do(clone(team), 'overview')['you']['holds']] == ['old.c']
    until(lambda: bob.do(team.folder, 'tasks', '--task', team.task)['minutes_left'] > 5, 'the extension')


def approvals(team):
    """a retry in another checkout finds the action that waits for the owner, and then its outcome"""
    bob, mandate = team.bob, MAY.replace('"99/h" #', '"confirm 99/h" #')
    (bob.home / 'mandate.toml').write_text(mandate)
    approval = bob.tries(clone(team), *POST, 'asked')['error']['approval']
    make_old(bob, mandate)
    assert bob.tries(clone(team), *POST, 'asked')['error']['approval'] == approval
    on_terminal('y\n', 'agent', 'approve', bob.home, approval)
    until(lambda: bob.tries(clone(team), *POST, 'asked').get('repeated'), 'the outcome')


def interrupted(team):
    """after a kill between any two changes, the next start gives the same directory, where a new clone skips the old news"""
    def files(home):
        return {name: (home / name).read_bytes() if (home / name).exists() else None for name in changes}

    bob, reader = team.bob, clone(team)
    changes = 'acts.jsonl', 'approvals.json', 'cursors/recent.json', 'cursors/older.json', 'mandate.toml', 'format', 'cursors/furthest.json', 'served.json'
    (bob.home / 'mandate.toml').write_text(MAY)
    task = bob.do(reader, *POST, 'killed')['task']
    team.ann.do(team.folder, 'say', 'Old', '--to', 'bob')
    until(lambda: mail(bob.do(reader, 'wait', '--wait_s', 0)), 'the message')
    make_old(bob)
    cursors = bob.home / 'cursors'
    (cursors / 'recent.json').write_text('{"saved_ms": 9999999999999}')
    (cursors / 'older.json').write_text('{}')
    shutil.copy(max((file for file in cursors.iterdir() if len(file.stem) == 32), key=lambda file: file.stat().st_mtime_ns), cursors / 'furthest.json')
    old, new = files(bob.home), None
    for done in range(len(changes)):
        for name, content in (old | {name: new[name] for name in changes[:done]}).items():
            (bob.home / name).unlink(missing_ok=True) if content is None else (bob.home / name).write_bytes(content)
        assert bob.do(clone(team), *POST, 'killed')['task'] == task
        stop(bob)
        new = new or files(bob.home)
        assert files(bob.home) == new and new['served.json'] is None, changes[done]
    assert mail(bob.do(clone(team), 'wait', '--wait_s', 0)) == []


play_in_team(joined, mandates, keys, callers, work, approvals, interrupted)
