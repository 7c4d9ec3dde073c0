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


def upgrades(h: Hosts) -> None:
    """as in every release, a handshake succeeds whatever a proxy makes of the header Connection"""
    for value in 'keep-alive, Upgrade', 'keep-alive\r\nConnection: UPGRADE', 'close', 'upgraded', None:
        with socket.create_connection(('127.0.0.1', h.port['a']), PATIENCE) as s:
            s.sendall((UPGRADE.replace('Connection: upgrade\r\n', f'Connection: {value}\r\n' if value else '') + '\r\n').encode())
            assert int(s.recv(1000).split()[1]) == 101, value


def closes(h: Hosts) -> None:
    """a close frame has the client's status, or that of its error (RFC 6455, 7.4)"""
    def frame(head: int, payload: bytes) -> bytes:
        return bytes([head, 0x80 | len(payload)]) + b'mask' + bytes(byte ^ b'mask'[i % 4] for i, byte in enumerate(payload))
    for sent, status in [(frame(0x88, b''), 1000), (frame(0x88, b'\x03\xe9bye'), 1001), (frame(0x88, b'\x0f\xa0'), 4000),
                         (frame(0x88, b'\x03\xed'), 1002), (frame(0x88, b'\x03\xe8\xff'), 1007), (b'\x82\x00', 1002), (frame(0x80, b''), 1002),
                         (frame(0x81, b'text'), 1003), (b'\x82\xff' + (1 << 20).to_bytes(8, 'big') + b'mask', 1009)]:
        with socket.create_connection(('127.0.0.1', h.port['a']), PATIENCE) as s, s.makefile('rb') as stream:
            s.sendall(f'{UPGRADE}\r\n'.encode() + sent)
            assert stream.read().partition(b'\r\n\r\n')[2] == b'\x88\x02' + status.to_bytes(2, 'big'), sent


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
        for done in run('host', 'origins', 'a', origin), run('host', 'start', '--unsupervised', 'a/wrong.toml'):
            assert done.status == 2 and 'location.origin' in done.err, (origin, done)


def under_up(_: Hosts) -> None:
    """`up --origin` holds for that run only"""
    must('compose', 'organism', 'notes', 'author.toml', '-o', 'trial.toml')
    for options in ['--origin', DEV], []:
        with Up('.', 'trial.toml', options) as up:
            ports = [int(tomllib.loads(file.read_text(encoding='utf-8'))['listen'].split(':')[1]) for file in Path(up.dir).glob('*/node.toml')]
            assert {(accepts(port, DEV), accepts(port, APP)) for port in ports} == {(bool(options), False)}


if __name__ == '__main__':
    sys.exit(play_on_hosts([closed, upgrades, closes, exact, changed, invalid, under_up]))
