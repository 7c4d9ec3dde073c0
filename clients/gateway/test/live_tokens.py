#!/usr/bin/env python3
"""What the door costs a model, in tokens of o200k_base.

  live_tokens.py PROGRAM
"""
import json
import pathlib
import re
import subprocess

from door_bed import Door
from frame import main, write
from live_bed import ROOT, ask
from service_bed import coalition_of, organism
from stock import node_env
from tap import note
from team_bed import running_team

TOOLS = json.loads(pathlib.Path(ROOT, 'clients/gateway/tools.json').read_text())
NAMES = {*TOOLS['tools'], *TOOLS['later_tools']}
TEAM = [f'{ROOT}/examples/team/{name}.toml' for name in ('board', 'memory', 'workspace', 'names')]
COUNT = '''const { Tiktoken } = require('js-tiktoken/lite');
console.log(new Tiktoken(require('js-tiktoken/ranks/o200k_base')).encode(require('fs').readFileSync(0, 'utf8')).length);'''


def tokens(text):
    return int(subprocess.check_output(['node', '-e', COUNT], input=text.encode(), env=node_env('mcp')))


def home(folder, name, *speaks):
    """A HOME whose mandate has all acts, as often as a test likes."""
    ask('agent', 'new', name, '-o', f'{folder}/{name}', *(f'--speaks={stream}' for stream in speaks))
    acts = re.findall(r'^(?:# )?(\w+) += "[^"]*/[hd]"', pathlib.Path(folder, name, 'mandate.toml').read_text(), re.M)
    write(folder, f'{name}/mandate.toml', '[may]\n' + ''.join(f'{act} = "999/h"\n' for act in acts))
    return f'{folder}/{name}'


def all_tools(folder):
    """all tools together take at most 3,400 tokens, and have no list of types, which some clients refuse"""
    node_env('mcp')
    broker = ask('broker', 'new', 'test', '-o', f'{folder}/broker', '--model', 'exec:cat', '--name', 'echo')['file']
    listed = {}
    with coalition_of(folder, [*TEAM, organism(folder, 'market', 'market', 'clearing = "items"')]) as up:
        for file, agent in (broker, home(folder, 'ann', 'acts', 'opinions')), (up.file, home(folder, 'ben', 'acts', 'forecasts')):
            with Door(file, '--home', agent) as door:  # no agent has three streams, so none has all tools
                listed |= {tool['name']: tool for tool in door.rpc('tools/list')['result']['tools']}
    # `call` is offered only for another owner's organism, by a [[call]] entry (test/calls).
    assert listed.keys() == {'coalition_' + name for name in NAMES if name != 'call'}, listed.keys()
    text = json.dumps({'tools': list(listed.values())}, separators=(',', ':'))
    note(f'{len(listed)} tools: {(n := tokens(text))} tokens')
    assert n <= 3400 and '"type":[' not in text and '"amounts"' in text


def ten_of_a_hundred(folder):
    """ten open tasks of a hundred, whose titles are cut, list in at most 500 tokens"""
    node_env('mcp')
    with coalition_of(folder, TEAM) as up, Door(up.file, '--home', home(folder, 'ann', 'acts')) as door:
        for i in range(100):
            task = door.tool('post_task', text=f'Add tests for the parser of module {i}, ' + 'and cover each of its error paths ' * 30)['task']
            if i % 10 != 0:
                door.tool('take_task', task=task)
                door.tool('finish_task', task=task, result='Done. ' * 100)
        text = door.call('tasks', {})['result']['content'][0]['text']
    assert re.findall(r'module (\d+)', text) == [str(i) for i in range(0, 100, 10)], text
    note(f'{(n := tokens(text))} tokens')
    assert n <= 500


def society(_):
    """a society's tools take at most 2,800 tokens, and a search with ten hits, whose titles are cut, at most 600"""
    node_env('mcp')
    with running_team() as team:
        team.join('ann')
        with team.door('ann') as door:
            tools = json.dumps(door.rpc('tools/list')['result'], separators=(',', ':'))
            epic = door.tool('post_task', text='Epic')['task']
            for i in range(12):
                door.tool('post_task', text=f'Fix `parse_header()` in src/import/v{i}.c: ' + 'UTF-8 BOM breaks CSV imports ' * 30,
                          priority=1, parent=epic, assignee='ann', tags=['bug', 'importer'])
            hits = door.call('tasks', {'query': 'bom csv'})['result']['content'][0]['text']
    note(f'tools: {(for_tools := tokens(tools))} tokens; search: {(for_hits := tokens(hits))}')
    assert 'update_task' in tools and for_tools <= 2800 and hits.count('parse_header') == 10 and for_hits <= 600


if __name__ == '__main__':
    main(all_tools, ten_of_a_hundred, society)
