"""A project outside the checkout with the packed npm package, and three hosts of poll.py.

The test's arguments are PROGRAM MODULE, which is the folder for tools/client-wasm. $CLIENT_MODULE names one that is built already."""
import contextlib
import os
import shutil
import socket
import subprocess
import sys
from pathlib import Path
from typing import Any

from check_page import browser
from hosts_bed import Hosts, ask, fix_writers, must, temporary_hosts
from stock import Script, node_modules
from tap import PATIENCE, Missing, free_port, free_ports, note, play, until

HERE = Path(__file__).resolve().parent
TOOLS = HERE.parents[1] / 'tools'
MODULE = os.path.abspath(os.environ.get('CLIENT_MODULE', sys.argv[2]))
RULES = '--program', str(HERE / 'poll.py')
OPTIONS = {'handshake': 'site', 'timeoutMs': 1000 * PATIENCE}
BRIEFLY = {'timeoutMs': 1500}  # for a request that cannot succeed


def output(*words: object) -> str:
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True, check=False, timeout=20 * PATIENCE)
    if done.returncode == 77:
        raise Missing((done.stdout + done.stderr).strip())
    assert done.returncode == 0, done
    return done.stdout


def certified(value: object) -> dict[str, object]:
    return {'value': value, 'certified': True}


def verified(value: object, **more: object) -> dict[str, object]:
    return {'value': value, 'verified': True, **more}


class Visitor:
    """Calling it runs a step of app/visitor.js."""

    def __init__(self, project: 'Project', number: int) -> None:
        self.project, self.number, self.peer = project, number, ''

    def __call__(self, *step: object) -> Any:
        return self.project.drive('together', [self.number, *step])[0]

    def connect(self, **options: object) -> 'Visitor':
        answer = self('connect', OPTIONS | options)
        assert 'peer' in answer, answer
        self.peer = answer['peer']
        return self

    def dialed(self) -> list[str]:
        return list(self.project.drive('dialed', self.number))

    def sees(self, watch: int, **fields: object) -> None:
        try:
            until(lambda: any(fields.items() <= event.items() for event in self('seen', watch)), f'the event {fields}')
        except AssertionError as e:
            raise AssertionError(self('seen', watch)) from e


class Project(contextlib.ExitStack):
    driver: Script
    last: Any = None

    def __init__(self, hosts: Hosts) -> None:
        super().__init__()
        self.hosts, self.port = hosts, free_port()
        self.origin = f'http://127.0.0.1:{self.port}'

    def install(self) -> None:
        node_modules('operations')
        shutil.copytree(node_modules('web') / 'ws', 'ws')  # the test has no registry
        if 'CLIENT_MODULE' not in os.environ:
            output(TOOLS / 'client-wasm', '--if-installed', MODULE)
        output(TOOLS / 'pack-npm', MODULE, 'packed')
        shutil.copytree(HERE / 'app', '.', dirs_exist_ok=True)
        Path('package.json').write_text('{"type": "module"}', encoding='utf-8')
        output('npm', 'install', '--offline', '--no-audit', '--no-update-notifier', '--ignore-scripts', '--install-links', '--cache=cache',
               './ws', './packed/coalition-client.tgz')
        self.driver = self.enter_context(Script('operations', HERE / 'driver.cjs', browser() or ''))
        self.serve(self.port, sys.executable, '-m', 'http.server', '--bind', '127.0.0.1', self.port)

    def found(self, acl: tuple[str, ...] = ('--admit', 'all')) -> None:
        h = self.hosts
        h.port = {host: free_ports(2) for host in 'abc'}
        contacts = [ask('host', 'init', f'127.0.0.1:{port}', '--name', host, '--dir', host)['contact'] for host, port in h.port.items()]
        must('key', 'new', 'operator.key')
        must('compose', 'organism', 'poll', RULES[1], '--key', 'operator.key', *acl, '--hosts', *contacts, '-o', 'poll.toml')
        fix_writers('poll.toml')
        for host in h.port:
            must('host', 'configure', 'poll.toml', '--found', '--origin', self.origin, *RULES, *h.place(host))
        h.start(*h.port)
        must('committee', 'poll.toml', '--wait', '--timeout', PATIENCE, *RULES)
        must('handshake', 'poll.toml', '-o', 'site', *RULES)

    def allow(self, origin: str) -> None:
        for host in self.hosts.port:
            must('host', 'origins', host, origin)
            self.hosts.kill(host)
            self.hosts.start(host)

    def serve(self, port: int, *command: object) -> None:
        def listens() -> bool:
            with socket.create_connection(('127.0.0.1', port)):
                return True
        null = subprocess.DEVNULL
        self.callback(self.enter_context(subprocess.Popen(list(map(str, command)), stdin=null, stdout=null, stderr=null)).terminate)
        until(listens, f'{command} to listen')

    def drive(self, *step: object) -> Any:
        answer = self.last = self.driver(*step)
        assert not answer['errors'], answer['errors']
        return answer['result']

    def node(self) -> Visitor:
        return Visitor(self, self.drive('node'))

    def tab(self, profile: str, url: str = '') -> Visitor:
        if browser() is None:
            raise Missing('no Chromium: run tools/setup page')
        return Visitor(self, self.drive('tab', profile, url or self.origin))


def installed(p: Project) -> None:
    """the packed package installs outside the checkout"""
    p.install()
    p.found()


def play_in_project(*cases: object, first: object = installed) -> int:
    with temporary_hosts() as hosts, Project(hosts) as project:
        failed = int(play([first, *cases], project, go_on=False))
        if failed:
            note(f'the last answer: {project.last}'[:1000])
        return failed
