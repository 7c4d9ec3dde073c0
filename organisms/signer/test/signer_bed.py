"""What the signer's live tests share."""
import contextlib
import json
import subprocess
from pathlib import Path

from frame import PATIENCE, facts, run
from node_bed import background, toml_lines
from service_bed import Running, organism
from stock import node_env

HERE = Path(__file__).parent
WAIT = ('--timeout', int(PATIENCE))


def signer_file(folder, name, scheme, t, n, head='', **content):
    return organism(folder, name, 'signer', toml_lines(scheme=scheme, threshold=t, committee_size=n, **content), head)


@contextlib.contextmanager
def created(folder, file, *options):
    """A signer under `up`, with its key: up.signer is its file, up.public its key."""
    with Running(folder, file, *options) as up:
        up.signer = up.organism(next(iter(up.members.values()))['component'])
        up.public = facts('signer', 'create', up.signer, '--key', up.key, *WAIT)['key']
        yield up


def sign(file, body, *options):
    return facts('signer', 'request', file, '--body', body.hex(), *options, *WAIT)


def listed(*args):
    status, out, err = run('signer', *args, '--json', *WAIT)
    assert status == 0, err
    return [json.loads(line) for line in out.splitlines()]


@contextlib.contextmanager
def served(file, deadline=int(PATIENCE), options=()):
    """The URL of `signer http`."""
    with background('signer', 'http', file, '--listen', '127.0.0.1:0', '--deadline', deadline, '--json', *options) as process:
        yield f'http://127.0.0.1:{json.loads(process.stdout.readline())["port"]}'


def stock(*args):
    """Runs a check of stock.js, which uses other people's libraries."""
    p = subprocess.run(['node', HERE / 'stock.js', *map(str, args)], env=node_env('signer'), capture_output=True,
                       text=True, timeout=2 * PATIENCE)
    assert p.returncode == 0, p.stderr[-2000:]
    return p.stdout.strip()
