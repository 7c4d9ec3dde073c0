"""Real nodes with `releases`, and an operator's desk: the working directory."""
import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

import service_bed  # noqa: F401 (it prepares signals and sanitizers)
from live_bed import PROGRAM, ask, checked, run
from tap import PATIENCE, free_port, play

DELIVER = 'for to in hosts/*/releases; do cp -r "$1" "$to"; done'
WAIT = ('--timeout', str(PATIENCE))


def key(name):
    return ask('key', 'new', name + '.key')['peer']


def edit(old, new, *pairs):
    """Copies a file, with each (this, that) replaced."""
    text = Path(old).read_text()
    for this, that in pairs:
        assert this in text, (old, this)
        text = text.replace(this, that)
    Path(new).write_text(text)
    return new


def member(role, file):
    return f'[[organism]]\nrole = "{role}"\nstable_id = "{ask("organism", file)["stable_id"]}"\nconfig = "{file}"\n'


def rotation(old, new, *more):
    """The arguments of a rotation without a window. Its folder is named after the new file."""
    return ('rotate', old, new, '--key', 'operator.key', '-o', 'to-' + Path(new).stem, '--window', '0',
            '--deliver', DELIVER, *WAIT, *more)


def fails(status, part, *args):
    got, out, err = run(*args)
    assert got == status and part in out + err, (args, got, out, err)


def entries(file, *more):
    """Without those that the committee writes, whenever it notices something."""
    listed = map(json.loads, checked('chronicle', 'list', file, '--json', *WAIT, *more).splitlines())
    return [e for e in listed if not e['witnessed']]


class Host:
    def __init__(self, name):
        self.folder = Path('hosts', name)
        (self.folder / 'releases').mkdir(parents=True)
        self.peer, self.port, self.process = key(f'{self.folder}/node'), free_port(), None
        self.address = f'{self.peer}@127.0.0.1:{self.port}'

    def configure(self, components, more=''):
        (self.folder / 'node.toml').write_text(
            f'key = "node.key"\nlisten = "127.0.0.1:{self.port}"\ndir = "state"\nreleases = "releases"\n'
            f'components = [{", ".join(components)}]\n{more}')

    def start(self, *options):
        with open(self.folder / 'log', 'a') as log:
            self.process = subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', self.folder / 'node.toml', *options],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def log(self):
        return (self.folder / 'log').read_text()

    def stop(self):
        self.process.terminate()
        assert self.process.wait(PATIENCE) == 0 and not re.search('Sanitizer|runtime error:', self.log()), self.log()


class Harbour:
    """0.toml, running: Atlas, Chronicle, an issuer, and the member `log` of log.toml."""

    def __init__(self, size):
        self.hosts = [Host(str(i)) for i in range(size)]
        self.others = []  # processes to end
        self.head = f'schema_version = 1\noperator = "{key("operator")}"\n'
        self.committee = f'committee = {json.dumps([h.address for h in self.hosts])}\ntrust = "all"\n'
        self.organism('log')
        Path('0.toml').write_text(
            f'# The harbour.\n{self.head}instance_name = "harbour"\n{member("log", "log.toml")}'
            f'[atlas]\ninstance = "a"\n{self.committee}[chronicle]\ninstance = "c"\n{self.committee}'
            f'[ticket_issuer]\nname = "one"\n{self.committee}[publish]\nchange_channel = "https://harbour.example/news"\n')

    def organism(self, name):
        Path(name + '.toml').write_text(f'{self.head}kind = "organism"\nname = "{name}"\nacl = []\n{self.committee}'
                                        '[[surface]]\nkind = "stream"\nname = "lines"\nlayout = "u64"\n')
        return name + '.toml'

    def start(self):
        for host in self.hosts:
            host.configure(['{ file = "../../log.toml" }', '{ file = "../../0.toml", component = "atlas" }',
                            '{ file = "../../0.toml", component = "chronicle" }',
                            '{ file = "../../0.toml", component = "ticket_issuer", settings = { max_life = "9d" } }'])
            host.start('--found')
        for name in ('log', 'atlas', 'chronicle'):
            checked('committee', '0.toml', '--component', name, '--wait', *WAIT)


def main(cases, size, bed=Harbour):
    with tempfile.TemporaryDirectory(prefix='coalition-rotate-') as folder:
        os.chdir(folder)
        harbour = bed(size)
        try:
            harbour.start()
            failed = play(cases, harbour, go_on=False)
            for host in harbour.hosts:
                if failed:
                    print(host.log()[-1500:], file=sys.stderr)
                host.stop()
        finally:
            for process in filter(None, harbour.others + [h.process for h in harbour.hosts]):
                process.kill()
                process.wait()
    sys.exit(1 if failed else 0)
