#!/usr/bin/env python3
"""screenshot.py PROGRAM FILE: a picture of the owner's page in a real society of alice and bob (`make screenshot`)."""
import os
import sys

from browser_bed import chromium
from owner_bed import Page, join_alice_and, mandate
from stock import node_env
from team_bed import running_team


def work(team):
    def do(worker, *words):
        name, _, label = worker.partition('/')
        return team.ask('agent', 'do', name, *words, *(['--worker', label] if label else []))

    def post(text, tag, *options):
        return do('alice', 'post_task', text, '--tags', tag, *options)['task']

    lexer = post('Write the lexer', 'parser')
    cache = post('Cache compiled queries between requests', 'speed', '--review')
    parser = post('Parse expressions with error recovery\n\n- [x] Operators\n- [x] Calls\n- [ ] Recovery', 'parser', '--priority', 1, '--after', lexer)
    crash = post('Fix the crash on an empty query', 'bug', '--priority', 0)
    post('Draft the release notes for 2.0', 'docs', '--assignee', 'alice')
    post('Fuzz the parser', 'parser', '--after', parser)
    for task in lexer, cache:
        do('bob', 'take_task', '--task', task)
        do('bob', 'finish_task', task, '--result', 'All tests pass.')
    do('bob/parser', 'take_task', '--task', parser, '--minutes', 45)
    do('bob/parser', 'hold', '--names', 'src/parser/**', '--minutes', 45)
    do('alice', 'take_task', '--task', crash, '--minutes', 20)
    do('bob', 'say', 'The lexer is merged. Tokens now have `line` and `column`.')
    (team.folder / 'alice/mandate.toml').write_text(mandate('post_task'))
    team.does('agent', 'do', 'alice', 'post_task', 'Remove the deprecated 1.x syntax', status=1)


os.environ.update(node_env('operations'), COALITION_WORKER='')
with running_team() as society, chromium(None) as browser:
    join_alice_and(society, 'bob')
    work(society)
    browser('open', Page(society, 'alice', '--write').url)
    browser('sees', '#needs', 'Needs you 2')
    browser('sees', '#team', 'src/parser.*The lexer is merged')
    browser('picture', os.path.abspath(sys.argv[2]), 1320, 800)
