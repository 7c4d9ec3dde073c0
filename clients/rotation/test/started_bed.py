"""Owners whose nodes `host start` keeps running, each in a directory of its name below the working directory."""
import json
import os
import subprocess
import sys
import tempfile
import tomllib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from live_bed import PROGRAM, checked, run
from rotation_bed import WAIT
from tap import PATIENCE, free_port, play, until


def address():
    return f'127.0.0.1:{free_port()}'


def init(*names):
    """Returns the hosts' contacts."""
    for name in names:
        Path(f'{name}.host').write_text(checked('host', 'init', address(), '--name', name, '--dir', name), encoding='utf-8')
    return [Path(f'{name}.host').read_text(encoding='utf-8').strip() for name in names]


def start(*words):
    return checked('host', 'start', *words, '--no-systemd', *WAIT)


def name_program(name, script):
    """Edits the node file by hand, since `--program` refuses a script that fails on the node's data."""
    file = Path(name, 'node.toml')
    text = file.read_text(encoding='utf-8')
    file.write_text(text.replace(tomllib.loads(text)['program'][-1], str(Path(script).resolve())), encoding='utf-8')


def start_all(names, *words):
    """At the same time, since each waits a while for the others."""
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda name: start(*words, name), names))


def agree(name, proposal):
    until(lambda: run('host', 'agree', name, proposal, '--list', '--timeout', '1').status == 0, f'{name} to get the proposal')
    return checked('host', 'agree', name, proposal, '--yes', *WAIT)


def rotate(owners, *words):
    """Proposes a rotation, lets the owners agree, and returns the operator's events as text."""
    with subprocess.Popen([PROGRAM, 'rotate', *words, '--json', *WAIT], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True) as process:
        try:
            proposal = next((e['text'] for e in map(json.loads, process.stdout) if e.get('event') == 'proposed'), None)
            assert proposal, process.stderr.read()
            for name in owners:
                agree(name, proposal)
            out, err = process.communicate(timeout=4 * PATIENCE)
        finally:
            process.kill()
    assert process.returncode == 0 and 'the rotation is complete' in out, (out, err)
    return out


def main(cases, go_on=False):
    with tempfile.TemporaryDirectory(prefix='owners-') as scratch:
        os.chdir(scratch)
        os.environ['HOME'] = scratch
        try:
            failed = play(cases, go_on=go_on)
            for log in Path().glob('*/*.log') if failed else ():
                print(log, log.read_text(encoding='utf-8')[-2000:], file=sys.stderr)
        finally:
            for node in Path().glob('*/node.toml'):
                run('host', 'stop', node.parent)
    sys.exit(1 if failed else 0)
