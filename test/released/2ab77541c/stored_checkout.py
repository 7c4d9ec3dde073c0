"""A git checkout of `society init`, with the worktree `web`, after the power failed.

  stored_checkout.py PROGRAM
"""
import contextlib
import json
import subprocess
from pathlib import Path

from archive_bed import WAIT, ask, does, load, main, must, pick, refusal, replayed, same, stored, then, today
from program import run
from tap import PATIENCE, until


def do(worktree, *words):
    return ask('agent', 'do', *words, *WAIT, cwd=worktree)


def society():
    folder, = Path('home/.local/share/coalition/societies').iterdir()
    return folder.resolve()


@contextlib.contextmanager
def rebooted():
    """The first command starts the host and the gateway."""
    try:
        yield
    finally:
        run('agent', 'stop', society() / 'agent')
        run('host', 'stop', society() / 'host')


def commit(worktree):
    """Whether the hooks let this worktree change parse.h."""
    Path(worktree, 'parse.h').write_text(f'int parse(const char *{worktree});\n', encoding='ascii')
    return subprocess.run(['git', 'commit', '-qam', 'Parse a text'], cwd=worktree, capture_output=True, timeout=PATIENCE).returncode == 0


def through_mcp(worktree, tool, **arguments):
    """Starts the server as a coding agent does, from the worktree's settings."""
    entry = load(f'{worktree}/.mcp.json')['mcpServers']['coalition']
    hello = {'protocolVersion': '2025-06-18', 'capabilities': {}, 'clientInfo': {'name': 'check', 'version': '1'}}
    with subprocess.Popen([entry['command'], *entry['args']], cwd=worktree, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as server:
        for message in ({'id': 1, 'method': 'initialize', 'params': hello}, {'method': 'notifications/initialized'},
                        {'id': 2, 'method': 'tools/call', 'params': {'name': f'coalition_{tool}', 'arguments': arguments}}):
            print(json.dumps({'jsonrpc': '2.0', **message}), file=server.stdin, flush=True)
        result = next(message for message in map(json.loads, server.stdout) if message.get('id') == 2)['result']
    assert not result.get('isError'), result
    return json.dumps(result, ensure_ascii=False)


def check_tasks(tasks):
    shown = {name: do('parser', 'tasks', '--task', task) for name, task in tasks.items()}
    same('the tasks', {name: pick(task, 'id', 'parent', 'after', 'created') | pick(task['untrusted'], 'text', 'result') for name, task in shown.items()})
    same('the work that a task builds on', shown['next']['builds_on']['blockers'][0]['untrusted'])
    assert shown['done']['state'] == 'done' and shown['asked']['question']['untrusted'] == 'Must it accept tabs?', shown
    assert 'lexer, then parser' in json.dumps(do('parser', 'read', 'memory:notes'))
    return shown


@stored('checkout', then)
def workers(facts):
    """commands find the society and start it; each worktree has its kept task, its mail and its reservation; a stored key is still shared"""
    tasks = facts['tasks']
    same('the replay', replayed(society() / 'host'))
    with rebooted():
        assert pick(check_tasks(tasks)['kept'], 'assignee', 'assignee_label') == {'assignee': 'alice', 'assignee_label': 'web'}
        assert 'Größe: the lexer is done' in through_mcp('web', 'wait', wait_s=20)
        assert not commit('parser') and commit('web')
        refusal('agent', 'do', 'update_task', tasks['asked'], '--answer', 'Yes', *WAIT, cwd='web')
        assert tasks['next'] in through_mcp('parser', 'take_task')
        assert do('web', 'take_task')['task'] == tasks['kept']
        first = next(record for record in map(json.loads, (society() / 'agent/acts.jsonl').open()) if record['tool'] == 'post_task')
        text = do('web', 'tasks', '--task', first['task'])['untrusted']['text']
        assert first['worker'] == 'parser' and do('web', 'post_task', text, '--once', first['once'])['repeated']
        assert not (society() / 'agent/served.json').exists()


@stored('checkout', today)
def upkeep(facts):
    """today, a new worktree gets its settings and takes a task, and `society init` can be repeated and undone"""
    with rebooted():
        until(lambda: run('agent', 'do', 'tasks', cwd='parser').status == 0, 'new tickets')
        check_tasks(facts['tasks'])
        must('git', 'worktree', 'add', '../docs', cwd='parser')
        assert 'Write the parser' in through_mcp('docs', 'take_task', task=facts['tasks']['next'])
        same('the fingerprint', ask('society', 'init', '--no-systemd', *WAIT, cwd='parser')['fingerprint'])
        does('society', 'init', '--undo', cwd='parser')
        assert not [*Path().glob('*/.mcp.json'), *Path().glob('parser/.git/hooks/*')]


main(workers, upkeep)
