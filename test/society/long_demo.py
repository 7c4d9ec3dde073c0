#!/usr/bin/env python3
"""`make demo-society`, as its user meets it.

  long_demo.py PROGRAM

Speaks TAP.
"""
import contextlib
import json
import os
import re
import signal
import subprocess
from pathlib import Path

from demo_bed import user_environment
from frame import PATIENCE, ROOT, facts, main, until, write
from node_bed import fetch

DEMO = Path(ROOT, 'demos/society/demo.py')
WITNESSES = {'atlas', 'almanac', 'chronicle', 'randomness', 'oracle', 'treasury', 'dev.atelier', 'dev.offer', 'searcher',
             'swarm', 'reputation', 'bear', 'owl', 'bull'}


def survivors(folder):
    """Processes whose command line names the folder."""
    for path in Path('/proc').glob('[0-9]*/cmdline'):
        with contextlib.suppress(OSError):
            if folder.encode() in path.read_bytes():
                yield path


@contextlib.contextmanager
def demo(folder, last_words, status):
    """Gives what it printed up to these words. Then Ctrl-C reaches all its processes, as on a terminal."""
    env = dict(user_environment(), PYTHONPATH=f'{ROOT}/python', TMPDIR=folder, PATIENCE=str(3 * PATIENCE))
    with subprocess.Popen([DEMO, '--stay'], env=env, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          process_group=0) as process:
        try:
            said = ''
            while last_words not in said:
                said += (line := process.stdout.readline())
                assert line and 'failed;' not in line, said
            yield said
        finally:
            os.killpg(process.pid, signal.SIGINT)
            rest = process.communicate(timeout=2 * PATIENCE)[0]
    assert process.returncode == status and 'Traceback' not in rest, (process.returncode, rest)
    until(lambda: not any(survivors(folder)), 'its processes to end')
    assert not os.listdir(folder)


def whole(folder):
    """the story ends, each proof on its page holds and has the signers shown, and the commands that it offers work"""
    with demo(folder, 'coalition check proof', 0) as said:
        url, home = re.search(r'http://\S+', said)[0], next(Path(folder).iterdir())
        story = json.loads(fetch(url + 'story.json')[1])
        rented = 'Left out, because' not in said
        assert [s['state'] for s in story['steps']] == ['done'] * 7 + ['done' if rented else 'skipped'] + ['done'] * 2
        assert story['agents']['bull']['state'] == 'retired' and 'sends its readers to bear' in said
        proofs = [line for step in story['steps'] for line in step['lines'] if ':' in line.get('ref', '')]
        assert {proof['ref'].partition(':')[0] for proof in proofs} >= WITNESSES | ({'compute'} if rented else set())
        keys = {**{key.stem: key for key in home.glob('seats/*.key')}, **{key.parent.name: key for key in home.glob('*/peer.key')},
                **{f'builder-{n}': home / f'state/dev.zipnet-{n}/node.key' for n in (1, 2, 3)}, 'searcher': home / 'alpha/node.key'}
        peers = {name: facts('key', 'show', key)['peer'] for name, key in keys.items()}
        agents = [f'--with={file}' for file in (*home.glob('*/agent.toml'), home / 'alpha/searcher.toml')]
        for proof in proofs:
            saved = write(home, 'saved.json', fetch(f'{url}proofs/{proof["file"]}')[1])
            signers = facts('check', 'proof', saved, '--trust', home / 'state', *agents)['signers']
            assert signers == sorted(peers[name] for name in proof['signers']) and proof['ref'] in said, proof
        for path in '', 'page.js', 'page.css', 'lattice', 'tally.json', 'society', 'society.json':
            assert fetch(url + path)[0] == 200, path
        assert fetch(url + 'proofs/../steward.key')[0] == 404 and fetch(url, Host='example.org')[0] == 403
        enter = re.search(r'nsenter \S+', said)[0].split() if rented else []
        subprocess.run([*enter, 'sh', '-ec', said[said.index('    cd '):]], stdout=subprocess.DEVNULL, check=True)


def interrupted(folder):
    """Ctrl-C in the middle leaves no process and no file"""
    with demo(folder, 'The judge asks', 128 + signal.SIGINT):
        assert any(survivors(folder))


main(whole, interrupted)
