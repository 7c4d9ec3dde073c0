#!/usr/bin/env python3
"""What the door costs a model, in tokens of o200k_base.

  live_tokens.py PROGRAM
"""
import json
import os
import pathlib
import re
import subprocess

from door_bed import Door
from frame import main, write
from live_bed import ROOT, ask
from service_bed import coalition_of, organism
from stock import node_env
from tap import Missing, note
from team_bed import running_team

TOOLS = json.loads(pathlib.Path(ROOT, 'clients/gateway/tools.json').read_text())
NAMES = {*TOOLS['tools'], *TOOLS['later_tools']}
TEAM = [f'{ROOT}/examples/team/{name}.toml' for name in ('board', 'memory', 'workspace', 'names')]
COUNT = '''const { Tiktoken } = require('js-tiktoken/lite');
const encoding = new Tiktoken(require('js-tiktoken/ranks/o200k_base'));
console.log(JSON.stringify(JSON.parse(require('fs').readFileSync(0, 'utf8')).map(text => encoding.encode(text).length)));'''
BACKLOGS = 'beads-otzar.jsonl', 'taskmaster-testcraft.json', 'backlog-md'


def tokens_of_each(texts):
    return json.loads(subprocess.check_output(['node', '-e', COUNT], input=json.dumps(texts).encode(), env=node_env('mcp')))


def tokens(text):
    return tokens_of_each([text])[0]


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


def long_task(door):
    """The shortest task whose text, result and notes alone have 1,050 tokens, and that number."""
    pages = [door.tool('tasks', state='all')]
    while pages[-1]['more']:
        pages.append(door.tool('tasks', state='all', after=pages[-1]['next']))
    tasks = [door.tool('tasks', task=row['task']) for page in pages for row in page['items']]
    texts = {task['task']: ' '.join([task['untrusted']['text'], task['untrusted'].get('result', ''),
                                     *(entry.get('untrusted', '') for entry in task.get('history', ()))]) for task in tasks}
    long = [task for task, text in texts.items() if 3000 < len(text) < 7000]
    return min((n, task) for n, task in zip(tokens_of_each([texts[task] for task in long]), long) if n >= 1050)


def do_ten_jobs(door, long):
    """Returns the texts of the calls and answers, by job."""
    jobs = {}

    def do(job, tool, **arguments):
        result = door.call(tool, arguments)['result']
        assert not result.get('isError'), result
        jobs.setdefault(job, []).extend([f'coalition_{tool} {json.dumps(arguments)}', result['content'][0]['text']])
        return result['structuredContent']

    assert 'take_task' in do('get oriented', 'overview')['you']['may']
    assert len(do('list 25 tasks', 'tasks', state='ready')['items']) == 25
    assert 'text' in do('read one task', 'tasks', task=long)['untrusted']
    assert len(do('search', 'tasks', query='error handling')['items']) == 10
    epic = do('plan', 'post_task', text='Export reports as CSV\n\nCustomers want to open the monthly report in a spreadsheet.')['task']
    first = do('plan', 'post_task', text='Write the CSV encoder', parent=epic)['task']
    second = do('plan', 'post_task', text='Add the export button', parent=epic, after=[first])['task']
    assert do('claim', 'take_task', task=first)['untrusted'] == 'Write the CSV encoder'
    do('add a note', 'update_task', task=first, note='Fields with commas need quotes.')
    do('change a priority', 'update_task', task=second, priority=1)
    assert do('finish', 'finish_task', task=first, result='Added the encoder, with tests.')['state'] == 'done'
    assert do('close', 'review_task', task=second, verdict='close', text='The button exists already.')['state'] == 'done'
    return jobs


def ten_jobs(_):
    """with --brief, ten everyday jobs on 299 real tasks take at most 3,300 tokens"""
    node_env('mcp')
    backlogs = pathlib.Path(os.environ['MK_VECTORS'], 'open/backlogs').absolute()
    if not all((backlogs / name).exists() for name in BACKLOGS):
        raise Missing('needs vectors/open/backlogs')
    with running_team() as team:
        team.does('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'ann')
        for name in 'bob', 'cy':
            team.join(name)
        for name in BACKLOGS:
            team.does('agent', 'import', 'ann', backlogs / name, '--yes')
        with team.door('bob') as full, Door(None, '--home', str(team.folder / 'cy'), '--brief') as brief:
            length, long = long_task(full)
            note(f'the task that is read has {length} tokens of text')
            totals = {}
            for name, door in ('brief', brief), ('full', full):
                jobs = do_ten_jobs(door, long)
                counts = iter(tokens_of_each([text for texts in jobs.values() for text in texts]))
                costs = {job: sum(next(counts) for _ in texts) for job, texts in jobs.items()}
                totals[name] = sum(costs.values())
                note(f'{name}: {totals[name]} tokens, {costs}')
    assert totals['brief'] <= 3300


if __name__ == '__main__':
    main(all_tools, ten_of_a_hundred, society, ten_jobs)
