"""Which web pages may open a WebSocket to a node. The argument is PROGRAM."""
import socket
import sys
import tomllib
from pathlib import Path

from hosts_bed import FILE, Hosts, ask, must, play_on_hosts
from program import Up, run
from tap import PATIENCE

APP, DEV = 'https://app.example', 'http://localhost:5173'
UPGRADE = ('GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n'
           'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n')


def accepts(port: int, origin: str | None) -> bool:
    with socket.create_connection(('127.0.0.1', port), PATIENCE) as s:
        s.sendall((UPGRADE + ('' if origin is None else f'Origin: {origin}\r\n') + '\r\n').encode())
        answer = s.recv(1000).decode()
    assert ' 101 ' in answer or (' 403 ' in answer and '`origins`' in answer), answer
    return ' 101 ' in answer


def restart(h: Hosts) -> int:
    h.kill('a')
    h.start('a')
    return h.port['a']


def closed(h: Hosts) -> None:
    """by default a node accepts programs, and no page"""
    h.found(['a'])
    assert accepts(h.port['a'], None)
    for origin in APP, DEV, f'http://127.0.0.1:{h.port["a"]}', 'null', '':
        assert not accepts(h.port['a'], origin), origin


def exact(h: Hosts) -> None:
    """it accepts exactly the listed origins"""
    assert ask('host', 'origins', 'a', APP, DEV + '/', APP) == {'origins': [APP, DEV]}
    port = restart(h)
    assert accepts(port, APP) and accepts(port, DEV) and accepts(port, None)
    for origin in (APP + '.other.example', APP + ':8443', APP + '/', APP[:-1], 'http://app.example', 'https://sub.app.example',
                   DEV + '0', 'http://127.0.0.1:5173', f'{APP} {DEV}', 'null', '*', ''):
        assert not accepts(port, origin), origin


def changed(h: Hosts) -> None:
    """`host configure` keeps them and adds its own, and a removed one is refused"""
    must('host', 'configure', FILE, '--force', '--origin', 'http://[::1]:8000', *h.place('a'))
    assert ask('host', 'origins', 'a', '--remove', APP) == {'origins': [DEV, 'http://[::1]:8000']}
    assert 'does not list' in run('host', 'origins', 'a', '--remove', APP).err
    port = restart(h)
    assert accepts(port, DEV) and not accepts(port, APP)


def invalid(_: Hosts) -> None:
    """what no browser would send, or any page could, is refused in an option and in the file"""
    text = Path('a/node.toml').read_text(encoding='utf-8')
    for origin in '*', 'null', 'app.example', 'https://*.example', APP + '/poll', APP + ':443', APP + ':', APP.upper(), 'file://', DEV + '00':
        Path('a/wrong.toml').write_text(text.replace(DEV, origin), encoding='utf-8')
        for done in run('host', 'origins', 'a', origin), run('node', 'a/wrong.toml'):
            assert done.status == 2 and 'location.origin' in done.err, (origin, done)


def under_up(_: Hosts) -> None:
    """`up --origin` holds for that run only"""
    must('compose', 'organism', 'notes', 'author.toml', '-o', 'trial.toml')
    for options in ['--origin', DEV], []:
        with Up('.', 'trial.toml', options) as up:
            ports = [int(tomllib.loads(file.read_text(encoding='utf-8'))['listen'].split(':')[1]) for file in Path(up.dir).glob('*/node.toml')]
            assert {(accepts(port, DEV), accepts(port, APP)) for port in ports} == {(bool(options), False)}


if __name__ == '__main__':
    sys.exit(play_on_hosts([closed, exact, changed, invalid, under_up]))
