"""For live tests that set nodes up by hand, as an operator would, and run servers of the program."""
import contextlib
import json
import os
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

from frame import PATIENCE, PROGRAM, facts, free_port, until, write


def toml(value):
    if isinstance(value, dict):
        return '{' + ', '.join(f'"{key}" = {toml(v)}' for key, v in value.items()) + '}'
    return '[' + ', '.join(map(toml, value)) + ']' if isinstance(value, list) else json.dumps(value)


def toml_lines(**keys):
    return ''.join(f'{key} = {toml(value)}\n' for key, value in keys.items())


def subfolder(folder, name):
    os.mkdir(os.path.join(folder, name))
    return os.path.join(folder, name)


def fetch(url, body=None, **headers):
    """(status, text)."""
    request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), headers)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=2 * PATIENCE) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as e:
        return e.code, e.read().decode()


@contextlib.contextmanager
def background(*args, stderr=None):
    """The program for the time of a block; it must end well on SIGTERM."""
    with subprocess.Popen([PROGRAM, *map(str, args)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=stderr) as process:
        try:
            yield process
        finally:
            process.terminate()
    assert process.returncode == 0, (args, process.returncode)


class Node:
    """A node in a folder of its own. `keys` go into its node file."""

    def __init__(self, folder, name, **keys):
        self.folder = subfolder(folder, name)
        self.key, self.file, self.log = self.folder + '/key', self.folder + '/node.toml', Path(self.folder, 'log')
        self.peer = facts('key', 'new', self.key)['peer']
        self.listen, self.http = f'127.0.0.1:{free_port()}', f'127.0.0.1:{free_port()}'
        self.contact = f'{self.peer}@{self.listen}'
        self.keys = dict(key='key', dir='state', listen=self.listen, http=self.http, **keys)

    @contextlib.contextmanager
    def running(self, files, *options, more=(), **component):
        components = [*(dict(file=f, **component) for f in files), *more]
        write(self.folder, 'node.toml', toml_lines(**self.keys, components=components))
        try:
            with self.log.open('w') as log, background('host', 'start', '--unsupervised', self.file, *options, stderr=log) as process:
                until(lambda: self.metrics() or process.poll() is not None, 'the node to start')
                assert process.poll() is None
                yield
        except AssertionError:
            for line in self.log.read_text().splitlines()[-10:]:
                print(f'# {self.log.parent.name}: {line}')
            raise

    def metrics(self):
        with contextlib.suppress(OSError):
            return fetch(f'http://{self.http}/metrics')[1]
        return ''
