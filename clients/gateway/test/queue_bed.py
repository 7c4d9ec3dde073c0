"""What the tests of queued changes share."""
import contextlib
import json
import os
import pathlib
import signal

from door_bed import Door, door_pid
from tap import until

MAY = ('post_task', 'update_task', 'take_task', 'finish_task', 'review_task', 'say', 'mail', 'hold', 'write')


def set_mandate(team, name, offline=True, **rates):
    lines = ['offline = true'] * offline + ['[may]'] + [f'{tool} = "{rates.get(tool, "9999/h")}"' for tool in MAY]
    (team.folder / name / 'mandate.new').write_text('\n'.join(lines) + '\n')
    (team.folder / name / 'mandate.new').replace(team.folder / name / 'mandate.toml')


def client(team, name, timeout, *options):
    """An MCP client whose gateway outlives it, as a user's does."""
    return Door(None, '--home', str(team.folder / name), *options, timeout=timeout, lingers=True)


def entries(team, name):
    """The queue's files as {path: content}, oldest first."""
    found = {}
    for path in sorted((team.folder / name / 'queue').glob('*.json')):
        with contextlib.suppress(FileNotFoundError):
            found[path] = json.loads(path.read_text())
    return found


def is_open(entry):
    return entry['state'] in ('waiting', 'noting')


def drained(team, name):
    until(lambda: not any(map(is_open, entries(team, name).values())), f'the queue of {name}')


def crash_gateway(team, name, pid=None):
    pid = pid or door_pid(team.folder / name)
    if pid:
        os.kill(pid, signal.SIGKILL)
        until(lambda: door_pid(team.folder / name) != pid, 'the gateway to end')


def pages(door, tool, **arguments):
    page = door.tool(tool, **arguments)
    yield page
    while page.get('more'):
        page = door.tool(tool, **arguments | {'after': page['next']})
        yield page


def news(door):
    rows = []
    while True:
        page = door.tool('wait', wait_s=0)
        rows += page['items']
        if not page['more']:
            return rows


def files_with(folder, text):
    found = []
    for path in pathlib.Path(folder).rglob('*'):
        with contextlib.suppress(FileNotFoundError):
            if path.is_file() and text.encode() in path.read_bytes():
                found.append(path)
    return found
