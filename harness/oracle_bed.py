"""For the tests of oracles and feeds: organism files from dicts, and commands that keep printing."""
import json
import os
import subprocess
import threading

from frame import PATIENCE, PROGRAM, ROOT, run, until
from node_bed import toml_lines
from service_bed import organism
from stock import node_env

PAIR = 'ETH/USDC'


def content_file(folder, name, service, keys='', **content):
    return organism(folder, name, service, toml_lines(**content), keys)


def pair(sources, **keys):
    """Its sources keep their quotes for long, so that a busy machine loses none."""
    return {'base': 'ETH', 'quote': 'USDC', 'scale': 2, 'sources': [{'max_age': '5m', **s} for s in sources], **keys}


def oracle_file(folder, *pairs, name='prices', **content):
    return content_file(folder, name, 'price-oracle', pairs=list(pairs), **{'cadence': '500ms', **content})


def constant(price):
    return {'command': f'''echo '{{"price": {price}}}' '''}


def tick_where(file, counted, *options):
    """Waits for a tick in which exactly these sources count, and returns its explanation."""
    def explained():
        status, out, _ = run('oracle', 'explain', file, PAIR, '--json', *options)
        tick = json.loads(out) if status == 0 else {'sources': []}
        return [s['source'] for s in tick['sources'] if s['counted']] == counted and tick
    return until(explained, f'a tick of the sources {counted}')


def hermes_client(url):
    """What Pyth's own client gets from this server."""
    script = os.path.join(ROOT, 'harness/hermes_client.js')
    return json.loads(subprocess.check_output(['node', script, url], env=node_env('hermes'), timeout=PATIENCE))


class Following:
    """A command of the program for the time of a block. `lines` has the JSON objects that it has printed."""

    def __init__(self, *args, status=0):
        self.status = status
        self.process = subprocess.Popen([PROGRAM, *args], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        self.lines = []
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        for line in self.process.stdout:
            self.lines.append(json.loads(line))

    def wait(self, condition=bool):
        """The first line that fits."""
        try:
            return until(lambda: next(filter(condition, self.lines), None), 'a line')
        except AssertionError:
            raise AssertionError(f'{self.process.args} printed only {self.lines[-30:]}') from None

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        self.process.terminate()
        assert self.process.wait(PATIENCE) == self.status or failure, (self.process.args, self.process.returncode)
