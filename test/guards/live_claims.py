#!/usr/bin/env python3
"""A member that lies in its answers to claims (claim_forger.c) does not mislead an agent.

  live_claims.py FORGER
"""
import sys
import tempfile
from pathlib import Path

from door_bed import MANDATE, Door
from live_bed import ask
from service_bed import Running, example
from tap import play


def gateway(up, name):
    home = Path(scratch, name)
    ask('agent', 'new', name, '-o', str(home))
    (home / 'mandate.toml').write_text(MANDATE)
    return Door(up.file, '--home', str(home))


def forged_claims(up):
    """the agent gets its task's true text, and none where the board granted none"""
    with gateway(up, 'alice') as alice, gateway(up, 'bob') as bob:
        task = alice.tool('post_task', once='post', text='True')['task']
        taken = alice.tool('take_task', once='take')
        assert (taken['task'], taken['untrusted']) == (task, 'True'), taken
        assert '1 held' in bob.fails('not_found', 'take_task', once='take')['what']


def forged_context(up):
    """the agent gets the true text of its task's parent"""
    with gateway(up, 'carol') as carol:
        parent = carol.tool('post_task', once='parent', text='The whole')['task']
        carol.tool('post_task', once='part', text='A part', parent=parent)
        taken = carol.tool('take_task', once='take')
        assert taken['builds_on']['parent']['untrusted'] == {'text': 'The whole'}, taken


with tempfile.TemporaryDirectory(prefix='coalition-live-') as scratch:
    with Running(scratch, example(scratch, 'board')) as running:
        failed = play([forged_claims, forged_context], running)
sys.exit(1 if failed else 0)
