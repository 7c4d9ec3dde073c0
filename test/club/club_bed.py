"""Runs the commands of docs/how-to/publish.md or the club's README, with real nginx, npm and Chromium.

The test's arguments are PROGRAM MODULE, which is the folder for tools/client-wasm. $CLIENT_MODULE names one that is built already.
A machine is a folder, as in test/docs/run_page.py. Its name becomes a loopback address, and port 443 becomes one that needs no root."""
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import run_page
from check_page import browser
from program import PROGRAM
from stock import Script, node_modules
from tap import PATIENCE, Missing, note, play, until

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
CLUB = ROOT / 'examples/club'
HOSTS = 'north', 'south', 'east', 'west'
NAMES = *HOSTS, 'club', 'other'
HTTPS = 8443
NGINX = '''daemon off; user root; pid nginx.pid; error_log nginx.log; events {}
http { access_log off; include etc/nginx/conf.d/*.conf; %s }
''' % ' '.join(f'{kind}_temp_path .;' for kind in ('client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'))


def output(*words: object, **options: Any) -> str:
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True, check=False, timeout=20 * PATIENCE, **options)
    if done.returncode == 77:
        raise Missing((done.stdout + done.stderr).strip())
    assert done.returncode == 0, done
    return done.stdout


class Bed(contextlib.ExitStack):
    driver: Script

    def __init__(self) -> None:
        super().__init__()
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix='club-')))
        self.page = run_page.Page(str(self.folder), [PROGRAM])
        self.source = Path(self.page.env['SOURCE'])
        self.callback(self.page.stop)
        self.origin = f'https://{self.address("club")}:{HTTPS}'

    def address(self, name: str) -> str:
        return f'{self.page.net}{NAMES.index(name) + 1}'

    def install(self) -> None:
        """Leaves a clone in which `make npm` has run, and an npm that needs no network."""
        cache, chromium = node_modules('club').parent / 'cache', browser()
        if not chromium:
            raise Missing('no Chromium: run tools/setup page')
        module = os.environ.get('CLIENT_MODULE', sys.argv[2])
        if 'CLIENT_MODULE' not in os.environ:
            output(ROOT / 'tools/client-wasm', '--if-installed', module)
        output(ROOT / 'tools/pack-npm', module, self.source / 'build')
        shutil.copytree(CLUB, self.source / 'examples/club', ignore=shutil.ignore_patterns('node_modules', 'dist', 'run', 'site', '*.key'))
        shutil.copytree(cache, self.folder / '.npm')
        self.page.env.update(npm_config_cache=str(self.folder / '.npm'), npm_config_offline='true', npm_config_audit='false',
                             npm_config_registry=output('npm', 'config', 'get', 'registry').strip(), npm_config_update_notifier='false',
                             XDG_CONFIG_HOME=str(self.folder / '.config'), COALITION=PROGRAM)
        self.driver = self.enter_context(Script('operations', HERE / 'driver.cjs', chromium))

    def start_nginx(self) -> None:
        """Each machine gets a certificate, and a running nginx without any site."""
        nginx = shutil.which('nginx', path=os.environ['PATH'] + ':/usr/sbin')
        if not nginx or not shutil.which('curl'):
            raise Missing('no nginx or curl: run tools/setup interop')
        key, certificate, wrapper = self.folder / 'web.key', self.folder / 'web.pem', self.folder / '.bin/nginx'
        output('openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=test', '-keyout', key,
               '-out', certificate, '-addext', 'subjectAltName=' + ','.join(f'IP:{self.address(name)}' for name in NAMES))
        self.page.env['CURL_CA_BUNDLE'] = str(certificate)
        wrapper.write_text(f'#!/bin/sh\nexec {nginx} -p "$PWD" -c nginx.conf -e nginx.log "$@"\n', encoding='utf-8')
        wrapper.chmod(0o755)
        for host in HOSTS:
            machine = self.folder / host
            (machine / 'etc/nginx/conf.d').mkdir(parents=True)
            (machine / 'nginx.conf').write_text(NGINX, encoding='utf-8')
            self.callback(self.enter_context(subprocess.Popen([wrapper], cwd=machine, stdout=subprocess.DEVNULL)).terminate)
            until((machine / 'nginx.pid').exists, 'nginx to start')

    def localize(self, text: str, host: str) -> str:
        text = re.sub(r'/etc/ssl/\w+\.example', str(self.folder / 'web'), text).replace('/var/www', str(self.folder / host / 'www'))
        text = text.replace('wss://$HOST', f'wss://$HOST:{HTTPS}').replace('https://$host', f'https://$host:{HTTPS}')
        return re.sub(r'(://)?\b(\w+)\.example\b', lambda m: f'://{self.address(m[2])}:{HTTPS}' if m[1] else self.address(m[2]), text)

    def save_site(self, text: str, host: str) -> None:
        name = 'club' if 'server_name club.example' in text else host
        if name == host:
            text = text.replace('north.example', f'{host}.example').replace('127.0.0.1', self.address(host))
        text = self.localize(text, host).replace('listen 443', f'listen {self.address(name)}:{HTTPS}')
        (self.folder / host / f'etc/nginx/conf.d/{name}.conf').write_text(text, encoding='utf-8')

    def run(self, script: str, place: str = 'north', options: str = '', prints: str | None = None) -> None:
        host = place.split('/')[0]
        if host in HOSTS:
            self.page.env.update(ME=host, HOST=self.address(host))
        block = run_page.Block(0, f'{options} on={place}', self.localize(script, host))
        block.prints = prints
        why = self.page.judge(block)
        assert why is None, f'on {place}:\n{script}{why}'

    def follow(self, text: str, place: str = '') -> None:
        """Runs each block on the machines that it names, one after the other."""
        found = list(run_page.BLOCK.finditer(text))
        assert found, 'no commands'
        for block, after in zip(found, [*found[1:], None]):
            named = re.search(r'on=(\S+)', block[2])
            prints = after[3] if after and after[1] == 'text' else None
            for where in (named[1] if named else place).split(',') if block[1] != 'text' else ():
                if block[1] == 'nginx':
                    self.save_site(block[3], where)
                else:
                    self.run(block[3], where, block[2], prints)

    def follow_guide(self, first: str, end: str = '') -> None:
        """From the first of these texts up to the second."""
        text = (ROOT / 'docs/how-to/publish.md').read_text(encoding='utf-8')
        self.follow(text[text.index(first):text.index(end) if end else None])

    def publish(self) -> None:
        self.install()
        self.start_nginx()
        self.follow_guide('## 1.', '## Upgrade')

    @contextlib.contextmanager
    def hosts_suspended(self) -> Iterator[None]:
        with contextlib.ExitStack() as resume:
            for host in HOSTS:
                keeper = json.loads(output(PROGRAM, 'host', 'start', 'node', '--json', cwd=self.folder / host, env=self.page.env))['pid']
                for pid in keeper, *map(int, Path(f'/proc/{keeper}/task/{keeper}/children').read_text(encoding='ascii').split()):
                    os.kill(pid, signal.SIGSTOP)
                    resume.callback(os.kill, pid, signal.SIGCONT)
            yield

    def invitation(self, place: str = 'north') -> str:
        return f'{self.origin}/#invite={(self.folder / place / "invitation.key").read_text(encoding="ascii").split()[1]}'

    def drive(self, *step: object) -> Any:
        answer = self.driver(*step)
        assert not answer['errors'], '\n'.join([f'in the step {step[0]}:', *answer['errors']])
        return answer.get('result')


def play_on_bed(*cases: object) -> int:
    with Bed() as bed:
        failed = int(play(list(cases), bed, go_on=False))
        for name, text in bed.page.logs() if failed else ():
            if '.npm' not in name:
                for line in text.splitlines()[-4:]:
                    note(f'{name}: {line}')
        return failed
