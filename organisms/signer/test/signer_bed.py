"""What the signer's live tests share."""
import contextlib
import json
import os
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

from frame import PATIENCE, PROGRAM, Missing, facts, run, write
from service_bed import Running
from stock import node_env

HERE = Path(__file__).parent
WAIT = ('--timeout', int(PATIENCE))


def need_bls():
    if 'no BLS12-381' in str(run('signer', 'verify', HERE.parent / 'beacon.toml', '--text', 'x', '--signature', '00')[2]):
        raise Missing('needs blst')


def signer_file(folder, name, scheme, t, n, head='', **content):
    lines = [f'{key} = {json.dumps(value)}\n' for key, value in
             dict(type='signer', scheme=scheme, threshold=t, committee_size=n, **content).items()]
    return write(folder, name + '.toml',
                 f'schema_version = 1\nkind = "organism"\nname = "{name}"\nacl = []\n{head}\n[content]\n' + ''.join(lines))


def subfolder(folder, name):
    os.mkdir(os.path.join(folder, name))
    return os.path.join(folder, name)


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
def background(*args):
    """The program for the time of a block; it must end well on SIGTERM."""
    with subprocess.Popen([PROGRAM, *map(str, args)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as process:
        try:
            yield process
        finally:
            process.terminate()
    assert process.returncode == 0, (args, process.returncode)


@contextlib.contextmanager
def served(file, deadline=int(PATIENCE), options=()):
    """The URL of `signer http`."""
    with background('signer', 'http', file, '--listen', '127.0.0.1:0', '--deadline', deadline, '--json', *options) as process:
        yield f'http://127.0.0.1:{json.loads(process.stdout.readline())["port"]}'


def fetch(url, body=None, **headers):
    """(status, text)."""
    request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), headers)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=2 * PATIENCE) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as e:
        return e.code, e.read().decode()


def stock(*args):
    """Runs a check of stock.js, which uses other people's libraries."""
    p = subprocess.run(['node', HERE / 'stock.js', *map(str, args)], env=node_env('signer'), capture_output=True,
                       text=True, timeout=2 * PATIENCE)
    assert p.returncode == 0, p.stderr[-2000:]
    return p.stdout.strip()
