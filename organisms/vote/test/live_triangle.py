#!/usr/bin/env python3
"""Three Python agents that cite each other, under a vote, a watchdog and shards.

  live_triangle.py PROGRAM
"""
import contextlib
import json
import os
import sys
import tempfile
import time

from frame import write
from live_bed import checked, run
from service_bed import coalition_of, organism
from tap import PATIENCE, play, until

import coalition
from coalition.voice import Voice
from coalition.vote import Vote
from coalition.watchdog import Watchdog

SUBJECT = 'ab' * 32


def majority(up, agent, voices):
    """the vote makes one label of three opinions, also after -9, and names who dissents"""
    voices[0].say(stream='opinions', input=SUBJECT, label=7)
    up.kill([m for m in up.members if m.startswith('vote')])
    voices[1].say(stream='opinions', input=SUBJECT, label=3)
    voices[2].say(stream='opinions', input=SUBJECT, label=7)
    vote = Vote(agent.bind_file(up.file, 'vote'), PATIENCE)
    assert vote.label(SUBJECT) == vote.label(bytes.fromhex(SUBJECT)) == 7
    assert [(d['member'], d['label']) for d in vote.dissents(SUBJECT)] == [(voices[1].member, 3)]


def who_stopped(up, agent, voices):
    """the watchdog finds all three active, and then sees who stopped"""
    watchdog, last = Watchdog(agent.bind_file(up.file, 'watchdog'), PATIENCE), {}

    def verdicts(acting):
        for me in acting:
            last[me] = me.say(thread=SUBJECT, kind='Say', to=None, hops=0, body=b'',
                              cites=[pointer for other, pointer in last.items() if other is not me])
        return [watchdog.reports(v.member)[0]['verdict'] for v in voices]

    until(lambda: verdicts(voices) == ['Active'] * 3, 'three active voices')
    until(lambda: verdicts(voices[:2]) == ['AtRisk', 'AtRisk', 'Silent'], 'the third to be missed')


def held(up, agent, voices):
    """shards lists a blob until the earlier of two layers lets it go"""
    end = int(time.time() + 3600) * 1000
    pointers = [voice.say(stream='shards', blob=SUBJECT, bytes=9, until_ms=end + i, layer='archive', reference=b'')
                for i, voice in enumerate(voices[:2])]
    available = agent.bind_file(up.file, 'shards').open('available', PATIENCE)
    entry = until(lambda: agent.run(0.01) or available.get(SUBJECT), 'the blob')
    assert (entry['until_ms'], entry['of']) == (end, pointers), entry
    printed = until(lambda: (ran := run('get', up.file, '-c', 'shards', '--map', 'available', SUBJECT, '--json'))[0] == 0 and ran[1],
                    'any member to have it')
    assert json.loads(printed)['value']['bytes'] == 9


def main():
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        contents = {'vote': 'window = "1h"', 'watchdog': 'window = "1s"\ncites = 1', 'shards': ''}
        files = [organism(folder, kind, kind, f'enrol = "curated"\n{more}') for kind, more in contents.items()]
        up = stack.enter_context(coalition_of(folder, files))
        voices, records = [], []
        for name in 'abc':
            agent = stack.enter_context(coalition.Agent(key=coalition.new_key(), dir=os.path.join(folder, name),
                                                     listen='127.0.0.1:0', components=True))
            agent.bind_file(up.file, 'vote')  # observers find the agent through this bond
            voices.append(Voice(agent, name, 'acts'))
            records.append(write(folder, name + '.deployment', voices[-1].record))
        for role in contents:
            checked('enrol', up.file, role, *records, '--key', up.key)
        return play([majority, who_stopped, held], up, stack.enter_context(coalition.Agent()), voices)


sys.exit(main())
