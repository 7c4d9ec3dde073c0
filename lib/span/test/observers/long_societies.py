#!/usr/bin/env python3
"""The two societies of examples/societies at full size, and their page in a browser.

  long_societies.py PROGRAM
"""
import json
import os
import subprocess
import sys
import tempfile

from live_bed import ROOT, checked
from tap import Missing, note, play

EXAMPLES = os.path.join(ROOT, 'examples', 'societies')
sys.path += [EXAMPLES, os.path.join(ROOT, 'test', 'page')]
# How long a question is open. The figures are exact only if every agent is in time, so a busy machine gets longer.
OPEN_SECONDS = float(os.environ.get('OPEN_SECONDS') or max(6, 1.5 * os.getloadavg()[0] / os.cpu_count()))


def task_board():
    """fifty agents finish a thousand tasks, each once, while they are killed"""
    seen = json.loads(subprocess.check_output([sys.executable, f'{EXAMPLES}/task_board.py', '--json'], timeout=200))
    note(str(seen))
    assert seen['done'] == 1000 and seen['claimed'] == seen['done'] + seen['lapsed'] + seen['released']
    assert 0 < seen['lapsed'] <= seen['killed'] <= 50


def forecasters():
    """twenty agents get the scores, ranks, forecasts and payments of society.json"""
    from forecasters import society
    with open(os.path.join(ROOT, 'test/vectors/data/society.json'), encoding='utf-8') as f:
        rounds = json.load(f)['forecasters']['rounds']
    for got, wanted in zip(society([r['questions'] for r in rounds], OPEN_SECONDS), rounds, strict=True):
        wanted.update(round=got['round'], swarm=[q['swarm'] for q in wanted['questions']])
        assert got == {key: wanted[key] for key in got}, (got, wanted)
    note(f'scores {got["scores"]}')


def page():
    """Chromium draws a task, and its markup and direction controls stay text"""
    from check_page import browser, chromium
    from service_bed import Running, example  # last, since it ends the sanitizer's preloading for new agents
    if browser() is None:
        raise Missing('no Chromium')
    with tempfile.TemporaryDirectory() as folder, Running(folder, example(folder, 'board'), '--http') as up:
        checked('board', 'post', up.file, '--body', '<b>Grüße</b>')
        checked('board', 'post', up.file, '--body', '\u202egnp.exe \U0001f469\u200d\U0001f52c')
        with open(task := os.path.join(folder, 'task'), 'wb') as file:
            file.write(b'r\xe9sum\xe9')
        checked('board', 'post', up.file, '--file', task)
        dom = chromium(folder, '--virtual-time-budget=9000', '--dump-dom', up.members['example.board-1']['http'] + '/society')
    assert '&lt;b&gt;Grüße&lt;/b&gt;' in dom and '3 open' in dom, dom
    assert '\\u{202e}gnp.exe \U0001f469\u200d\U0001f52c' in dom and '6 bytes, not UTF-8' in dom, dom


if __name__ == '__main__':
    sys.exit(1 if play([task_board, forecasters, page]) else 0)
