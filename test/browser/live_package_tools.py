"""The npm package with TypeScript, through Vite, and on an https page."""
import re
import sys
from pathlib import Path

from hosts_bed import must
from package_bed import BRIEFLY, RULES, Project, certified, output, play_in_project, verified
from program import Up
from stock import node_modules
from tap import free_port, until


def typed(_: Project) -> None:
    """with the handshake's types, a misspelt argument does not compile"""
    Path('organisms.d.ts').write_text(output('node', 'node_modules/coalition-client/write-types.js', 'site'), encoding='utf-8')
    output('node', node_modules('web') / 'typescript/bin/tsc', '--strict', '--noEmit', '--module', 'nodenext', 'typed.ts')


def secure(p: Project) -> None:
    """an https page uses only the wss:// addresses of `host address`, and blames an outage on its cause"""
    output('openssl', 'req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=test', '-keyout', 'web.key', '-out', 'web.pem')
    origin = f'https://127.0.0.1:{p.drive("proxy", free_port(), p.port)}'
    urls = []
    for host, port in p.hosts.port.items():
        urls.append(f'wss://127.0.0.1:{p.drive("proxy", free_port(), port)}/poll')
        must('host', 'address', host, urls[-1])
        must('host', 'origins', host, origin)
        p.hosts.kill(host)
        p.hosts.start(host)

    def published() -> bool:
        must('handshake', 'a', '-o', 'site', *RULES)
        return all(url in Path('site/handshake.json').read_text(encoding='utf-8') for url in urls)
    until(published, 'a handshake with the addresses')
    page = p.tab('ann', origin).connect()
    assert page('call', 'vote', {'option': 'tea'}) == certified('1n')
    unlisted = p.tab('ann', f'https://127.0.0.1:{p.drive("proxy", free_port(), p.port)}').connect()
    until(lambda: unlisted('get', 'votes', 'tea', BRIEFLY)['code'] == 'origin', 'the refusal of the origin')
    for host in p.hosts.port:
        p.hosts.kill(host)
    until(lambda: 'the node or its proxy is down' in page('get', 'votes', 'tea', BRIEFLY)['message'], 'the cause')
    assert page('get', 'votes', 'tea', BRIEFLY)['code'] in ('timedout', 'unreachable')
    for tab in page, unlisted:
        assert set(tab.dialed()) == set(urls)
        tab('close')


def vite(p: Project) -> None:
    """it works in Vite's development server and in its build, without configuration, against `up`"""
    command = 'node', node_modules('web') / 'vite/bin/vite.js'
    ports = {'dev': free_port(), 'preview': free_port()}
    Path('index.html').write_text(re.sub('.*importmap.*', '', Path('index.html').read_text(encoding='utf-8')), encoding='utf-8')
    must('compose', 'organism', 'poll', RULES[1], '-o', 'trial.toml')
    with Up('.', 'trial.toml', [*RULES, *(f'--origin=http://127.0.0.1:{port}' for port in ports.values())]) as up:
        Path('public').mkdir()
        must('handshake', up.dir, '-o', 'public/trial', *RULES)
        output(*command, 'build')
        for mode, port in ports.items():
            p.serve(port, *command, mode, '--host', '127.0.0.1', '--port', port)
            page = p.tab('ann', f'http://127.0.0.1:{port}').connect(handshake='/trial')
            assert page('call', 'vote', {'option': mode})['value'] == '1n'
            page.sees(page('watch', 'votes'), **verified('1n', key=mode))
            assert 'coalition handshake' in page('connect', {'handshake': '/absent'})['message']
            page('close')


if __name__ == '__main__':
    sys.exit(play_in_project(typed, secure, vite))
